// Upgrades a cluster of three nodes without a stop: to a newer program, back, forth again with kills, and to the next
// level. All the time it is edited, uploaded to, watched and followed. Nothing acknowledged may be lost, and the
// catalogues of all nodes must stay equal. It also upgrades a cluster that was never finalised, with a voter missing.
//
//     node tests/system/long/cluster/upgrade.mjs PROGRAM OLDER CLIP [--short] [--rounds 1] [--seed 1]
//
// Each round has new folders. The seed determines which nodes are killed, and when. With --short, there is less
// traffic, and only one node goes back and forth again.
// OLDER is the binary of the previous release.
//
// @setup clip older-debug
// @args "${OLDER:-target/older/debug}" "${CLIP:-target/clip.mp4}"
// @build release
// @records
// @required
// @final
// @short --short
// @seconds 90
// @covers protocol/src crates/record-derive crates/transport/src crates/catalog/src coordinator/src node/cluster/src
// @covers node/ingest/src/upload node/base/src/upload_client node/storage/src/blob node/storage/src/offline
// @covers node/render/src/handover node/api/src/upload node/src/backups node/src/app/net.rs tests/released

import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { readArguments } from "../../../support/arguments.mjs";
import { skip } from "../../../support/farm/namespaces.mjs";
import { Round } from "../../../support/upgrade/round.mjs";
import { checkMissingVoter, checkRolling } from "../../../support/upgrade/unfinalised.mjs";

const usage = "upgrade.mjs PROGRAM OLDER CLIP [--short] [--rounds N] [--seed N]";
const [{ short, rounds, seed }, ...paths] = readArguments(usage, { short: false, rounds: 1, seed: 1 });
const [program, older, clip] = paths.map((path) => resolve(path));
if (!existsSync(older) && !process.env.OLDER) skip(`${older} is missing: it is built from the Git history, or set OLDER`);

const began = Date.now();
const say = (text) => console.log(`upgrade: ${Math.round((Date.now() - began) / 1000)} s: ${text}`);
let failures = 0;
const complain = (text) => {
  failures += 1;
  console.error(`FAILED: ${text}`);
};

await checkRolling(program, older);
await checkMissingVoter(program, older);
say("a cluster that was never finalised upgrades, also without one of its voters");

const results = [];
for (let round = 0; round < rounds; round += 1) {
  if (rounds > 1) say(`round ${round + 1} of ${rounds}, seed ${seed + round}`);
  const programs = { program, older, isShort: short };
  results.push(await new Round(programs, clip, seed + round, { say, complain }).run());
}

const sum = (key) => results.reduce((all, result) => all + (result[key].length ?? result[key]), 0);
const most = (key) => Math.round(Math.max(...results.map((result) => result[key])));
const slowest = (key) => {
  const { ms, tries } = results
    .map((result) => result[key])
    .reduce((most, write) => (write.ms > most.ms ? write : most));
  const way = tries.length > 6 ? [...tries.slice(0, 3), "…", ...tries.slice(-2)] : tries;
  return `${Math.round(ms)} ms (${way.join(", ")})`;
};
const [{ versions, levels }] = results;
console.log(`acknowledged changes: ${sum("acknowledged")}, lost: ${sum("lost")}
uploads: ${sum("uploads")}, resumed: ${sum("resumed")} times, failed: ${sum("failedUploads")}
longest time until a write was taken, over the restarts (goal: 2000 ms): ${slowest("refused")}
  with ${sum("kills")} kills: ${slowest("refusedWithKills")}
longest gap of the player: ${most("gapMs")} ms over the restarts, ${most("gapWithKillsMs")} ms with kills; ${sum("segments")} segments
events: ${sum("events")}
versions: ${[...new Set(versions)].join(", ")}; levels: ${levels ? levels.join(" to ") : "unchanged"}`);
for (const [what, count] of results.flatMap(({ odd }) => odd)) console.log(`${count} times: ${what}`);
process.exit(failures === 0 ? 0 : 1);
