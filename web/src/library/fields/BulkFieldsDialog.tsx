// Sets and removes fields of all selected videos. Fields that the user doesn't edit keep their values.

import "./fields.css";
import { useState } from "react";
import { useQueryClient } from "@tanstack/react-query";
import type { Video } from "../../api/types";
import { SHELL } from "../../app/strings";
import { plural } from "../../lib/format";
import { FormDialog } from "../../ui/dialogs/FormDialog";
import { Icon } from "../../ui/Icon";
import { notify } from "../../ui/notify";
import { reportSkipped } from "../selection/skipped";
import { LIBRARY } from "../strings";
import { changeFields, useFields, type FieldChanges } from "./api";
import { bulkChangeOf, commonFields, duplicateName, type Row } from "./change";
import { labelOf } from "./fieldOf";
import { FIELDS as F } from "./strings";
import { SuggestingInput } from "./SuggestingInput";

const REFETCHED = ["fields", "videos", "video", "proxies"] as const;

interface BulkFieldsDialogProps {
  videos: readonly Video[];
  onClose: () => void;
}

export default function BulkFieldsDialog({ videos: selected, onClose }: BulkFieldsDialogProps) {
  const client = useQueryClient();
  // Events can change the selection while the dialog is open.
  const [videos] = useState(selected);
  const [before] = useState(() => commonFields(videos));
  const [edits, setEdits] = useState<ReadonlyMap<string, string | null>>(new Map());
  const [added, setAdded] = useState<readonly Row[]>([]);
  const known = useFields();
  const valuesOf = (name: string) =>
    known.find((field) => field.name === name || field.label === name)?.values;
  const edit = (name: string, value: string | null) => setEdits((old) => new Map(old).set(name, value));
  // There is always an empty row for one more field.
  const newRows = added.some(({ name, value }) => !name && !value)
    ? added
    : [...added, { name: "", value: "" }];
  const editNew = (index: number, part: Partial<Row>) =>
    setAdded(newRows.map((row, at) => (at === index ? { ...row, ...part } : row)));
  const subject = (number: number) => plural(videos.length, videos[0]?.filename ?? "", LIBRARY.items(number));
  const revert = async (undo: FieldChanges) => {
    await changeFields(undo).catch((error: Error) => notify(error.message, { tone: "bad" }));
    for (const key of REFETCHED) void client.invalidateQueries({ queryKey: [key] });
  };
  const save = async () => {
    const duplicate = duplicateName(added);
    if (duplicate) throw new Error(F.duplicate(duplicate));
    // A suggested label stands for its field, whose name can be unrelated to it.
    const labels: Record<string, string> = {};
    const newFields = added
      .filter(({ value }) => value.trim())
      .map(({ name, value }) => {
        const text = name.trim();
        const field = known.find(({ label }) => label === text);
        if (field) labels[field.name] = text;
        return [field?.name ?? text, value] as const;
      });
    const changes = bulkChangeOf(before, [...edits, ...newFields]);
    if (Object.keys(changes).length === 0) return;
    const ids = videos.map(({ id }) => id);
    // Videos that get a field of the selection also get its label.
    for (const [name, value] of Object.entries(changes)) {
      const found = new Set(videos.map((video) => labelOf([video], name)));
      found.delete(name);
      if (value && found.size === 1) labels[name] = labelOf(videos, name);
    }
    const { skipped, undo } = await changeFields({ videos: ids, fields: changes, labels });
    const action = undo ? { name: SHELL.undo, run: () => void revert(undo) } : null;
    reportSkipped(client, skipped);
    if (skipped.length < ids.length) notify(F.changed(subject(ids.length - skipped.length)), { action });
  };
  return (
    <FormDialog
      title={F.of(subject(videos.length))}
      action={F.save}
      refetch={[...REFETCHED]}
      onSubmit={save}
      onClose={onClose}
    >
      <div className="video-fields bulk-fields">
        {[...before].map(([name, common]) => {
          const value = edits.has(name) ? edits.get(name) : (common ?? "");
          const label = labelOf(videos, name);
          return (
            <fieldset key={name}>
              <span title={name}>{label}</span>
              <SuggestingInput
                aria-label={label}
                suggestions={valuesOf(name)}
                placeholder={value === null || common !== null ? F.removed : F.mixed}
                value={value ?? ""}
                onChange={(event) => edit(name, event.currentTarget.value)}
              />
              <button
                className="icon-button"
                type="button"
                aria-label={`${F.remove}: ${label}`}
                aria-pressed={value === null}
                title={F.remove}
                onClick={() => edit(name, value === null ? (common ?? "") : null)}
              >
                <Icon name={value === null ? "retry" : "cancel"} />
              </button>
            </fieldset>
          );
        })}
        {newRows.map((row, index) => (
          // biome-ignore lint/suspicious/noArrayIndexKey: rows are only appended.
          <fieldset key={index} aria-label={F.add}>
            <SuggestingInput
              aria-label={F.name}
              suggestions={known
                .filter(({ name }) => !before.has(name))
                .map(({ name, label }) => label ?? name)}
              placeholder={F.add}
              value={row.name}
              required={row.value !== ""}
              autoCapitalize="off"
              onChange={(event) => editNew(index, { name: event.currentTarget.value })}
            />
            <SuggestingInput
              aria-label={F.value}
              suggestions={valuesOf(row.name)}
              placeholder={F.value}
              value={row.value}
              required={row.name !== ""}
              onChange={(event) => editNew(index, { value: event.currentTarget.value })}
            />
          </fieldset>
        ))}
      </div>
    </FormDialog>
  );
}
