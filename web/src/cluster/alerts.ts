// Pure: alerts for administrators: what is wrong, and what to do about it.

import type { ClusterAlert, Node } from "../api/types";
import { compareNames } from "../lib/text/compareNames";
import { ago, bytes, percent, timeOfDay } from "../lib/format";
import { ALERTS } from "./strings";
import { isOfflineWorker, usableSpace } from "./nodeStatus";
import { siteLinks } from "./networkLinks";
import type { Upgrade } from "./upgrade";

export interface Alert {
  key: string;
  /** The name in the manual's list of alerts, if the node reported it. */
  name?: string;
  tone: "bad" | "warn";
  text: string;
  advice: string;
}

/** Used disk space that causes an error, and a warning. */
const DISK_FULL_PERMILLE = 950;
const DISK_LOW_PERMILLE = 900;
/** Smaller delays are normal and pass by themselves. */
const LAG_ENTRIES = 1000;

/**
 * Most severe first. `reported` has the alerts of the node, which only administrators get. Without them, the quorum and
 * the state of each node are checked here, so that every user can see why the cluster doesn't work.
 */
export function alertsFor(
  nodes: readonly Node[],
  upgrade: Upgrade | null,
  nowMs: number,
  reported: readonly ClusterAlert[] | null = null,
): Alert[] {
  const alerts: Alert[] = [];
  const add = (tone: Alert["tone"], key: string, text: string, advice: string) =>
    alerts.push({ key, tone, text, advice });
  const isUp = ({ state }: Node) => state === "up";

  const sites = bySite(nodes.filter((node) => !isOfflineWorker(node)));
  for (const [site, members] of sites) {
    if (sites.length > 1 && !members.some(isUp))
      add("bad", `site-${site}`, ALERTS.siteUnreachable(site), ALERTS.siteUnreachableAdvice);
  }

  const voters = nodes.filter(({ role }) => role === "voter");
  const up = voters.filter(isUp).length;
  const needed = Math.floor(voters.length / 2) + 1;
  if (reported) {
    alerts.push(...reported.map(fromReported));
  } else if (voters.length > 0 && up < needed) {
    add("bad", "majority", ALERTS.noMajority(up, voters.length, needed), ALERTS.noLeaderAdvice);
  } else if (nodes.length > 0 && !nodes.some((node) => node.leader && isUp(node))) {
    add("bad", "leader", ALERTS.noLeader, ALERTS.noLeaderAdvice);
  } else if (up === needed && up < voters.length) {
    add("warn", "thin", ALERTS.bareMajority(needed, voters.length), ALERTS.bareMajorityAdvice);
  }

  for (const node of nodes) {
    const { name } = node;
    if (isOfflineWorker(node)) continue;
    if (!isUp(node)) {
      const text = node.seen_at ? ALERTS.offline(name, ago(node.seen_at, nowMs)) : ALERTS.offlineUnseen(name);
      if (!reported) add("bad", `away-${name}`, text, ALERTS.offlineAdvice);
      // The rest of its last report is outdated.
      continue;
    }
    if (!reported) {
      const { disk_total_bytes: disk, disk_free_bytes: free } = node;
      if (disk && free !== null) {
        const used = Math.floor(((disk - free) * 1000) / disk);
        const reserve = node.disk_reserve_bytes ?? 0;
        if (used >= DISK_LOW_PERMILLE || free < 2 * reserve) {
          const tone = used >= DISK_FULL_PERMILLE || free < reserve ? "bad" : "warn";
          const space = usableSpace(disk, free, reserve);
          const text = ALERTS.disk(name, bytes(space.free), percent(1000 - space.usedPermille));
          add(tone, `disk-${name}`, text, ALERTS.diskAdvice);
        }
      }
      if (node.publish_problem) {
        add("warn", `publish-${name}`, ALERTS.publish(name, node.publish_problem), ALERTS.publishAdvice);
      }
      for (const video of node.damaged_originals) {
        add("bad", `damaged-${name}-${video}`, ALERTS.damaged(name, video), ALERTS.damagedAdvice);
      }
      if (node.lag >= LAG_ENTRIES) add("warn", `lag-${name}`, ALERTS.lag(name, node.lag), ALERTS.lagAdvice);
      if (node.encoders.length === 0 && node.slots > 0) {
        add("warn", `encoder-${name}`, ALERTS.noEncoder(name), ALERTS.noEncoderAdvice);
      }
    }
    for (const gpu of node.gpus.filter(({ state }) => state === "disabled")) {
      add("warn", `gpu-${name}-${gpu.id}`, ALERTS.gpuDisabled(name, gpu.name), ALERTS.gpuDisabledAdvice);
    }
    for (const { work, until, why } of node.barred) {
      add(
        "warn",
        `barred-${name}-${work}`,
        ALERTS.barred(name, work, timeOfDay(until), why),
        ALERTS.barredAdvice,
      );
    }
    if (node.draining) {
      add("warn", `draining-${name}`, ALERTS.draining(name), ALERTS.drainingAdvice(name));
    }
    if (node.sandbox !== "full") {
      add("warn", `sandbox-${name}`, ALERTS.sandbox(name, node.sandbox), ALERTS.sandboxAdvice);
    }
  }

  for (const [from, to] of siteLinks(nodes).flatMap(({ broken }) => broken))
    add("warn", `link-${from}-${to}`, ALERTS.link(from, to), ALERTS.linkAdvice(to));

  if (upgrade?.problem) add("warn", "upgrade", upgrade.problem, ALERTS.upgradeAdvice(upgrade.progress));
  const rank = ({ key, tone }: Alert) =>
    tone === "warn" ? 3 : key.startsWith("away-") ? 1 : key.startsWith("disk-") ? 2 : 0;
  return alerts.sort((a, b) => rank(a) - rank(b));
}

export function fromReported({ name, subject, severity, summary, advice }: ClusterAlert): Alert {
  return {
    key: `${name}-${subject}`,
    name,
    tone: severity === "critical" ? "bad" : "warn",
    text: summary,
    advice,
  };
}

/** Whether the node's alert is about disk space, archives or the copies of originals. */
export const isAboutStorage = ({ key }: Pick<Alert, "key">) =>
  /^Reelmesh(Disk|WaitingForSpace|Archive|Restore|Original)/.test(key);

/** Splits advice into text and, at the odd indexes, commands. The advice for Prometheus has no backticks. */
export function splitCommands(advice: string): string[] {
  const parts = advice.split(/(`[^`]+`|\breelmesh(?: (?!(?:to|on|and|or|for)\b)[\w-]+)+)/);
  return parts.map((part, index) => (index % 2 === 1 ? part.replaceAll("`", "") : part));
}

/** Sites by name; in each, the leader first, then nodes by name. */
export function bySite(nodes: readonly Node[]): [site: string, nodes: Node[]][] {
  const sites = new Map<string, Node[]>();
  for (const node of nodes) sites.set(node.site, [...(sites.get(node.site) ?? []), node]);
  const order = (a: Node, b: Node) => Number(b.leader) - Number(a.leader) || compareNames(a.name, b.name);
  return [...sites]
    .sort(([a], [b]) => compareNames(a, b))
    .map(([site, members]) => [site, members.sort(order)]);
}
