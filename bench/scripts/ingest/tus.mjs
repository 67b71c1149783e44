// Compares tus uploads with npm's @tus/server, using the same client (curl) for both in turn: throughput of
// one PATCH, the time to take over from a stalled connection, and the node's memory during 200 parallel
// uploads.
//
//   node bench/scripts/ingest/tus.mjs PROGRAM [MIB] [RUNS]
//
// @tus/server is loaded from $CLIENTS/node_modules (default target/clients) and installed from npm if it is
// missing. Reelmesh hashes and syncs the data before it responds; @tus/server does neither.
//
// @build release
import { spawnSync } from "node:child_process";
import { closeSync, mkdirSync, openSync, readFileSync, rmSync, writeFileSync, writeSync } from "node:fs";
import { randomBytes } from "node:crypto";
import net from "node:net";
import http from "node:http";
import os from "node:os";
import path from "node:path";
import { fileURLToPath } from "node:url";
import { fetchJson, uploadRequest } from "../../../tests/support/api.mjs";
import { readArguments } from "../../../tests/support/arguments.mjs";
import { TestNode } from "../../../tests/support/node.mjs";
import { installPackages } from "../../../tests/support/packages.mjs";
import { freePort, start, temporaryFolder } from "../../../tests/support/process.mjs";
import { median } from "../../../tests/support/statistics.mjs";
import { pause, until } from "../../../tests/support/wait.mjs";
import { warm } from "../../support/warm-memory.mjs";

const [, program, mib = "512", runs = "5"] = readArguments("tus.mjs PROGRAM [MIB] [RUNS]");
const root = path.resolve(path.dirname(fileURLToPath(import.meta.url)), "../../..");
const clients = path.resolve(process.env.CLIENTS ?? path.join(root, "target/clients"));
const MIB = 1024 * 1024;
const AT_ONCE = 200;

await installPackages(clients, "@tus/file-store@2", "@tus/server@2");
const work = temporaryFolder("tus");
const node = await TestNode.create(program, "bench", { env: { REELMESH_LOG: "warn" } });
await node.start();
const ours = { name: "reelmesh", url: `${node.url}/api/v1/uploads` };
const theirs = await startTusServer();
await throughput();
await takeOver();
await memory();
process.exit(0);

async function startTusServer() {
  const port = await freePort();
  const script = path.join(clients, "bench-tus-server.mjs");
  writeFileSync(
    script,
    'import { Server } from "@tus/server"; import { FileStore } from "@tus/file-store";\n' +
      "const [port, directory] = process.argv.slice(2);\n" +
      'new Server({ path: "/files", datastore: new FileStore({ directory }) }).listen({ host: "127.0.0.1", port });\n',
  );
  const files = path.join(work, "files");
  mkdirSync(files);
  start(process.execPath, [script, String(port), files]);
  const url = `http://127.0.0.1:${port}/files`;
  const answers = async () => (await fetch(url, { method: "OPTIONS" }).catch(() => null))?.ok;
  await until("@tus/server answers", answers);
  return { name: "@tus/server", url };
}

async function create(server, bytes) {
  const answer = await fetch(server.url, uploadRequest(`bench-${bytes}.bin`, bytes));
  if (answer.status !== 201) throw new Error(`${server.name} answers ${answer.status} to POST`);
  return new URL(answer.headers.get("location"), server.url).href;
}

async function throughput() {
  const file = path.join(work, "source.bin");
  const out = openSync(file, "w");
  const megabyte = randomBytes(MIB);
  for (let at = 0; at < Number(mib); at += 1) {
    // Make every megabyte different, because a file system may share equal blocks.
    megabyte.writeUInt32LE(at, 0);
    writeSync(out, megabyte);
  }
  const bytes = Number(mib) * MIB;
  const rates = new Map([[ours, []], [theirs, []]]);
  for (let round = 0; round < Number(runs); round += 1) {
    for (const server of rates.keys()) {
      // Use a new file each time: the node would recognise one that it already has.
      renumber(file, round);
      // Write out earlier deletions now, so that they do not slow down a later sync.
      spawnSync("sync");
      await warm(Math.min(8 * bytes, os.freemem() / 2));
      const url = await create(server, bytes);
      const curl = spawnSync("curl", [
        "-sS", "-o", "/dev/null", "-w", "%{http_code} %{time_total}", "-X", "PATCH", "-T", file,
        "-H", "Tus-Resumable: 1.0.0", "-H", "Upload-Offset: 0",
        "-H", "Content-Type: application/offset+octet-stream", "-H", "Expect:", url,
      ]);
      const [status, seconds] = String(curl.stdout).split(" ");
      if (status !== "204") throw new Error(`${server.name} answers ${status} to PATCH: ${curl.stderr}`);
      rates.get(server).push(bytes / 1e6 / Number(seconds));
      if (server === ours) await forget();
      else rmSync(path.join(work, "files"), { recursive: true }), mkdirSync(path.join(work, "files"));
    }
  }
  rmSync(file);
  console.log(`one PATCH of ${mib} MiB by curl, median of ${runs}, in turn:`);
  for (const [server, each] of rates) {
    const list = each.map((rate) => Math.round(rate)).join(" ");
    console.log(`  ${server.name.padEnd(12)} ${Math.round(median(each))} MB/s   (${list})`);
  }
  console.log(`  ratio        ${(median(rates.get(ours)) / median(rates.get(theirs))).toFixed(2)}`);
}

function renumber(file, number) {
  const out = openSync(file, "r+");
  writeSync(out, Buffer.from([number]), 0, 1, 0);
  closeSync(out);
}

/** Deletes all videos to free disk space. */
async function forget() {
  const api = ours.url.replace("/uploads", "/videos");
  const { items } = await fetchJson(api);
  for (const { id } of items) await fetch(`${api}/${id}`, { method: "DELETE" });
}

/**
 * Stalls a connection in the middle of a PATCH, and measures the time until another one can continue the
 * upload.
 */
async function takeOver() {
  const took = [];
  for (let round = 0; round < 20; round += 1) {
    const url = new URL(await create(ours, 4 * MIB));
    const hanging = net.connect(url.port, "127.0.0.1");
    // The node closes this connection at some point, which is expected.
    hanging.on("error", () => {});
    hanging.write(
      `PATCH ${url.pathname} HTTP/1.1\r\nHost: 127.0.0.1\r\nTus-Resumable: 1.0.0\r\nUpload-Offset: 0\r\n` +
        `Content-Type: application/offset+octet-stream\r\nContent-Length: ${4 * MIB}\r\n\r\n`,
    );
    hanging.write(randomBytes(MIB));
    await pause(100);
    const began = performance.now();
    const headers = { "Tus-Resumable": "1.0.0" };
    const head = await fetch(url, { method: "HEAD", headers });
    const offset = head.headers.get("upload-offset");
    const patch = await fetch(url, {
      method: "PATCH",
      headers: { ...headers, "Upload-Offset": offset, "Content-Type": "application/offset+octet-stream" },
      body: randomBytes(1000),
    });
    if (patch.status !== 204) throw new Error(`taking over is answered ${patch.status}`);
    took.push(performance.now() - began);
    if (Number(offset) !== MIB) console.log(`  (kept ${offset} of ${MIB} bytes)`);
    hanging.destroy();
    await fetch(url, { method: "DELETE", headers });
  }
  const slowest = Math.max(...took);
  console.log(
    `stale lock: HEAD and PATCH past a hanging connection, 20 times: median ${median(took).toFixed(1)} ms, ` +
      `slowest ${slowest.toFixed(1)} ms`,
  );
}

/**
 * Runs 200 clients, each with a slow PATCH of 8 MiB, twice: memory that grows from one round to the next is
 * leaked.
 */
async function memory() {
  const agent = new http.Agent({ keepAlive: false, maxSockets: Infinity });
  const idle = rss();
  const peaks = [];
  for (let round = 0; round < 3; round += 1) {
    let peak = 0;
    const look = setInterval(() => (peak = Math.max(peak, rss())), 50);
    const urls = await Promise.all(Array.from({ length: AT_ONCE }, () => create(ours, 8 * MIB)));
    await Promise.all(urls.map((url) => drip(url, agent)));
    clearInterval(look);
    peaks.push(peak);
    await forget();
  }
  console.log(
    `memory of the node: ${idle} MiB idle; ${peaks.join(", ")} MiB at most in three rounds of ` +
      `${AT_ONCE} uploads at once (8 MiB each)`,
  );
}

function drip(url, agent) {
  return new Promise((yes, no) => {
    const request = http.request(url, {
      agent,
      method: "PATCH",
      headers: {
        "Tus-Resumable": "1.0.0",
        "Upload-Offset": "0",
        "Content-Type": "application/offset+octet-stream",
        "Content-Length": 8 * MIB,
      },
    });
    request.on("response", (answer) => {
      answer.resume();
      answer.on("end", () => (answer.statusCode === 204 ? yes() : no(new Error(`answers ${answer.statusCode}`))));
    });
    request.on("error", no);
    const piece = randomBytes(256 * 1024);
    let left = 8 * MIB;
    const more = () => {
      left -= piece.length;
      // Every client needs its own content, because equal files are stored once.
      piece.writeUInt32LE((Math.random() * 2 ** 32) >>> 0, 0);
      request.write(Buffer.from(piece), () => (left > 0 ? setTimeout(more, 20) : request.end()));
    };
    more();
  });
}

/** Resident memory of the node in MiB. */
function rss() {
  const status = readFileSync(`/proc/${node.child.pid}/status`, "utf8");
  return Math.round(Number(/VmRSS:\s+(\d+)/.exec(status)[1]) / 1024);
}
