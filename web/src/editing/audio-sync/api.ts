// Requests and queries for sound that was recorded apart from its pictures.

import { useQuery, type QueryClient } from "@tanstack/react-query";
import { encode, request } from "../../api/client";
import { usePolling } from "../../api/queries";
import type { SyncedSound } from "../../api/types";

interface Items {
  items: SyncedSound[];
}

const pathOf = (video: string, recording: string) =>
  `/videos/${encode(video)}/synced-sound/${encode(recording)}`;

/** Those in which a video takes part, as picture or as sound. */
export function useSyncedSound(video: string) {
  return useQuery({
    queryKey: ["synced-sound", video],
    queryFn: ({ signal }) => request<Items>("GET", "/synced-sound", { query: { video }, signal }),
    refetchInterval: usePolling(),
  });
}

/** Those that somebody has to settle, newest first. */
export function useDoubtfulSound() {
  return useQuery({
    queryKey: ["synced-sound", "doubtful"],
    queryFn: ({ signal }) => request<Items>("GET", "/synced-sound", { query: { doubtful: true }, signal }),
    refetchInterval: usePolling(),
    staleTime: 0,
  });
}

/** Makes a recording the sound of a video. Without `startNs`, it stays where it was found. */
export function confirmSound(
  video: string,
  recording: string,
  startNs?: number,
  keepalive = false,
  expected?: string,
) {
  const body = startNs === undefined ? {} : { start_ns: startNs };
  return request<SyncedSound>("PUT", pathOf(video, recording), { body, keepalive, query: { expected } });
}

/** The recording is right, but the video plays with the sound of its camera. */
export function leaveSound(video: string, recording: string) {
  return request<SyncedSound>("PUT", pathOf(video, recording), { body: { is_used: false } });
}

/** Shows an answer before the list is fetched again. */
export function putSyncedSound(client: QueryClient, item: SyncedSound) {
  client.setQueryData<Items>(["synced-sound", item.video.id], (data) => {
    const at = data?.items.findIndex(({ recording }) => recording.id === item.recording.id) ?? -1;
    return data && at >= 0 ? { items: data.items.with(at, item) } : data;
  });
}

/** The recording is not the sound of this video, and is not offered again. */
export function rejectSound(video: string, recording: string, keepalive = false) {
  return request<void>("DELETE", pathOf(video, recording), { keepalive });
}
