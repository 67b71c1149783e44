// Pure: the choices of what guests can download from a review link.

import type { Share, ShareDownload, ShareItem } from "../../api/types";

export type Kind = ShareDownload | "mp4";

/** From the least to the most that a guest gets. */
const KINDS: readonly Kind[] = ["mp4", "subclip", "proxy", "original"];

/** The kinds that guests get. String-outs and restricted subclips never offer the files of their sources. */
export function kindsOf(
  share: Pick<Share, "download" | "download_mp4" | "items" | "restrict_subclips"> &
    Partial<Pick<Share, "stringouts">>,
): Kind[] {
  const hasSources = share.items.some(({ clip }) => !clip || !share.restrict_subclips);
  const offersSubclips = share.items.length > 0 && share.download.includes("subclip");
  // A restricted subclip is downloaded as an MP4 instead of its own file.
  if (offersSubclips && !hasSources && !share.stringouts?.length) return ["mp4"];

  const offers = (kind: Kind) => {
    if (kind === "mp4") return share.download_mp4;
    return kind === "subclip" ? offersSubclips : hasSources && share.download.includes(kind);
  };
  return KINDS.filter(offers);
}

/**
 * Each choice adds one kind to the previous one. `items` is empty for string-outs.
 * `addsOriginals` offers originals also for subclips, whose files can need that.
 */
export function downloadChoices(
  items: readonly ShareItem[],
  restricts: boolean,
  addsOriginals = false,
): Kind[][] {
  const hasVideos = items.some(({ clip }) => !clip);
  // String-outs and restricted subclips never offer the files of their sources.
  const subclip = items.some(({ clip }) => clip) && !restricts;
  const offers = {
    mp4: hasVideos || !subclip,
    subclip,
    proxy: hasVideos,
    original: hasVideos || (subclip && addsOriginals),
  };
  const kinds = KINDS.filter((kind) => offers[kind]);
  return [[], ...kinds.map((_, index) => kinds.slice(0, index + 1))];
}
