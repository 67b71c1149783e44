// Kills client, node or both (SIGKILL) at random moments of uploads, and counts the data that is sent twice.
//
//   node tests/system/long/ingest/upload-kill.mjs PROGRAM [--kills 500] [--seed 1] [--mib 96]
//
// In the end the hash of every file in the catalogue must match its source. No acknowledged chunk may be sent
// again, and at most one chunk of each stream may be in flight at a kill.
//
// @build release
// @required
// @short --kills 30
// @seconds 25
// @covers node/ingest/src/upload node/base/src/upload_client node/api/src/upload/quic.rs node/cli/src/upload/send node/cli/src/upload/known_nodes
// @covers node/storage/src/blob crates/durable/src

import { readFile, rm } from "node:fs/promises";
import { createInterface } from "node:readline";
import { readArguments } from "../../../support/arguments.mjs";
import { seeded } from "../../../support/chance.mjs";
import { randomFile, sha256 } from "../../../support/files.mjs";
import { TestNode } from "../../../support/node.mjs";
import { isRunning, killNow, start } from "../../../support/process.mjs";
import { pause } from "../../../support/wait.mjs";

const usage = "upload-kill.mjs PROGRAM [--kills N] [--seed N] [--mib N]";
const [{ kills, seed, mib }, program] = readArguments(usage, { kills: 500, seed: 1, mib: 96 });
const size = mib << 20;
const CHUNK = 4 << 20;
const STREAMS = 12;

// The target and the time of each kill depend on the seed.
const { random, between } = seeded(seed);

let failures = 0;
const complain = (text) => {
  failures += 1;
  console.error(`FAILED: ${text}`);
};

// Probing random data in a worker would only take CPU time from the test.
const node = await TestNode.create(program, "upload-kill", { settings: '[limits]\ndisk_reserve = "64MiB"' });
const { url, folder: work } = node;

// The data that a killed client had begun to send follows from what it had read: the first and the last
// chunk, which identify the file, then each chunk that it sends.
const killClient = async () => {
  if (!isRunning(client)) return;
  client.kill("SIGSTOP");
  const io = await readFile(`/proc/${client.pid}/io`, "latin1").catch(() => "");
  const read = Number(/rchar: (\d+)/.exec(io)?.[1] ?? 0);
  await killNow(client);
  const chunks = Math.floor(read / CHUNK) - 2;
  // After the last chunk, it reads the file again to compute its hash.
  file.begunBefore += Math.min(Math.max(0, chunks) * CHUNK, size - (file.resumed ?? 0) + STREAMS * CHUNK);
};

// Upload one file at a time, and follow it through its events.
const totals = { files: 0, kills: { client: 0, node: 0, both: 0 }, twice: 0, worst: 0, resumptions: 0 };
let file = null;
const newFile = () => {
  totals.files += 1;
  const { path, sha256 } = randomFile(work, `file-${totals.files}.bin`, size);
  return { path, sha256, acknowledged: 0, begunBefore: 0, done: null };
};
let client = null;
const startClient = () => {
  const child = start(program, ["upload", "--json", "--server", url, file.path]);
  client = child;
  const mine = file;
  createInterface({ input: child.stdout }).on("line", (line) => {
    const event = JSON.parse(line);
    if (event.event === "opened") {
      // The acknowledged data that is still there must never be less than before.
      if (event.resumed_bytes < mine.acknowledged) {
        complain(`${mine.acknowledged} bytes were acknowledged, ${event.resumed_bytes} are there`);
      }
      // Data that was begun since the last event and is not stored now is sent twice.
      const begun = mine.begunBefore + event.sent_bytes;
      if (mine.opened) {
        totals.resumptions += 1;
        const twice = begun - mine.begun - (event.resumed_bytes - mine.resumed);
        totals.twice += Math.max(0, twice);
        totals.worst = Math.max(totals.worst, twice);
        if (twice > STREAMS * CHUNK) complain(`${twice} bytes are sent twice after one kill`);
      }
      mine.begun = begun;
      mine.resumed = event.resumed_bytes;
      mine.opened = true;
    } else if (event.event === "progress") {
      mine.acknowledged = Math.max(mine.acknowledged, event.stored_bytes);
    } else if (event.event === "uploaded") {
      mine.done = event;
    } else if (event.error) {
      mine.error = event.error;
    }
  });
};

const check = async (done) => {
  const answer = await fetch(`${url}/api/v1/videos/${done.done.video}/original`);
  const bytes = Buffer.from(await answer.arrayBuffer());
  if (sha256(bytes) !== done.sha256) complain(`${done.path}: the original differs from its source`);
  await fetch(`${url}/api/v1/videos/${done.done.video}`, { method: "DELETE" });
  await fetch(`${url}/api/v1/trash/${done.done.video}`, { method: "DELETE" });
  await rm(done.path);
};

try {
  await node.start();
  file = newFile();
  startClient();
  for (let round = 0; round < kills; round += 1) {
    await pause(between(5, 400));
    if (file.done) {
      const done = file;
      await check(done);
      file = newFile();
      startClient();
      await pause(between(5, 250));
    }
    const who = ["client", "node", "both"][round < 3 ? round : Math.floor(random() * 3)];
    totals.kills[who] += 1;
    if (who !== "node") await killClient();
    if (who !== "client") {
      await node.kill();
      await node.start();
    }
    if (!isRunning(client)) {
      if (!file.done) startClient();
    }
    if ((round + 1) % 50 === 0) console.log(`  ${round + 1} kills, ${totals.files} files`);
  }
  const deadline = Date.now() + 120_000;
  while (!file.done && Date.now() < deadline) {
    if (!isRunning(client)) startClient();
    await pause(50);
  }
  if (file.done) await check(file);
  else complain(`the last file did not arrive: ${JSON.stringify(file.error)}`);
} catch (error) {
  complain(`${error.stack}\n${node.log}`);
} finally {
  await killNow(client);
  await node.remove();
}
console.log(
  `upload-kill-test: ${kills} kills (${JSON.stringify(totals.kills)}), ${totals.files} files of ${size >> 20} MiB, ` +
    `${totals.resumptions} resumptions, ${(totals.twice / 2 ** 20).toFixed(0)} MiB sent twice, ` +
    `${(totals.worst / 2 ** 20).toFixed(0)} MiB at worst after one kill, ${failures} failed`,
);
process.exit(failures === 0 ? 0 : 1);
