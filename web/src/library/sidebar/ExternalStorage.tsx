// The offline storages in the sidebar. Each folder is loaded when it is opened.

import { useId, useState } from "react";
import { useQuery } from "@tanstack/react-query";
import { listFolders } from "./folders";
import type { FolderCount } from "../../api/types";
import { SIDEBAR as P } from "./strings";
import { Icon } from "../../ui/Icon";
import { PlaceLink } from "./SidebarLink";

/** No event reports that a storage has gone offline or is back. */
const POLL_MS = 30_000;

interface StoragesProps {
  /** The address of the current view. */
  here: string;
  urlOfFolder: (folder: string) => string;
}

export function Storages(props: StoragesProps) {
  const storages = useFolders(null).filter(({ is_away }) => is_away);
  if (storages.length === 0) return null;
  return (
    <>
      <div className="places-head">
        <h2>{P.offlineStorages}</h2>
      </div>
      <ul>
        {storages.map((folder) => (
          <Row key={folder.path} {...props} folder={folder} />
        ))}
      </ul>
    </>
  );
}

function Row({ folder, ...props }: StoragesProps & { folder: FolderCount }) {
  const { here, urlOfFolder } = props;
  const { name, path, videos, is_away: isAway } = folder;
  const [isOpen, setOpen] = useState(false);
  const list = useId();
  return (
    <li>
      <div className="bin-row">
        <PlaceLink
          to={urlOfFolder(path)}
          here={here}
          icon="folder"
          name={name}
          title={isAway ? P.away(path) : path}
          videos={videos}
        />
        <button
          className="bin-fold"
          type="button"
          aria-label={P.inside(path)}
          aria-expanded={isOpen}
          aria-controls={isOpen ? list : undefined}
          onClick={() => setOpen(!isOpen)}
        >
          <Icon name={isOpen ? "chevronDown" : "chevronRight"} />
        </button>
      </div>
      {isOpen && <Inner {...props} id={list} path={path} />}
    </li>
  );
}

function Inner({ id, path, ...props }: StoragesProps & { id: string; path: string }) {
  const folders = useFolders(path);
  return (
    <ul id={id} aria-label={P.inside(path)}>
      {folders.map((folder) => (
        <Row key={folder.path} {...props} folder={folder} />
      ))}
    </ul>
  );
}

function useFolders(within: string | null): readonly FolderCount[] {
  const { data } = useQuery({
    queryKey: ["folders", within],
    queryFn: ({ signal }) => listFolders(within, signal),
    staleTime: POLL_MS,
    refetchInterval: ({ state }) => (within === null && state.data?.items.length ? POLL_MS : false),
  });
  return data?.items ?? [];
}
