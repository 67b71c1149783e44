// The node that receives the uploads of this page, with its latency, and the state of active uploads.

import { useQuery } from "@tanstack/react-query";
import { request } from "../../api/client";
import type { Page, Video } from "../../api/types";
import { useNodes } from "../../cluster/queries";
import { useNearestNode } from "../../api/nearest";
import { withBase } from "../../lib/basePath";

const SAMPLES = 3;

export interface TargetNode {
  name: string;
  /** `null` if all nodes are at one site. */
  site: string | null;
  freeBytes: number | null;
  /** The shortest of a few round trips. */
  roundTripMs: number | null;
}

/** The node that serves this page, or a clearly nearer one. */
export function useTargetNode(): TargetNode | null {
  const nodes = useNodes().data?.items;
  const nearest = useNearestNode();
  const roundTrip = useQuery({
    queryKey: ["trip"],
    queryFn: async () => {
      let shortest = Infinity;
      for (let sample = 0; sample < SAMPLES; sample += 1) {
        const start = performance.now();
        const answer = await fetch(withBase("/healthz"), { cache: "no-store" });
        // An answer that nobody reads keeps its connection busy.
        await answer.text();
        shortest = Math.min(shortest, performance.now() - start);
      }
      return shortest;
    },
    staleTime: 60_000,
    retry: false,
  });
  // A node lists watched folders only for itself, which identifies it.
  const here = nodes?.find(({ watches }) => watches !== null) ?? (nodes?.length === 1 ? nodes[0] : undefined);
  // Waits until all values are known, so that the text does not shift.
  if (!here || !nodes || roundTrip.isPending) return null;
  const nearer = nearest?.acceptsUploads ? nodes.find(({ name }) => name === nearest.node) : undefined;
  const target = nearer ?? here;
  return {
    name: target.name,
    site: nodes.some(({ site }) => site !== target.site) ? target.site : null,
    freeBytes: target.disk_free_bytes,
    roundTripMs: (nearer ? nearest?.roundTripMs : roundTrip.data) ?? null,
  };
}

/** Active uploads as reported by the cluster, by id. */
export function useActiveUploads(enabled: boolean): ReadonlyMap<string, NonNullable<Video["upload"]>> {
  const { data } = useQuery({
    queryKey: ["under-way"],
    queryFn: ({ signal }) =>
      request<Page<Video>>("GET", "/videos", { query: { status: "uploading", limit: 200 }, signal }),
    refetchInterval: 5000,
    enabled,
  });
  return new Map((data?.items ?? []).flatMap(({ upload }) => (upload ? [[upload.id, upload] as const] : [])));
}
