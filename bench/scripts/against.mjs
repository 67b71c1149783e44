// Measures two programs in turn, on the same files, and names the figures at which the new one is slower than the
// older one ever was.
//
//     node bench/scripts/against.mjs PROGRAM OLDER CLIP [--rounds 6]
//
// CLIP is a film of some seconds.
//
// @setup clip older
// @build release
// @args "${OLDER:-target/older/release}" "${CLIP:-target/clip.mp4}"

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { writeFileSync } from "node:fs";
import http from "node:http";
import { join } from "node:path";
import { fetchJson, uploadRequest } from "../../tests/support/api.mjs";
import { readArguments } from "../../tests/support/arguments.mjs";
import { TestNode } from "../../tests/support/node.mjs";
import { run, temporaryFolder } from "../../tests/support/process.mjs";
import { median } from "../../tests/support/statistics.mjs";
import { pause, until } from "../../tests/support/wait.mjs";
import { cpuSeconds } from "../support/process-usage.mjs";

const usage = "against.mjs PROGRAM OLDER CLIP [--rounds 6]";
const [{ rounds }, program, older, clip] = readArguments(usage, { rounds: 6 });
const MIB = 1 << 20;

const shorts = temporaryFolder("against-videos");
const source = ["-v", "error", "-f", "lavfi", "-i", "testsrc2=s=320x180:r=25:d=20", "-g", "10"];
const split = ["-f", "segment", "-segment_time", "0.4", "-reset_timestamps", "1"];
await run("ffmpeg", [...source, ...split, join(shorts, "%02d.mp4")]);

/** Seconds that `work` takes. */
async function seconds(work) {
  const began = performance.now();
  await work();
  return (performance.now() - began) / 1000;
}

/** All figures of one program, by name; less is better. */
async function measure(which) {
  const node = await TestNode.create(which, "against");
  await node.start();
  await node.encoders();
  const api = `${node.url}/api/v1`;
  const post = (path, body) => {
    const headers = { "content-type": "application/json" };
    return fetchJson(api + path, { method: "POST", headers, body: JSON.stringify(body) });
  };
  const figures = {};

  const large = join(node.folder, "large.bin");
  writeFileSync(large, randomBytes(512 * MIB));
  const send = (file) => run(which, ["upload", "--json", "--server", node.url, file]);
  figures["upload of 512 MiB, command"] = await seconds(() => send(large));
  const bytes = randomBytes(256 * MIB);
  figures["upload of 256 MiB, tus"] = await seconds(async () => {
    const answer = await fetch(`${api}/uploads`, uploadRequest("tus.bin", bytes.length, bytes));
    assert.equal(answer.status, 201);
  });
  await pause(2000);

  await send(clip);
  const ended = performance.now();
  const since = () => (performance.now() - ended) / 1000;
  const name = clip.split("/").at(-1);
  const video = async () => (await fetchJson(`${api}/videos`)).items.find(({ filename }) => filename === name);
  const isPlayable = async () => {
    const { hls_url } = await video();
    const list = hls_url && (await fetch(new URL("360p/media.m3u8", new URL(hls_url, node.url))));
    return list?.ok && /\.m4s$/m.test(await list.text());
  };
  await until("the film plays", isPlayable, 120, 20);
  figures["film plays"] = since();
  const { id, hls_url } = await until("the film is ready", async () => {
    const found = await video();
    return found.status === "ready" && found;
  }, 300, 50);
  figures["film is ready"] = since();
  await pause(2000);

  const made = async (kind, thing) => {
    await until(`${kind} are made`, async () => (await fetchJson(`${api}/${kind}/${thing.id}`)).status === "ready", 120, 10);
  };
  for (const mode of ["instant", "smart", "encode"]) {
    const cut = { in_frame: 20, out_frame: 140, mode, render: true };
    figures[`subclip of 4 s, ${mode}`] = await seconds(async () => made("clips", await post(`/videos/${id}/clips`, cut)));
  }
  const preset = "prores-proxy";
  figures[`edit proxy, ${preset}`] = await seconds(async () => made("proxies", await post(`/videos/${id}/proxies`, { preset })));

  const agent = new http.Agent({ keepAlive: true, maxSockets: 16 });
  const get = (url) =>
    new Promise((resolve, reject) => {
      http.get(url, { agent }, (answer) => answer.resume().on("end", resolve)).on("error", reject);
    });
  const list = await (await fetch(new URL("720p/media.m3u8", new URL(hls_url, node.url)))).text();
  const segment = new URL(`720p/${list.match(/^[^#].*\.m4s$/m)[0]}`, new URL(hls_url, node.url));
  const many = async (url, count) => {
    let left = count;
    const work = async () => {
      while (left-- > 0) await get(url);
    };
    await Promise.all(Array.from({ length: 16 }, work));
  };
  figures["2000 segments"] = await seconds(() => many(segment, 2000));
  figures["3000 lists of videos"] = await seconds(() => many(`${api}/videos?limit=50`, 3000));

  // The client shares the machine, so the node's CPU time shows a change better than the elapsed time.
  const nodeCpu = async (work) => {
    const before = cpuSeconds(node.child.pid);
    await work();
    return cpuSeconds(node.child.pid) - before;
  };
  figures["50 short videos are ready"] = await seconds(() => run(which, ["upload", "--wait", "--server", node.url, shorts]));
  await pause(1000);
  figures["CPU for 5000 segments"] = await nodeCpu(() => many(segment, 5000));
  figures["CPU for 2000 lists of 50"] = await nodeCpu(() => many(`${api}/videos?limit=50`, 2000));
  figures["CPU for 1000 edits"] = await nodeCpu(async () => {
    const headers = { "content-type": "application/json" };
    for (let edit = 0; edit < 1000; edit += 1) {
      const body = JSON.stringify({ description: `Edit ${edit}` });
      await fetchJson(`${api}/videos/${id}`, { method: "PATCH", headers, body });
    }
  });

  await node.stop();
  figures["start"] = await seconds(() => node.start());
  await node.stop();
  await node.remove();
  return figures;
}

const results = { old: [], new: [] };
for (let round = 1; round <= rounds; round += 1) {
  // In turns, since whoever is measured second finds the disk still busy.
  const turns = [["old", older], ["new", program]];
  for (const [name, which] of round % 2 ? turns : turns.toReversed()) {
    await run("sync", []);
    await pause(3000);
    results[name].push(await measure(which));
  }
  console.log(`round ${round} of ${rounds}`);
}
let worse = 0;
console.log(`${"seconds".padEnd(30)} older (least to most)       new                         ratio`);
for (const name of Object.keys(results.new[0])) {
  const of = (which) => results[which].map((figures) => figures[name]).toSorted((a, b) => a - b);
  const [before, now] = [of("old"), of("new")];
  const show = (all) => `${median(all).toFixed(2)} (${all[0].toFixed(2)} to ${all.at(-1).toFixed(2)})`.padEnd(28);
  const isWorse = median(now) > before.at(-1);
  worse += isWorse;
  const ratio = (median(now) / median(before)).toFixed(2);
  console.log(`${name.padEnd(30)} ${show(before)}${show(now)}${ratio}${isWorse ? "  SLOWER" : ""}`);
}
process.exit(worse > 0 ? 1 : 0);
