// Reads the data that the node embedded in the page, so that the first screen needs no requests.

import type { QueryClient } from "@tanstack/react-query";
import { NO_FILTER } from "../library/search/filter";
import { claimStorage } from "./session";
import type { ClusterConnection, Job, Marker, Me, Page, Preset, EditProxy, Video } from "./types";
import { parseResponse } from "../lib/basePath";

interface InitialData {
  /** Position in the event log when the data was read. */
  at: number;
  /** The newest videos. */
  videos?: Page<Video>;
  video?: Video;
  /** Shown beside the video. `null` for long lists, which are requested. */
  jobs?: Page<Job> | null;
  markers?: Page<Marker> | null;
  proxies?: Page<EditProxy> | null;
  presets?: Page<Preset> | null;
  /** The account. */
  me?: Me;
  connection?: ClusterConnection;
}

function read(): InitialData | null {
  try {
    return parseResponse(document.getElementById("first")?.textContent ?? "null") as InitialData | null;
  } catch {
    return null;
  }
}

/** Writes the data to the cache. Returns the position from which to follow the events. */
export function loadInitialData(client: QueryClient): number | null {
  const first = read();
  if (!first) return null;
  const { videos, video, jobs, markers, proxies, presets, me, connection } = first;
  if (connection) client.setQueryData(["connection"], connection);
  if (me) {
    claimStorage(me);
    client.setQueryData(["me"], me);
  }
  if (videos) client.setQueryData(["videos", NO_FILTER], { pages: [videos], pageParams: [null] });
  if (video) {
    client.setQueryData(["video", video.id], video);
    if (jobs) client.setQueryData(["jobs", { video: video.id }], { pages: [jobs], pageParams: [null] });
    if (markers) client.setQueryData(["markers", video.id], markers);
    if (proxies) client.setQueryData(["proxies", video.id], proxies);
    if (presets) client.setQueryData(["presets"], presets);
  }
  return first.at;
}
