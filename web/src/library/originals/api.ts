// Queries for the safety of originals and cards.

import { useQuery } from "@tanstack/react-query";
import { encode, request } from "../../api/client";
import type { CardContents, OriginalFile, Page, SafetySummary } from "../../api/types";

const SUMMARY_POLL_MS = 10_000;
const CHECKSUMS_POLL_MS = 60_000;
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

/** Reports missing files. The node reads the checksum files for this, so it is polled rarely. */
export function useChecksumWarnings(id: string, card: CardContents | undefined) {
  const files = card ? [...card.others, ...card.recordings.flatMap(({ sidecars }) => sidecars)] : [];
  const hashes = files.filter(({ path }) => /\.mhl$/i.test(path)).map(({ blake3 }) => blake3);
  const { data } = useQuery({
    queryKey: ["card-checksums", id, hashes, card?.safe_to_erase],
    queryFn: ({ signal }) =>
      request<CardContents>("GET", `/cards/${encode(id)}`, { query: { checksums: "true" }, signal }),
    enabled: hashes.length > 0,
    staleTime: 0,
    refetchInterval: CHECKSUMS_POLL_MS,
  });
  return data?.warnings ?? [];
}

export const cardQuery = (id: string) => ({
  queryKey: ["card", id],
  queryFn: ({ signal }: { signal: AbortSignal }) =>
    request<CardContents>("GET", `/cards/${encode(id)}`, { signal }),
});
