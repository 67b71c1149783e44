// Changes to the folders of a project.

import type { QueryClient } from "@tanstack/react-query";
import { encode, request } from "../../api/client";
import type { ProjectFolder, Video } from "../../api/types";
import { SHELL } from "../../app/strings";
import { notify } from "../../ui/notify";
import { BINS } from "../bins/strings";
import { foldersPath } from "./queries";
import { FOLDERS } from "./strings";

/** The API's limit for one request. */
const MOVED_MAX = 200;

/** The queries that a change affects. */
export const FOLDER_QUERIES = ["project-folders", "videos", "video", "card"];

const pathOf = ({ project, id }: Pick<ProjectFolder, "project" | "id">) =>
  `${foldersPath(project)}/${encode(id)}`;

export function createFolder(project: string, parent: string, path: string) {
  return request<ProjectFolder>("POST", foldersPath(project), { body: { parent, path } });
}

export function renameFolder(folder: ProjectFolder, name: string) {
  return request<ProjectFolder>("PATCH", pathOf(folder), { body: { name } });
}

export function deleteFolder(folder: ProjectFolder) {
  return request<void>("DELETE", pathOf(folder));
}

/** Whether `folder` is `outer` or inside it. */
export const isInside = (folder: ProjectFolder, outer: ProjectFolder) =>
  folder.id === outer.id || folder.ancestors.includes(outer.id);

export function canMoveInto(folder: ProjectFolder, target: ProjectFolder): boolean {
  return (
    folder.project === target.project && folder.ancestors.at(-1) !== target.id && !isInside(target, folder)
  );
}

export async function moveFolder(client: QueryClient, folder: ProjectFolder, target: ProjectFolder) {
  const move = (parent: string | undefined) => request("PATCH", pathOf(folder), { body: { parent } });
  await move(target.id);
  offerUndo(client, BINS.moved(folder.name, target.name), () => move(folder.ancestors.at(-1)));
}

export async function moveItems(client: QueryClient, videos: readonly Video[], target: ProjectFolder) {
  const { project } = target;
  if (videos.length === 0) return;
  if (videos.some((video) => video.project !== project)) throw new Error(FOLDERS.otherProject);

  await putInFolder(videos, project, target.id);
  offerUndo(client, FOLDERS.moved(videos.length, target.name), () => restoreFolders(videos));
}

export type FolderItem = Pick<Video, "id" | "project" | "folder_id">;

export async function putInFolder(videos: readonly FolderItem[], project: string, id: string) {
  for (let start = 0; start < videos.length; start += MOVED_MAX) {
    const body = { videos: videos.slice(start, start + MOVED_MAX).map((video) => video.id) };
    await request("POST", `${pathOf({ project, id })}/videos`, { body });
  }
}

/** Puts each item into the folder that its record names. It must be in that folder's project. */
export async function restoreFolders(videos: readonly FolderItem[]) {
  const folderOf = ({ folder_id, project }: FolderItem) => folder_id ?? project;
  for (const [folder, project] of new Map(videos.map((video) => [folderOf(video), video.project])))
    await putInFolder(
      videos.filter((video) => folderOf(video) === folder),
      project,
      folder,
    );
}

function offerUndo(client: QueryClient, message: string, undo: () => Promise<unknown>) {
  const run = async () => {
    await undo().catch((error: Error) => notify(error.message, { tone: "bad" }));
    for (const key of FOLDER_QUERIES) void client.invalidateQueries({ queryKey: [key] });
  };
  notify(message, { action: { name: SHELL.undo, run: () => void run() } });
}
