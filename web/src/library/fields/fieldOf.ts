// Pure: reads one field of a video.

import type { Video } from "../../api/types";

/** Empty if the video doesn't have the field. Older nodes send no fields, and one can be named `constructor`. */
export function fieldOf({ fields = {} }: Pick<Video, "fields">, name: string): string {
  return (Object.hasOwn(fields, name) && fields[name]) || "";
}
