// The library: all videos, with search, filters and selection. The URL contains the view.

import { lazy, Suspense, useCallback, useMemo, useRef, useState, type CSSProperties } from "react";
import { deleteVideo } from "../api/client";
import { useVideos } from "../api/queries";
import { useRecheck } from "../api/useRecheck";
import { canStall } from "../render/waiting";
import type { Video } from "../api/types";
import { CardSkeleton } from "./video-list/VideoCard";
import { useDelay, useMedia, usePageTitle } from "../lib/hooks";
import { deleteWithUndo, useDeletedIds } from "../lib/undoableDelete";
import { navigate, useSearch } from "../lib/router";
import { allSelected, restrictedTo, EMPTY_SELECTION, type Selection } from "./selection/selection";
import { useShown } from "../app/shown";
import { urlOf, countFilters, parseView, withoutFilters, type View } from "./search/viewUrl";
import { Browser } from "./video-list/Browser";
import { Filters } from "./search/Filters";
import { ListHead } from "./video-list/ListHead";
import { useColumns } from "./video-list/useColumns";
import { LIBRARY } from "./strings";
import { SIDEBAR } from "./sidebar/strings";
import { SHELL } from "../app/strings";
import { Icon } from "../ui/Icon";
import { Failed, Notice } from "../ui/states";
import { uploadFiles } from "../upload/summary";
import { routePath } from "../lib/basePath";

const SelectionBar = lazy(() => import("./selection/SelectionBar"));
const FilterPanel = lazy(() => import("./search/FilterPanel"));
const Chips = lazy(() => import("./search/FilterChips"));
const Places = lazy(() => import("./sidebar/Sidebar"));
const PlacesDialog = lazy(() => import("./sidebar/SidebarDialog"));

/** Must match `.places` in `library.css`. */
const PLACES_QUERY = "(min-width: 1100px)";

export function Library() {
  const heading = usePageTitle(LIBRARY.title);
  useShown("library");
  const search = useSearch();
  const view = useMemo(() => parseView(search), [search]);
  const { sort } = view;
  // Without the layout, so that grid and list share one query.
  const videos = useVideos(
    useMemo(() => {
      const { layout: _, ...filter } = parseView(search);
      return filter;
    }, [search]),
    useDeletedIds(),
  );
  useRecheck(videos, videos.items.some(canStall));
  const { items, total } = videos;
  const filterCount = countFilters(view);
  const isFiltered = view.q !== "" || filterCount > 0;
  const change = (part: Partial<View>) => {
    // An undo may come when the library shows something else, or was left.
    if (routePath() !== "/") return;
    navigate(urlOf({ ...parseView(location.search), ...part }), { replace: true });
  };
  const [filtersOpen, setFiltersOpen] = useState(false);
  const isWide = useMedia(PLACES_QUERY);
  const [placesOpen, setPlacesOpen] = useState(false);
  const closePlaces = useCallback(() => setPlacesOpen(false), []);
  const { columns, template } = useColumns();

  const [chosen, setChosen] = useState<Selection>(EMPTY_SELECTION);
  const ids = useMemo(() => new Set(items.flatMap(({ id }) => id)), [items]);
  const selection = useMemo(() => restrictedTo(chosen, ids), [chosen, ids]);
  const select = useCallback(
    (step: (old: Selection) => Selection) => setChosen((old) => step(restrictedTo(old, ids))),
    [ids],
  );
  const remove = (ids: readonly string[]) => {
    const name = items.find((video) => video?.id === ids[0])?.filename ?? "";
    deleteWithUndo({
      ids,
      send: deleteVideo,
      text: LIBRARY.deleted(ids.length, name),
      undo: SHELL.undo,
      failed: LIBRARY.deleteFailed(ids.length, name),
    });
  };
  const selectAll = async () => {
    const all = await videos.loadRange(0, total);
    if (all) setChosen(allSelected(all.flatMap(({ id }) => id)));
  };

  return (
    <section className="library">
      <aside className="places">
        {isWide && (
          <Suspense fallback={null}>
            <Places view={view} videos={items} onChange={change} />
          </Suspense>
        )}
      </aside>
      <div className="library-main" style={{ "--columns": template } as CSSProperties}>
        <div className="library-head">
          <h1 ref={heading} tabIndex={-1}>
            {LIBRARY.title}
            <span className="library-count numeric" role="status">
              {videos.data && (total > 0 || isFiltered) ? LIBRARY.videos(total) : ""}
            </span>
          </h1>
          <button
            className="button button-small places-button"
            type="button"
            aria-haspopup="dialog"
            onClick={() => setPlacesOpen(true)}
          >
            <Icon name="list" />
            {SIDEBAR.browse}
          </button>
          <Filters
            view={view}
            onChange={change}
            open={filtersOpen}
            onOpen={setFiltersOpen}
            isLoaded={videos.isSuccess && !videos.isPlaceholderData}
          />
        </div>
        {filtersOpen && (
          <div className="filters-more" id="filters-more">
            <Suspense fallback={null}>
              <FilterPanel view={view} onChange={change} />
            </Suspense>
          </div>
        )}
        {filterCount > 0 && (
          <div className="chips">
            <Suspense fallback={null}>
              <Chips view={view} onChange={change} />
            </Suspense>
          </div>
        )}
        {videos.isPending ? (
          <Skeletons />
        ) : videos.isError && items.length === 0 ? (
          <Failed what={LIBRARY.loadFailed} error={videos.error} onRetry={() => void videos.refetch()} />
        ) : items.length === 0 ? (
          isFiltered ? (
            <Notice icon="search" title={LIBRARY.noMatches}>
              <p>{LIBRARY.noMatchesHint}</p>
              <button className="button" type="button" onClick={() => change(withoutFilters(view))}>
                {LIBRARY.showAll}
              </button>
            </Notice>
          ) : (
            <EmptyLibrary />
          )
        ) : (
          <>
            {view.layout === "list" && (
              <ListHead columns={columns} sort={sort} onSort={(next) => change({ sort: next })} />
            )}
            <Browser
              layout={view.layout}
              columns={columns}
              items={items}
              total={total}
              stale={videos.isPlaceholderData}
              busy={videos.isFetching || videos.isFetchNextPageError}
              onMore={videos.load}
              onRange={videos.loadRange}
              selection={selection}
              onSelect={select}
              onDelete={remove}
            />
          </>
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
            onAll={selectAll}
            onClear={() => setChosen(EMPTY_SELECTION)}
            onDelete={(chosen: readonly Video[]) => remove(chosen.map(({ id }) => id))}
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

function EmptyLibrary() {
  const picker = useRef<HTMLInputElement>(null);
  const pick = useCallback(() => picker.current?.click(), []);
  const texts = LIBRARY.empty;
  return (
    <div className="empty">
      <Icon name="film" />
      <h2>{texts.title}</h2>
      <p>{texts.hint}</p>
      <button className="button button-primary" type="button" onClick={pick}>
        <Icon name="upload" />
        {texts.choose}
      </button>
      <input
        ref={picker}
        className="sr-only"
        type="file"
        multiple
        tabIndex={-1}
        aria-label={texts.label}
        onChange={(event) => uploadFiles(event.target.files ?? [])}
      />
      <p className="empty-or">{texts.terminal}</p>
      <code>reelmesh upload FILE --wait</code>
    </div>
  );
}
