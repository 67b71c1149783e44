// Requests for comments and replies. The API calls a comment a marker, and a reply a comment.

import { encode, request } from "../../api/client";
import type { Marker, MarkerChange, Page } from "../../api/types";

export function listMarkers(video: string, signal?: AbortSignal) {
  return request<Page<Marker>>("GET", `/videos/${encode(video)}/markers`, { signal });
}

export function changeMarker(id: string, change: MarkerChange) {
  return request<Marker>("PATCH", `/markers/${encode(id)}`, { body: change });
}

export function deleteMarker(id: string, keepalive = false) {
  return request<void>("DELETE", `/markers/${encode(id)}`, { keepalive });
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
