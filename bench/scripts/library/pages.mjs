// Opens 4000 pages' event streams at one node, sends 500 uploads at once to it, and measures how long health checks take
// meanwhile. The page after the last one must be told to wait. Target: every health check within 100 ms.
//
//     node bench/scripts/library/pages.mjs [PROGRAM] [--pages 4000] [--uploads 500]
//
// @build release

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import http from "node:http";
import { isMainThread, parentPort, Worker, workerData } from "node:worker_threads";
import { uploadRequest } from "../../../tests/support/api.mjs";
import { readArguments } from "../../../tests/support/arguments.mjs";
import { TestNode } from "../../../tests/support/node.mjs";
import { percentile } from "../../../tests/support/statistics.mjs";
import { pause } from "../../../tests/support/wait.mjs";

const PIECE = 64 * 1024;
const PIECES = 16;

if (isMainThread) await main();
else await { pages: holdPages, checks: checkHealth }[workerData.job]();

async function main() {
  const usage = "pages.mjs [PROGRAM] [--pages N] [--uploads N]";
  const [{ pages, uploads }, program = "target/release/reelmesh"] = readArguments(usage, { pages: 4000, uploads: 500 });
  const node = await TestNode.create(program, "pages");
  await node.start();
  // Each on a thread of its own, so that they do not wait for each other.
  const begin = (job, more) => new Worker(new URL(import.meta.url), { workerData: { job, url: node.url, ...more } });
  const [after] = await once(begin("pages", { pages }), "message");
  console.log(`${pages} pages are open; the next one is told to come back in ${after} s`);
  const checks = begin("checks");
  const began = performance.now();
  await Promise.all(Array.from({ length: uploads }, (_, number) => upload(node.url, number)));
  const seconds = (performance.now() - began) / 1000;
  checks.postMessage("stop");
  const [took] = await once(checks, "message");
  const at = (share) => `${percentile(took, share).toFixed(1)} ms`;
  console.log(`${uploads} uploads of ${(PIECE * PIECES) >> 20} MiB at once took ${seconds.toFixed(1)} s`);
  console.log(`health checks meanwhile, ${took.length}: p50 ${at(0.5)}, p99 ${at(0.99)}, slowest ${at(1)}`);
  process.exit(0);
}

/** Opens event streams, and says after how many seconds one more may come back. */
async function holdPages() {
  const { url, pages } = workerData;
  const open = () =>
    new Promise((resolve, reject) => {
      const request = http.get(`${url}/api/v1/events`, { agent: new http.Agent() }, resolve);
      request.on("error", reject);
    });
  for (let count = 0; count < pages; count += 100) {
    for (const response of await Promise.all(Array.from({ length: Math.min(100, pages - count) }, open))) {
      assert.equal(response.statusCode, 200, "each page gets its events");
      response.resume();
    }
  }
  const surplus = await open();
  assert.equal(surplus.statusCode, 503, "the page after the last one waits");
  surplus.resume();
  parentPort.postMessage(surplus.headers["retry-after"]);
}

/** Asks whether the node is well until it is told to stop, and answers with the times in order. */
async function checkHealth() {
  let isDone = false;
  parentPort.once("message", () => {
    isDone = true;
  });
  const took = [];
  while (!isDone) {
    const began = performance.now();
    const answer = await fetch(`${workerData.url}/healthz`);
    assert.ok(answer.ok);
    await answer.text();
    took.push(performance.now() - began);
    await pause(10);
  }
  parentPort.postMessage(took.sort((a, b) => a - b));
}

/** A client with a slow connection. */
async function upload(url, number) {
  const created = await fetch(`${url}/api/v1/uploads`, uploadRequest(`file-${number}.bin`, PIECE * PIECES));
  assert.equal(created.status, 201, await created.text());
  const headers = {
    "tus-resumable": "1.0.0",
    "upload-offset": "0",
    "content-type": "application/offset+octet-stream",
    "content-length": PIECE * PIECES,
  };
  const target = new URL(created.headers.get("location"), url);
  const request = http.request(target, { agent: new http.Agent(), method: "PATCH", headers });
  const answered = once(request, "response");
  for (let piece = 0; piece < PIECES; piece += 1) {
    request.write(randomBytes(PIECE));
    await pause(250);
  }
  request.end();
  const [response] = await answered;
  response.resume();
  assert.equal(response.statusCode, 204);
}
