// Texts about the cluster. Advice that also belongs to an alert of Prometheus comes from there.

import { texts } from "../i18n/language";
import {
  ReelmeshDiskNearlyFull,
  ReelmeshMajorityAtRisk,
  ReelmeshNoLeader,
  ReelmeshNodeDown,
  ReelmeshOriginalDamaged,
  ReelmeshReplicationLag,
  ReelmeshUpgradeUnfinished,
} from "../../../monitoring/alerts.json";
import { count } from "../lib/format";

export const NODES = texts("NODES", {
  title: "Nodes",
  nodes: (number: number) => count(number, "node"),
  loadFailed: "Could not load the nodes",
  alerts: "Alerts",
  noProblems: "All systems normal.",
  upOf: (up: number, all: number) => (up === all ? `${count(all, "node")} up` : `${up} of ${all} up`),
  up: "Up",
  offline: "Offline",
  leader: "Leader",
  draining: "Draining",
  leaderNote: "Schedules jobs and records changes. Any voter can take over.",
  roles: { voter: "Voter", learner: "Learner", worker: "Worker" } as Record<string, string>,
  roleNotes: {
    voter: "Stores the catalogue and votes for the leader.",
    learner: "Stores the catalogue, but does not vote.",
    worker: "Renders, but stores no originals.",
  } as Record<string, string>,
  version: (version: string) => `version ${version}`,
  seen: (ago: string) => `last seen ${ago}`,
  jobs: "Jobs",
  slots: (busy: number, all: number) => `${busy} of ${count(all, "slot")}`,
  cpu: "CPU",
  cores: (percent: string, cores: number) => `${percent} of ${count(cores, "core")}`,
  memory: "Memory",
  of: (part: string, whole: string) => `${part} of ${whole}`,
  disk: "Disk",
  free: (free: string, whole: string) => `${free} free of ${whole}`,
  encoders: "Encoders",
  noEncoders: "None: this node does not render",
  sandbox: "Sandbox",
  sandboxFull: "Full",
  gpu: "GPU",
  renders: (number: number) => count(number, "render"),
  scratch: "Temporary files",
  cache: "Segment cache",
  links: "Connections between sites",
  linksHint: "Nodes check each other every ten seconds. Throughput is measured while originals are copied.",
  within: (site: string) => `within ${site}`,
  between: (a: string, b: string) => `${a}\u00a0– ${b}`,
  linkColumns: { sites: "Sites", roundTrip: "Round trip", throughput: "Throughput", state: "Status" },
  noResponse: "No response",
  notMeasured: "Not measured yet",
  connected: "Connected",
  brokenLinks: (links: readonly (readonly [string, string])[]) =>
    `No response: ${links.map(([from, to]) => `${from} to ${to}`).join(", ")}`,
  lag: "Replication lag",
  entries: (number: number) => (number === 1 ? "1 entry" : `${number} entries`),
} as const);

export const ALERTS = texts("ALERTS", {
  noMajority: (up: number, voters: number, needed: number) =>
    `Only ${up} of ${voters} voters ${up === 1 ? "is" : "are"} up, and a majority needs ${needed}. Until then, no changes can be saved and no jobs start.`,
  noLeader: "The cluster has no leader. The voters elect one within seconds.",
  noLeaderAdvice: ReelmeshNoLeader.advice,
  offline: (name: string, ago: string) => `${name} is offline. Last seen ${ago}.`,
  offlineUnseen: (name: string) => `${name} is offline and has not been seen since this node started.`,
  offlineAdvice: ReelmeshNodeDown.advice,
  bareMajority: (needed: number, voters: number) =>
    `Only ${needed} of ${voters} voters are up, just enough for a majority.`,
  bareMajorityAdvice: ReelmeshMajorityAtRisk.advice,
  disk: (name: string, free: string, percent: string) =>
    `${name} has ${free} of disk space left (${percent}).`,
  diskAdvice: ReelmeshDiskNearlyFull.advice,
  noEncoder: (name: string) => `${name} cannot render: none of its encoders passed the test.`,
  noEncoderAdvice: "Install GStreamer's x264 or openh264 plugin there and restart it, or set its slots to 0.",
  barred: (name: string, work: string, until: string, reason: string) =>
    `${name} failed at ${work} several times in a row, so other nodes are preferred until ${until}. Last error: ${reason}`,
  barredAdvice:
    "Check its log, its disk and its GStreamer installation. It still gets an occasional job, and its full share again once one succeeds.",
  damaged: (name: string, video: string) => `The original of ${video} is damaged on the disk of ${name}.`,
  damagedAdvice: ReelmeshOriginalDamaged.advice,
  sandbox: (name: string, missing: string) =>
    `The sandbox for media workers on ${name} is incomplete: ${missing}.`,
  sandboxAdvice: "Install a newer kernel. Until then, render only files you trust there.",
  draining: (name: string) => `${name} is draining and gets no new jobs.`,
  drainingAdvice: (name: string) =>
    `You can remove it once it is empty. To give it jobs again, run reelmesh nodes drain --undo ${name}`,
  lag: (name: string, entries: number) =>
    `${name} is ${count(entries, "entry").replace("entrys", "entries")} behind.`,
  lagAdvice: ReelmeshReplicationLag.advice,
  link: (from: string, to: string) => `${from} cannot reach ${to}, although both are up.`,
  linkAdvice: (to: string) =>
    `Check the network and the firewall between them: the QUIC port of ${to} must be reachable over UDP. Until then, originals are copied through other nodes.`,
  upgradeAdvice: (progress: string) => `${progress} ${ReelmeshUpgradeUnfinished.advice}`,
} as const);

/** The sentences about levels are those of `reelmesh nodes`. */
export const UPGRADE = texts("UPGRADE", {
  versions: (versions: readonly (readonly [version: string, nodes: number])[]) =>
    `${versions.map(([version, nodes]) => `${count(nodes, "node")} ${nodes === 1 ? "runs" : "run"} ${version}`).join(", ")}.`,
  waits: (level: number, next: number, why: readonly string[]) =>
    `The cluster is at level ${level}. Level ${next} waits: ${why.join("; ")}.`,
  begins: (level: number, next: number, time: string) =>
    `The cluster is at level ${level}, and level ${next} begins at ${time}. From then on, nodes cannot go back to an older version.`,
  soon: (level: number, next: number) =>
    `The cluster is at level ${level}, and level ${next} is about to begin.`,
  byCommand: (level: number, next: number) =>
    `The cluster is at level ${level}. All nodes support level ${next}, which begins with reelmesh cluster raise. From then on, nodes cannot go back to an older version.`,
  silent: (names: readonly string[]) =>
    `An upgrade of the cluster waits for ${names.join(", ")}, which ${names.length === 1 ? "does" : "do"} not answer.`,
  stalled: ReelmeshUpgradeUnfinished.summary,
} as const);

export const NODE_ACTIONS = texts("NODE_ACTIONS", {
  drain: "Drain",
  drainLabel: (name: string) => `Drain ${name}`,
  drainNote: "Give it no new jobs, let it finish the ones it has, and copy its originals to other nodes",
  drained: (name: string) => `${name} gets no new jobs and finishes the ones it has.`,
  undrain: "Stop draining",
  undrainLabel: (name: string) => `Stop draining ${name}`,
  undrainNote: "Give it jobs again, like the other nodes",
  undrained: (name: string) => `${name} gets jobs again.`,
  remove: "Remove",
  removeLabel: (name: string) => `Remove ${name}`,
  removeTitle: (name: string) => `Remove ${name} from the cluster?`,
  removeConfirm: "Remove permanently",
  cancel: "Cancel",
  removed: (name: string) => `${name} was removed from the cluster.`,
  permanent:
    "This cannot be undone. To come back, the machine must join again with an empty data folder and a new token.",
  checking: "Checking for originals that are stored only on this node.",
  soleOriginals: (number: number) =>
    `${count(number, "original")} ${number === 1 ? "is" : "are"} stored only on this node. Drain it, and wait until they are copied.`,
  noSoleOriginals: "All its originals are also stored on other nodes.",
  voters: (voters: number, spare: number) =>
    `${count(voters, "voter")} will remain, and the cluster ${spare === 0 ? "cannot lose any of them" : `can lose ${spare} of them`}.`,
  noMajority: (up: number, needed: number) =>
    `Only ${up} of the remaining voters ${up === 1 ? "is" : "are"} up, and a majority needs ${needed}. No changes could be saved any more.`,
  runningJobs: (jobs: number) => `${count(jobs, "running job")} will restart on other nodes.`,
} as const);

export const ADD_NODE = texts("ADD_NODE", {
  title: "Add a node",
  hint: "Every machine runs the same program with the same cluster.toml.",
  steps: [
    "Add a block to cluster.toml, and copy the file to every machine:",
    "Create a join token, valid for one machine:",
    "Start the new machine with this token:",
    "Apply the file, on any machine in the cluster:",
  ],
  after: "The node appears on this page once it has joined.",
  copy: "Copy",
  copied: "Copied",
  snippet: (site: string) =>
    `[[node]]\nname = "new-node"\nsite = "${site}"\nhttp = "127.0.0.1:8080"\nquic = "10.0.0.4:7443" # must be reachable by the other nodes\nrole = "worker"`,
  createToken: "Create token",
  orCommand: "or, on a machine in the cluster:",
  valid: (time: string) => `Valid for one machine until ${time}. It is not shown again.`,
  start: "REELMESH_JOIN_TOKEN=rmj-… reelmesh serve --config cluster.toml --node new-node",
  apply: "reelmesh apply cluster.toml",
} as const);
