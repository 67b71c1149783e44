// Measures the costs that have a target: refusals, a restart, a card, an editor's tag and memory.

import assert from "node:assert/strict";
import { median } from "../../../tests/support/statistics.mjs";
import { pause, until } from "../../../tests/support/wait.mjs";
import { memoryOf } from "./cluster.mjs";
import { REFUSALS } from "./library.mjs";

/** An upload's CPU time includes the background work in this time after it. */
const BACKGROUND_MS = 150;

/** A node is idle if it uses less than `IDLE_SHARE` of one core for `IDLE_MS`. */
const IDLE_MS = 2000;
const IDLE_SHARE = 0.05;
const IDLE_WAIT_MAX_S = 300;

/** Waits for the background work after a start or an upload, until all nodes are idle at the same time. */
export async function untilIdle(libraries) {
  let times = [];
  const isIdle = async () => {
    const used = await Promise.all(libraries.map(({ client }) => client.withCpu(() => pause(IDLE_MS))));
    times = used.map(({ cpuMs }) => Math.round(cpuMs));
    return Math.max(...times) < IDLE_SHARE * IDLE_MS;
  };
  const describe = () => `the nodes are idle (they used ${times.join(" and ")} ms of CPU time in ${IDLE_MS} ms)`;
  await until(describe, isIdle, IDLE_WAIT_MAX_S);
}

/** One round of changes. Returns their times in ms. */
export async function measureChanges(library) {
  const { client, cluster } = library;
  const times = {};
  client.variables.n = cluster.nextSerial();
  const time = async (request, isRefused = false) => {
    const { ok, status, text, ms } = await client.send(request);
    assert(isRefused ? status === 403 : ok, `${request} returned ${status}: ${text}`);
    return ms;
  };

  for (const { refused, accepted } of Object.values(REFUSALS)) {
    times[accepted] = await time(accepted);
    times[refused] = await time(refused, true);
  }
  for (const user of ["admin", "editor"]) {
    await client.must('POST /labels {"videos":["$unshared"],"remove_tags":["select"]}');
    times[user] = await time(`${user}: POST /labels {"videos":["$unshared"],"add_tags":["select"]}`);
  }

  const { cpuMs } = await client.withCpu(async () => {
    await library.uploadCard(`B${client.variables.n}`, 100, "project1");
    await pause(BACKGROUND_MS);
  });
  return { ...times, card: cpuMs };
}

/** Restarts the node. Returns the times, and its memory `before` and `after`. */
export async function measureRestart(library) {
  const { cluster, client } = library;
  const before = memoryOf(client.node);
  const stopping = performance.now();
  await cluster.stopNodes();
  const starting = performance.now();
  await cluster.startNodes();
  const startMs = performance.now() - starting;

  await untilIdle([library]);
  return { stopMs: starting - stopping, startMs, before, after: memoryOf(client.node) };
}

/** Prints the table from each size's `changes` and `restart`. Returns whether all targets are met. */
export function printTargets(small, large) {
  const time = (size, name) => median(size.changes.map((round) => round[name]));
  const ratio = (ms, baseMs) => [ms / baseMs, "times", `${ms.toFixed(1)} ms against ${baseMs.toFixed(1)} ms`];
  const megabytes = (bytes) => `${Math.round(bytes / 1e6)} MB`;
  const { stopMs, startMs } = large.restart;

  const memoryRows = (when) => {
    const [base, { resident, peak }] = [small.restart[when].resident, large.restart[when]];
    // The difference leaves out the memory of an empty node.
    const kilobytes = (resident - base) / (large.library.files - small.library.files) / 1000;
    return [
      [`Memory for each file, ${when} the restart`, 3, kilobytes, "kB", `${megabytes(base)} to ${megabytes(resident)}`],
      ["The peak above that", 20, (peak / resident - 1) * 100, "%", megabytes(peak)],
    ];
  };
  const rows = [
    ...Object.entries(REFUSALS).map(([name, { refused, accepted }]) => [
      `${name}, compared with an accepted one`,
      2,
      ...ratio(time(large, refused), time(large, accepted)),
    ]),
    ["Restart after a clean stop", 2.8, startMs / 1000, "s", `the stop took ${(stopMs / 1000).toFixed(1)} s`],
    [
      `CPU time of a card of 100 files, compared with ${small.library.files} files`,
      1.2,
      ...ratio(time(large, "card"), time(small, "card")),
    ],
    [
      "A tag by an editor who can't share, compared with an administrator",
      2,
      ...ratio(time(large, "editor"), time(large, "admin")),
    ],
    ...memoryRows("before"),
    ...memoryRows("after"),
  ];

  console.log(`\n| With ${large.library.files} files | Measured | Target | Result |\n|---|---|---|---|`);
  for (const [name, target, value, unit, detail] of rows) {
    const result = value <= target ? "met" : "MISSED";
    console.log(`| ${name} | ${value.toFixed(2)} ${unit} (${detail}) | ${target} ${unit} | ${result} |`);
  }
  return rows.every(([, target, value]) => value <= target);
}
