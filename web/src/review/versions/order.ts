// Pure: which of two videos is the older version, and whether a file name has the number of a version.

import type { Video } from "../../api/types";
import { compareNames } from "../../lib/text/compareNames";

/** The older version first: by the number in their names if that is all that differs, or else by their age. */
export function inOrder<T extends Pick<Video, "filename" | "created_at">>(a: T, b: T): [older: T, newer: T] {
  const stem = ({ filename }: T) =>
    filename
      .toLowerCase()
      .replace(/\d+/g, "#")
      .replace(/\.[^.]*$/, "");
  const byName = compareNames(a.filename, b.filename);
  const order = stem(a) === stem(b) && byName !== 0 ? byName : a.created_at < b.created_at ? -1 : 1;
  return order < 0 ? [a, b] : [b, a];
}

/** As in `cut_v4.mov` and `trailer-2.mov`. Longer numbers are those of cameras, and recorders number their takes. */
export function hasVersionNumber({
  filename,
  video_codec,
}: Pick<Video, "filename" | "video_codec">): boolean {
  const stem = filename.replace(/\.[^.]*$/, "");
  const isRecording = video_codec === "none";
  return /(^|[^\p{L}\p{N}])v\d+([^\p{L}\p{N}]|$)/iu.test(stem) || (!isRecording && /\D\d{1,3}$/.test(stem));
}
