// Requests for the account, users and projects that are needed outside the settings.

import { useQuery } from "@tanstack/react-query";
import { encode, request } from "../api/client";
import { claimStorage } from "../api/session";
import type { Me, MovePreview, Page, Person, Project } from "../api/types";

export async function fetchMe(signal?: AbortSignal) {
  const me = await request<Me>("GET", "/me", { signal });
  claimStorage(me);
  return me;
}

/** The account of this page.  */
export function useMe() {
  return useQuery({
    queryKey: ["me"],
    queryFn: ({ signal }) => fetchMe(signal),
    staleTime: 60_000,
    retry: false,
  });
}

export function usePeople(enabled = true) {
  return useQuery({
    queryKey: ["people"],
    queryFn: ({ signal }) => request<Page<Person>>("GET", "/people", { signal }),
    enabled,
  });
}

export function fetchProjects(signal?: AbortSignal): Promise<Page<Project>> {
  return request("GET", "/projects", { signal });
}

export function useProjects(enabled = true) {
  return useQuery({
    queryKey: ["projects"],
    queryFn: ({ signal }) => fetchProjects(signal),
    enabled,
  });
}

export function moveVideos(project: string, videos: readonly string[], expected?: string) {
  return request<void>("POST", `/projects/${encode(project)}/videos`, {
    body: { videos },
    query: { expected },
  });
}

export function previewMove(project: string, videos: readonly string[]) {
  return request<MovePreview>("POST", `/projects/${encode(project)}/videos/preview`, { body: { videos } });
}
