// Checks the features of format level 6 in the data of a release, and its killed node.

import assert from "node:assert/strict";
import { readFile, rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { run } from "../process.mjs";
import { until } from "../wait.mjs";
import { clockAt } from "./clock.mjs";
import { bearer, nodeOver, send, signIn, unpack } from "./fixture.mjs";
import { holds, mapEntries, Reader } from "./reader.mjs";
import { readValues } from "./values.mjs";

/** Pulled files expire after three days, so this runs the node at the time of the recording. It renders nothing. */
export async function checkPulls(node, notes) {
  await node.start(clockAt(notes.level6.recorded_at));
  const admin = new Reader(node.url, await signIn(node, notes, "ana"));

  await holds("the pulled files", notes.level6.pulls, (then) =>
    mapEntries(then, async (_, { request }) => {
      const { files } = await (await send(node, admin.headers, "POST", "pulls", request)).json();
      const downloads = files.flatMap((file) => file.downloads);
      return { request, files: (await Promise.all(downloads.map(({ url }) => admin.hash(url)))).sort() };
    }),
  );
  await node.stop();
}

async function countFrames(node, reader, path) {
  const file = join(node.folder, "rendered.mov");
  await writeFile(file, await reader.bytes(path));

  const entries = ["-count_frames", "-select_streams", "v:0", "-show_entries", "stream=nb_read_frames"];
  const { stdout } = await run("ffprobe", ["-v", "error", ...entries, "-of", "json", file]);
  return Number(JSON.parse(stdout).streams[0].nb_read_frames);
}

/** Ends the node's drain. The unfinished renders must finish with all their frames, and no other file is rendered. */
export async function finishRenders(node, { level6: notes }, headers) {
  const admin = new Reader(node.url, headers);
  const get = (path) => admin.json(`/api/v1/${path}`);
  const { video, proxy, subclip } = notes.unfinished;

  const queued = [...(await get("jobs?state=waiting")).items, ...(await get("jobs?state=running")).items];
  const [clip, proxied] = [await get(`clips/${subclip}`), (await get(`proxies/${proxy}`)).video_id];
  // The link to a subclip now gives only its frames, which are rendered for it.
  const link = (await get("shares")).items.find(({ url }) => url.endsWith(notes.link));
  const shared = await get(`clips/${link.items[0].clip}`);
  const isExpected = (job) =>
    (job.video === shared.video_id && job.kind === "stringout") ||
    job.video === video ||
    (job.video === proxied && job.kind.startsWith("proxy")) ||
    (job.video === clip.video_id && job.kind === "clip");
  const others = queued.filter((job) => !isExpected(job)).map(({ kind, filename }) => `${kind} of ${filename}`);
  assert.deepEqual(others, [], "no finished file is rendered again");

  await run(node.program, ["nodes", "drain", node.name, "--undo", "--server", node.url]);
  for (const path of [`videos/${video}`, `proxies/${proxy}`, `clips/${subclip}`]) {
    await until(`${path} is ready`, async () => (await get(path)).status === "ready", 300, 200);
  }

  const frames = [
    [`videos/${video}/mp4`, await get(`videos/${video}`)],
    [`proxies/${proxy}/download`, await get(`videos/${proxied}`)],
    [`clips/${subclip}/download`, clip],
  ];
  for (const [path, { duration_frames }] of frames) {
    assert.equal(await countFrames(node, admin, `/api/v1/${path}`), duration_frames, path);
  }
}

/** The killed node must have every change that it acknowledged, although most are only in its Raft log. */
export async function checkKilled(program, release) {
  const { work, json } = await unpack(release, "killed.tar.xz");
  await rename(join(work, "killed.toml"), join(work, "data.toml"));
  const node = await nodeOver(program, work, work);
  await node.start();

  const admin = new Reader(node.url, bearer((await readFile(join(work, "token"), "utf8")).trim()));
  const snapshot = await json("snapshot.json");
  await holds("the killed node", snapshot, (then) => readValues({ admin }, then));

  await run(node.program, ["cluster", "finalise", "--server", node.url]);
  await holds("the killed node at the newest format level", snapshot, (then) => readValues({ admin }, then));
  await node.remove();
}
