// Requests for the storage report, archives, storage policies and verification.

import { useQuery, useQueryClient } from "@tanstack/react-query";
import { useEffect } from "react";
import { encode, request } from "../api/client";
import type { Body, Page } from "../api/types";

export type ArchiveInfo = Body<"ArchiveInfo">;
export type OriginalSelection = Partial<Body<"OriginalSelection">>;
export type OriginalsChange = Body<"OriginalsChange">;
export type OriginalsStatus = Body<"OriginalsStatus">;
export type PolicySettings = Body<"PolicySettings">;
export type StoragePolicy = Body<"StoragePolicy">;
export type StorageReport = Body<"StorageReport">;
export type Verification = Body<"Verification">;
export type Direction = "archive" | "restore";
export type VerifyTarget = { selection: OriginalSelection } | { node: string } | { archive: string };

/** For the result of a dry run, which must not be reused when its dialog opens again. */
export const UNCACHED = { gcTime: 0, staleTime: Infinity, retry: false } as const;

const REPORT_POLL_MS = 10_000;

export function useStorageReport() {
  return useQuery({
    queryKey: ["storage"],
    queryFn: ({ signal }) => request<StorageReport>("GET", "/storage", { signal }),
    refetchInterval: REPORT_POLL_MS,
  });
}

/** Empty unless the user manages a project. */
export function useArchives(enabled: boolean, isPolled = false): ArchiveInfo[] {
  const { data } = useQuery({
    queryKey: ["archives"],
    queryFn: ({ signal }) => request<Page<ArchiveInfo>>("GET", "/originals/archives", { signal }),
    staleTime: 60_000,
    refetchInterval: isPolled && REPORT_POLL_MS,
    enabled,
  });
  return data?.items ?? [];
}

/** Cards and the storage report have no events, so they are refetched when a dialog that changes them closes. */
export function useRefetchOnClose(): void {
  const client = useQueryClient();
  useEffect(
    () => () => {
      for (const key of ["card", "storage", "archives"]) void client.invalidateQueries({ queryKey: [key] });
    },
    [client],
  );
}

/** Repeats the request until no files remain, because each one changes a limited number. */
export async function changeOriginals(action: Direction | "cancel", body: object) {
  for (;;) {
    const { changed, remaining } = await request<OriginalsChange>("POST", `/originals/${action}`, { body });
    if (remaining.files === 0 || changed.files === 0) return;
  }
}

export function usePolicies() {
  return useQuery({
    queryKey: ["storage-policies"],
    queryFn: ({ signal }) => request<Page<StoragePolicy>>("GET", "/storage/policies", { signal }),
  });
}

/** Creates a policy if `id` is undefined. */
export function savePolicy(id: string | undefined, body: PolicySettings) {
  return id === undefined
    ? request<StoragePolicy>("POST", "/storage/policies", { body })
    : request<StoragePolicy>("PUT", `/storage/policies/${encode(id)}`, { body });
}

export function deletePolicy(id: string, keepalive: boolean) {
  return request<void>("DELETE", `/storage/policies/${encode(id)}`, { keepalive });
}
