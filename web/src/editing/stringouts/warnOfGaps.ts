// Names the string-outs that use videos which are about to be deleted, while that can still be undone.

import { notify } from "../../ui/notify";
import { listStringouts } from "./api";
import { STRINGOUTS as S } from "./strings";

/** Each video costs a request, and more wouldn't finish in time. */
const VIDEOS_MAX = 100;

export async function gapWarning(videos: readonly string[]): Promise<string | null> {
  const pages = await Promise.all(videos.slice(0, VIDEOS_MAX).map((video) => listStringouts({ video })));
  const names = new Set(pages.flatMap(({ items }) => items.map(({ name }) => name)));
  return names.size > 0 ? S.leavesGaps([...names].join(", ")) : null;
}

export async function warnOfGaps(videos: readonly string[]): Promise<void> {
  const warning = await gapWarning(videos);
  if (warning) notify(warning);
}
