// Pure: the selection for a view of the library, the progress of a transfer, the defaults and notes
// of dialogs, and the lines of the growth chart.

import { dayAndTime } from "../lib/format";
import { queryString } from "../lib/queryString";
import { parametersOf } from "../library/search/filter";
import type { View } from "../library/search/viewUrl";
import type { ArchiveInfo, Direction, OriginalSelection, OriginalsStatus, Verification } from "./api";

/** `null` if the view is the whole library. Without a search, a project or a card includes its sidecar files. */
export function selectionOf({ layout: _layout, ...filter }: View): OriginalSelection | null {
  const { project, card, bin, versions, sort: _sort, ...rest } = parametersOf(filter);
  const search = queryString(rest) ? queryString({ ...rest, versions }) : null;
  return search || project || card || bin ? { project, card, bin, search } : null;
}

/** `is_working` also covers archiving, which must not look like the progress of a restore. */
export function isUnderWay(status: OriginalsStatus, direction: Direction): boolean {
  return status.is_working && (direction !== "restore" || status.restoring.files > 0);
}

export function progressPermille(status: OriginalsStatus, direction: Direction): number {
  const { queued, copying, restoring, waiting, copied, archived, transferred_bytes } = status;
  const isRestore = direction === "restore";
  const done = copied.bytes + (isRestore ? 0 : waiting.bytes + archived.bytes);
  const open = isRestore ? restoring.bytes : queued.bytes + copying.bytes;
  return open === 0 ? 1000 : Math.floor(((done + Math.min(open, transferred_bytes)) * 1000) / (done + open));
}

/** Whether a verification is known to touch no cold archive, so that it can read archives by default. */
export function avoidsCold({ copies, total }: Verification, archives: readonly ArchiveInfo[]): boolean {
  const mayUse = (name: string) => copies.length < total.files || copies.some((it) => it.archive === name);
  return archives.length > 0 && !archives.some(({ name, is_cold }) => is_cold && mayUse(name));
}

/** Converts the RFC 3339 timestamps in a message of a node to local time. */
export const withLocalDates = (text: string) => text.replace(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, dayAndTime);

/** The `points` of a polyline on a canvas of 1000 by 100, with the first time at the left and `top` at the top. */
export function linePoints(samples: readonly (readonly [timeMs: number, size: number])[], top: number) {
  const start = samples[0]?.[0] ?? 0;
  const duration = Math.max(1, (samples.at(-1)?.[0] ?? 0) - start);
  const x = (time: number) => (((time - start) * 1000) / duration).toFixed(1);
  const y = (size: number) => (100 - (size * 100) / Math.max(1, top)).toFixed(1);
  return samples.map(([time, size]) => `${x(time)},${y(size)}`).join(" ");
}
