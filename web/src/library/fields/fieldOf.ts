// Pure: reads one field of a video.

import type { Video } from "../../api/types";

/** Empty if the video doesn't have the field. A field can be named `constructor`. */
export function fieldOf({ fields }: Pick<Video, "fields">, name: string): string {
  return (Object.hasOwn(fields, name) && fields[name]) || "";
}

/** The label that the first of the videos has for a field, or else the field's name. */
export function labelOf(videos: readonly Pick<Video, "field_labels">[], name: string): string {
  const video = videos.find(({ field_labels = {} }) => Object.hasOwn(field_labels, name));
  return video?.field_labels?.[name] ?? name;
}
