// The query for a video's sprite sheets, whose number grows during rendering.

import { useCallback } from "react";
import { useQuery } from "@tanstack/react-query";
import { fetchAnywhere, movedTo, useEndpoint } from "../../api/endpoint";
import { mediaUrl } from "../streaming/api";
import type { Sprites } from "./sprites";

/** Polling interval during rendering. */
const GROWING_MS = 5000;
/** Less than half of the shortest life of a grant. */
const GRANTED_MS = 60_000;

interface Index extends Sprites {
  /** More thumbnails will follow: the response was not marked immutable (RFC 8246). */
  growing: boolean;
}

/** `privateId`: the id of a private video, otherwise `null`. */
export function useSprites(url: string, privateId: string | null) {
  const { origin } = useEndpoint();
  const select = useCallback(
    (index: Index) => ({
      ...index,
      sheets: index.sheets.map((sheet) => ({ ...sheet, url: movedTo(sheet.url, location.origin, origin) })),
    }),
    [origin],
  );
  return useQuery({
    queryKey: ["sprites", url],
    queryFn: async ({ signal }) => fetchSprites(await mediaUrl(url, privateId), signal),
    select,
    // The URLs of the sheets contain the grant.
    staleTime: ({ state }) => (state.data?.growing ? 0 : privateId === null ? Infinity : GRANTED_MS),
    refetchInterval: ({ state }) => (state.data?.growing ? GROWING_MS : false),
    gcTime: 60_000,
    retry: false,
  });
}

/** Fetches the index and makes the URLs of its sheets absolute. */
async function fetchSprites(url: string, signal: AbortSignal): Promise<Index> {
  const response = await fetchAnywhere(url, { signal });
  if (!response.ok) throw new Error(`sprites: ${response.status}`);
  const sprites = (await response.json()) as Sprites;
  const base = new URL(url, location.href);
  const sheets = sprites.sheets.map((sheet) => ({ ...sheet, url: new URL(sheet.url, base).href }));
  const growing = !response.headers.get("cache-control")?.includes("immutable");
  return { ...sprites, sheets, growing };
}
