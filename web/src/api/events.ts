// The stream of server-sent events, which updates the query cache.
//
// Events can be missed. After a gap, all visible queries are refetched; without a stream, they poll.

import type { QueryClient, QueryKey } from "@tanstack/react-query";
import { EVENTS_URL } from "./client";
import { notify } from "../ui/notify";
import { placeUrl } from "../playback/video-page/deepLink";
import { SHELL } from "../app/strings";
import { setConnection, type Topic, topics } from "./connection";
import { at, currentOrigin, leave, loadEndpoints, onEndpointChange } from "./endpoint";
import { matches, type VideoFilter } from "../library/search/filter";
import { shifted, type Infinite } from "./pagination";
import { cacheScripts } from "../app/cacheScripts";
import type {
  Bin,
  Clip,
  ClusterConnection,
  EventData,
  Facets,
  Job,
  Marker,
  Node,
  Page,
  EditProxy,
  Video,
} from "./types";
import { reachability } from "../cluster/sites/outage";
import { followNearest } from "./nearest";
import { parseResponse } from "../lib/basePath";

/** Replaces an item by its id. Returns `null` if no page contains it. */
export function replaced<T extends { id: string }>(data: Infinite<T>, item: T): Infinite<T> | null {
  let found = false;
  const pages = data.pages.map((page) => {
    const at = page.items.findIndex((old) => old.id === item.id);
    if (at < 0) return page;
    found = true;
    return { ...page, items: page.items.with(at, item) };
  });
  return found ? { ...data, pages } : null;
}

export function removed<T extends { id: string }>(data: Infinite<T>, id: string): Infinite<T> {
  const at = data.pages.findIndex((page) => page.items.some((item) => item.id === id));
  if (at < 0) return data;
  return {
    pageParams: shifted(data.pageParams, data.pageParams[at] ?? null, -1),
    pages: data.pages.map((page) => ({
      ...page,
      items: page.items.filter((item) => item.id !== id),
      total: Math.max(0, page.total - 1),
    })),
  };
}

/**
 * Updates a list after a video was created or changed. Returns `null` if its new position is unknown: then the
 * list must be refetched, which is too slow to do for every event.
 */
export function withVideo(
  data: Infinite<Video>,
  filter: VideoFilter,
  video: Video,
  bins: readonly Bin[] = [],
): Infinite<Video> | null {
  const { sort } = filter;
  const old = data.pages.flatMap((page) => page.items).find(({ id }) => id === video.id);
  // What the API has found by its words stays, since they may be in a comment.
  const isMatch = matches(video, old ? { ...filter, q: "" } : filter, bins);
  if (old && !isMatch) return removed(data, video.id);
  if (!isMatch) return data;
  if (old) {
    const isMoved =
      (sort.endsWith("filename") && old.filename !== video.filename) ||
      (sort.endsWith("duration") && old.duration_frames !== video.duration_frames);
    return isMoved ? null : replaced(data, video);
  }
  const first = data.pages[0]?.items[0];
  if (sort !== "-created_at" || (first && first.created_at > video.created_at)) return null;
  return {
    pageParams: shifted(data.pageParams, null, 1),
    pages: data.pages.map((page, index) => ({
      ...page,
      items: index === 0 ? [video, ...page.items] : page.items,
      total: page.total + 1,
    })),
  };
}

/** Replaces or appends a subclip. The order comes with the video's own event. */
export function withClip(video: Video, clip: Clip): Video {
  const clips = video.clips ?? [];
  const at = clips.findIndex(({ id }) => id === clip.id);
  return { ...video, clips: at < 0 ? [...clips, clip] : clips.with(at, clip) };
}

export function withoutClip(video: Video, id: string): Video {
  return { ...video, clips: (video.clips ?? []).filter((clip) => clip.id !== id) };
}

/** Changes a video in all cached queries. */
export function changeVideo(client: QueryClient, id: string, change: (video: Video) => Video) {
  client.setQueryData<Video>(["video", id], (video) => video && change(video));
  for (const [key, data] of client.getQueriesData<Infinite<Video>>({ queryKey: ["videos"] })) {
    const old = data?.pages.flatMap((page) => page.items).find((video) => video.id === id);
    const next = data && old && replaced(data, change(old));
    if (next) patch(client, key, next);
  }
}

/** Changes the markers of a video, if they are cached. */
export function changeMarkers(client: QueryClient, video: string, change: (markers: Marker[]) => Marker[]) {
  client.setQueryData<Page<Marker>>(["markers", video], (page) => {
    if (!page) return page;
    const items = change(page.items);
    return { ...page, items, total: items.length };
  });
}

/** Changes the edit proxies of a video, if they are cached. */
export function changeProxies(
  client: QueryClient,
  video: string,
  change: (proxies: EditProxy[]) => EditProxy[],
) {
  client.setQueryData<Page<EditProxy>>(["proxies", video], (page) => {
    if (!page) return page;
    const items = change(page.items);
    return { ...page, items, total: items.length };
  });
}

/** Replaces or appends an edit proxy: the API lists the oldest first. */
export function withProxy(proxies: readonly EditProxy[], proxy: EditProxy): EditProxy[] {
  const at = proxies.findIndex(({ id }) => id === proxy.id);
  return at < 0 ? [...proxies, proxy] : proxies.with(at, proxy);
}

/** Inserts or replaces a marker. Markers are sorted by their first frame, as in the API. */
export function withMarker(markers: readonly Marker[], marker: Marker): Marker[] {
  const others = markers.filter(({ id }) => id !== marker.id);
  return [...others, marker].sort(
    (a, b) => a.in_frame - b.in_frame || a.out_frame - b.out_frame || (a.id < b.id ? -1 : 1),
  );
}

/** Adds the response to a new comment or reply, unless its event came first: a later one may have followed. */
export function withPosted(markers: Marker[], posted: Marker): Marker[] {
  const known = markers.find(({ id }) => id === posted.id)?.comments;
  const hasAll = known && posted.comments.every(({ id }) => known.some((reply) => reply.id === id));
  return hasAll ? markers : withMarker(markers, posted);
}

/** Writes to the cache, but keeps an invalidated query invalidated, unlike `setQueryData`. */
function patch(client: QueryClient, queryKey: QueryKey, data: unknown) {
  const isInvalidated = client.getQueryState(queryKey)?.isInvalidated ?? false;
  client.setQueryData(queryKey, data);
  if (isInvalidated) void client.invalidateQueries({ queryKey, exact: true, refetchType: "none" });
}

/** Throttles refetching to once a second for each kind of query. */
function createRefresher(client: QueryClient) {
  const pending = new Set<string>();
  let isScheduled = false;
  return (key: string) => {
    pending.add(key);
    if (isScheduled) return;
    isScheduled = true;
    setTimeout(() => {
      isScheduled = false;
      for (const each of pending) void client.invalidateQueries({ queryKey: [each] });
      pending.clear();
    }, 1000);
  };
}

/** The handler of each event, by its name. */
export function applyEvents(client: QueryClient) {
  const refresh = createRefresher(client);
  // Events of jobs go only to the page that lists those of all videos.
  const refreshJobs = (video: string | null) => client.getQueryState(["jobs", { video }]) && refresh("jobs");
  // Copies on a node that goes offline stop counting, without an event for each video.
  const refreshSafety = () => {
    for (const key of ["video", "videos", "card", "sites", "originals"]) refresh(key);
  };
  return {
    video(video: Video) {
      refreshJobs(video.id);
      client.setQueryData(["video", video.id], video);
      // While it is rendered, it changes every second.
      if (video.status === "ready") refresh("synced-sound");
      // A change of the video can make its proxies outdated, without an event for them.
      if (video.status === "ready" && client.getQueryData<Page<EditProxy>>(["proxies", video.id])?.total)
        refresh("proxies");
      const bins = client.getQueryData<Facets>(["facets"])?.bins;
      for (const [key, data] of client.getQueriesData<Infinite<Video>>({ queryKey: ["videos"] })) {
        if (!data) continue;
        const next = withVideo(data, key[1] as VideoFilter, video, bins);
        if (next === null) refresh("videos");
        else if (next !== data) patch(client, key, next);
      }
    },
    video_deleted({ id }: EventData["video_deleted"]) {
      client.removeQueries({ queryKey: ["jobs", { video: id }] });
      for (const [key, data] of client.getQueriesData<Infinite<Video>>({ queryKey: ["videos"] })) {
        if (data) patch(client, key, removed(data, id));
      }
      void client.invalidateQueries({ queryKey: ["video", id] });
    },
    clip(clip: Clip) {
      refreshJobs(clip.video_id);
      if (!clip.video_id) return refresh("video");
      changeVideo(client, clip.video_id, (video) => withClip(video, clip));
    },
    clip_deleted({ id, video_id }: EventData["clip_deleted"]) {
      if (video_id) return changeVideo(client, video_id, (video) => withoutClip(video, id));
      refresh("video");
      refresh("videos");
    },
    marker(marker: Marker) {
      changeMarkers(client, marker.video_id, (markers) => withMarker(markers, marker));
    },
    marker_deleted({ id, video_id }: EventData["marker_deleted"]) {
      changeMarkers(client, video_id, (markers) => markers.filter((marker) => marker.id !== id));
    },
    proxy(proxy: EditProxy) {
      refreshJobs(proxy.video_id);
      changeProxies(client, proxy.video_id, (all) => withProxy(all, proxy));
    },
    proxy_deleted({ id, video_id }: EventData["proxy_deleted"]) {
      changeProxies(client, video_id, (all) => all.filter((proxy) => proxy.id !== id));
    },
    bins() {
      refresh("facets");
      // Lists that are filtered by a deleted bin must become empty.
      for (const query of client.getQueryCache().findAll({ queryKey: ["videos"] }))
        if ((query.queryKey[1] as VideoFilter).bin) refresh("videos");
    },
    shares() {
      refresh("shares");
    },
    told({ reason, author, video_id, filename, marker_id, verdict }: EventData["told"]) {
      const place = marker_id ? ({ kind: "comment", id: marker_id } as const) : null;
      notify(SHELL.told[verdict ?? reason](author || SHELL.someone, filename), {
        link: { name: SHELL.show, to: placeUrl(video_id, place) },
      });
    },
    job(job: Job) {
      for (const [key, data] of client.getQueriesData<Infinite<Job>>({ queryKey: ["jobs"] })) {
        if (!data) continue;
        const filter = key[1] as { video?: string; state?: string | null };
        if (filter.video && filter.video !== job.video) continue;
        const next = replaced(data, job);
        if (next && (!filter.state || filter.state === job.state)) patch(client, key, next);
        else if (next || !filter.state || filter.state === job.state) refresh("jobs");
      }
    },
    node(node: Node) {
      const known = client.getQueryData<Page<Node>>(["nodes"])?.items.find(({ id }) => id === node.id);
      if (known && (known.version !== node.version || known.state !== node.state)) refresh("level");
      if (known && known.state !== node.state) refreshSafety();
      client.setQueryData<Page<Node>>(["nodes"], (page) => {
        if (!page) return page;
        const at = page.items.findIndex((old) => old.id === node.id);
        const items = at < 0 ? [...page.items, node] : page.items.with(at, node);
        return { ...page, items, total: items.length };
      });
    },
    pools({ items }: EventData["pools"]) {
      client.setQueryData(["pools"], { items, next_cursor: null, total: items.length });
    },
    connection(connection: ClusterConnection) {
      const old = client.getQueryData<ClusterConnection>(["connection"]);
      client.setQueryData(["connection"], connection);
      if (!old || reachability(old) !== reachability(connection)) refreshSafety();
    },
    reset() {
      void client.invalidateQueries();
    },
  } satisfies { [Name in keyof EventData]: (data: EventData[Name]) => void };
}

/** How long a hidden page keeps its connection. */
const HIDDEN_MS = 30_000;
/** A node reports its state every two seconds. A longer silence means that a proxy buffers the events. */
const SILENCE_MS = 10_000;

/**
 * Subscribes to the events until the returned function is called.
 *
 * Over HTTP/1.1, a browser opens at most six connections to one host, and each stream occupies one. Pages that were
 * left therefore close their stream at once, and background tabs after `HIDDEN_MS`.
 */
export function followEvents(client: QueryClient, since: number | null = null): () => void {
  const apply = applyEvents(client);
  let source: EventSource | undefined;
  let reconnectTimer: ReturnType<typeof setTimeout> | undefined;
  let hiddenTimer: ReturnType<typeof setTimeout> | undefined;
  let silenceTimer: ReturnType<typeof setTimeout> | undefined;
  let failures = 0;
  let stopped = false;
  let origin = currentOrigin();
  /** Events may have been missed or delayed. */
  let hasGap = false;
  /** They stay until the stream is opened again for another reason, which spares a refetch. */
  let subscribed: Topic[] = [];

  const watchForSilence = () => {
    clearTimeout(silenceTimer);
    silenceTimer = setTimeout(() => {
      hasGap = true;
      setConnection("silent");
      // A machine without power closes no connection.
      void leave(origin);
    }, SILENCE_MS);
  };
  const onActivity = () => {
    watchForSilence();
    setConnection("live");
    // Delayed events may have overwritten newer data that was fetched in the meantime.
    if (hasGap) void client.invalidateQueries();
    hasGap = false;
  };
  const open = () => {
    if (stopped || (source && source.readyState !== EventSource.CLOSED)) return;
    watchForSilence();
    // `since` covers changes between the data embedded in the page and now.
    origin = currentOrigin();
    subscribed = [...topics.wanted];
    const url = `${EVENTS_URL}?about=${["library", ...subscribed]}`;
    source = new EventSource(at(since === null ? url : `${url}&since=${since}`));
    since = null;
    source.onopen = () => {
      failures = 0;
      onActivity();
      void loadEndpoints().then(cacheScripts).then(followNearest);
    };
    source.onerror = () => {
      clearTimeout(silenceTimer);
      hasGap = true;
      setConnection("lost");
      void leave(origin);
      // The browser reconnects by itself, except after an error response: then retry with backoff.
      if (source?.readyState === EventSource.CLOSED) {
        clearTimeout(reconnectTimer);
        reconnectTimer = setTimeout(open, Math.min(30_000, 1000 * 2 ** failures++));
      }
    };
    for (const name of Object.keys(apply) as (keyof EventData)[]) {
      source.addEventListener(name, (event) => {
        try {
          (apply[name] as (data: unknown) => void)(parseResponse((event as MessageEvent<string>).data));
        } catch {
          void client.invalidateQueries();
        }
        onActivity();
      });
    }
  };
  const close = () => {
    clearTimeout(reconnectTimer);
    clearTimeout(silenceTimer);
    source?.close();
    hasGap = true;
    setConnection("connecting");
  };
  const onVisibilityChange = () => {
    clearTimeout(hiddenTimer);
    if (document.visibilityState === "hidden") hiddenTimer = setTimeout(close, HIDDEN_MS);
    else open();
  };
  const reopen = () => {
    const isHidden = document.visibilityState === "hidden" && source?.readyState === EventSource.CLOSED;
    close();
    if (!isHidden) open();
  };
  const stopMoving = onEndpointChange(() => {
    if (origin !== currentOrigin()) reopen();
  });
  topics.onAdd = () => {
    if ([...topics.wanted].some((topic) => !subscribed.includes(topic))) reopen();
  };
  open();
  addEventListener("pagehide", close);
  addEventListener("pageshow", onVisibilityChange);
  document.addEventListener("visibilitychange", onVisibilityChange);
  return () => {
    stopped = true;
    clearTimeout(hiddenTimer);
    stopMoving();
    close();
    removeEventListener("pagehide", close);
    removeEventListener("pageshow", onVisibilityChange);
    document.removeEventListener("visibilitychange", onVisibilityChange);
  };
}
