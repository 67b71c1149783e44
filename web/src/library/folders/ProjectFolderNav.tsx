// The breadcrumb and the subfolders of a project's open folder, and its card's header or the list of its sources.

import { useState } from "react";
import { useInfiniteQuery, useQueryClient } from "@tanstack/react-query";
import { useMe } from "../../access/api";
import { hasRole } from "../../access/projectRole";
import { ApiError } from "../../api/client";
import type { ProjectFolder } from "../../api/types";
import { useChange } from "../../api/useChange";
import { SHELL } from "../../app/strings";
import { Link } from "../../lib/router";
import { CardLine } from "../../render/estimates/CardLine";
import { isCardUnfinished } from "../../render/estimates/text";
import { Icon } from "../../ui/Icon";
import { Chip } from "../../ui/StateChip";
import { CardHeader, type ListedItems } from "../cards/CardHeader";
import { sourcesQuery, useCardOfFolder } from "../cards/queries";
import { EraseStatus, isSettled, SAFE_POLL_MS, UNSAFE_POLL_MS } from "../originals/CardSafety";
import { urlOf } from "../search/viewUrl";
import { DRAGGED_VIDEOS, type Drop } from "../sidebar/drag";
import { FOLDER_QUERIES, moveItems } from "./api";
import { fileDrop } from "./fileDrop";
import { FolderLinks } from "./FolderLinks";
import { useFolder } from "./queries";
import { FOLDERS as F } from "./strings";

/** A longer list of sources starts collapsed. */
const SOURCES_SHOWN_MAX = 3;

export default function ProjectFolderNav(listed: ListedItems) {
  const { view, videos } = listed;
  const { project, in_folder } = view;
  const client = useQueryClient();
  const me = useMe().data;
  const { run } = useChange(...FOLDER_QUERIES);
  const { data, error, isError, refetch } = useFolder(project, in_folder);
  const card = useCardOfFolder(view, videos);
  if (error instanceof ApiError && error.status === 404) return null;

  const canEdit = hasRole(me, "editor", project);
  const openFolder = in_folder ?? project;
  const urlAt = (id: string) => urlOf({ ...view, in_folder: id === project ? null : id });
  const ids = data ? [...data.folder.ancestors, data.folder.id] : [];
  const projectName = me?.projects.find(({ id }) => id === project)?.name ?? SHELL.pages.library;
  const names = [projectName, ...(data?.folder.path.split("/") ?? [])];
  const dropOn = (folder: ProjectFolder): Drop => ({
    type: DRAGGED_VIDEOS,
    onDrop: (dragged) => {
      const moved = videos.filter(({ id }) => dragged.includes(id));
      void run(() => moveItems(client, moved, folder));
    },
  });

  return (
    <>
      {card && <CardHeader card={card.id} {...listed} />}
      <FolderLinks
        crumbs={ids.map((id, depth) => ({ name: names[depth] ?? "…", to: urlAt(id) }))}
        subfolders={data?.items.map((folder) => ({
          name: folder.name,
          to: urlAt(folder.id),
          videos: folder.videos,
          isCameraCard: folder.is_camera_card,
          drops: [...(canEdit ? [dropOn(folder)] : []), fileDrop(folder)],
        }))}
        isTop={!in_folder}
        onRetry={isError ? () => void refetch() : null}
      />
      {openFolder && canEdit && !card && <Sources key={openFolder} folder={openFolder} />}
    </>
  );
}

/** The cards and uploaded folders that the folder's items came from, newest first. */
function Sources({ folder }: { folder: string }) {
  const [isOpen, setOpen] = useState(false);
  const { data, isError, isFetchedAfterMount, hasNextPage, fetchNextPage } = useInfiniteQuery({
    ...sourcesQuery(folder),
    refetchInterval: ({ state }) => {
      const loaded = state.data?.pages.flatMap(({ items }) => items) ?? [];
      const isShown = isOpen || loaded.length <= SOURCES_SHOWN_MAX;
      const canChange = loaded.some((card) => !isSettled(card) || isCardUnfinished(card.progress));
      return isShown && canChange ? UNSAFE_POLL_MS : SAFE_POLL_MS;
    },
  });
  const cards = data?.pages.flatMap(({ items }) => items) ?? [];
  const total = data?.pages[0]?.total ?? 0;
  // A cached response may be from before more files were added to a card.
  if (!isFetchedAfterMount || isError || total === 0) return null;

  const list = (
    <ul className="folder-sources">
      {cards.map((card) => (
        <li key={card.id}>
          <Icon name={card.is_camera_card ? "card" : "upload"} />
          <Link to={`/?card=${card.id}`}>{card.name}</Link>
          <CardLine card={card.id} progress={card.progress} canEdit />
          <EraseStatus card={card} isBrief />
        </li>
      ))}
    </ul>
  );
  if (total <= SOURCES_SHOWN_MAX) return <div className="folders">{list}</div>;

  const unsafe = cards.filter((card) => !card.safe_to_erase).length;
  return (
    <div className="folders">
      <details open={isOpen} onToggle={(event) => setOpen(event.currentTarget.open)}>
        <summary>
          {F.sources(cards.length, total)}{" "}
          {unsafe > 0 && (
            <Chip tone="warn" icon="alert">
              {F.unsafeSources(unsafe)}
            </Chip>
          )}
        </summary>
        {list}
        {hasNextPage && (
          <button className="link" type="button" onClick={() => void fetchNextPage()}>
            {F.moreSources}
          </button>
        )}
      </details>
    </div>
  );
}
