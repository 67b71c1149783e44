// The query for the analysis of an original.

import { useQuery } from "@tanstack/react-query";
import { encode, request } from "../../api/client";
import type { Probe } from "../../api/types";

export function useProbe(video: string, enabled: boolean) {
  return useQuery({ ...probeQuery(video), enabled });
}

export function probeQuery(video: string) {
  return {
    queryKey: ["probe", video],
    queryFn: ({ signal }: { signal: AbortSignal }) =>
      request<Probe>("GET", `/videos/${encode(video)}/probe`, { signal }),
    // Originals never change.
    staleTime: Infinity,
    retry: false,
  };
}
