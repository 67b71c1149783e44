// The library: all videos, with search, filters and selection. The URL contains the view.

import { lazy, Suspense, useCallback, useLayoutEffect, useMemo, useRef, useState } from "react";
import { useMe } from "../access/api";
import { deleteVideos } from "./trash/deleteVideos";
import { useVideos } from "../api/queries";
import { CardSkeleton } from "./video-list/VideoCard";
import { useDelay, useMedia, usePageTitle } from "../lib/hooks";
import { useDeletedIds } from "../lib/undoableDelete";
import { navigate, useSearch } from "../lib/router";
import { allSelected, restrictedTo, EMPTY_SELECTION, type Selection } from "./selection/selection";
import { urlOf, countFilters, parseView, withoutFilters, type View } from "./search/viewUrl";
import type { MenuRequest } from "./video-list/Browser";
import { Grid, useTileSize } from "./video-list/Grid";
import { Filters } from "./search/Filters";
import { titleOf } from "./search/title";
import { useFacets } from "./tags/queries";
import { usePermissions } from "../access/permissions";
import { hasRole } from "../access/projectRole";
import { useFolder } from "./folders/queries";
import { setDestination } from "../upload/project";
import { inPlayOrder } from "./playOrder";
import { LIBRARY } from "./strings";
import { Icon } from "../ui/Icon";
import { Failed, Notice } from "../ui/states";
import { TypeAhead } from "../ui/dialogs/TypeAhead";
import { routePath } from "../lib/basePath";
import { useQueryClient } from "@tanstack/react-query";
import { addToStringout } from "../editing/stringouts/add";
import { rateByKey } from "./rating/keys";
import { targetsOf, usePlainKeys } from "./usePlainKeys";

const SelectionBar = lazy(() => import("./selection/SelectionBar"));
const LabelDialog = lazy(() => import("./tags/LabelDialog"));
const ContextMenu = lazy(() => import("./actions/ContextMenu"));
const List = lazy(() => import("./video-list/List"));
const EmptyLibrary = lazy(() => import("./EmptyLibrary"));
const Chips = lazy(() => import("./search/FilterChips"));
const AddResults = lazy(() => import("./search/AddResults"));
const ViewActions = lazy(() => import("../storage/ViewActions"));
const FolderNav = lazy(() => import("./folders/FolderNav"));
const ProjectFolderNav = lazy(() => import("./folders/ProjectFolderNav"));
const Places = lazy(() => import("./sidebar/Sidebar"));
const PlacesDialog = lazy(() => import("./sidebar/SidebarDialog"));

/** Must match `.places` in `library.css`. */
const PLACES_QUERY = "(min-width: 1100px)";

export function Library() {
  const search = useSearch();
  const view = useMemo(() => parseView(search), [search]);
  const me = useMe().data;
  const folder = useFolder(view.in_folder && view.project, view.in_folder).data?.folder;
  const title = titleOf(view, useFacets(Boolean(view.bin || view.card)).data, me, folder?.name);
  const heading = usePageTitle(title);
  // Without the layout, so that grid and list share one query.
  const videos = useVideos(
    useMemo(() => {
      const { layout: _, ...filter } = parseView(search);
      return filter;
    }, [search]),
    useDeletedIds(),
  );
  const { items, total } = videos;
  const filterCount = countFilters(view);
  const isFiltered = view.q !== "" || filterCount > 0;
  const isLoaded = videos.isSuccess && !videos.isPlaceholderData;
  const isEmpty = isLoaded && total === 0 && !isFiltered;
  const isWholeFolder = view.project !== null && !view.q && filterCount === (view.in_folder ? 2 : 1);

  // A card, a bin or a storage folder stands for a project if all its items are in that one.
  const isPlace = isLoaded && Boolean(view.card || view.bin || view.folder);
  const [home = null, otherHome] = new Set(isPlace ? items.flatMap(({ project }) => project) : []);
  const openProject = view.project ?? (otherHome ? null : home);
  // Also for a viewer, so that the files are refused instead of going to another project.
  useLayoutEffect(
    () => setDestination(openProject, view.in_folder, folder?.path),
    [openProject, view.in_folder, folder?.path],
  );

  const change = (part: Partial<View>) => {
    // An undo may come when the library shows something else, or was left.
    if (routePath() !== "/") return;
    const closed = part.project === undefined ? {} : { in_folder: null };
    navigate(urlOf({ ...parseView(location.search), ...closed, ...part }), { replace: true });
  };
  const isWide = useMedia(PLACES_QUERY);
  const [placesOpen, setPlacesOpen] = useState(false);
  const closePlaces = useCallback(() => setPlacesOpen(false), []);
  const [tileSize, setTileSize] = useTileSize();
  const [menu, setMenu] = useState<MenuRequest | null>(null);

  const [chosen, setChosen] = useState<Selection>(EMPTY_SELECTION);
  const ids = useMemo(() => new Set(items.flatMap(({ id }) => id)), [items]);
  const selection = useMemo(() => restrictedTo(chosen, ids), [chosen, ids]);
  const [isLoadingAll, setLoadingAll] = useState(false);
  /** The running request to select all videos. Any other change of the selection cancels it. */
  const selectingAll = useRef<symbol | null>(null);
  const select = (step: (old: Selection) => Selection) => {
    selectingAll.current = null;
    setLoadingAll(false);
    setChosen((old) => step(restrictedTo(old, ids)));
  };
  const can = usePermissions(items.map(({ project }) => project));
  const remove = (ids: readonly string[]) => {
    const wanted = new Set(ids);
    const chosen = items.filter(({ id }) => wanted.has(id));
    if (isLoadingAll || !chosen.every(({ project }) => hasRole(me, "editor", project))) return;
    const name = chosen[0]?.filename ?? "";
    deleteVideos(ids, name, can);
  };
  const selectAll = async () => {
    if (isLoadingAll) return;
    setChosen(allSelected([...ids]));
    if (ids.size >= total) return;
    const request = Symbol();
    selectingAll.current = request;
    setLoadingAll(true);
    const all = await videos.loadRange(0, total);
    if (selectingAll.current !== request) return;
    // If loading fails, a partial selection would be mistaken for the whole list.
    if (search === location.search)
      setChosen(all ? allSelected(all.flatMap(({ id }) => id)) : EMPTY_SELECTION);
    setLoadingAll(false);
  };
  const client = useQueryClient();
  const [taggedIds, setTaggedIds] = useState<ReadonlySet<string> | null>(null);
  const tagged = taggedIds ? items.filter(({ id }) => taggedIds.has(id)) : [];
  const closeTags = () => setTaggedIds(null);
  // Removing a tag can take the videos out of the filtered list.
  if (taggedIds && tagged.length === 0) closeTags();
  usePlainKeys((event) => {
    const targets = isLoadingAll ? [] : targetsOf(event, items, selection.ids);
    if (targets.length === 0 || !targets.every(({ project }) => hasRole(me, "editor", project))) return false;
    const key = event.key.toLowerCase();
    if (key === "t") setTaggedIds(new Set(targets.map(({ id }) => id)));
    else if (key === "r") addToStringout(client, { videos: inPlayOrder(targets) }, event.shiftKey);
    else return rateByKey(event, client, targets);
    return true;
  });
  const canAddAll =
    isFiltered &&
    items.some(({ project, duration_frames }) => duration_frames && hasRole(me, "editor", project));
  const listing = {
    items,
    total,
    q: view.q,
    // A project's name says nothing if all videos are in the same one.
    projects: view.project || (me?.projects.length ?? 0) < 2 ? undefined : me?.projects,
    stale: videos.isPlaceholderData,
    busy: videos.isFetching || videos.isFetchNextPageError,
    onMore: videos.load,
    onRange: videos.loadRange,
    selection,
    onSelect: select,
    onSelectAll: selectAll,
    onDelete: remove,
    onMenu: (request: MenuRequest) => isLoadingAll || setMenu(request),
  };
  const listed = { view, videos: items, total, isStale: !isLoaded, load: videos.loadRange };
  const chips = (filterCount > 0 || (isFiltered && hasRole(me, "editor"))) && (
    <div className="chips">
      <Suspense fallback={null}>
        {filterCount > 0 && (
          <Chips view={view} videos={items} isWholeFolder={isWholeFolder} onChange={change} />
        )}
      </Suspense>
      <Suspense fallback={null}>
        <ViewActions view={view} videos={items} isWholeFolder={isWholeFolder} />
      </Suspense>
      <Suspense fallback={null}>
        {canAddAll && (
          <AddResults
            total={total}
            search={view.q}
            loaded={items}
            isStale={!isLoaded}
            load={videos.loadRange}
          />
        )}
      </Suspense>
    </div>
  );

  return (
    <section className="library">
      <aside className="places">
        {isWide && (
          <Suspense fallback={null}>
            <Places view={view} videos={items} onChange={change} />
          </Suspense>
        )}
      </aside>
      <div className="library-main">
        <div className="library-head">
          <h1 ref={heading} tabIndex={-1}>
            <span className="library-title">{title}</span>
            <span className="library-count numeric" role="status">
              {videos.data && (total > 0 || isFiltered) ? LIBRARY.items(total) : ""}
            </span>
          </h1>
          <button
            className="button button-small places-button"
            type="button"
            aria-haspopup="dialog"
            onClick={() => setPlacesOpen(true)}
          >
            <Icon name="list" />
            {LIBRARY.browse}
          </button>
          {isWholeFolder && chips}
        </div>
        {!isEmpty && (
          <Filters
            view={view}
            onChange={(part) => {
              change(part);
              scrollTo(0, 0);
            }}
            isLoaded={isLoaded}
            tileSize={tileSize}
            onTileSize={setTileSize}
          />
        )}
        {!isWholeFolder && chips}
        <Suspense fallback={null}>
          {view.card || view.folder ? (
            <FolderNav {...listed} />
          ) : (
            view.project && <ProjectFolderNav {...listed} />
          )}
        </Suspense>
        {videos.isPending ? (
          <Skeletons />
        ) : videos.isError && items.length === 0 ? (
          <Failed what={LIBRARY.loadFailed} error={videos.error} onRetry={() => void videos.refetch()} />
        ) : items.length === 0 ? (
          isFiltered && !isWholeFolder ? (
            <Notice icon="search" title={LIBRARY.noMatches}>
              <p>{LIBRARY.noMatchesHint}</p>
              <button className="button" type="button" onClick={() => change(withoutFilters(view))}>
                {LIBRARY.showAll}
              </button>
            </Notice>
          ) : (
            <Suspense fallback={null}>
              {(isEmpty || (isLoaded && isWholeFolder)) && (
                <EmptyLibrary project={view.project} folder={view.in_folder} />
              )}
            </Suspense>
          )
        ) : view.layout === "list" ? (
          <Suspense key="list" fallback={null}>
            <List {...listing} sort={view.sort} onSort={(sort) => change({ sort })} />
          </Suspense>
        ) : (
          <Grid {...listing} size={tileSize} showsBytes={view.sort.endsWith("size")} />
        )}
        {videos.isFetchNextPageError && (
          <p className="more-failed" role="alert">
            {LIBRARY.moreFailed}{" "}
            <button className="link" type="button" onClick={() => void videos.fetchNextPage()}>
              {LIBRARY.tryAgain}
            </button>
          </p>
        )}
      </div>
      {placesOpen && !isWide && (
        <Suspense fallback={null}>
          <PlacesDialog view={view} videos={items} onChange={change} onClose={closePlaces} />
        </Suspense>
      )}
      {selection.ids.size > 0 && (
        <Suspense fallback={null}>
          <SelectionBar
            videos={items.filter(({ id }) => selection.ids.has(id))}
            total={total}
            isLoadingAll={isLoadingAll}
            onAll={selectAll}
            onClear={() => select(() => EMPTY_SELECTION)}
            onDelete={remove}
          />
        </Suspense>
      )}
      {tagged.length > 0 && (
        <Suspense fallback={<TypeAhead onClose={closeTags} />}>
          <LabelDialog videos={tagged} onClose={closeTags} />
        </Suspense>
      )}
      {menu && (
        <Suspense fallback={null}>
          <ContextMenu
            videos={items.filter(({ id }) => menu.ids.has(id))}
            anchor={menu}
            onDelete={remove}
            onGone={() => setMenu(null)}
          />
        </Suspense>
      )}
    </section>
  );
}

function Skeletons() {
  const shown = useDelay(150);
  return (
    <>
      <p className="sr-only" role="status">
        {LIBRARY.loading}
      </p>
      <div className={shown ? "grid grid-skeleton" : "grid grid-skeleton grid-hidden"}>
        {Array.from({ length: 12 }, (_, index) => (
          <CardSkeleton key={index} />
        ))}
      </div>
    </>
  );
}
