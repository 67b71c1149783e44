// Requests for the fields of many videos.

import { useQuery } from "@tanstack/react-query";
import { request } from "../../api/client";
import type { Body, Page } from "../../api/types";
import type { SkippedVideos } from "../selection/skipped";

/** The fields in use, each with some of its values. No event reports new ones, so they are fetched for each use. */
export function useFields(enabled = true): Body<"FieldValues">[] {
  const { data } = useQuery({
    queryKey: ["fields"],
    queryFn: ({ signal }) => request<Page<Body<"FieldValues">>>("GET", "/fields", { signal }),
    staleTime: 0,
    refetchOnMount: "always",
    enabled,
  });
  return data?.items ?? [];
}

/** Changes all videos or none, and returns those that were skipped because they are gone. */
export async function changeFields(
  videos: string[],
  fields: Record<string, string | null>,
): Promise<string[]> {
  const body = { videos, fields };
  return (await request<SkippedVideos | undefined>("PATCH", "/fields", { body }))?.skipped ?? [];
}
