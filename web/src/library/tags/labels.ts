// Changes tags and bins of many videos: optimistic, rolled back if the node rejects the request, and with undo.

import type { QueryClient } from "@tanstack/react-query";
import { changeVideo } from "../../api/events";
import { label } from "./api";
import type { Labelling, Video } from "../../api/types";
import { messageOf } from "../../lib/errors";
import { compareNames } from "../../lib/text/compareNames";
import { folded } from "../../lib/text/folded";
import { notify } from "../../ui/notify";
import { SHELL } from "../../app/strings";
import { reportSkipped } from "../selection/skipped";

export interface Change {
  kind: "tag" | "bin";
  /** The tag, or the id of the bin. */
  value: string;
  add: boolean;
}

export function hasLabel(video: Video, { kind, value }: Pick<Change, "kind" | "value">): boolean {
  if (kind === "bin") return video.bins.includes(value);
  return video.tags.some((tag) => folded(tag) === folded(value));
}

export function withChange(video: Video, change: Change): Video {
  const { kind, value, add } = change;
  if (hasLabel(video, change) === add) return video;
  if (kind === "bin") {
    return { ...video, bins: add ? [...video.bins, value] : video.bins.filter((bin) => bin !== value) };
  }
  const tags = video.tags.filter((tag) => folded(tag) !== folded(value));
  return { ...video, tags: add ? [...tags, value].sort(compareNames) : tags };
}

export function labelRequest(videos: readonly string[], { kind, value, add }: Change): Labelling {
  const list = add
    ? kind === "tag"
      ? "add_tags"
      : "add_bins"
    : kind === "tag"
      ? "remove_tags"
      : "remove_bins";
  return { videos: [...videos], [list]: [value] };
}

const inverse = (change: Change): Change => ({ ...change, add: !change.add });

/** The distinct tags in a comma-separated list. */
export function parseTags(text: string): string[] {
  const tags = text.split(",").map((tag) => tag.trim());
  return tags.filter((tag, index) => tag && tags.findIndex((each) => folded(each) === folded(tag)) === index);
}

/**
 * Applies the changes, and shows one message with an undo button.
 * `message` gets the number of changed videos, and the values that the node accepted.
 */
export async function changeLabels(
  client: QueryClient,
  videos: readonly Video[],
  changes: readonly Change[],
  message: (number: number, values: string[]) => string,
): Promise<void> {
  const results = await Promise.all(
    changes.map(async (change) => {
      const affected = videos.filter((video) => hasLabel(video, change) !== change.add).map(({ id }) => id);
      return { change, ids: await apply(client, affected, change) };
    }),
  );
  const applied = results.filter(({ ids }) => ids.length > 0);
  if (applied.length === 0) return;

  const undo = () => {
    for (const { ids, change } of applied) void apply(client, ids, inverse(change));
  };
  const changed = new Set(applied.flatMap(({ ids }) => ids));
  const values = applied.map(({ change }) => change.value);
  notify(message(changed.size, values), { action: { name: SHELL.undo, run: undo } });
}

/** Returns the IDs of the changed videos. */
async function apply(client: QueryClient, ids: readonly string[], change: Change): Promise<string[]> {
  if (ids.length === 0) return [];
  for (const id of ids) changeVideo(client, id, (video) => withChange(video, change));
  try {
    const skipped = await label(labelRequest(ids, change));
    reportSkipped(client, skipped);
    return ids.filter((id) => !skipped.includes(id));
  } catch (error) {
    for (const id of ids) changeVideo(client, id, (video) => withChange(video, inverse(change)));
    notify(messageOf(error), { tone: "bad" });
    return [];
  }
}
