// Requests for tags, bins, saved searches, markers and comments.

import { encode, request } from "../../api/client";
import type {
  Bin,
  Clip,
  Facets,
  Labelling,
  Marker,
  MarkerChange,
  NewMarker,
  NewSearch,
  Page,
  SavedSearch,
  TrashedComment,
  Video,
} from "../../api/types";

export function fetchFacets(signal?: AbortSignal) {
  return request<Facets>("GET", "/facets", { signal });
}

/** Limit of the API for one request. */
const LABELLED_VIDEOS_MAX = 200;

export async function label({ videos = [], ...changes }: Labelling): Promise<void> {
  for (let at = 0; at < videos.length; at += LABELLED_VIDEOS_MAX) {
    await request<void>("POST", "/labels", {
      body: { ...changes, videos: videos.slice(at, at + LABELLED_VIDEOS_MAX) },
    });
  }
}

/** `parent`: the bin that contains it. A bin at the top belongs to `project`. */
export function createBin(bin: { name: string; project?: string; parent?: string }) {
  return request<Bin>("POST", "/bins", { body: bin });
}

export function renameBin(id: string, name: string) {
  return request<Bin>("PATCH", `/bins/${encode(id)}`, { body: { name } });
}

/** Moves a bin into another one, or to the top. */
export function moveBin(id: string, parent: string | null) {
  return request<Bin>("PUT", `/bins/${encode(id)}/parent`, { body: { parent } });
}

export function deleteBin(id: string, keepalive = false) {
  return request<void>("DELETE", `/bins/${encode(id)}`, { keepalive });
}

export function saveSearch(search: NewSearch) {
  return request<SavedSearch>("POST", "/searches", { body: search });
}

export function deleteSearch(id: string, keepalive = false) {
  return request<void>("DELETE", `/searches/${encode(id)}`, { keepalive });
}

export function renameVideo(id: string, filename: string) {
  return request<Video>("PATCH", `/videos/${encode(id)}`, { body: { filename } });
}

export function orderClips(video: string, clips: readonly string[]) {
  return request<Page<Clip>>("PUT", `/videos/${encode(video)}/clip-order`, { body: { clips } });
}

export function listMarkers(video: string, signal?: AbortSignal) {
  return request<Page<Marker>>("GET", `/videos/${encode(video)}/markers`, { signal });
}

export function createMarker(video: string, marker: NewMarker) {
  return request<Marker>("POST", `/videos/${encode(video)}/markers`, { body: marker });
}

export function changeMarker(id: string, change: MarkerChange) {
  return request<Marker>("PATCH", `/markers/${encode(id)}`, { body: change });
}

export function deleteMarker(id: string, keepalive = false) {
  return request<void>("DELETE", `/markers/${encode(id)}`, { keepalive });
}

/** `shared`: guests see the reply too. */
export function createComment(marker: string, text: string, author: string, shared: boolean) {
  return request<Marker>("POST", `/markers/${encode(marker)}/comments`, { body: { text, author, shared } });
}

/** `previous`: the text that is replaced. Refused if somebody else has changed it meanwhile. */
export function changeComment(id: string, text: string, previous: string) {
  return request<Marker>("PATCH", `/comments/${encode(id)}`, { body: { text, previous_text: previous } });
}

export function setCommentShared(id: string, shared: boolean) {
  return request<Marker>("PATCH", `/comments/${encode(id)}`, { body: { shared } });
}

export function deleteComment(id: string, keepalive = false) {
  return request<void>("DELETE", `/comments/${encode(id)}`, { keepalive });
}

export function listTrashedComments(cursor: string | null, signal?: AbortSignal) {
  return request<Page<TrashedComment>>("GET", "/trash/comments", { query: { cursor }, signal });
}

export function restoreComment(id: string) {
  return request<Marker>("POST", `/trash/comments/${encode(id)}/restore`);
}

export function purgeComment(id: string) {
  return request<void>("DELETE", `/trash/comments/${encode(id)}`);
}
