// Requests for upload links.

import { useQuery } from "@tanstack/react-query";
import { encode, request } from "../../api/client";
import type { Body, Page } from "../../api/types";

export type UploadLink = Body<"UploadLink">;

/** Upload links have no events. */
const POLL_MS = 10_000;

export function useUploadLinks() {
  return useQuery({
    queryKey: ["upload-links"],
    queryFn: ({ signal }) => request<Page<UploadLink>>("GET", "/upload-links", { signal }),
    staleTime: 0,
    refetchInterval: POLL_MS,
  });
}

export function createUploadLink(body: Body<"NewUploadLink">) {
  return request<UploadLink>("POST", "/upload-links", { body });
}

export function changeUploadLink(id: string, body: Partial<Body<"UploadLinkChange">>) {
  return request<UploadLink>("PATCH", `/upload-links/${encode(id)}`, { body });
}

export function deleteUploadLink(id: string, keepalive = false) {
  return request<void>("DELETE", `/upload-links/${encode(id)}`, { keepalive });
}
