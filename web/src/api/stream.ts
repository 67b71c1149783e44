// The stream of server-sent events, which updates the query cache.
//
// Events can be missed. After a gap, all visible queries are refetched; without a stream, they poll.

import type { QueryClient } from "@tanstack/react-query";
import { EVENTS_URL } from "./client";
import { notify } from "../ui/notify";
import { placeUrl } from "../playback/video-page/deepLink";
import { fileOf, isUnfinished } from "../render/kinds";
import { SHELL } from "../app/strings";
import { setConnection, type Topic, topics } from "./connection";
import { at, currentOrigin, leave, loadEndpoints, onEndpointChange } from "./endpoint";
import type { VideoFilter } from "../library/search/filter";
import type { Infinite } from "./pagination";
import {
  changeMarkers,
  changeProxies,
  changeVideo,
  patch,
  removed,
  replaced,
  reportedDeleted,
  withClip,
  withMarker,
  withoutClip,
  withProxy,
  withVideo,
} from "./events";
import { cacheScripts } from "../app/cacheScripts";
import type {
  Clip,
  ClusterConnection,
  EventData,
  Facets,
  Estimate,
  Job,
  Marker,
  Node,
  Page,
  EditProxy,
  ProjectFolders,
  Stringout,
  Video,
} from "./types";
import { reachability } from "../cluster/sites/outage";
import { followNearest } from "./nearest";
import { runAndReplay } from "./replay";
import { checkSession } from "./session";
import { parseResponse } from "../lib/basePath";
import { confirmedDeletions, unhide } from "../lib/undoableDelete";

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

const isStacked = (video?: Video): boolean => (video?.versions ?? 0) > 1;

/** An event about a deleted item means that it has been restored, perhaps by another user. */
function markPresent(id: string) {
  if (reportedDeleted.delete(id)) unhide([id]);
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
  // An estimate is polled only while there is work, so new work has to start the polling.
  const refreshIdle = (...queryKey: [string, ...string[]]) => {
    const cached = client.getQueriesData<{ estimate: Estimate | null }>({ queryKey });
    if (cached.some(([, data]) => data && !data.estimate)) refresh(queryKey[0]);
  };
  // A gap doesn't name its video, and an item that follows versions doesn't name the next one.
  const refreshStringouts = (video: string) => {
    const isAffected = client
      .getQueriesData<Stringout>({ queryKey: ["stringout"] })
      .some(([, data]) =>
        data?.items.some(({ source }) => !source || source.follow_newest || source.video_id === video),
      );
    if (isAffected) for (const key of ["stringout", "subtitles-of-stringouts"]) refresh(key);
  };
  return {
    video(video: Video) {
      markPresent(video.id);
      refreshJobs(video.id);
      refreshStringouts(video.id);
      if (video.verdicts?.length) refresh("inbox");
      const old = client.getQueryData<Video>(["video", video.id]);
      if (old?.folder_id !== video.folder_id || old?.status !== video.status || video.part_of)
        refresh("project-folders");
      client.setQueryData(["video", video.id], video);
      for (const { card } of video.cards ?? []) refreshIdle("card-progress", card);
      if (client.getQueryState(["transcripts", video.id])) refresh("transcripts");
      if (video.status === "ready" && video.clips?.length) refresh("subclips");
      // While it is rendered, it changes every second.
      if (video.status === "ready") refresh("synced-sound");
      // A change of the video can make its proxies outdated, without an event for them.
      if (video.status === "ready" && client.getQueryData<Page<EditProxy>>(["proxies", video.id])?.total)
        refresh("proxies");
      const bins = client.getQueryData<Facets>(["facets"])?.bins;
      for (const [key, data] of client.getQueriesData<Infinite<Video>>({ queryKey: ["videos"] })) {
        if (!data) continue;
        const filter = key[1] as VideoFilter;
        const folder = client.getQueryData<ProjectFolders>(["project-folders", filter.in_folder])?.folder;
        const next = withVideo(data, filter, video, bins, folder?.path);
        if (next === null) refresh("videos");
        else if (next !== data) patch(client, key, next);
      }
    },
    video_deleted({ id }: EventData["video_deleted"]) {
      reportedDeleted.add(id);
      refresh("inbox");
      refresh("project-folders");
      refresh("card");
      refresh("card-progress");
      refreshStringouts(id);
      refresh("subclips");
      client.removeQueries({ queryKey: ["jobs", { video: id }] });
      for (const [key, data] of client.getQueriesData<Infinite<Video>>({ queryKey: ["videos"] })) {
        // The other versions of a stack get no event, although one of them may take this video's place.
        if (data?.pages.some(({ items }) => items.some(isStacked))) refresh("videos");
        if (data) patch(client, key, removed(data, id));
      }
      if (client.getQueriesData<Video>({ queryKey: ["video"] }).some(([, video]) => isStacked(video)))
        refresh("video");
      void client.invalidateQueries({ queryKey: ["video", id] });
    },
    clip(clip: Clip) {
      markPresent(clip.id);
      refresh("subclips");
      refreshJobs(clip.video_id);
      if (!clip.video_id) return refresh("video");
      changeVideo(client, clip.video_id, (video) => withClip(video, clip));
    },
    clip_deleted({ id, video_id }: EventData["clip_deleted"]) {
      reportedDeleted.add(id);
      refresh("subclips");
      if (video_id) return changeVideo(client, video_id, (video) => withoutClip(video, id));
      refresh("video");
      refresh("videos");
    },
    marker(marker: Marker) {
      markPresent(marker.id);
      refreshStringouts(marker.video_id);
      refresh("inbox");
      changeMarkers(client, marker.video_id, (markers) => withMarker(markers, marker));
    },
    marker_deleted({ id, video_id }: EventData["marker_deleted"]) {
      reportedDeleted.add(id);
      refresh("inbox");
      refreshStringouts(video_id);
      changeMarkers(client, video_id, (markers) => markers.filter((marker) => marker.id !== id));
    },
    proxy(proxy: EditProxy) {
      if (proxy.status !== "rendering") refreshIdle("card-progress");
      markPresent(proxy.id);
      refreshJobs(proxy.video_id);
      changeProxies(client, proxy.video_id, (all) => withProxy(all, proxy));
    },
    proxy_deleted({ id, video_id }: EventData["proxy_deleted"]) {
      refreshIdle("card-progress");
      reportedDeleted.add(id);
      changeProxies(client, video_id, (all) => all.filter((proxy) => proxy.id !== id));
    },
    bins() {
      refresh("facets");
      refresh("project-folders");
      // Deleting or moving a bin or a folder changes the lists that are filtered by one.
      for (const query of client.getQueryCache().findAll({ queryKey: ["videos"] })) {
        const { bin, in_folder } = query.queryKey[1] as VideoFilter;
        if (bin || in_folder) refresh("videos");
      }
    },
    shares() {
      refresh("shares");
      refresh("stringout");
    },
    stringouts() {
      refresh("stringouts");
      refresh("inbox");
      refresh("stringout");
    },
    told({ reason, author, video_id, filename, marker_id, verdict, stringout_id }: EventData["told"]) {
      refresh("inbox");
      const place = marker_id ? ({ kind: "comment", id: marker_id } as const) : null;
      notify(SHELL.told[verdict ?? reason](author || SHELL.someone, filename), {
        link: {
          name: SHELL.show,
          to: stringout_id ? `/stringouts/${stringout_id}` : placeUrl(video_id, place),
        },
      });
    },
    job(job: Job) {
      if (isUnfinished(job)) refreshIdle("queue");
      // The pieces of a file are removed without an event.
      else if (fileOf(job) === job.kind) refresh("jobs");

      for (const [key, data] of client.getQueriesData<Infinite<Job>>({ queryKey: ["jobs"] })) {
        if (!data) continue;
        const filter = key[1] as { video?: string; state?: string | null };
        if (filter.video && filter.video !== job.video) continue;
        // Events have no estimate, so keep the last one until the next poll.
        const old = data.pages.flatMap(({ items }) => items).find(({ id }) => id === job.id);
        const next = replaced(data, { ...job, estimate: old && isUnfinished(job) ? old.estimate : null });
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
      // Deleted items may have been restored during the gap. The refetched lists have only those that exist.
      const deleted = confirmedDeletions();
      reportedDeleted.clear();
      void client.invalidateQueries().then(() => deleted.length > 0 && unhide(deleted));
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
    if (hasGap) runAndReplay(client, apply.reset);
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
        void checkSession();
        clearTimeout(reconnectTimer);
        reconnectTimer = setTimeout(open, Math.min(30_000, 1000 * 2 ** failures++));
      }
    };
    for (const name of Object.keys(apply) as (keyof EventData)[]) {
      source.addEventListener(name, (event) => {
        try {
          const data = parseResponse((event as MessageEvent<string>).data);
          const handle = () => (apply[name] as (data: unknown) => void)(data);
          // A notification must appear only once.
          if (name === "told") handle();
          else runAndReplay(client, handle);
        } catch {
          runAndReplay(client, apply.reset);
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
