// Makes subclips of the chosen lines of a cut list, and writes them as a new list.

import { makeClips, readCutList, writeCutList, type ListWish } from "./api";
import type { ConfirmedCuts, MadeClip, Stringout } from "../../api/types";
import { paramsOf, type FormatKey } from "../formats/choice";
import { createStringout } from "../stringouts/api";
import { download } from "../../lib/download";
import { notify } from "../../ui/notify";
import { choicesForRepeats, cutsOf, type ChosenCut } from "./choices";
import { changeList, type OpenList } from "./lists";

/** Cuts in one request: few enough for an answer within seconds, so that the page can show progress. */
const CUTS_PER_REQUEST = 200;

export type Timeline = ConfirmedCuts & {
  title: string;
  /** The warnings that the page doesn't show yet, such as the one about speed changes. */
  warnings: string[];
};

export interface Making {
  handles: number;
  /** The format of the files of each video's subclips; `null` for no files. */
  files: ((video: string) => FormatKey) | null;
}

/** Pure: parts of at most `size`. */
export function partsOf<T>(all: readonly T[], size: number): T[][] {
  return Array.from({ length: Math.ceil(all.length / size) }, (_, part) =>
    all.slice(part * size, (part + 1) * size),
  );
}

/** Throws if a request fails. What was made until then stays, and is not made again. */
export async function makeChosen({ key, read, choices }: OpenList, { handles, files }: Making) {
  const cuts = cutsOf(read?.lines ?? [], choices);
  const all = cuts.length;
  // A request has one format.
  const formatOf = ({ cut }: ChosenCut) => files?.(cut.video_id);
  const parts = [...new Set(cuts.map(formatOf))].flatMap((format) =>
    partsOf(
      cuts.filter((cut) => formatOf(cut) === format),
      CUTS_PER_REQUEST,
    ).map((part) => ({ part, format })),
  );
  changeList(key, () => ({ made: new Map(), hasFiles: files !== null, making: { done: 0, all } }));
  try {
    for (const { part, format } of parts) {
      const how = { handles, files: files !== null, ...(format && paramsOf(format)) };
      const { clips } = await makeClips({ cuts: part.map(({ cut }) => cut), ...how });
      changeList(key, ({ made, making }) => ({
        made: withMade(made, part, clips),
        making: { done: (making?.done ?? 0) + part.length, all },
      }));
    }
  } finally {
    changeList(key, () => ({ making: null }));
  }
}

/** Pure: the results, which are in the order of the cuts, by the index of their line. */
export function withMade(
  made: OpenList["made"],
  cuts: readonly ChosenCut[],
  clips: readonly MadeClip[],
): OpenList["made"] {
  const next = new Map(made);
  for (const [at, { index, cut }] of cuts.entries()) {
    const clip = clips[at];
    const isSkipped = clip?.outcome === "marker" && !cut.markers?.length;
    if (clip) next.set(index, { ...clip, video_id: cut.video_id, ...(isSkipped && { isSkipped }) });
  }
  return next;
}

/** The selected events as the timeline plays them: with repeats and held stills, and without transitions. */
export async function readTimeline({ read, choices, file, content, video }: OpenList): Promise<Timeline> {
  // The page lists an event once, even if the timeline repeats it.
  const { lines, title, frame_rate, remarks } = await readCutList(content ?? file, video, "repeats");
  const cuts = cutsOf(lines, choicesForRepeats(choices, read?.lines ?? [], lines));
  return {
    title: title || file.name.replace(/\.[^.]+$/, ""),
    cuts: cuts.map(({ cut }) => cut).filter((cut) => !cut.markers_only),
    ...(frame_rate && { frame_rate }),
    warnings: remarks.filter((remark) => !read?.remarks.includes(remark)),
  };
}

/** Creates a string-out of the selected events, without handles. */
export async function makeStringout(list: OpenList): Promise<Stringout> {
  const { title, cuts, warnings } = await readTimeline(list);
  const items = cuts.map(({ video_id, markers, markers_only, held_frames, ...item }) => ({
    video: video_id,
    ...item,
  }));
  const stringout = await createStringout({ name: title, items });
  if (warnings.length > 0) notify(warnings.join(" "), { tone: "warn" });
  return stringout;
}

/** Saves a new timeline, and returns what it could not keep. */
export async function saveTimeline(timeline: Timeline, handles: number, wish: ListWish): Promise<string> {
  const { warnings, ...cuts } = timeline;
  const { name, blob, remarks } = await writeCutList({ ...cuts, handles }, wish);
  download(blob, name ?? `${timeline.title}.${wish.format}`);
  return [...warnings, remarks].join(" ");
}
