// Moves videos into another project, with a preview of the consequences and with undo.

import type { QueryClient } from "@tanstack/react-query";
import { moveVideos, previewMove } from "../../access/api";
import { changeVideo } from "../../api/events";
import type { Me, MovePreview, Video } from "../../api/types";
import { messageOf } from "../../lib/errors";
import { notify } from "../../ui/notify";
import { putInFolder, restoreFolders, type FolderItem } from "../folders/api";
import { SELECTION } from "../selection/strings";
import { SHELL } from "../../app/strings";

/** The node takes no more videos in one request. */
const AT_ONCE = 200;

export type MyProject = Me["projects"][number];
type MovedVideos = MovePreview["videos"];

export interface MovePlan extends Required<MovePreview> {
  target: MyProject;
  /** The folder of `target` for the selected items. Without one, they keep their paths. */
  into?: { folder: string; items: readonly FolderItem[] };
  /** One per request: the selected ids, and the videos that move with them. */
  batches: { ids: string[]; videos: MovedVideos }[];
}

/** The projects between which the account may move videos. */
export const managed = (me: Me | undefined): readonly MyProject[] =>
  me?.projects.filter(({ level }) => level === "manager") ?? [];

/** Asks the node what the move would affect. Changes nothing. */
export async function planMove(
  selected: readonly Pick<Video, "id" | "project">[],
  target: MyProject,
): Promise<MovePlan> {
  const plan: MovePlan = {
    target,
    batches: [],
    videos: [],
    bins: [],
    links: [],
    stringouts: [],
    locked_until: null,
  };
  for (const ids of batchesOf(selected.filter(({ project }) => project !== target.id))) {
    const { videos, bins, links, stringouts = [], locked_until } = await previewMove(target.id, ids);
    plan.batches.push({ ids, videos: addNew(plan.videos, videos) });
    addNew(plan.bins, bins);
    addNew(plan.links, links);
    addNew(plan.stringouts, stringouts);
    if (locked_until && (!plan.locked_until || Date.parse(locked_until) > Date.parse(plan.locked_until)))
      plan.locked_until = locked_until;
  }
  return plan;
}

export const needsConfirmation = ({ bins, links, stringouts = [], locked_until }: MovePreview): boolean =>
  bins.length > 0 || links.length > 0 || stringouts.length > 0 || locked_until !== null;

/** If a request fails, the videos that were moved before it can still be moved back. */
export async function runMove(client: QueryClient, { target, batches, into }: MovePlan) {
  const items = into?.items ?? [];
  const moved: MovedVideos = [];
  const setProject = (ids: readonly string[], project: string) => {
    for (const id of ids) changeVideo(client, id, (video) => ({ ...video, project }));
  };
  const run = async (work: () => Promise<void>) => {
    try {
      await work();
    } catch (error) {
      notify(messageOf(error), { tone: "bad" });
    }
    for (const queryKey of [["videos"], ["facets"], ["projects"], ["shares"], ["project-folders"]])
      void client.invalidateQueries({ queryKey });
  };
  const inTarget = () => {
    const ids = new Set(idsOf(moved));
    return items.filter(({ id, project }) => project === target.id || ids.has(id));
  };
  const moveBack = async () => {
    for (const source of new Set(moved.map(({ project }) => project))) {
      for (const ids of batchesOf(moved.filter(({ project }) => project === source))) {
        const current = items.map((item) => ({
          ...item,
          project: target.id,
          folder_id: into?.folder ?? null,
        }));
        await viaTopFolder(current, ids, () => moveVideos(source, ids, target.id));
        setProject(ids, source);
      }
    }
    await restoreFolders(inTarget());
  };
  await run(async () => {
    try {
      for (const { ids, videos } of batches) {
        // An earlier batch may have taken some along, as other versions of its videos.
        const arrived = new Set(inTarget());
        await viaTopFolder(
          items.filter((item) => !arrived.has(item)),
          ids,
          () => moveVideos(target.id, ids),
        );
        moved.push(...videos);
        setProject(idsOf(videos), target.id);
      }
    } finally {
      if (into && moved.length > 0) await putInFolder(inTarget(), target.id, into.folder);
    }
  });
  if (moved.length > 0)
    notify(SELECTION.moved(moved.length, target.name), {
      action: { name: SHELL.undo, run: () => void run(moveBack) },
    });
}

/** Takes the items with `ids` out of their folders first, which `move` would otherwise create in the other project. */
async function viaTopFolder(items: readonly FolderItem[], ids: readonly string[], move: () => Promise<void>) {
  const leaving = items.filter(({ id }) => ids.includes(id));
  try {
    await restoreFolders(leaving.map((item) => ({ ...item, folder_id: null })));
    await move();
  } catch (error) {
    // The first error is the one to report.
    await restoreFolders(leaving).catch(() => undefined);
    throw error;
  }
}

const idsOf = (items: readonly { id: string }[]) => items.map(({ id }) => id);

function batchesOf(videos: readonly { id: string }[]): string[][] {
  const length = Math.ceil(videos.length / AT_ONCE);
  return Array.from({ length }, (_, at) => idsOf(videos.slice(at * AT_ONCE, (at + 1) * AT_ONCE)));
}

/** Appends the items that the list doesn't have yet, and returns them. */
function addNew<T extends { id: string }>(list: T[], items: readonly T[]): T[] {
  const known = new Set(idsOf(list));
  const added = items.filter(({ id }) => !known.has(id));
  list.push(...added);
  return added;
}
