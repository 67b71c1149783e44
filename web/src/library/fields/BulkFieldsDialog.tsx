// Sets and removes fields of all selected videos. Fields that the user doesn't edit keep their values.

import "./fields.css";
import { useState } from "react";
import { useQueryClient } from "@tanstack/react-query";
import type { Video } from "../../api/types";
import { plural } from "../../lib/format";
import { FormDialog } from "../../ui/dialogs/FormDialog";
import { Icon } from "../../ui/Icon";
import { notify } from "../../ui/notify";
import { reportSkipped } from "../selection/skipped";
import { LIBRARY } from "../strings";
import { changeFields, useFields } from "./api";
import { bulkChangeOf, commonFields, duplicateName, type Row } from "./change";
import { FIELDS as F } from "./strings";
import { SuggestingInput } from "./SuggestingInput";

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
  const valuesOf = (name: string) => known.find((field) => field.name === name)?.values;
  const edit = (name: string, value: string | null) => setEdits((old) => new Map(old).set(name, value));
  // There is always an empty row for one more field.
  const newRows = added.some(({ name, value }) => !name && !value)
    ? added
    : [...added, { name: "", value: "" }];
  const editNew = (index: number, part: Partial<Row>) =>
    setAdded(newRows.map((row, at) => (at === index ? { ...row, ...part } : row)));
  const subject = (number: number) => plural(videos.length, videos[0]?.filename ?? "", LIBRARY.items(number));
  const submit = async () => {
    const duplicate = duplicateName(added);
    if (duplicate) throw new Error(F.duplicate(duplicate));
    const newFields = added
      .filter(({ value }) => value.trim())
      .map(({ name, value }) => [name.trim(), value] as const);
    const changes = bulkChangeOf(before, [...edits, ...newFields]);
    if (Object.keys(changes).length === 0) return;
    const ids = videos.map(({ id }) => id);
    const skipped = await changeFields(ids, changes);
    reportSkipped(client, skipped);
    if (skipped.length < ids.length) notify(F.changed(subject(ids.length - skipped.length)));
  };
  return (
    <FormDialog
      title={F.of(subject(videos.length))}
      action={F.save}
      refetch={["fields", "videos", "video", "proxies"]}
      onSubmit={submit}
      onClose={onClose}
    >
      <div className="video-fields bulk-fields">
        {[...before].map(([name, common]) => {
          const value = edits.has(name) ? edits.get(name) : (common ?? "");
          return (
            <fieldset key={name}>
              <span>{name}</span>
              <SuggestingInput
                aria-label={name}
                suggestions={valuesOf(name)}
                placeholder={value === null || common !== null ? F.removed : F.mixed}
                value={value ?? ""}
                onChange={(event) => edit(name, event.currentTarget.value)}
              />
              <button
                className="icon-button"
                type="button"
                aria-label={`${F.remove}: ${name}`}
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
              suggestions={known.map(({ name }) => name).filter((name) => !before.has(name))}
              placeholder={F.add}
              value={row.name}
              required={row.value !== ""}
              autoCapitalize="off"
              onChange={(event) => editNew(index, { name: event.currentTarget.value.toLowerCase() })}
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
