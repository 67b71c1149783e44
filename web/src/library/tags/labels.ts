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

/** Applies the change, and shows the message with an undo button. `message` gets the number of changed videos. */
export async function changeLabels(
  client: QueryClient,
  videos: readonly Video[],
  change: Change,
  message: (number: number) => string,
): Promise<void> {
  const affected = videos.filter((video) => hasLabel(video, change) !== change.add).map(({ id }) => id);
  if (affected.length === 0) return;
  /** Returns the number of changed videos. */
  const apply = async (change: Change) => {
    for (const id of affected) changeVideo(client, id, (video) => withChange(video, change));
    try {
      const skipped = await label(labelRequest(affected, change));
      reportSkipped(client, skipped);
      return affected.length - skipped.length;
    } catch (error) {
      for (const id of affected) changeVideo(client, id, (video) => withChange(video, inverse(change)));
      notify(messageOf(error), { tone: "bad" });
      return 0;
    }
  };
  const changed = await apply(change);
  if (changed > 0)
    notify(message(changed), {
      action: { name: SHELL.undo, run: () => void apply(inverse(change)) },
    });
}
