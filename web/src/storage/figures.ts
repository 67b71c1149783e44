// Pure: the selection for a view of the library, the progress of a transfer, and the lines of the growth chart.

import { parametersOf } from "../library/search/filter";
import type { View } from "../library/search/viewUrl";
import type { Direction, OriginalSelection, OriginalsStatus } from "./api";

/** `null` if the view is the whole library. Without a search, a project or a card includes its sidecar files. */
export function selectionOf({ layout: _layout, ...filter }: View): OriginalSelection | null {
  const { project, card, bin, versions, sort: _sort, ...rest } = parametersOf(filter);
  const query = new URLSearchParams();
  for (const [name, value] of Object.entries(rest))
    if (value !== null && value !== undefined && value !== "") query.set(name, String(value));
  const isSearch = query.toString() !== "";
  if (isSearch && versions) query.set("versions", versions);
  return isSearch || project || card || bin
    ? { project, card, bin, search: isSearch ? query.toString() : null }
    : null;
}

export function progressPermille(status: OriginalsStatus, direction: Direction): number {
  const { queued, copying, restoring, waiting, copied, archived, transferred_bytes } = status;
  const isRestore = direction === "restore";
  const done = copied.bytes + (isRestore ? 0 : waiting.bytes + archived.bytes);
  const open = isRestore ? restoring.bytes : queued.bytes + copying.bytes;
  return open === 0 ? 1000 : Math.floor(((done + Math.min(open, transferred_bytes)) * 1000) / (done + open));
}

/** The `points` of a polyline on a canvas of 1000 by 100, with the first time at the left and `top` at the top. */
export function linePoints(samples: readonly (readonly [timeMs: number, size: number])[], top: number) {
  const start = samples[0]?.[0] ?? 0;
  const duration = Math.max(1, (samples.at(-1)?.[0] ?? 0) - start);
  const x = (time: number) => (((time - start) * 1000) / duration).toFixed(1);
  const y = (size: number) => (100 - (size * 100) / Math.max(1, top)).toFixed(1);
  return samples.map(([time, size]) => `${x(time)},${y(size)}`).join(" ");
}
