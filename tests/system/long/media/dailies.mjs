// Drops a card of short clips at one site of a cluster, and waits until each has its edit proxy in the folders of both
// sites, by one rule that was there before. On the way a node is killed, and the disk of the other site is full for a
// while. Then compares each proxy with its original, and the time with `ffmpeg` in a loop on the same machine.
//
//     node tests/system/long/media/dailies.mjs PROGRAM [--clips 40]
//
// Needs root for the full disk, which is a small file system in memory; without it that part is left out.
//
// @setup test
// @short --clips 6
// @seconds 80
// @covers node/publish/src/folder_delivery crates/catalog/src/editing/proxy_rule coordinator/src/raft/proxy_rules.rs
// @covers node/src/app/deliveries.rs node/base/src/delivery_journal crates/worker/src/jobs/file

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fetchJson } from "../../../support/api.mjs";
import { readArguments } from "../../../support/arguments.mjs";
import { TestCluster } from "../../../support/node.mjs";
import { atExit, run } from "../../../support/process.mjs";
import { until } from "../../../support/wait.mjs";

const [{ clips }, program] = readArguments("dailies.mjs PROGRAM [--clips N]", { clips: 40 });
const began = Date.now();
const say = (text) => console.log(`dailies: ${Math.round((Date.now() - began) / 1000)} s: ${text}`);

const RATES = ["24", "24000/1001", "25", "30000/1001", "50", "60000/1001"];
const SIZES = ["1280x720", "1920x1080", "720x1280"];
const SECONDS = 2;

const cluster = await TestCluster.create(program, ["north-1", "north-2", "south-1", "south-2"]);
// Three of them vote.
cluster.node("south-2").section += '\nrole = "learner"';
const folders = Object.fromEntries(
  ["north", "south"].map((site) => [site, join(cluster.folder, `storage-${site}`, "dailies")]),
);
const disk = join(cluster.folder, "storage-south");
mkdirSync(folders.north, { recursive: true });
mkdirSync(disk);
const mount = (...words) => run("mount", [...words, disk]);
const isRoot = process.getuid() === 0;
if (isRoot) {
  // Room for a few proxies.
  await mount("-t", "tmpfs", "-o", `size=${clips * 300}k`, "tmpfs");
  atExit(() => execFileSync("umount", ["-l", disk]));
} else console.log("SKIPPED: the full disk needs root");
mkdirSync(folders.south);
const deliver = Object.entries(folders).map(
  ([site, path]) => `[[deliver]]\nsite = "${site}"\npath = "${path}"\nfiles = ["proxies"]`,
);
cluster.settings = `[[rule]]\nname = "Dailies"\nfilter = { card = "A*" }\npriority = "high"\n${deliver.join("\n")}\n${cluster.settings}`;

const card = join(cluster.folder, "A001");
mkdirSync(join(card, "CLIP"), { recursive: true });
const names = Array.from({ length: clips }, (_, index) => `C${String(index + 1).padStart(4, "0")}`);
for (const [index, name] of names.entries()) {
  const [rate, size] = [RATES[index % RATES.length], SIZES[index % SIZES.length]];
  const picture = `testsrc2=s=${size}:r=${rate}:d=${SECONDS}`;
  await run("ffmpeg", [
    ...["-v", "error", "-f", "lavfi", "-i", picture, "-f", "lavfi", "-i", `sine=${200 + index}:d=${SECONDS}`],
    ...["-vf", `hue=h=${index * 7}`, "-c:v", "libx264", "-preset", "ultrafast", "-pix_fmt", "yuv420p", "-c:a", "aac"],
    ...["-timecode", `01:${String(index % 60).padStart(2, "0")}:00:00`, join(card, "CLIP", `${name}.MP4`)],
  ]);
}
await cluster.form();
await Promise.all(cluster.nodes.map((node) => node.encoders()));
const [north, lost] = cluster.nodes;
const { items } = await fetchJson(`${north.url}/api/v1/rules`);
assert.deepEqual(
  items.map(({ name }) => name),
  ["Dailies"],
  "the rule of the file is in the cluster",
);
say(`four nodes at two sites, ${clips} clips of ${SECONDS} s`);

const start = Date.now();
await cluster.run("upload", card, "--server", north.url);
say("uploaded");
const proxyOf = (site, name) => join(folders[site], "A001", "CLIP", "Proxy", `${name}.mov`);
const delivered = (site) => names.filter((name) => existsSync(proxyOf(site, name))).length;
await until("a quarter is delivered", () => delivered("north") >= clips / 4, 3600);
await lost.kill();
say("killed north-2");
if (isRoot) {
  const warning = async () => {
    const south = cluster.nodes.filter(({ name }) => name.startsWith("south"));
    const all = await Promise.all(south.map((node) => fetchJson(`${node.url}/readyz`)));
    return all.flatMap(({ warnings }) => warnings).find((text) => text.includes(folders.south));
  };
  const text = await until("the disk of the south is full", warning, 3600);
  const before = delivered("south");
  await mount("-o", "remount,size=4g");
  say(`after ${before} proxies in the south: ${text}`);
}
await until("all is delivered in the north", () => delivered("north") === clips, 7200);
say("all proxies are in the north");
await until("all is delivered in the south", () => delivered("south") === clips, 7200);
const took = Date.now() - start;
say("all proxies are in the south");

const facts = async (file) => {
  const entries = "stream=codec_type,codec_name,r_frame_rate,nb_read_packets,channels:stream_tags=timecode";
  const words = ["-v", "error", "-count_packets", "-show_entries", entries, "-of", "json", file];
  const { streams } = JSON.parse((await run("ffprobe", words)).stdout);
  const video = streams.find(({ codec_type }) => codec_type === "video");
  const sound = streams.find(({ codec_type }) => codec_type === "audio");
  const timecode = streams.map(({ tags }) => tags?.timecode).find(Boolean);
  return {
    codec: video.codec_name,
    match: [video.r_frame_rate, video.nb_read_packets, sound.channels, timecode],
  };
};
const hash = (file) => createHash("sha256").update(readFileSync(file)).digest("hex");
for (const name of names) {
  const [original, proxy] = [await facts(join(card, "CLIP", `${name}.MP4`)), await facts(proxyOf("north", name))];
  assert.equal(proxy.codec, "prores", name);
  assert.deepEqual(proxy.match, original.match, `rate, frames, sound and timecode of ${name}`);
  assert.equal(hash(proxyOf("south", name)), hash(proxyOf("north", name)), `${name} is the same at both sites`);
}
say("each proxy matches its original, and is the same at both sites");

await Promise.all(cluster.nodes.filter((node) => node !== lost).map((node) => node.stop()));
const loop = Date.now();
for (const name of names) {
  await run("ffmpeg", [
    ...["-v", "error", "-i", join(card, "CLIP", `${name}.MP4`), "-vf", "scale=iw/2:ih/2"],
    ...["-c:v", "prores_ks", "-profile:v", "proxy", "-c:a", "pcm_s16le", join(cluster.folder, `${name}.mov`)],
  ]);
}
const ofLoop = Date.now() - loop;
const seconds = (ms) => `${(ms / 1000).toFixed(1)} s`;
console.log(`from the upload to ${clips} verified proxies at both sites: ${seconds(took)}, with what browsers play
ffmpeg in a loop, proxies only: ${seconds(ofLoop)}`);
process.exit(0);
