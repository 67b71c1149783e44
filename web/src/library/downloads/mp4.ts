// Pure: the MP4 files that a node can remux from a video's renditions.

import { BASE, encode } from "../../api/client";
import type { Video } from "../../api/types";

export const hasMp4 = ({ generation, is_still }: Video): boolean => generation !== null && !is_still;

/** Whether the player shows the video with a LUT or a grade, which its renditions lack. */
export const hasLook = ({ look }: Video): boolean =>
  look != null && (look.look !== "off" || look.grade != null);

/** Without a `rendition`, the node chooses the largest. */
export function mp4Url(id: string, rendition?: string): string {
  return `${BASE}/videos/${encode(id)}/mp4${rendition ? `?rendition=${encode(rendition)}` : ""}`;
}
