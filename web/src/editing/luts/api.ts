// Requests for the looks of videos, and for LUTs.

import { useQuery, type QueryClient } from "@tanstack/react-query";
import { useEffect } from "react";
import { BASE, encode, request, send } from "../../api/client";
import { changeVideo } from "../../api/events";
import type { ChosenFor, ChosenLook, Lut } from "../../api/types";
import { useImpact } from "../formats/impact";

/** As many as edit software and monitors take. */
const POINTS = 33;

export async function fetchLut(hash: string): Promise<string> {
  return (await send("GET", `/luts/${encode(hash)}`, { points: POINTS }, {})).text();
}

/** The `.cube` file of a curve or a LUT, for footage with this range. */
export const cubeUrl = (look: string, isFullRange = false) =>
  `${BASE}/luts/${encode(look)}?points=${POINTS}${isFullRange ? "&full_range=true" : ""}`;

export function useLuts(enabled: boolean) {
  return useQuery({
    enabled,
    queryKey: ["luts"],
    queryFn: ({ signal }) => request<Lut[]>("GET", "/luts", { signal }),
    staleTime: 60_000,
  });
}

/**
 * The name of an uploaded LUT. No event announces new LUTs, so the list is fetched again, once per hash, if it lacks
 * this one.
 */
export function useLutName(hash: string | null): string | undefined {
  const { data, refetch } = useLuts(hash !== null);
  const name = data?.find(({ blake3 }) => blake3 === hash)?.name;
  const unlisted = data && name === undefined ? hash : null;
  useEffect(() => {
    if (unlisted !== null) void refetch();
  }, [unlisted, refetch]);
  return name;
}

/** Adds a `.cube` file. */
export async function addLut(file: File): Promise<Lut> {
  const name = file.name.replace(/\.cube$/i, "");
  const headers = { "content-type": "text/plain" };
  const response = await send("POST", "/luts", { name }, { headers, body: file });
  return (await response.json()) as Lut;
}

/** What choosing `look` would do to rendered files. Without a scope, nothing is asked. */
export function useLookImpact(video: string, look: string | null, chosen_for: ChosenFor | null): string {
  return useImpact(`/videos/${encode(video)}/look`, chosen_for && { look, chosen_for });
}

function putLook(video: string, look: string | null, chosen_for: ChosenFor) {
  return request<ChosenLook | null>("PUT", `/videos/${encode(video)}/look`, { body: { look, chosen_for } });
}

/** Chooses a look for everybody, or takes the choice back with `null`. Returns the look that the video then has. */
export async function chooseLook(
  client: QueryClient,
  video: string,
  look: string | null,
  chosenFor: ChosenFor,
): Promise<ChosenLook | null> {
  let counts = await putLook(video, look, chosenFor);
  // Otherwise the clip for which it was chosen would be the one that does not get it.
  if (look !== null && chosenFor !== "video" && counts?.chosen_for === "video")
    counts = await putLook(video, null, "video");
  changeVideo(client, video, (old) => ({ ...old, look: counts }));
  // No event says which other videos have another LUT now, or which files are outdated.
  const changed = ["proxies", "subclips", ...(chosenFor === "video" ? [] : ["video", "videos"])];
  for (const key of changed) void client.invalidateQueries({ queryKey: [key] });
  return counts;
}
