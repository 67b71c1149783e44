// The breadcrumb and the subfolders of the card or the external storage folder that the library shows.

import "./folders.css";
import { useEffect, useLayoutEffect, useRef, useState, type MouseEvent } from "react";
import { useQuery } from "@tanstack/react-query";
import { encode, request } from "../../api/client";
import type { FolderCount, Folders } from "../../api/types";
import { grouped } from "../../lib/format";
import { useDebounced } from "../../lib/hooks";
import { isPlainClick, Link } from "../../lib/router";
import { Icon } from "../../ui/Icon";
import { parametersOf } from "../search/filter";
import { FILTERS } from "../search/strings";
import { urlOf, type View } from "../search/viewUrl";
import { listFolders } from "../sidebar/folders";
import { LIBRARY } from "../strings";
import { useFacets } from "../tags/queries";
import { crumbsOf } from "./crumbs";
import { FOLDERS as F } from "./strings";

/** Number of subfolders that are shown at first. Some cameras create one for each clip. */
const SHOWN_MAX = 12;

interface LinkTarget {
  to: string;
  onClick: (event: MouseEvent) => void;
}

export default function FolderNav({ view, total }: { view: View; total: number }) {
  const { card, folder } = view;
  const cards = useFacets(card !== null).data?.cards;
  const { data, isError, refetch } = useSubfolders(view, total);
  // The link that opens a folder is removed, so the keyboard continues from the breadcrumb.
  const current = useRef<HTMLSpanElement>(null);
  const isOpening = useRef(false);
  useLayoutEffect(() => {
    if (isOpening.current) current.current?.focus({ preventScroll: true });
    isOpening.current = false;
  });
  const linkTo = (path: string | null): LinkTarget => ({
    to: urlOf({ ...view, folder: path }),
    onClick: (event) => {
      isOpening.current = isPlainClick(event);
    },
  });
  const subfolders = data?.items ?? [];
  // A card without subfolders needs no breadcrumb, but one that is shown stays while they load.
  if (!folder && !isError && (data ? subfolders.length === 0 : !current.current)) return null;
  const crumbs = crumbsOf(folder, card && (cards?.find(({ id }) => id === card)?.name ?? FILTERS.card));
  return (
    <nav className="folders" aria-label={F.label}>
      <ol className="folder-crumbs">
        {crumbs.slice(0, -1).map(({ name, folder: path }) => (
          <li key={path ?? ""}>
            <Link {...linkTo(path)}>{name}</Link>
            <Icon name="chevronRight" />
          </li>
        ))}
        <li>
          <span ref={current} tabIndex={-1} aria-current="page">
            {crumbs.at(-1)?.name}
          </span>
        </li>
      </ol>
      {subfolders.length > 0 && <Subfolders key={`${card}/${folder}`} all={subfolders} linkTo={linkTo} />}
      {isError && !data && (
        <p role="alert">
          {F.loadFailed}{" "}
          <button className="link" type="button" onClick={() => void refetch()}>
            {LIBRARY.tryAgain}
          </button>
        </p>
      )}
    </nav>
  );
}

function useSubfolders({ layout: _layout, ...filter }: View, total: number) {
  const { card, folder } = filter;
  const query = { ...parametersOf(filter), sort: null };
  const result = useQuery({
    queryKey: ["subfolders", card ? query : folder],
    queryFn: ({ signal }) =>
      card
        ? request<Folders>("GET", `/cards/${encode(card)}/folders`, { query, signal })
        : listFolders(folder, signal),
    staleTime: 0,
  });
  // Folders have no events, but an upload or a deletion changes the number of videos.
  const { refetch } = result;
  const settledTotal = useDebounced(total, 500);
  const fetchedTotal = useRef(settledTotal);
  useEffect(() => {
    if (settledTotal !== fetchedTotal.current) void refetch();
    fetchedTotal.current = settledTotal;
  }, [settledTotal, refetch]);
  return result;
}

function Subfolders({ all, linkTo }: { all: readonly FolderCount[]; linkTo: (path: string) => LinkTarget }) {
  const [showsAll, setShowsAll] = useState(false);
  return (
    <>
      <ul className="folder-tiles">
        {(showsAll ? all : all.slice(0, SHOWN_MAX)).map(({ name, path, videos }) => (
          <li key={path}>
            <Link {...linkTo(path)}>
              <Icon name="folder" />
              <span>{name}</span> <span className="hint numeric">{grouped(videos)}</span>
            </Link>
          </li>
        ))}
      </ul>
      {all.length > SHOWN_MAX && (
        <button className="link" type="button" onClick={() => setShowsAll(!showsAll)}>
          {showsAll ? F.showFewer : F.showAll}
        </button>
      )}
    </>
  );
}
