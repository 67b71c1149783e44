// Pure: connections between sites, from the links that each node reports.

import type { Node } from "../api/types";
import { isOfflineWorker } from "./nodeStatus";

/** All links between two sites, or between the nodes of one site. */
export interface SiteLink {
  /** In alphabetical order; twice the same for links within a site. */
  sites: readonly [string, string];
  /** The shortest round trip in microseconds; `null` if no link works. */
  rttUs: number | null;
  /** The highest rate at which originals were copied. */
  bytesPerSecond: number | null;
  /** Number of links between nodes, one for each direction. */
  nodeLinks: number;
  /** Links without a response although both nodes are up. */
  broken: readonly (readonly [from: string, to: string])[];
}

const min = (a: number | null, b: number | null) => (a === null ? b : b === null ? a : Math.min(a, b));
const max = (a: number | null, b: number | null) => (a === null ? b : b === null ? a : Math.max(a, b));

/** Links between sites first, then those within a site; each by name. */
export function siteLinks(nodes: readonly Node[]): SiteLink[] {
  const up = new Set(nodes.filter(({ state }) => state === "up").map(({ name }) => name));
  const offlineWorkers = new Set(nodes.filter(isOfflineWorker).map(({ name }) => name));
  const links = new Map<string, SiteLink>();
  for (const node of nodes) {
    if (!up.has(node.name)) continue;
    for (const { to, site, rtt_us, bytes_per_s } of node.links) {
      if (offlineWorkers.has(to)) continue;
      const sites: [string, string] = node.site < site ? [node.site, site] : [site, node.site];
      const key = sites.join("\n");
      const old = links.get(key) ?? { sites, rttUs: null, bytesPerSecond: null, nodeLinks: 0, broken: [] };
      links.set(key, {
        sites,
        rttUs: min(old.rttUs, rtt_us),
        bytesPerSecond: max(old.bytesPerSecond, bytes_per_s),
        nodeLinks: old.nodeLinks + 1,
        // Offline nodes have an alert of their own.
        broken: rtt_us === null && up.has(to) ? [...old.broken, [node.name, to]] : old.broken,
      });
    }
  }
  const isWithin = ({ sites: [a, b] }: SiteLink) => Number(a === b);
  return [...links.values()].sort(
    (a, b) => isWithin(a) - isWithin(b) || (a.sites.join("\n") < b.sites.join("\n") ? -1 : 1),
  );
}

/** Formats microseconds as `0.4 ms` or `38 ms`. */
export function roundTrip(us: number): string {
  return us < 10_000 ? `${(us / 1000).toFixed(1)} ms` : `${Math.round(us / 1000)} ms`;
}
