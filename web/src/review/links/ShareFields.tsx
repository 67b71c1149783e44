// The fields of a link, for a new one and for one that is changed.

import { useState } from "react";
import { usePermissions } from "../../access/permissions";
import type { NewShare, Share, ShareDownload, ShareItem } from "../../api/types";
import { Choice, Choices, Field } from "../../ui/Field";
import { Select } from "../../ui/Select";
import { downloadChoices, kindsOf, type Kind } from "./downloads";
import { REVIEW_LINKS as S } from "./strings";
import { defaultLastDay, endOf, lastDay } from "./endDay";
import { useSubclipOriginals } from "./useSubclipOriginals";

interface ShareFieldsProps {
  /** The title that is proposed. */
  title: string;
  items: readonly ShareItem[];
  /** The project of the subclips in `items`. */
  project: string | undefined;
  /** The link that is changed; `null` for a new one. */
  share: Share | null;
}

export function ShareFields({ title, items, project, share }: ShareFieldsProps) {
  const only = items.length === 1 ? items[0] : undefined;
  const hasSubclips = items.some(({ clip }) => clip);
  const [restricts, setRestricts] = useState(share?.restrict_subclips ?? true);
  const saved = share ? kindsOf(share) : [];
  const [downloads, setDownloads] = useState(saved);
  const needsOriginals = useSubclipOriginals(items, project);
  const can = usePermissions(project ? [project] : []);
  const lacksOriginals = needsOriginals && downloads.includes("subclip") && !downloads.includes("original");
  // A link from the CLI can have any combination, which stays a choice.
  const choices = [...downloadChoices(items, restricts, needsOriginals && can.originals), saved, downloads];
  if (lacksOriginals && can.originals) choices.push([...downloads, "original"]);
  const byValue = new Map(choices.map((kinds) => [String(kinds), kinds]));
  return (
    <>
      {items.length === 0 && <p className="hint">{S.stringoutHint}</p>}
      {items.some(({ bin }) => bin) && <p className="hint">{S.binHint}</p>}
      <Field label={S.name}>
        <input
          className="text-field"
          name="title"
          defaultValue={title}
          maxLength={200}
          autoComplete="off"
          required
        />
      </Field>
      {only && (only.video || only.newest_of) && (
        <Choices label={S.shown}>
          {(["video", "newest_of"] as const).map((kind) => (
            <Choice
              key={kind}
              type="radio"
              name="shown"
              value={kind}
              label={kind === "video" ? S.thisOne : S.newest}
              defaultChecked={Boolean(only[kind])}
            />
          ))}
        </Choices>
      )}
      <Choices label={S.allowed}>
        <Choice
          name="comments"
          label={S.comments}
          hint={S.commentsHint}
          defaultChecked={share?.comments ?? true}
        />
        {canApprove(share ?? { items, approves_stringouts: items.length === 0 }) && (
          <Choice name="verdicts" label={S.approvals} defaultChecked={share?.verdicts ?? true} />
        )}
        <p className="hint">{S.subtitlesHint}</p>
        {share?.stringouts?.[0] && !share.approves_stringouts && <p className="hint">{S.oldLinkHint}</p>}
      </Choices>
      <Field label={S.download}>
        <Select
          name="download"
          value={String(downloads)}
          onChange={(event) => setDownloads(byValue.get(event.currentTarget.value) ?? [])}
        >
          {[...byValue].map(([value, kinds]) => (
            <option key={value} value={value}>
              {downloadsText(kinds) || S.noDownloads}
            </option>
          ))}
        </Select>
      </Field>
      {lacksOriginals && (
        <p className="warn" role="status">
          {S.needsOriginals} {can.originals ? S.chooseOriginals : S.askManager}
        </p>
      )}
      <Choices label={S.protection}>
        {hasSubclips && (
          <Choice
            name="restrict"
            label={S.onlySubclip}
            hint={S.onlySubclipHint}
            checked={restricts}
            onChange={(event) => setRestricts(event.currentTarget.checked)}
          />
        )}
        <Choice
          name="watermark"
          label={S.watermark}
          hint={S.watermarkHint}
          defaultChecked={share?.watermark ?? false}
        />
      </Choices>
      <div className="share-pair">
        <Field label={S.password}>
          <input
            className="text-field"
            name="passphrase"
            placeholder={share?.has_passphrase ? S.unchanged : S.none}
            minLength={4}
            maxLength={200}
            autoComplete="off"
            spellCheck="false"
          />
        </Field>
        <Field label={S.expires}>
          <input
            className="text-field"
            name="day"
            type="date"
            min={share ? undefined : lastDay(new Date().toISOString())}
            defaultValue={share ? lastDay(share.ends_at) : defaultLastDay()}
          />
        </Field>
      </div>
      {share?.has_passphrase && <Choice name="open" label={S.removePassword} />}
      <Field label={S.message}>
        <textarea
          className="text-field share-message"
          name="welcome"
          rows={2}
          maxLength={2000}
          defaultValue={share?.welcome ?? ""}
        />
      </Field>
    </>
  );
}

/** Whether a link has a video or a string-out that guests could approve. They can't approve a subclip. */
export function canApprove(
  link: Pick<Share, "approves_stringouts"> & { items: readonly ShareItem[]; stringouts?: readonly string[] },
): boolean {
  return link.items.some(({ clip }) => !clip) || (link.approves_stringouts && link.stringouts?.length !== 0);
}

export const downloadsText = (kinds: readonly Kind[]): string =>
  kinds.map((kind) => S.downloads[kind]).join(" + ");

/** What was entered. The passphrase is missing if the field was left empty. */
export function enteredShare(fields: FormData, items: readonly ShareItem[]): NewShare {
  const text = (name: string) => String(fields.get(name) ?? "").trim();
  const only = items[0]?.video ?? items[0]?.newest_of;
  const shown = text("shown");
  const passphrase = text("passphrase");
  const kinds = text("download").split(",");
  return {
    title: text("title"),
    welcome: text("welcome"),
    items: only && shown ? [{ [shown]: only }] : [...items],
    comments: fields.has("comments"),
    verdicts: fields.has("verdicts"),
    download: kinds.filter((kind) => kind && kind !== "mp4") as ShareDownload[],
    ends_at: endOf(text("day")),
    watermark: fields.has("watermark"),
    download_mp4: kinds.includes("mp4"),
    ...(items.some(({ clip }) => clip) && { restrict_subclips: fields.has("restrict") }),
    ...(fields.has("open") ? { passphrase: null } : passphrase && { passphrase }),
  };
}
