// Faults in the environment of a node: its clock, the storage of the origin, its port and the other nodes.

import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { jsonLines } from "../process.mjs";
import { eventually, pause } from "../wait.mjs";

const DAY_MS = 86_400_000;

/** Sentences of `/readyz`: the reasons why a node is not ready, and the warnings. */
const sentences = async (cluster, node) => {
  const said = await cluster.readiness(node);
  return [...(said?.reasons ?? []), ...(said?.warnings ?? [])].join(" ");
};

/**
 * A node whose clock is 400 days ahead becomes the leader: nothing may expire, and the node must report it.
 */
export const wrongClock = async ({ cluster, writers, complain, figures }) => {
  const triple = `${process.arch === "arm64" ? "aarch64" : "x86_64"}-linux-gnu`;
  const library = `/usr/lib/${triple}/faketime/libfaketimeMT.so.1`;
  if (!existsSync(library)) return console.log("SKIPPED: wrongClock needs libfaketime");
  const [first, wrong] = cluster.nodes;
  await wrong.stop();
  await wrong.start({
    LD_PRELOAD: library,
    FAKETIME: "+400d",
    FAKETIME_DONT_FAKE_MONOTONIC: "1",
    FAKETIME_DONT_RESET: "1",
  });
  let turns = 0;
  for (; turns < 6; turns += 1) {
    const head = await cluster.leader();
    if (head === wrong) break;
    await head.stop();
    await head.start();
  }
  const since = performance.now();
  await writers.next(since, null);
  const said = await eventually(async () => /clock/i.test(await sentences(cluster, wrong)), 30);
  if (!said) complain("a node whose clock is 400 days ahead says nothing of it");
  await pause(5000);
  const newest = await cluster.json(first, "/api/v1/videos?limit=1");
  const ahead = Date.parse(newest.items[0].created_at) - Date.now();
  if (Math.abs(ahead) > DAY_MS) complain(`new videos are dated ${newest.items[0].created_at}`);
  await wrong.stop();
  await wrong.start();
  await writers.next(performance.now(), null);
  const token = await cluster.run("--json", "token", "create", "--role=voter", "--valid-for", "1h", "--server", first.url);
  const expires = Date.parse(JSON.parse(token).expires_at) - Date.now();
  if (Math.abs(expires) > DAY_MS) complain(`a join token for an hour ends in ${Math.round(expires / 1000)} s`);
  figures.push(`a node 400 days ahead: it led ${turns < 6 ? "after" : "in none of"} ${turns} hand-overs, new videos are ${Math.round(ahead / 1000)} s ahead`);
};

/**
 * Uploads an MP4 file as a new video, and returns its ID. An appended `free` box changes the file's hash. Otherwise the
 * cluster would return the video that `killRendering` has already published.
 */
const uploadAsNewVideo = async (cluster, clip) => {
  const copy = join(cluster.folder, "missing-mount.mp4");
  writeFileSync(copy, Buffer.concat([readFileSync(clip), Buffer.from("\0\0\0\x08free")]));
  const events = jsonLines(await cluster.run("upload", "--json", "--server", cluster.nodes[0].url, copy));
  const uploaded = events.find(({ event }) => event === "uploaded");
  if (uploaded.was_there) throw new Error("the upload returned an existing video");
  return uploaded.video;
};

/** The storage of the origin is not mounted: nothing may be written to the empty folder. */
export const missingMount = async ({ cluster, complain, clip, figures }) => {
  const [first] = cluster.nodes;
  await cluster.unmountOrigin();
  const warned = await eventually(async () => /mounted/i.test(await sentences(cluster, first)), 90);
  if (!warned) complain("no node says that the origin is not mounted");
  let video;
  const find = () => cluster.json(first, `/api/v1/videos/${video}`);
  if (clip) {
    video = await uploadAsNewVideo(cluster, clip);
    if (await eventually(async () => (await find())?.status === "ready", 40))
      complain("a video is ready whose files went into a folder that is not the origin");
    const written = readdirSync(cluster.origin, { recursive: true }).find((path) => path.includes(video));
    if (written) complain(`${written} was written to the bare mount point`);
  }
  await cluster.mountOrigin();
  const since = performance.now();
  if (!(await eventually(async () => !/mounted/i.test(await sentences(cluster, first)), 120)))
    complain("the origin is mounted again, and a node still misses it");
  if (!clip) return;
  const isReady = async () => {
    const found = await find();
    return found?.status === "ready" && found;
  };
  const ready = await eventually(isReady, 300);
  if (!ready) return complain("the video is not ready after the origin was mounted again");
  const playlist = await fetch(new URL(ready.hls_url, first.url));
  if (!playlist.ok) complain(`the playlist of the video is answered ${playlist.status}`);
  figures.push(`a video that waited for its origin: ready ${Math.round((performance.now() - since) / 1000)} s after the mount`);
};

/** Two of three nodes are lost: the third must stay readable, and report its state to load balancers. */
export const lostMajority = async ({ cluster, complain, figures }) => {
  const [left, ...others] = cluster.nodes;
  for (const node of others) await node.kill();
  const since = performance.now();
  const refused = await eventually(async () => (await cluster.readiness(left))?.ok === false, 30);
  if (!refused) complain("a node that has lost its majority says that it is ready");
  figures.push(`a node without a majority is not ready after ${Math.round(performance.now() - since)} ms`);
  for (const path of ["/healthz", "/api/v1/videos?limit=1"])
    if (!(await cluster.ask(left, path)).ok) complain(`a node without a majority refuses ${path}`);
  for (const node of others) node.launch();
  for (const node of cluster.nodes) await node.ready();
};

/** A node restarts on another port: the leader must find it without a restart. */
export const changedPort = async ({ cluster, complain, figures }) => {
  const head = await cluster.leader();
  const moved = cluster.nodes.find((node) => node !== head);
  await moved.stop();
  await cluster.movePorts(moved);
  const since = performance.now();
  moved.launch();
  if (!(await eventually(async () => (await cluster.readiness(moved))?.ok, 20)))
    complain(`a node at another port is not ready after 20 s: ${(await sentences(cluster, moved)) || "no response"}`);
  figures.push(`a node at another port is ready after ${Math.round(performance.now() - since)} ms`);
  await cluster.apply();
};
