// Pure: describes an outage for the banner.

import type { ClusterConnection } from "../../api/types";
import { timeOrDate } from "../../lib/format";
import { OUTAGE as O } from "./outageStrings";

export interface Outage {
  /** `quiet`: this node has a majority. `locked`: it no longer serves users. */
  tone: "quiet" | "disconnected" | "locked";
  text: string;
}

export function isNormal({ connected, unreachable_sites, waiting_to_sync }: ClusterConnection): boolean {
  return connected && unreachable_sites.length === 0 && waiting_to_sync === 0;
}

/** Changes when nodes become reachable or unreachable, and with them copies of originals. */
export function reachability({ connected, unreachable_sites }: ClusterConnection): string {
  return JSON.stringify([connected, unreachable_sites.map(({ name }) => name)]);
}

/** `null` if there is nothing to report. */
export function outageOf(connection: ClusterConnection, nowMs: number): Outage | null {
  if (isNormal(connection)) return null;
  const { connected, unreachable_sites: sites, access_until, waiting_to_sync: waiting } = connection;
  // With several sites, the latest time is the one that is true of them all.
  const times = sites.map(({ since }) => since);
  const latest = times.includes(null) ? 0 : Math.max(0, ...times.map((time) => Date.parse(time ?? "")));
  const since = connection.since ?? (latest > 0 ? new Date(latest).toISOString() : null);
  const names = sites.map(({ name }) => name);
  const cause = O.noConnection(names, since && timeOrDate(since, nowMs));
  const pending = waiting > 0 && O.waiting(waiting);
  const outage = (tone: Outage["tone"], ...sentences: (string | false | null)[]) => ({
    tone,
    text: sentences.filter(Boolean).join(" "),
  });
  if (connected)
    return sites.length > 0 ? outage("quiet", cause, O.keepWorking, pending) : outage("quiet", pending);
  if (access_until !== null && Date.parse(access_until) <= nowMs)
    return outage("locked", cause, O.accessEnded(timeOrDate(access_until, nowMs)), pending);
  return outage(
    "disconnected",
    cause,
    connection.accepts_uploads ? O.uploadAndWatch : O.watchOnly,
    pending,
    access_until && O.accessEnds(timeOrDate(access_until, nowMs)),
  );
}
