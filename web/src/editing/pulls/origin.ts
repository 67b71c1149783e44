// Pure: the wording of a pull, which is of a timeline's events, of subclips or of videos.

import type { Pull } from "../../api/types";
import { PULL } from "./strings";

/** What the dialog knows about a pull, and the node's responses lack. */
export interface Origin {
  /** For a pull of subclips, their names in the order of the request. */
  subclips?: readonly string[];
  /** For a pull of videos, their names in the order of the request. */
  videos?: readonly string[];
  /** Sentences about what the pull covers, such as the titles that an import skipped. */
  remarks?: readonly string[];
}

export const wordsFor = ({ subclips, videos }: Origin) =>
  subclips ? PULL.subclips : videos ? PULL.videos : PULL;

/** The node numbers subclips from 1, and videos are numbered alike. */
export function missingLabel(
  { event, media }: Pick<Pull["missing"][number], "event" | "media">,
  { subclips, videos }: Origin,
): string {
  if (videos) return videos[Number(event) - 1] ?? media;

  const name = subclips?.[Number(event) - 1] ?? (event ? PULL.event(event) : PULL.unreadable);
  return [name, media].filter(Boolean).join(" · ");
}
