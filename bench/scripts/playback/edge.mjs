// Compares the download of a 1 MB segment from a node and from nginx: HTTP/1.1 (wrk), HTTP/2 over TLS
// (h2load), and HTTP/3 against HTTP/2 of the same node (with our own `fetch`, because Debian's h2load has no
// HTTP/3).
//
//   node bench/scripts/playback/edge.mjs PROGRAM [SECONDS] [ROUNDS] [only: h1,h2,h3]
//
// Both serve the same file with the same certificate. Each figure is the median of several rounds, in which
// the servers alternate. Client and server share the CPU, so only the ratios are meaningful.
//
// @setup bench
// @build bench

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { readdirSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { isOk } from "../../../tests/support/api.mjs";
import { makeReel } from "../../../tests/support/files.mjs";
import { TestNode } from "../../../tests/support/node.mjs";
import { freePort, temporaryFolder } from "../../../tests/support/process.mjs";
import { createCertificate, startNginx } from "../../../tests/support/proxy.mjs";
import { median } from "../../../tests/support/statistics.mjs";
import { until } from "../../../tests/support/wait.mjs";

const [program = "target/release/reelmesh", seconds = "4", rounds = "5", only = "h1,h2,h3"] = process.argv.slice(2);
const fetcher = join(dirname(program), "examples", "fetch");
const work = temporaryFolder("edge");
const SEGMENT_BYTES = 1 << 20;
const CONNECTIONS = (process.env.CONNECTIONS ?? "1,32,256").split(",").map(Number);

function run(command, args) {
  const ended = spawnSync(command, args, { encoding: "utf8", maxBuffer: 16 << 20 });
  assert.equal(ended.status, 0, `${command} ${args.join(" ")}: ${ended.error ?? ended.stderr + ended.stdout}`);
  return ended.stdout;
}

/** The first segment of a published video, replaced by 1 MB of data that compresses as badly as video. */
function segment() {
  const origin = join(node.data, "origin");
  const names = readdirSync(origin, { recursive: true }).filter((name) => name.endsWith(".m4s"));
  assert.ok(names.length > 0, "the reel was rendered");
  const file = join(origin, names.sort()[0]);
  writeFileSync(file, randomBytes(SEGMENT_BYTES));
  return { origin, path: `/${relative(origin, file)}` };
}

const number = (text, pattern) => {
  const found = pattern.exec(text);
  assert.ok(found, `${pattern} in ${text}`);
  return found;
};
const UNITS = { us: 1, ms: 1e3, s: 1e6, m: 6e7 };

function wrk(url, connections) {
  const threads = Math.min(2, connections);
  const text = run("wrk", [`-t${threads}`, `-c${connections}`, `-d${seconds}s`, "--latency", "--timeout", "20s", url]);
  assert.ok(!/Non-2xx|Socket errors/.test(text), text);
  const rate = Number(number(text, /Requests\/sec:\s+([\d.]+)/)[1]);
  const at = (share) => {
    const [, value, unit] = number(text, new RegExp(`${share}%\\s+([\\d.]+)(us|ms|s|m)`));
    return Number(value) * UNITS[unit];
  };
  return { rate, p50: at(50), p99: at(99) };
}

function h2load(url, connections) {
  const threads = Math.min(2, connections);
  const args = [`-t${threads}`, `-c${connections}`, "-m1", `-D${seconds}`, "--warm-up-time=1", "-w23", "-W23", url];
  const text = run("h2load", args);
  assert.ok(/Application protocol: h2/.test(text), text);
  assert.equal(Number(number(text, /(\d+) failed/)[1]), 0, text);
  const rate = Number(number(text, /finished in [\d.]+\w+, ([\d.]+) req\/s/)[1]);
  const [, value, unit] = number(text, /time for request:\s+\S+\s+\S+\s+([\d.]+)(us|ms|s|m)/);
  return { rate, p50: Number(value) * UNITS[unit], p99: NaN };
}

function ours(kind, url, connections) {
  const answer = JSON.parse(run(fetcher, [kind, url, `${connections}`, seconds, join(work, "cert.pem")]));
  assert.equal(answer.bytes, answer.requests * SEGMENT_BYTES, "every answer was whole");
  return { rate: answer.per_second, p50: answer.p50_us, p99: answer.p99_us };
}

/** Alternates between the two servers, and compares `first` with `second`. */
function duel(title, first, second) {
  const pairs = [];
  for (let round = 0; round < Number(rounds); round += 1) {
    // Alternate the order, so that neither server always runs first.
    const order = round % 2 === 0 ? [0, 1] : [1, 0];
    const pair = [];
    for (const which of order) pair[which] = [first, second][which][1]();
    pairs.push(pair);
  }
  const of = (which, key) => median(pairs.map((pair) => pair[which][key]));
  const cells = [0, 1].map((which) => {
    // h2load reports only the mean, not the percentiles.
    const middle = Number.isNaN(of(which, "p99")) ? "mean" : "p50";
    const late = of(which, "p99");
    const p99 = Number.isNaN(late) ? "" : `, p99 ${(late / 1000).toFixed(2)} ms`;
    return `${[first, second][which][0]} ${of(which, "rate").toFixed(0)}/s (${middle} ${(of(which, "p50") / 1000).toFixed(2)} ms${p99})`;
  });
  const ratio = median(pairs.map(([a, b]) => a.rate / b.rate));
  console.log(`${title.padEnd(30)} ${cells[0].padEnd(52)} ${cells[1].padEnd(52)} ratio ${ratio.toFixed(2)}`);
}

createCertificate(work, "DNS:localhost,IP:127.0.0.1");
const tls = `certificate = "${work}/cert.pem"\nprivate_key = "${work}/key.pem"`;
const node = await TestNode.create(program, "edge", { section: tls, env: { REELMESH_LOG: "warn" } });
await node.start();
run(program, ["upload", await makeReel(program, join(work, "reel.mp4"), 8), "--server", node.url, "--wait"]);
await node.stop();
const { origin, path } = segment();
await node.start();
const [plain, secure] = [await freePort(), await freePort()];
// Settings recommended for large static files.
const site = `
  sendfile on; sendfile_max_chunk 2m; tcp_nopush on; tcp_nodelay on;
  keepalive_requests 100000000; keepalive_timeout 600s;
  open_file_cache max=1000 inactive=600s; open_file_cache_valid 600s;
  ssl_certificate ${work}/cert.pem; ssl_certificate_key ${work}/key.pem;
  ssl_protocols TLSv1.2 TLSv1.3; ssl_session_cache shared:s:10m;
  types { video/iso.segment m4s; }
  server {
    listen 127.0.0.1:${plain}; listen 127.0.0.1:${secure} ssl http2;
    http2_chunk_size 16k;
    root ${origin};
  }`;
startNginx(join(work, "nginx"), site);
const nginx = `http://127.0.0.1:${plain}`;
await until("nginx serves the segment", () => isOk(nginx + path));
for (const url of [node.url + path, nginx + path]) {
  const answer = await fetch(url);
  assert.equal(answer.status, 200, url);
  assert.equal((await answer.arrayBuffer()).byteLength, SEGMENT_BYTES);
}
const kinds = only.split(",");
for (const count of CONNECTIONS) {
  const title = (kind) => `${kind}, ${count} connection${count > 1 ? "s" : ""}`;
  if (kinds.includes("h1"))
    duel(
      title("HTTP/1.1"),
      ["reelmesh", () => wrk(node.url + path, count)],
      ["nginx", () => wrk(nginx + path, count)],
    );
  if (kinds.includes("h2"))
    duel(
      title("HTTP/2 in TLS"),
      ["reelmesh", () => h2load(`https://${node.http}${path}`, count)],
      ["nginx", () => h2load(`https://127.0.0.1:${secure}${path}`, count)],
    );
  if (kinds.includes("h3"))
    duel(
      title("HTTP/3"),
      ["HTTP/3", () => ours("h3", `https://${node.quic}${path}`, count)],
      ["HTTP/2", () => ours("h2", `https://${node.http}${path}`, count)],
    );
}
process.exit(0);
