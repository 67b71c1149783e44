// Renders the videos that lie in a bucket of an S3 server (moto), and counts what is read there: nothing before the
// administrator allows it, and then each file once.
//
//     node tests/system/long/ingest/bucket.mjs PROGRAM
//
// @setup test moto
// @required
// @seconds 20
// @covers node/ingest/src/in_place node/src/app/in_place.rs node/base/src/config/bucket.rs
// @covers node/base/src/config/in_place.rs

import assert from "node:assert/strict";
import { createServer, request } from "node:http";
import { appendFileSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { fetchJson } from "../../../support/api.mjs";
import { readArguments } from "../../../support/arguments.mjs";
import { TestNode } from "../../../support/node.mjs";
import { freePort, run, start, stop, temporaryFolder } from "../../../support/process.mjs";
import { until } from "../../../support/wait.mjs";

const say = (text) => console.log(`bucket: ${text}`);
const root = temporaryFolder("bucket");
const port = await freePort();
const server = start("target/tools/moto/bin/moto_server", ["-H", "127.0.0.1", "-p", `${port}`]);
const bucket = `http://127.0.0.1:${port}/footage`;
const put = (url, body) => fetch(url, { method: "PUT", body }).catch(() => null);
await until("the bucket is there", async () => (await put(bucket))?.ok);

const clips = [];
for (const [number, name] of ["2026/Day 1/harbour.mp4", "2026/Day 2/café & bar #2.mov"].entries()) {
  const path = join(root, `${number}.mov`);
  const picture = ["-f", "lavfi", "-i", `testsrc2=s=640x360:r=25:d=${6 + number},noise=alls=40`];
  await run("ffmpeg", ["-v", "error", ...picture, "-c:v", "libx264", "-preset", "ultrafast", "-pix_fmt", "yuv420p", path]);
  const content = readFileSync(path);
  const key = name.split("/").map(encodeURIComponent).join("/");
  assert.ok((await put(`${bucket}/${key}`, content)).ok);
  clips.push({ name: name.split("/").pop(), size: content.length });
}

// Between the node and the server, to count bytes.
let readBytes = 0;
const counted = createServer((asked, answer) => {
  const { method, url, headers } = asked;
  const passed = request({ host: "127.0.0.1", port, method, path: url, headers }, (given) => {
    answer.writeHead(given.statusCode, given.headers);
    given.on("data", (data) => (readBytes += url.includes("list-type") ? 0 : data.length));
    given.pipe(answer);
  });
  asked.pipe(passed);
});
const listen = await freePort();
await new Promise((resolve) => counted.listen(listen, "127.0.0.1", resolve));

const [, program] = readArguments("bucket.mjs PROGRAM", {});
const env = { AWS_ACCESS_KEY_ID: "test", AWS_SECRET_ACCESS_KEY: "test" };
const node = await TestNode.create(program, "bucket", { env });
const section = `\n[[in_place]]\nnode = "${node.name}"\n[in_place.bucket]\nurl = "s3://footage/2026"\nendpoint = "http://127.0.0.1:${listen}"\n`;
appendFileSync(node.config, section);
const total = clips.reduce((sum, { size }) => sum + size, 0);

const { stdout: doctor } = await run(node.program, ["doctor", "--config", node.config], { env: { ...process.env, ...env } });
const price = doctor.match(/videos in s3:.*/);
assert.ok(price, `doctor names the price:\n${doctor}`);
say(price[0]);

await node.start();
const videos = async () => (await fetchJson(`${node.url}/api/v1/videos`)).items;
await until("the videos are listed", async () => (await videos()).length === clips.length, 60);
const warned = async () => {
  const { warnings } = await fetchJson(`${node.url}/readyz`);
  return warnings.find((warning) => warning.includes("read_at_most"));
};
await until("the node names the price", warned);
say(await warned());
assert.equal(readBytes, 0, "nothing is read without permission");
await node.stop();

appendFileSync(node.config, 'read_at_most = "1GiB"\n');
await node.start();
await until("the videos are rendered", async () => (await videos()).every(({ status }) => status === "ready"), 180);
assert.equal(readBytes, total, "each file is read once");
for (const { filename, hls_url: url, blake3 } of await videos()) {
  assert.ok(clips.some(({ name }) => name === filename) && blake3);
  await run(process.execPath, [join(import.meta.dirname, "../../../../scripts/lint-hls.mjs"), node.url + url]);
}
say(`${clips.length} videos with ${total} bytes were read once and play`);

// An original that is not here any more comes from the bucket.
await node.stop();
rmSync(join(node.data, "blobs"), { recursive: true });
await node.start();
const [{ id, filename }] = await videos();
const original = await fetch(`${node.url}/api/v1/videos/${id}/original`);
const { size } = clips.find(({ name }) => name === filename);
assert.equal((await original.arrayBuffer()).byteLength, size);
say("an original that is no longer on the node is read from the bucket");
await node.stop();
counted.close();
await stop(server);
