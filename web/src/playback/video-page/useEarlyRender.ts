// Plays a video while it is uploading to another node. Only that node has the early render, and knows its URL.

import { useQuery } from "@tanstack/react-query";
import { useMe } from "../../access/api";
import { BASE, encode } from "../../api/client";
import { canMove, otherEndpoints, type Endpoint } from "../../api/endpoint";
import type { Video } from "../../api/types";
import { readResponse } from "../../lib/basePath";

const POLL_MS = 2000;

/** The other node that is receiving a video which this node can't play yet. */
export function receiverOf({ upload, hls_url }: Video): Endpoint | null {
  if (!upload || hls_url !== null || !canMove()) return null;
  return otherEndpoints().find(({ node }) => node === upload.node) ?? null;
}

/** The video as the receiving node describes it, if that node can play it; otherwise `video`. */
export function useEarlyRender(video: Video): Video {
  const origin = receiverOf(video)?.origin;
  // The session cookie is valid only at the page's node.
  const isOpen = useMe().data?.has_people === false && !video.private;
  const { data } = useQuery({
    queryKey: ["early-render", video.id],
    queryFn: async ({ signal }) => {
      const response = await fetch(`${origin}${BASE}/videos/${encode(video.id)}`, { signal });
      const remote = response.ok ? ((await readResponse(response)) as Video) : null;
      if (!remote?.hls_url) return null;
      return { ...remote, hls_url: new URL(remote.hls_url, origin).href, direct_hls_url: null };
    },
    enabled: isOpen && origin !== undefined,
    refetchInterval: POLL_MS,
    retry: false,
    gcTime: 0,
  });
  if (!data || video.hls_url !== null || video.status === "failed") return video;
  const { hls_url, duration_frames, frame_rate, start_timecode, width, height, audio_tracks, renditions } =
    data;
  return {
    ...video,
    hls_url,
    duration_frames,
    frame_rate,
    start_timecode,
    width,
    height,
    audio_tracks,
    renditions,
  };
}
