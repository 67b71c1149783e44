// Pure: how far an upgrade of the cluster is, and whether it needs attention.

import type { ClusterLevel, Node } from "../api/types";
import { dayAndTime, timeOfDay } from "../lib/format";
import { isOfflineWorker } from "./nodeStatus";
import { UPGRADE } from "./strings";

export interface Upgrade {
  progress: string;
  /** What is wrong; `null` while the upgrade continues by itself. */
  problem: string | null;
}

/** Like `for` of the alert `ReelmeshUpgradeUnfinished`. */
const STALLED_MS = 24 * 3600_000;

/**
 * `null` if all nodes run the same version and no level waits.
 *
 * `level` is `null` if the node of the page is too old to know it. `unchangedSinceMs` is the time since which
 * `upgradeState` is the same.
 */
export function upgradeOf(
  nodes: readonly Node[],
  level: ClusterLevel | null,
  unchangedSinceMs: number,
  nowMs: number,
): Upgrade | null {
  // If an offline worker delays the level, `level.waits_for` names it.
  const relevant = nodes.filter((node) => !isOfflineWorker(node));
  const versions = versionsOf(relevant);
  const sentences = [
    versions.length > 1 ? UPGRADE.versions(versions) : "",
    level ? describeLevel(level, nowMs) : "",
  ].filter(Boolean);
  if (sentences.length === 0) return null;

  const newest = versions[0]?.[0];
  const delays = ({ name, version }: Node) =>
    (version !== "" && version !== newest) || level?.waits_for.some(({ node }) => node === name);
  const silent = relevant.filter((node) => node.state !== "up" && delays(node)).map(({ name }) => name);
  const since = level?.possible_since ? Date.parse(level.possible_since) : unchangedSinceMs;
  const isScheduled = level?.begins_at ? Date.parse(level.begins_at) > nowMs : false;
  const isStalled = !isScheduled && nowMs - since >= STALLED_MS;
  return {
    progress: sentences.join(" "),
    problem: silent.length > 0 ? UPGRADE.silent(silent) : isStalled ? UPGRADE.stalled : null,
  };
}

/** Changes whenever an upgrade progresses. */
export function upgradeState(nodes: readonly Node[], level: ClusterLevel | null): string {
  const programs = nodes.map(({ name, version }) => `${name} ${version}`).sort();
  return [`level ${level?.level ?? 1}`, ...programs].join(", ");
}

/** The number of nodes by version, newest version first. Nodes that have never started have none. */
function versionsOf(nodes: readonly Node[]): [version: string, nodes: number][] {
  const counts = new Map<string, number>();
  for (const { version } of nodes) if (version) counts.set(version, (counts.get(version) ?? 0) + 1);
  const sortable = (version: string) => version.replace(/\d+/g, (digits) => digits.padStart(9, "0"));
  return [...counts].sort(([a], [b]) => (sortable(a) > sortable(b) ? -1 : 1));
}

/** The same sentences as `describe_level` of the command line. */
function describeLevel({ level, next, waits_for, begins_at }: ClusterLevel, nowMs: number): string {
  if (next === null) return "";
  if (waits_for.length > 0)
    return UPGRADE.waits(
      level,
      next,
      waits_for.map(({ why }) => why),
    );
  if (begins_at === null) return UPGRADE.byCommand(level, next);
  if (Date.parse(begins_at) <= nowMs) return UPGRADE.soon(level, next);
  const time = dayAndTime(begins_at);
  const today = dayAndTime(new Date(nowMs).toISOString()).slice(0, 10);
  return UPGRADE.begins(level, next, time.startsWith(today) ? timeOfDay(begins_at) : time);
}
