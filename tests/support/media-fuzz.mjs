// Uploads thousands of damaged and truncated files to a node, and checks that it keeps working.
//
//   node tests/support/media-fuzz.mjs PROGRAM FOLDER [--files 1000] [--seed 1]
//
// FOLDER has valid files of every kind. In the end every video must be ready or have failed with an error
// message, no job may be left, the node must have responded all the time, and its memory must stay below a
// limit.

import { readFile, readdir, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, extname, join } from "node:path";
import { fetchJson, uploadRequest } from "./api.mjs";
import { readArguments } from "./arguments.mjs";
import { seeded } from "./chance.mjs";
import { TestNode } from "./node.mjs";
import { isRunning } from "./process.mjs";
import { pause } from "./wait.mjs";

const usage = "media-fuzz.mjs PROGRAM FOLDER [--files N] [--seed N]";
const [{ files: wanted, seed }, program, folder] = readArguments(usage, { files: 1000, seed: 1 });
/** The node itself needs no more memory, whatever its workers read. */
const MEMORY_MAX = 512 << 20;
const UNDER_WAY = 12;

// All damage depends on the seed.
const { below } = seeded(seed);

const sources = [];
for (const entry of (await readdir(folder, { recursive: true })).sort()) {
  const bytes = await readFile(join(folder, entry)).catch(() => null);
  const fits = bytes && bytes.length > 4 && bytes.length < 4 << 20;
  // A file named .psd would be stored as a document, and never probed.
  const name = basename(entry).replace(/\.psd$/, ".psd.mov");
  if (fits && !entry.endsWith(".tmp")) sources.push({ name, bytes });
}
if (sources.length === 0) throw new Error(`there is no file to damage in ${folder}`);
// Even a short run damages a file with each extension.
const untried = [...new Map(sources.map((source) => [extname(source.name), source])).values()];

const settings = '[render]\nstall_timeout = "20s"\nmax_attempts = 1\n[limits]\ndisk_reserve = "64MiB"';
const node = await TestNode.create(program, "fuzz", { settings });
const { url } = node;
await node.start();

/** Truncates a file, flips or overwrites bytes, duplicates a part, or writes a wrong length. */
const damaged = () => {
  const { name, bytes } = untried.pop() ?? sources[below(sources.length)];
  let copy = Buffer.from(bytes);
  const kind = below(5);
  if (kind === 0) copy = copy.subarray(0, 1 + below(copy.length - 1));
  if (kind === 1) for (let n = 0; n < 1 + below(40); n += 1) copy[below(copy.length)] ^= 1 << below(8);
  if (kind === 2) {
    const at = below(copy.length);
    for (let n = at; n < Math.min(copy.length, at + 1 + below(2000)); n += 1) copy[n] = below(256);
  }
  if (kind === 3) {
    const [from, to] = [below(copy.length), below(copy.length)].sort((a, b) => a - b);
    copy = Buffer.concat([copy.subarray(0, to), copy.subarray(from)]);
  }
  if (kind === 4) {
    const at = below(Math.max(1, copy.length - 4));
    copy.writeUInt32BE([0, 1, 0x7fffffff, 0xffffffff][below(4)], Math.min(at, copy.length - 4));
  }
  return { name: `${kind}-${name}`, bytes: copy };
};

const send = async ({ name, bytes }) => {
  const answer = await fetch(`${url}/api/v1/uploads`, uploadRequest(name, bytes.length, bytes));
  if (!answer.ok) throw new Error(`upload refused: ${answer.status} ${await answer.text()}`);
  return answer.headers.get("reelmesh-video-id");
};

const memory = async () => {
  const text = await readFile(`/proc/${node.child.pid}/status`, "utf8");
  return Number(/VmRSS:\s+(\d+)/.exec(text)?.[1] ?? 0) << 10;
};

const outcomes = new Map();
let failures = 0;
let slowest = 0;
let highest = 0;
const complain = (text) => {
  failures += 1;
  console.error(`FAILED: ${text}`);
};

/** Follows one file until it is ready or has failed. */
const follow = async () => {
  const file = damaged();
  const id = await send(file);
  const began = Date.now();
  for (;;) {
    const asked = Date.now();
    const video = await fetchJson(`${url}/api/v1/videos/${id}`);
    slowest = Math.max(slowest, Date.now() - asked);
    if (video.status === "ready" || video.status === "failed") {
      const code = video.status === "ready" ? "ready" : video.error.code;
      outcomes.set(code, (outcomes.get(code) ?? 0) + 1);
      if (video.status === "failed" && !/\w{3,}.*[.]$/s.test(video.error.message)) {
        complain(`${file.name} fails without words: ${JSON.stringify(video.error)}`);
      }
      break;
    }
    if (Date.now() - began > 300_000) {
      complain(`${file.name} has not come to an end in five minutes: ${video.status}`);
      await writeFile(join(tmpdir(), `fuzz-${file.name}`), file.bytes);
      break;
    }
    await pause(150);
  }
  await fetch(`${url}/api/v1/videos/${id}`, { method: "DELETE" });
};

let sent = 0;
const lane = async () => {
  while (sent < wanted && isRunning(node.child)) {
    sent += 1;
    if (sent % 100 === 0) console.log(`${sent} of ${wanted}`);
    await follow();
    highest = Math.max(highest, await memory().catch(() => 0));
  }
};
try {
  await Promise.all(Array.from({ length: UNDER_WAY }, lane));
} catch (error) {
  complain(`the node does not answer: ${error} ${error.cause ?? ""}, exit ${node.child.exitCode} ${node.child.signalCode}\n${node.log}`);
  process.exit(1);
}

if (!isRunning(node.child)) complain(`the node ended by itself:\n${node.log}`);
if (highest > MEMORY_MAX) complain(`the node held ${highest >> 20} MiB`);
const jobs = await fetchJson(`${url}/api/v1/jobs?state=running`);
if (jobs.total > 0) complain(`${jobs.total} jobs still run`);
console.log(
  [...outcomes].sort((a, b) => b[1] - a[1]).map(([code, count]) => `${code} ${count}`).join(", "),
);
console.log(`slowest answer ${slowest} ms, most memory of the node ${highest >> 20} MiB`);
await node.stop();
await node.remove();
process.exit(failures === 0 ? 0 : 1);
