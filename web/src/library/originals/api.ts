// Queries for the safety of originals and cards.

import { useQuery } from "@tanstack/react-query";
import { encode, request } from "../../api/client";
import type { CardContents, OriginalFile, Page, SafetySummary } from "../../api/types";

const SUMMARY_POLL_MS = 10_000;
const LISTED_FILES_MAX = 200;

export function useSafetySummary() {
  return useQuery({
    queryKey: ["originals"],
    queryFn: ({ signal }) => request<SafetySummary>("GET", "/originals", { signal }),
    refetchInterval: SUMMARY_POLL_MS,
  });
}

/** The first page of the originals that have no copy on another node. */
export function useSoleOriginals(node: string) {
  const query = { only_on: node, limit: LISTED_FILES_MAX };
  return useQuery({
    queryKey: ["originals", node],
    queryFn: ({ signal }) => request<Page<OriginalFile>>("GET", "/originals/files", { query, signal }),
    staleTime: 0,
  });
}

export const cardQuery = (id: string) => ({
  queryKey: ["card", id],
  queryFn: ({ signal }: { signal: AbortSignal }) =>
    request<CardContents>("GET", `/cards/${encode(id)}`, { signal }),
});
