// Requests for deleted videos, subclips and comments.

import { encode, request } from "../../api/client";
import type { Clip, Marker, Page, TrashedClip, TrashedComment, Video, TrashedVideo } from "../../api/types";

export function listTrashedComments(cursor: string | null, signal?: AbortSignal) {
  return request<Page<TrashedComment>>("GET", "/trash/comments", { query: { cursor }, signal });
}

export function restoreComment(id: string) {
  return request<Marker>("POST", `/trash/comments/${encode(id)}/restore`);
}

export function purgeComment(id: string) {
  return request<void>("DELETE", `/trash/comments/${encode(id)}`);
}

export function listTrashedSubclips(signal?: AbortSignal) {
  return request<Page<TrashedClip>>("GET", "/trash/clips", { signal });
}

export function restoreSubclip(id: string) {
  return request<Clip>("POST", `/trash/clips/${encode(id)}/restore`);
}

export function purgeSubclip(id: string) {
  return request<void>("DELETE", `/trash/clips/${encode(id)}`);
}

export function listTrash(signal?: AbortSignal) {
  return request<Page<TrashedVideo>>("GET", "/trash", { signal });
}

export function restoreVideo(id: string) {
  return request<Video>("POST", `/videos/${encode(id)}/restore`);
}

/** `isHeld` confirms the deletion of a held upload. */
export function deleteForGood(id: string, isHeld: boolean) {
  return request<void>("DELETE", `/trash/${encode(id)}`, { query: { held: isHeld || null } });
}
