// Moves between projects, and their preview.

import type { MovePreview } from "../src/api/types.ts";
import type { Db } from "./db.ts";
import type { Notes } from "./notes.ts";
import type { Shares } from "./shares.ts";

export function previewMove(
  db: Db,
  notes: Notes,
  shares: Shares,
  target: string,
  ids: readonly string[],
): MovePreview {
  const videos = [...new Set(ids.flatMap((id) => shares.stackOf(id)))]
    .flatMap((id) => db.videos.get(id) ?? [])
    .filter(({ project }) => project !== target);
  return {
    videos: videos.map(({ id, filename, project }) => ({ id, filename, project })),
    bins: notes
      .places()
      .filter(({ id }) => videos.some(({ bins }) => bins.includes(id)))
      .map(({ id, name }) => ({ id, name })),
    links: shares.showing(videos.map(({ id }) => id)).map(({ id, title }) => ({ id, name: title })),
    locked_until: null,
  };
}
