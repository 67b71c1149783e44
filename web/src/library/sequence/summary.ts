// Pure: the frame range of a sequence, for lists of videos.

import type { Video } from "../../api/types";
import { rangeText } from "../../playback/sequence/numbers";
import { LIBRARY } from "../strings";

/** Such as `1001–1090 · 2 missing`. Empty for other videos. */
export function sequenceSummary({ sequence }: Pick<Video, "sequence">): string {
  if (!sequence) return "";
  const { frames, files, missing_frames } = sequence;
  if (!frames) return files === 0 ? LIBRARY.noFrames : "";
  return rangeText(frames) + (missing_frames > 0 ? ` · ${LIBRARY.missingFrames(missing_frames)}` : "");
}
