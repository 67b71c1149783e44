// Shows and edits the free-form fields of a video, such as its shot and artist.

import "./fields.css";
import { useRef, useState, type FormEvent } from "react";
import { useQueryClient } from "@tanstack/react-query";
import { useHasLevel } from "../../access/projectRole";
import { encode, request } from "../../api/client";
import type { Video } from "../../api/types";
import { useChange } from "../../api/useChange";
import { takeFocus } from "../../lib/hooks";
import { Icon } from "../../ui/Icon";
import { duplicateName, labelledChangeOf, type LabelledRow, type Row } from "./change";
import { labelOf } from "./fieldOf";
import { FIELDS as F } from "./strings";

export function Fields({ video }: { video: Video }) {
  const canEdit = useHasLevel(video.project, "editor");
  const [isEditing, setEditing] = useState(false);
  const button = useRef<HTMLButtonElement>(null);
  const { fields } = video;
  const entries = Object.entries(fields);
  if (entries.length === 0 && !canEdit) return null;
  const close = () => {
    setEditing(false);
    button.current?.focus();
  };
  return (
    <section className="facts video-fields" aria-label={F.title}>
      <h2>{F.title}</h2>
      {entries.length === 0 && !isEditing && <p className="hint">{F.none}</p>}
      {entries.length > 0 && !isEditing && (
        <dl>
          {entries.map(([name, value]) => (
            <div key={name}>
              <dt title={name}>{labelOf([video], name)}</dt>
              <dd>{value}</dd>
            </div>
          ))}
        </dl>
      )}
      {canEdit && (
        <button
          ref={button}
          className="button button-small"
          type="button"
          aria-expanded={isEditing}
          disabled={video.waiting_to_sync}
          onClick={() => setEditing(!isEditing)}
        >
          {F.edit}
        </button>
      )}
      {isEditing && <Form video={video} fields={fields} onClose={close} />}
    </section>
  );
}

function Form({ video, fields, onClose }: { video: Video; fields: Video["fields"]; onClose: () => void }) {
  const client = useQueryClient();
  const { busy, run } = useChange("proxies");
  const [before] = useState(fields);
  const nextKey = useRef(0);
  const newRow = (saved?: LabelledRow["saved"], value = "") => ({
    key: nextKey.current++,
    name: saved?.label ?? "",
    value,
    saved,
  });
  const [rows, setRows] = useState(() => [
    ...Object.entries(before).map(([name, value]) => newRow({ name, label: labelOf([video], name) }, value)),
    newRow(),
  ]);
  const addButton = useRef<HTMLButtonElement>(null);
  const edit = (key: number, part: Partial<Row>) =>
    setRows((all) => all.map((row) => (row.key === key ? { ...row, ...part } : row)));
  const duplicate = duplicateName(rows);
  const save = async () => {
    const change = labelledChangeOf(before, rows);
    if (Object.keys(change.labels).length > 0) {
      await request("PATCH", "/fields", { body: { videos: [video.id], ...change } });
    } else if (Object.keys(change.fields).length > 0) {
      await request("PATCH", `/videos/${encode(video.id)}/fields`, { body: change.fields });
    }
    await client.invalidateQueries({ queryKey: ["video", video.id] });
    return true;
  };
  const submit = async (event: FormEvent) => {
    event.preventDefault();
    if (!duplicate && (await run(save))) onClose();
  };
  return (
    <form onSubmit={(event) => void submit(event)}>
      {rows.map(({ key, name, value, saved }) => (
        <fieldset key={key} aria-label={name || F.add}>
          <input
            ref={saved ? null : takeFocus}
            className="text-field"
            aria-label={F.name}
            placeholder={F.name}
            value={name}
            required={value !== ""}
            autoCapitalize="off"
            spellCheck="false"
            onChange={(event) => edit(key, { name: event.currentTarget.value })}
          />
          <input
            className="text-field"
            aria-label={F.value}
            placeholder={F.value}
            value={value}
            onChange={(event) => edit(key, { value: event.currentTarget.value })}
          />
          <button
            className="icon-button"
            type="button"
            aria-label={F.remove}
            title={F.remove}
            onClick={() => {
              setRows(rows.filter((row) => row.key !== key));
              addButton.current?.focus();
            }}
          >
            <Icon name="cancel" />
          </button>
        </fieldset>
      ))}
      {duplicate && (
        <p className="bad" role="alert">
          {F.duplicate(duplicate)}
        </p>
      )}
      <div>
        <button
          ref={addButton}
          className="button button-small button-quiet"
          type="button"
          onClick={() => setRows([...rows, newRow()])}
        >
          <Icon name="plus" />
          {F.add}
        </button>
        <button className="button button-small button-primary" type="submit" disabled={busy}>
          {F.save}
        </button>
        <button className="button button-small" type="button" onClick={onClose}>
          {F.cancel}
        </button>
      </div>
    </form>
  );
}
