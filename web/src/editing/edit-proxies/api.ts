// Requests and queries for edit proxies, their presets and relink reports.

import { useQuery } from "@tanstack/react-query";
import { BASE, encode, request } from "../../api/client";
import { usePolling } from "../../api/queries";
import type { Page, Preset, EditProxy, Report } from "../../api/types";

export function createProxy(video: string, preset: string) {
  return request<EditProxy>("POST", `/videos/${encode(video)}/proxies`, { body: { preset } });
}

export function deleteProxy(id: string, keepalive = false) {
  return request<void>("DELETE", `/proxies/${encode(id)}`, { keepalive });
}

export function proxyUrl(id: string): string {
  return `${BASE}/proxies/${encode(id)}/download`;
}

export function listProxies(video: string, signal?: AbortSignal) {
  return request<Page<EditProxy>>("GET", `/videos/${encode(video)}/proxies`, { signal });
}

export function useProxies(video: string) {
  return useQuery({
    queryKey: ["proxies", video],
    queryFn: ({ signal }) => listProxies(video, signal),
    refetchInterval: usePolling(),
  });
}

export function usePresets(enabled = true) {
  return useQuery({
    enabled,
    queryKey: ["presets"],
    queryFn: ({ signal }) => request<Page<Preset>>("GET", "/presets", { signal }),
    staleTime: 60_000,
  });
}

export function useReport(proxy: string) {
  return useQuery({
    queryKey: ["report", proxy],
    queryFn: ({ signal }) => request<Report>("GET", `/proxies/${encode(proxy)}/report`, { signal }),
    // A proxy keeps its ID when it is rendered again.
    gcTime: 0,
  });
}
