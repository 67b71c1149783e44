// Checks every second, during many faults, that no published playlist refers to a missing segment.
//
//   node tests/system/long/playback/crawl.mjs PROGRAM [--minutes 5] [--outage 60] [--backlog 20] [--seed 1] [--origin s3|folder]
//
// A node publishes to an S3 server (s3s-fs, whose bucket is a folder) or to a folder, while files are
// uploaded and videos deleted continuously. Node and server are killed (SIGKILL) and restarted at random
// moments; once, the server is down for `outage` seconds. The crawler reads the playlists directly from the bucket,
// so it sees what a player or a CDN would, even while everything else is down. In the end every remaining
// video must be ready, and all its files must exist. Full playlists, whose segments are rendered on demand,
// must never reach the bucket.
//
// @setup s3s
// @build release
// @args --minutes "${MINUTES:-5}"
// @required
// @short --minutes 0.5 --outage 40 --backlog 2
// @seconds 130
// @covers node/publish/src node/storage/src/origin node/storage/src/edge node/storage/src/playlists

import { existsSync } from "node:fs";
import { mkdir, readFile, readdir, rm, stat, writeFile } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { fetchJson } from "../../../support/api.mjs";
import { readArguments } from "../../../support/arguments.mjs";
import { seeded } from "../../../support/chance.mjs";
import { freeBox, makeReel } from "../../../support/files.mjs";
import { TestNode } from "../../../support/node.mjs";
import { freePort, killNow, run, start, temporaryFolder } from "../../../support/process.mjs";
import { pause } from "../../../support/wait.mjs";

const usage = "crawl.mjs PROGRAM [--minutes N] [--outage SECONDS] [--backlog VIDEOS] [--seed N] [--origin s3|folder]";
const [{ minutes, outage: outageSeconds, backlog, seed, origin: kind }, program] = readArguments(usage, { minutes: 5, outage: 60, backlog: 20, seed: 1, origin: "s3" });
// The times of the faults depend on the seed.
const { random, between } = seeded(seed);

const work = temporaryFolder("crawl");
const bucket = join(work, "store", "films");
await mkdir(bucket, { recursive: true });
const storePort = await freePort();
const origin =
  kind === "s3"
    ? `url = "s3://films"\nendpoint = "http://127.0.0.1:${storePort}"\nconditional_put = "etag"\n`
    : `url = "file://${bucket}"\n`;
const node = await TestNode.create(program, "crawl-test", {
  env: { AWS_ACCESS_KEY_ID: "A", AWS_SECRET_ACCESS_KEY: "S" },
  settings: `[origin]\n${origin}retired_grace = "1min"\nrequest_timeout = "5s"\n[render]\nladder = [{ height = 180, video_kbps = 300 }, { height = 90, video_kbps = 100 }]\nsegment = "2s"\ngop = "1s"\n[limits]\ndisk_reserve = "64MiB"`,
});
const { url } = node;

let failures = 0;
const complain = (text) => {
  failures += 1;
  console.error(`FAILED: ${text}`);
};
const began = Date.now();
const say = (text) => console.log(`${String(Math.round((Date.now() - began) / 1000)).padStart(4)} s  ${text}`);

let store = null;
const startStore = () => {
  const words = ["--host", "127.0.0.1", "--port", String(storePort), "--access-key", "A", "--secret-key", "S"];
  store = start(resolve("target/tools/bin/s3s-fs"), [...words, join(work, "store")]);
};
const ask = (path) => fetchJson(`${url}${path}`, { signal: AbortSignal.timeout(5000) });

// The files in a playlist. The last line counts only if it is complete, because the server may be killed
// while writing it.
const named = (text) => {
  const lines = text.split("\n").slice(0, -1);
  const uris = [...lines.join("\n").matchAll(/URI="([^"]+)"/g)].map((match) => match[1]);
  return [...uris, ...lines.filter((line) => line !== "" && !line.startsWith("#"))];
};
const walk = async (folder) => {
  const entries = await readdir(folder, { withFileTypes: true }).catch(() => []);
  const found = await Promise.all(entries.map((entry) => (entry.isDirectory() ? walk(join(folder, entry.name)) : [join(folder, entry.name)])));
  return found.flat();
};
const seen = { looks: 0, playlists: 0, names: 0, growing: new Set(), dangling: 0, masters: new Set() };
const crawl = async () => {
  seen.looks += 1;
  for (const file of await walk(bucket)) {
    if (!file.endsWith(".m3u8")) continue;
    if (/\/full[^/]*$/.test(file)) complain(`${file.slice(bucket.length)} is a full playlist`);
    const text = await readFile(file, "utf8").catch(() => null);
    // The video was deleted between the listing and this check.
    if (text === null) continue;
    seen.playlists += 1;
    if (text.includes("#EXTINF") && !text.includes("#EXT-X-ENDLIST")) seen.growing.add(file);
    if (file.endsWith("master.m3u8")) seen.masters.add(file);
    for (const name of named(text)) {
      seen.names += 1;
      const target = join(dirname(file), name);
      if ((await stat(target).catch(() => null))?.size > 0) continue;
      // The playlist was removed in the meantime, so its files may be missing.
      if (!existsSync(file)) continue;
      seen.dangling += 1;
      complain(`${file.slice(bucket.length)} names ${name}, which is not there`);
    }
  }
};

// The same through the node, whose cache has everything that was read before the faults.
const viewing = async (master) => {
  const queue = [new URL(master, url).href];
  const objects = new Set();
  while (queue.length > 0) {
    const object = queue.pop();
    if (objects.has(object)) continue;
    objects.add(object);
    const answer = await fetch(object, { signal: AbortSignal.timeout(10_000) });
    const body = Buffer.from(await answer.arrayBuffer());
    if (!answer.ok) return { ok: false, why: `${object} answers ${answer.status}`, count: objects.size };
    if (object.endsWith(".m3u8")) for (const name of named(body.toString())) queue.push(new URL(name, object).href);
  }
  return { ok: true, count: objects.size };
};

let uploads = 0;
let uploading = null;
const reel = await readFile(await makeReel(program, join(work, "reel.mp4"), 8));
const upload = async () => {
  uploads += 1;
  const file = join(work, `film-${uploads}.mp4`);
  await writeFile(file, Buffer.concat([reel, freeBox(Buffer.from(String(uploads)))]));
  const send = () => run(program, ["upload", "--json", "--server", url, file]);
  while (!(await send().catch(() => null))) await pause(500);
  await rm(file);
};
const videos = async () => (await ask("/api/v1/videos?limit=200")).items;

const deleted = new Set();
const faults = { node: 0, store: 0, outage: 0 };
let stopping = false;
try {
  if (kind === "s3") startStore();
  await node.start();
  const crawler = (async () => {
    while (!stopping) {
      const at = Date.now();
      await crawl();
      await pause(Math.max(0, 1000 - (Date.now() - at)));
    }
  })();
  const sender = (async () => {
    while (!stopping) {
      // Limit the number of unfinished videos, because a busy machine could not render hundreds in the end.
      const all = await videos().catch(() => []);
      if (all.filter((video) => video.status !== "ready").length > backlog) {
        await pause(1000);
        continue;
      }
      uploading = upload();
      await uploading;
      await pause(between(500, 3000));
    }
  })();
  const end = Date.now() + minutes * 60_000;
  let outage = kind === "s3" ? began + (minutes * 60_000) / 2 : Infinity;
  // However short the run is, it kills the node and the server, deletes a video, and has the outage.
  const firstDice = [0, 0.5, 0.9];
  while (Date.now() < end || firstDice.length > 0 || outage !== Infinity) {
    await pause(between(1500, 9000));
    if (Date.now() > outage) {
      // Stop the server for longer: cached videos must stay available, and nothing may be lost.
      outage = Infinity;
      let film = null;
      let before = null;
      // On a busy machine, the first video may not be ready yet.
      for (let tries = 0; tries < 600 && !before?.ok; tries += 1) {
        // The node may have been killed just now.
        const all = await videos().catch(() => []);
        film = all.find((video) => video.status === "ready" && !deleted.has(video.id)) ?? null;
        before = film && (await viewing(film.hls_url).catch(() => null));
        if (!before?.ok) await pause(1000);
      }
      if (!before?.ok) complain(`no video could be watched before the outage: ${before?.why ?? "none is ready"}`);
      await killNow(store);
      const until = Date.now() + outageSeconds * 1000;
      let looks = 0;
      while (Date.now() < until) {
        if (before?.ok) {
          const during = await viewing(film.hls_url);
          looks += 1;
          if (!during.ok || during.count !== before.count) complain(`a viewer of a cached video noticed the outage: ${during.why}`);
        }
        await pause(2000);
      }
      const health = await ask("/readyz");
      if (!health.ready || !health.warnings?.[0]?.includes("origin")) complain(`/readyz does not tell of the outage: ${JSON.stringify(health)}`);
      startStore();
      faults.outage += 1;
      say(`the store was away for ${outageSeconds} s; a cached video of ${before?.count ?? 0} objects was watched ${looks} times meanwhile`);
      say(`  ${health.warnings?.[0]}`);
      continue;
    }
    const dice = firstDice.shift() ?? random();
    if (dice < 0.45) {
      await node.kill();
      await node.start();
      faults.node += 1;
    } else if (dice < 0.8 && kind === "s3") {
      await killNow(store);
      await pause(between(100, 8000));
      startStore();
      faults.store += 1;
    } else {
      const all = await videos().catch(() => []);
      const victim = all.filter((video) => !deleted.has(video.id))[between(0, all.length - 1)];
      if (victim) {
        const gone = await fetch(`${url}/api/v1/videos/${victim.id}`, { method: "DELETE", signal: AbortSignal.timeout(10_000) }).then((r) => r.ok, () => false);
        if (gone) deleted.add(victim.id);
        // A video in the trash keeps its files.
        if (gone) await fetch(`${url}/api/v1/trash/${victim.id}`, { method: "DELETE", signal: AbortSignal.timeout(10_000) });
      }
    }
  }
  stopping = true;
  await sender;
  say("no more faults: everything is to become ready");
  const deadline = Date.now() + 300_000;
  for (;;) {
    const all = await videos();
    if (all.every((video) => ["ready", "failed"].includes(video.status))) break;
    if (Date.now() > deadline) {
      complain(`not done after five minutes: ${JSON.stringify(all.map((v) => [v.filename, v.status]))}\n${node.log}`);
      break;
    }
    await pause(1000);
  }
  await crawler;
  await crawl();
  let watched = 0;
  for (const video of await videos()) {
    if (video.status !== "ready") complain(`${video.filename} is ${video.status}: ${JSON.stringify(video.error)}`);
    else {
      const seenHere = await viewing(video.hls_url);
      watched += seenHere.count;
      if (!seenHere.ok) complain(seenHere.why);
    }
  }
  say(`${uploads} uploads, ${deleted.size} deleted; ${faults.node} kills of the node, ${faults.store} of the store, ${faults.outage} long outages`);
  say(`${seen.looks} looks, ${seen.playlists} playlists read, ${seen.names} names looked up, ${seen.growing.size} playlists seen growing, ${watched} objects watched in the end`);
  say(`${seen.dangling} dangling references`);
  if (seen.masters.size === 0) complain("nothing was published, so nothing was looked at");
  await node.stop();
} catch (error) {
  complain(error.stack);
  console.error(node.log);
} finally {
  stopping = true;
  await killNow(store);
  await node.remove();
}
console.log(`crawl-test: ${minutes} minutes, ${failures} failed`);
process.exit(failures === 0 ? 0 : 1);
