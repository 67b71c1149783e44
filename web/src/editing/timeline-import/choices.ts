// Pure: what was chosen for the lines of a cut list, and what is sent of it.

import type { Candidate, ConfirmedCut, CutLine, CutMarker, CutMatch, MadeClip } from "../../api/types";

export interface Choice {
  /** Index of the candidate. */
  candidate: number;
  isIncluded: boolean;
}

/** By the index of a line. One that is not here was not touched. */
export type Choices = ReadonlyMap<number, Choice>;

export const VIEWS = ["all", "doubtful", "missing", "failed"] as const;
export type View = (typeof VIEWS)[number];

/** How well a line is matched. One that has markers and no cut may be doubtful too. */
export function matchOf({ match, reason, candidates }: CutLine): CutMatch {
  if (match !== "marker" || reason === null) return match;
  return candidates.length > 0 ? "doubtful" : "missing";
}

/** The candidate of a line that is included. Of a doubtful line there is none until a person chooses. */
export function chosenOf(line: CutLine, choice: Choice | undefined): Candidate | null {
  const { candidate, isIncluded } = choice ?? { candidate: 0, isIncluded: matchOf(line) !== "doubtful" };
  return isIncluded ? (line.candidates[candidate] ?? null) : null;
}

/** Whether a person still has to decide about a doubtful line. */
export function isOpen(line: CutLine, choice: Choice | undefined): boolean {
  return choice === undefined && matchOf(line) === "doubtful";
}

export interface Counts {
  chosen: number;
  open: number;
}

/** `indexes`: those of the lines that are counted. */
export function countsOf(
  lines: readonly CutLine[],
  choices: Choices,
  indexes: Iterable<number> = lines.keys(),
): Counts {
  const counts = { chosen: 0, open: 0 };
  for (const index of indexes) {
    const line = lines[index];
    const choice = choices.get(index);
    if (!line) continue;
    if (chosenOf(line, choice)) counts.chosen += 1;
    if (isOpen(line, choice)) counts.open += 1;
  }
  return counts;
}

/** The indexes of the lines that a view shows. A line stays in its view when it is decided. */
export function shownIn(
  view: View,
  lines: readonly CutLine[],
  made: ReadonlyMap<number, Pick<MadeClip, "outcome">> = new Map(),
): number[] {
  const isShown = (line: CutLine, index: number) =>
    view === "all" || view === (view === "failed" ? made.get(index)?.outcome : matchOf(line));
  return lines.flatMap((line, index) => (isShown(line, index) ? index : []));
}

/** Includes a line, or leaves it out. */
export function withIncluded(choices: Choices, index: number, isIncluded: boolean): Choices {
  return new Map(choices).set(index, { candidate: choices.get(index)?.candidate ?? 0, isIncluded });
}

export function withCandidate(choices: Choices, index: number, candidate: number): Choices {
  return new Map(choices).set(index, { candidate, isIncluded: true });
}

/** Includes or leaves out many lines, but for those about which a person still has to decide. */
export function withAll(
  choices: Choices,
  lines: readonly CutLine[],
  indexes: readonly number[],
  isIncluded: boolean,
): Choices {
  const next = new Map(choices);
  for (const index of indexes) {
    const line = lines[index];
    const choice = choices.get(index);
    if (!line || line.candidates.length === 0 || isOpen(line, choice)) continue;
    next.set(index, { candidate: choice?.candidate ?? 0, isIncluded });
  }
  return next;
}

/** Takes the best candidate of every line about which a person still has to decide. */
export function withSuggestions(choices: Choices, lines: readonly CutLine[]): Choices {
  const next = new Map(choices);
  for (const [index, line] of lines.entries())
    if (line.candidates.length > 0 && isOpen(line, choices.get(index)))
      next.set(index, { candidate: 0, isIncluded: true });
  return next;
}

/** The choices for a list that was read again, in which other candidates may have been found. */
export function carriedOver(choices: Choices, old: readonly CutLine[], lines: readonly CutLine[]): Choices {
  const next = new Map<number, Choice>();
  for (const [index, choice] of choices) {
    const before = old[index]?.candidates[choice.candidate];
    const isSame = ({ video_id, in_frame }: Candidate) =>
      video_id === before?.video_id && in_frame === before.in_frame;
    const candidate = lines[index]?.candidates.findIndex(isSame) ?? -1;
    if (candidate >= 0) next.set(index, { ...choice, candidate });
  }
  return next;
}

/** The choices for `events`, which include the repeats that are merged in `merged`. */
export function choicesForRepeats(
  choices: Choices,
  merged: readonly CutLine[],
  events: readonly CutLine[],
): Choices {
  // A still is only a marker in `merged`, because it can't be a subclip.
  const keyOf = ({ media, start, end, match, candidates }: CutLine) =>
    JSON.stringify([
      media,
      start,
      end,
      candidates[0]?.hold_ms ?? match,
      candidates.map(({ video_id }) => video_id),
    ]);
  // Events with the same source range can be listed separately if their names or transitions differ.
  const keysOf = (line: CutLine) => {
    const key = keyOf(line);
    const frames = line.candidates.map(({ in_frame, out_frame }) => [in_frame, out_frame]);
    return [key + JSON.stringify([line.name, frames]), key + JSON.stringify([line.name]), key];
  };
  const known = new Map<string, Choice | undefined>();
  for (const [index, line] of merged.entries())
    for (const key of keysOf(line)) known.set(key, choices.get(index));
  const next = new Map<number, Choice>();
  for (const [index, event] of events.entries()) {
    const choice = known.get(keysOf(event).find((key) => known.has(key)) ?? "");
    if (choice) next.set(index, choice);
  }
  return next;
}

/** One candidate for each video that a selected event uses, by the video's ID. */
export function chosenVideos(lines: readonly CutLine[], choices: Choices): Map<string, Candidate> {
  const videos = new Map<string, Candidate>();
  for (const [index, line] of lines.entries()) {
    const chosen = line.match !== "marker" && chosenOf(line, choices.get(index));
    if (chosen) videos.set(chosen.video_id, chosen);
  }
  return videos;
}

/** A cut as it is sent, with the index of its line. */
export interface ChosenCut {
  index: number;
  cut: ConfirmedCut;
}

export function cutsOf(lines: readonly CutLine[], choices: Choices): ChosenCut[] {
  return lines.flatMap((line, index) => {
    const chosen = chosenOf(line, choices.get(index));
    if (!chosen) return [];
    const { video_id, in_frame, out_frame, held_frames, hold_ms } = chosen;
    const markers = markersOn(chosen, line);
    const markers_only = line.match === "marker";
    const cut = { video_id, in_frame, out_frame, name: line.name, markers, markers_only };
    return {
      index,
      cut: { ...cut, ...(held_frames > 0 && { held_frames }), ...(hold_ms ? { hold_ms } : {}) },
    };
  });
}

/** The markers stand on the first candidate; on another one they keep their distance to the in point. */
function markersOn(chosen: Candidate, { markers, candidates }: CutLine): CutMarker[] {
  const by = chosen.in_frame - (candidates[0]?.in_frame ?? 0);
  if (by === 0) return markers;
  return markers
    .map((marker) => ({ ...marker, in_frame: marker.in_frame + by, out_frame: marker.out_frame + by }))
    .filter(({ in_frame }) => in_frame >= 0);
}
