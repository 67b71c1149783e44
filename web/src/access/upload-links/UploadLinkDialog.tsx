// The dialog that creates or edits an upload link.

import type { Me } from "../../api/types";
import { endOf, lastDay } from "../../review/links/endDay";
import { REVIEW_LINKS as S } from "../../review/links/strings";
import { Field } from "../../ui/Field";
import { FormDialog } from "../../ui/dialogs/FormDialog";
import { Select } from "../../ui/Select";
import { ACCESS } from "../strings";
import { changeUploadLink, createUploadLink, type UploadLink } from "./api";
import { UPLOAD_LINKS as U } from "./strings";

const GB = 1e9;
const WEEK_MS = 7 * 86_400_000;

interface UploadLinkDialogProps {
  /** `null` for a new link. */
  link: UploadLink | null;
  projects: Me["projects"];
  onCreated: (link: UploadLink) => Promise<void>;
  onClose: () => void;
}

export function UploadLinkDialog({ link, projects, onCreated, onClose }: UploadLinkDialogProps) {
  const day = lastDay(link?.expires_at ?? new Date(Date.now() + WEEK_MS).toISOString());
  const save = async (fields: FormData) => {
    const text = (name: string) => String(fields.get(name) ?? "");
    const limit_bytes = Math.round(Number(text("limit")) * GB);
    const entered = { title: text("title"), message: text("message"), limit_bytes };
    const expires_at = endOf(text("day")) ?? "";
    // Links from the CLI can expire in the middle of a day.
    if (link) await changeUploadLink(link.id, text("day") === day ? entered : { ...entered, expires_at });
    else
      await onCreated(await createUploadLink({ ...entered, expires_at, project: text("project") || null }));
  };
  return (
    <FormDialog
      title={link ? S.editTitle(link.title) : U.create}
      action={link ? ACCESS.save : S.create}
      refetch={["upload-links"]}
      onSubmit={save}
      onClose={onClose}
    >
      <Field label={S.name}>
        <input
          className="text-field"
          name="title"
          defaultValue={link?.title}
          placeholder={U.example}
          maxLength={200}
          autoComplete="off"
          required
        />
      </Field>
      {!link && projects.length > 0 && (
        <Field label={ACCESS.project} hint={U.projectHint}>
          <Select name="project">
            {projects.map(({ id, name }) => (
              <option key={id} value={id}>
                {name}
              </option>
            ))}
          </Select>
        </Field>
      )}
      <div className="share-pair">
        <Field label={U.limit}>
          <input
            className="text-field"
            name="limit"
            type="number"
            min={0}
            max={1_000_000}
            step="any"
            defaultValue={link ? link.limit_bytes / GB : 100}
            required
          />
        </Field>
        <Field label={S.expires}>
          <input
            className="text-field"
            name="day"
            type="date"
            min={link ? undefined : lastDay(new Date().toISOString())}
            max="9998-12-31"
            defaultValue={day}
            required
          />
        </Field>
      </div>
      <Field label={U.message}>
        <textarea
          className="text-field share-message"
          name="message"
          rows={3}
          maxLength={2000}
          defaultValue={link?.message}
        />
      </Field>
    </FormDialog>
  );
}
