// The fields of a link, for a new one and for one that is changed.

import type { NewShare, Share, ShareDownload, ShareItem } from "../../api/types";
import { REVIEW_LINKS as S } from "./strings";
import { endOf, lastDay } from "./endDay";

const DOWNLOADS: readonly ShareDownload[] = ["proxy", "subclip", "original"];

interface ShareFieldsProps {
  /** The title that is proposed. */
  title: string;
  items: readonly ShareItem[];
  /** The link that is changed; `null` for a new one. */
  share: Share | null;
}

export function ShareFields({ title, items, share }: ShareFieldsProps) {
  const only = items.length === 1 ? items[0] : undefined;
  const allowed = (name: string, text: string, isOn: boolean, value = "on") => (
    <label className="share-check">
      <input type="checkbox" name={name} value={value} defaultChecked={isOn} />
      {text}
    </label>
  );
  return (
    <>
      <label>
        {S.name}
        <input
          className="text-field"
          name="title"
          defaultValue={title}
          maxLength={200}
          autoComplete="off"
          required
        />
      </label>
      {only && (only.video || only.newest_of) && (
        <fieldset>
          <legend>{S.shown}</legend>
          {(["video", "newest_of"] as const).map((kind) => (
            <label key={kind} className="share-check">
              <input type="radio" name="shown" value={kind} defaultChecked={Boolean(only[kind])} />
              {kind === "video" ? S.thisOne : S.newest}
            </label>
          ))}
        </fieldset>
      )}
      <fieldset>
        <legend>{S.allowed}</legend>
        {allowed("comments", S.comments, share?.comments ?? true)}
        {allowed("verdicts", S.approvals, share?.verdicts ?? true)}
        {DOWNLOADS.map((kind) => (
          <span key={kind}>
            {allowed("download", S.downloads[kind], share?.download.includes(kind) ?? false, kind)}
          </span>
        ))}
      </fieldset>
      <div className="share-pair">
        <label>
          {S.password}
          <input
            className="text-field"
            name="passphrase"
            placeholder={share?.has_passphrase ? S.unchanged : S.none}
            minLength={4}
            maxLength={200}
            autoComplete="off"
            spellCheck="false"
          />
        </label>
        <label>
          {S.expires}
          <input
            className="text-field"
            name="day"
            type="date"
            min={share ? undefined : lastDay(new Date().toISOString())}
            defaultValue={lastDay(share?.ends_at ?? null)}
          />
        </label>
      </div>
      {share?.has_passphrase && allowed("open", S.removePassword, false)}
      <label>
        {S.message}
        <textarea
          className="text-field"
          name="welcome"
          rows={2}
          maxLength={2000}
          defaultValue={share?.welcome ?? ""}
        />
      </label>
    </>
  );
}

/** What was entered. The passphrase is missing if the field was left empty. */
export function enteredShare(form: HTMLFormElement, items: readonly ShareItem[]): NewShare {
  const fields = new FormData(form);
  const text = (name: string) => String(fields.get(name) ?? "").trim();
  const only = items[0]?.video ?? items[0]?.newest_of;
  const shown = text("shown");
  const passphrase = text("passphrase");
  return {
    title: text("title"),
    welcome: text("welcome"),
    items: only && shown ? [{ [shown]: only }] : [...items],
    comments: fields.has("comments"),
    verdicts: fields.has("verdicts"),
    download: fields.getAll("download") as ShareDownload[],
    ends_at: endOf(text("day")),
    ...(fields.has("open") ? { passphrase: null } : passphrase && { passphrase }),
  };
}
