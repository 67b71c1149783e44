// Opens a card's folder in place of `/?card=ID`, so that the card has one page.

import { useEffect } from "react";
import { listVideos, request } from "../../api/client";
import { FIRST_PAGE_SIZE } from "../../api/queries";
import type { ProjectFolders, Video } from "../../api/types";
import { navigate } from "../../lib/router";
import { foldersPath } from "../folders/queries";
import { countFilters, urlOf, type View } from "../search/viewUrl";
import { cardOfFolder, folderOfCard } from "./cardFolder";
import { listSources } from "./queries";

/** `videos` are the loaded items of `view`. */
export function useCardRedirect(view: View, videos: readonly Video[]) {
  const card = !view.q && countFilters(view) === 1 ? view.card : null;
  const { project, path } = (card && folderOfCard(card, videos)) || {};

  useEffect(() => {
    if (!project || !path) return;

    const controller = new AbortController();
    findFolderView(view, project, path, controller.signal).then(
      (target) => target && !controller.signal.aborted && navigate(urlOf(target), { replace: true }),
      // The filter shows the same items and actions.
      () => undefined,
    );
    return () => controller.abort();
  }, [view, project, path]);
}

/** `null` if the folder also has items from elsewhere. */
async function findFolderView(view: View, project: string, path: string, signal: AbortSignal) {
  const { folder } = await request<ProjectFolders>("GET", foldersPath(project), { query: { path }, signal });
  const target: View = { ...view, card: null, project, in_folder: folder.id };

  const { layout: _, ...filter } = target;
  const [sources, videos] = await Promise.all([
    listSources(folder.id, null, signal),
    listVideos(filter, FIRST_PAGE_SIZE, null, signal),
  ]);
  return cardOfFolder(folder.name, sources.items, videos.items)?.id === view.card ? target : null;
}
