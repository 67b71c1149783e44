import { expect, it } from "vitest";
import {
  ReelmeshNodeDown,
  ReelmeshNoLeader,
  ReelmeshUpgradeUnfinished,
} from "../../../monitoring/alerts.json";
import type { Node } from "../api/types";
import { alertsFor, bySite, isAboutStorage, splitCommands } from "./alerts";
import { siteLinks } from "./networkLinks";
import { usableSpace } from "./nodeStatus";
import { upgradeOf } from "./upgrade";

const NOW = Date.parse("2026-11-24T12:00:00Z");
const node = (name: string, part: Partial<Node> = {}): Node => ({
  id: name.charCodeAt(0),
  name,
  site: "studio",
  role: "voter",
  member: "voter",
  page_url: null,
  last_backup_at: null,
  address: "10.0.0.1:7443",
  draining: false,
  sole_originals: null,
  removal: null,
  leader: name === "a",
  version: "0.1.0",
  installed_version: null,
  levels: { oldest: 1, newest: 1 },
  state: "up",
  seen_at: "2026-11-24T11:57:00Z",
  lag: 0,
  running_jobs: [],
  hidden_jobs: 0,
  slots: 2,
  slots_busy: 0,
  cpu_cores: 8,
  cpu_permille: 100,
  memory_total_bytes: 8e9,
  memory_used_bytes: 1e9,
  disk_total_bytes: 1e12,
  disk_free_bytes: 5e11,
  disk_reserve_bytes: 1e9,
  encoders: ["x264enc"],
  sandbox: "full",
  watches: null,
  resting: null,
  hold: null,
  publish_problem: null,
  pool: null,
  restart_waits_for: null,
  barred: [],
  damaged_originals: [],
  gpu_sessions: null,
  missing_elements: [],
  gpus: [],
  cache_bytes: null,
  scratch_bytes: null,
  links: [],
  ...part,
});
const keys = (...nodes: Node[]) => alertsFor(nodes, null, NOW).map(({ key, tone }) => `${tone} ${key}`);

it("reports nothing for healthy clusters", () => {
  expect(keys(node("a"))).toEqual([]);
  expect(keys(node("a"), node("b"), node("c"))).toEqual([]);
  expect(keys()).toEqual([]);
});

it("suspects the link first if no node of another site is online", () => {
  const remote: Partial<Node> = { site: "berlin", state: "away" };
  expect(keys(node("a"), node("b", remote), node("c", remote))[0]).toBe("bad site-berlin");
  expect(keys(node("a"), node("b", remote), node("c", { site: "berlin" }))).not.toContain("bad site-berlin");
  expect(keys(node("a"), node("w", { ...remote, role: "worker" }))).toEqual([]);
});

it("reports offline nodes and the remaining majority", () => {
  const offline: Partial<Node> = { state: "away" };
  expect(keys(node("a"), node("b"), node("c", offline))).toEqual(["bad away-c", "warn thin"]);
  expect(keys(node("a"), node("b", offline), node("c", offline))).toEqual([
    "bad majority",
    "bad away-b",
    "bad away-c",
  ]);
  expect(keys(node("a"), node("w", { ...offline, role: "worker" }))).toEqual([]);
  expect(
    alertsFor([node("a"), node("b", offline)], null, NOW).find(({ key }) => key === "away-b")?.text,
  ).toBe("b is offline. Last seen 3 min ago.");
});

it("reports a missing leader while there is a majority", () => {
  expect(keys(node("b"), node("c"), node("d"))).toEqual(["bad leader"]);
});

it("prefers the alerts of the node to its own checks of availability", () => {
  const down = {
    name: "ReelmeshNodeDown",
    subject: "c",
    severity: "critical",
    summary: "",
    advice: "",
    since: "",
  };
  const nodes = [node("a", { draining: true }), node("b", { encoders: [] }), node("c", { state: "away" })];
  expect(alertsFor(nodes, null, NOW, [down]).map(({ key }) => key)).toEqual([
    "ReelmeshNodeDown-c",
    "draining-a",
  ]);
});

it("warns about little disk space, and reports an error when it is almost gone", () => {
  expect(keys(node("a", { disk_free_bytes: 1.01e11 }))).toEqual([]);
  expect(keys(node("a", { disk_free_bytes: 1e11 }))).toEqual(["warn disk-a"]);
  expect(keys(node("a", { disk_free_bytes: 4e10 }))).toEqual(["bad disk-a"]);
  expect(keys(node("a", { disk_free_bytes: null }))).toEqual([]);
  expect(keys(node("a", { disk_reserve_bytes: 3e11 }))).toEqual(["warn disk-a"]);
  expect(keys(node("a", { disk_reserve_bytes: 6e11 }))).toEqual(["bad disk-a"]);
});

it("doesn't count the reserve as usable space", () => {
  expect(usableSpace(1090, 1003, 1000)).toEqual({ total: 90, free: 3, usedPermille: 966 });
  expect(usableSpace(900, 500, 1000)).toEqual({ total: 0, free: 0, usedPermille: 1000 });
  expect(usableSpace(100, 40, null).free).toBe(40);
});

it("finds the alerts about storage, and the commands in advice", () => {
  const names = ["ReelmeshDiskFull-a", "ReelmeshOriginalDamaged-", "ReelmeshOriginDown-a"];
  expect(names.map((key) => isAboutStorage({ key }))).toEqual([true, true, false]);
  const parts = splitCommands("Run reelmesh ls --original lost to list them, reelmesh storage, or `df -h`.");
  expect(parts.join("|")).toBe(
    "Run |reelmesh ls --original lost| to list them, |reelmesh storage|, or |df -h|.",
  );
});

it("checks each node itself only for users who don't get the alerts of the node", () => {
  const broken = node("a", {
    disk_free_bytes: 0,
    publish_problem: "full",
    damaged_originals: ["1.mov"],
    lag: 5000,
  });
  expect(keys(broken)).toEqual(["bad damaged-a-1.mov", "bad disk-a", "warn publish-a", "warn lag-a"]);
  expect(alertsFor([broken], null, NOW, [])).toEqual([]);
});

it("reports what keeps a node from working", () => {
  expect(
    keys(
      node("a", {
        encoders: [],
        sandbox: "no landlock",
        barred: [{ work: "pieces", until: "2026-11-24T12:10:00Z", why: "The worker crashed." }],
      }),
      node("b"),
    ),
  ).toEqual(["warn encoder-a", "warn barred-a-pieces", "warn sandbox-a"]);
  expect(keys(node("a", { draining: true }))).toEqual(["warn draining-a"]);
  expect(keys(node("a", { encoders: [], slots: 0 }))).toEqual([]);
  // The last report of an offline node is outdated.
  expect(keys(node("a"), node("w", { role: "learner", state: "away", encoders: [] }))).toEqual([
    "bad away-w",
  ]);
});

it("gives the same advice as the alerts of Prometheus", () => {
  const advice = (...nodes: Node[]) => alertsFor(nodes, null, NOW).map((alert) => alert.advice);
  expect(advice(node("a"), node("b", { state: "away" }), node("c", { state: "away" })).slice(0, 2)).toEqual([
    ReelmeshNoLeader.advice,
    ReelmeshNodeDown.advice,
  ]);
});

it("warns about an upgrade only when it has a problem", () => {
  const progress = "1 node runs 0.2.0, 1 node runs 0.1.0.";
  expect(alertsFor([node("a")], { progress, problem: null }, NOW)).toEqual([]);
  expect(alertsFor([node("a")], { progress, problem: "It stands still." }, NOW)).toEqual([
    {
      key: "upgrade",
      tone: "warn",
      text: "It stands still.",
      advice: `${progress} ${ReelmeshUpgradeUnfinished.advice}`,
    },
  ]);
});

it("groups nodes by site, with the leader first", () => {
  const sites = bySite([node("z", { site: "home" }), node("b"), node("a"), node("c", { site: "home" })]);
  expect(sites.map(([site, nodes]) => [site, nodes.map(({ name }) => name)])).toEqual([
    ["home", ["c", "z"]],
    ["studio", ["a", "b"]],
  ]);
});

it("doesn't warn about a paused node", () => {
  expect(keys(node("a", { resting: "in_use", hold: "paused" }))).toEqual([]);
});

it("ignores the connections and the version of an offline worker", () => {
  const link = { to: "w", site: "farm", rtt_us: null, bytes_per_s: null } as Node["links"][number];
  const nodes = [
    node("a", { version: "0.2.0", links: [link] }),
    node("w", { role: "worker", state: "away", site: "farm" }),
  ];
  expect(siteLinks(nodes)).toEqual([]);
  expect(upgradeOf(nodes, null, 0, NOW)).toBeNull();
});
