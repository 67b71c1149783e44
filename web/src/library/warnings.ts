// Pure: separates a video's warnings from its other remarks.

import type { Video } from "../api/types";

export const warningsOf = ({ warnings }: Pick<Video, "warnings">) => [...new Set(warnings)];

export function plainRemarks(video: Pick<Video, "remarks" | "warnings">): string[] {
  const warnings = warningsOf(video);
  return video.remarks.filter((remark) => !warnings.includes(remark));
}
