// The dialog for the tags and bins of one or more videos.

import "./labels.css";
import { useQueryClient } from "@tanstack/react-query";
import type { Video } from "../../api/types";
import { useFacets } from "./queries";
import { compareNames } from "../../lib/text/compareNames";
import { folded } from "../../lib/text/folded";
import { LABELS } from "./strings";
import { Dialog } from "../../ui/dialogs/Dialog";
import { Icon } from "../../ui/Icon";
import { changeLabels, hasLabel, parseTags, type Change } from "./labels";
import { NameForm } from "../sidebar/NameForm";
import { useBinActions, useBins } from "../bins/useBins";

interface LabelDialogProps {
  videos: readonly Video[];
  onClose: () => void;
}

export default function LabelDialog({ videos, onClose }: LabelDialogProps) {
  const client = useQueryClient();
  const facets = useFacets().data;
  const spellings = new Map<string, string>();
  for (const tag of [...(facets?.tags ?? []).map(({ name }) => name), ...videos.flatMap(({ tags }) => tags)])
    if (!spellings.has(folded(tag))) spellings.set(folded(tag), tag);
  const tags = [...spellings.values()].sort(compareNames);
  const bins = useBins().all;
  const { create } = useBinActions();
  const countWith = (kind: Change["kind"], value: string) =>
    videos.filter((video) => hasLabel(video, { kind, value })).length;
  const change = (kind: Change["kind"], value: string, add: boolean, name: string) => {
    const messages = {
      tag: [LABELS.tagRemoved, LABELS.tagAdded],
      bin: [LABELS.binRemoved, LABELS.binAdded],
    } as const;
    void changeLabels(client, videos, [{ kind, value, add }], (number) =>
      messages[kind][add ? 1 : 0](number, name),
    );
  };
  const addTags = async (text: string) => {
    const changes = parseTags(text).map((value): Change => ({ kind: "tag", value, add: true }));
    void changeLabels(client, videos, changes, (number, added) =>
      (added.length > 1 ? LABELS.tagsAdded : LABELS.tagAdded)(number, added.join(", ")),
    );
    return true;
  };
  const addNewBin = async (name: string) => {
    const project = videos[0]?.project;
    const bin = await create({ name, ...(project && { project }) });
    if (bin) change("bin", bin.id, true, bin.name);
    return bin !== undefined;
  };
  return (
    <Dialog title={LABELS.title(videos.length, videos[0]?.filename ?? "")} onClose={onClose}>
      <section className="labels" aria-labelledby="labels-tags">
        <h3 id="labels-tags">{LABELS.tags}</h3>
        {tags.length > 0 && (
          <div className="labels-list">
            {tags.map((tag) => (
              <Label
                key={tag}
                name={tag}
                number={countWith("tag", tag)}
                total={videos.length}
                onChange={(add) => change("tag", tag, add, tag)}
              />
            ))}
          </div>
        )}
        <NameForm label={LABELS.addTag} action={LABELS.add} maxLength={400} onSave={addTags} />
      </section>
      <section className="labels" aria-labelledby="labels-bins">
        <h3 id="labels-bins">{LABELS.bins}</h3>
        {bins.length === 0 ? (
          <p className="hint">{LABELS.noBins}</p>
        ) : (
          <div className="labels-list">
            {bins.map(({ id, path }) => (
              <Label
                key={id}
                name={path}
                number={countWith("bin", id)}
                total={videos.length}
                onChange={(add) => change("bin", id, add, path)}
              />
            ))}
          </div>
        )}
        <NameForm label={LABELS.newBin} action={LABELS.add} onSave={addNewBin} />
      </section>
      <div className="dialog-actions">
        <button className="button" type="button" onClick={onClose}>
          {LABELS.done}
        </button>
      </div>
    </Dialog>
  );
}

interface LabelProps {
  name: string;
  /** How many of the videos have this label. */
  number: number;
  total: number;
  onChange: (add: boolean) => void;
}

/** Pressed if all videos have the label, mixed if only some do. Clicking a mixed one adds it to all. */
function Label({ name, number, total, onChange }: LabelProps) {
  const all = number === total;
  return (
    <button
      className="label"
      type="button"
      aria-pressed={all ? true : number > 0 ? "mixed" : false}
      onClick={() => onChange(!all)}
    >
      <Icon name={all ? "check" : "plus"} />
      {name}
      {number > 0 && !all && <span className="hint numeric">{LABELS.some(number, total)}</span>}
    </button>
  );
}
