// Renders a film on three nodes of which one has it, and counts what the others fetch.
//
//   node tests/system/long/cluster/parts.mjs PROGRAM [--seconds 120] [--clip FILE] [--again yes]
//
// With `again`, the same pieces are then rendered again where the whole film lies: their files must have the same names,
// which contain the hashes of their contents.
//
// @setup test
// @short --seconds 30
// @seconds 50
// @covers node/storage/src/blob node/render/src/task crates/worker/src/source

import assert from "node:assert/strict";
import { readFileSync, readdirSync, statSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { fetchJson } from "../../../support/api.mjs";
import { readArguments } from "../../../support/arguments.mjs";
import { TestCluster } from "../../../support/node.mjs";
import { run } from "../../../support/process.mjs";
import { pause, until } from "../../../support/wait.mjs";

const usage = "parts.mjs PROGRAM [--seconds N] [--clip FILE] [--again yes]";
const [given, program] = readArguments(usage, { seconds: 120, clip: "", again: "yes" });
/** What a piece may need beside its own frames, of the whole: the index, and the rest of the chunks at its ends. */
const BESIDE = 0.1;
const CHUNK = 4 << 20;

// Widths that are multiples of 128: with others, x264 does not write the same bytes twice on processors with AVX-512.
const rungs = [720, 432, 360].map((height) => `{ height = ${height}, video_kbps = ${height * 3} }`);
const settings = `[limits]\ndisk_reserve = "64MiB"\n[cluster]\ncopies = 1\n[render]\nladder = [${rungs}]\n`;
const cluster = await TestCluster.start(program, ["a", "b", "c"], settings);
const [holder, ...others] = cluster.nodes;
for (const node of cluster.nodes) await node.encoders();

const film = join(cluster.folder, "film.mp4");
if (given.clip) symlinkSync(given.clip, film);
else {
  // Noise, so that the file is large for its length.
  const picture = `testsrc2=s=1280x720:r=25:d=${given.seconds},noise=alls=40:allf=t`;
  const coded = ["-c:v", "libx264", "-preset", "ultrafast", "-b:v", "20M", "-g", "50", "-pix_fmt", "yuv420p"];
  // Without sound, for which a node may fetch a file of this size whole.
  await run("ffmpeg", ["-v", "error", "-y", "-f", "lavfi", "-i", picture, ...coded, film]);
}
const sizeBytes = statSync(film).size;

/** Bytes of originals on the disk of a node that is to keep none, in files with holes or whole. */
const fetched = (node) => {
  const files = readdirSync(join(node.data, "blobs"), { recursive: true, withFileTypes: true });
  const sizes = files.map((file) => {
    if (!file.isFile() || file.name === "revision.json") return 0;
    try {
      return statSync(join(file.parentPath, file.name)).blocks * 512;
    } catch {
      return 0;
    }
  });
  return sizes.reduce((sum, size) => sum + size, 0);
};

const api = (path, options) => fetchJson(`${holder.url}/api/v1/${path}`, options);
const most = new Map(others.map((node) => [node, 0]));
let isOver = false;
const watching = (async () => {
  while (!isOver) {
    for (const node of others) most.set(node, Math.max(most.get(node), fetched(node)));
    await pause(100);
  }
})();

/** Names of all published video files. */
const published = async (video) => {
  const { generation } = await api(`videos/${video}`);
  const files = readdirSync(join(cluster.folder, "origin"), { recursive: true });
  const own = files.filter((name) => name.includes(generation) && name.endsWith(".m4s"));
  return own.map((name) => name.split(generation)[1]).sort();
};
const isReady = (video) => async () => {
  const { status, error } = await api(`videos/${video}`);
  assert.equal(error, null);
  return status === "ready";
};

const { video } = JSON.parse((await cluster.run("upload", "--json", "--server", holder.url, film)).split("\n").at(-1));
await until("the film is rendered", isReady(video), 3000);
isOver = true;
await watching;

const { items } = await api(`jobs?video=${video}&limit=200`);
const pieces = items.filter(({ kind }) => kind.startsWith("piece"));
const { generation, duration_frames: allFrames } = await api(`videos/${video}`);
const lists = readdirSync(join(cluster.folder, "origin"), { recursive: true }).filter((name) => name.includes(generation));
/** Frames of a piece, as the list of its segments in the origin says. */
const framesOf = ({ kind }) => {
  const name = lists.find((name) => name.includes(kind) && name.endsWith(".json"));
  const { frames } = JSON.parse(readFileSync(join(cluster.folder, "origin", name)));
  return frames.end - frames.start;
};
/** Bytes of originals that a node got from others. */
const received = async (node) => {
  const metrics = await (await fetch(`${node.url}/metrics`)).text();
  return Number(/^reelmesh_originals_fetched_bytes_total (\d+)/m.exec(metrics)?.[1] ?? 0);
};
const shares = await Promise.all(
  others.map(async (node) => {
    // A node also fetches for a duplicate of a late piece. If the other attempt wins, only its log has that job.
    const own = pieces.filter((job) => job.node === node.name || node.log.includes(job.id));
    const share = own.reduce((sum, job) => sum + framesOf(job), 0) / allFrames;
    return { node, own: own.length, share, fetched: await received(node) };
  }),
);
const percent = (bytes) => `${((100 * bytes) / sizeBytes).toFixed(1)} %`;
for (const { node, own, share, fetched } of shares) {
  console.log(
    `parts-test: ${node.name} rendered ${own} of ${pieces.length} pieces with ${(100 * share).toFixed(1)} % of the frames, fetched ${percent(fetched)} of ${Math.round(sizeBytes / 2 ** 20)} MiB, and had at most ${percent(most.get(node))} at a time`,
  );
  assert.ok(fetched <= sizeBytes * (share + BESIDE) + 2 * own * CHUNK, "no more than it renders, and a tenth");
}
assert.ok(shares.some(({ own }) => own > 0), "others took a part");

if (given.again === "yes") {
  const before = await published(video);
  for (const node of others) await cluster.run("nodes", "drain", node.name, "--no-wait", "--server", holder.url);
  const headers = { "content-type": "application/json" };
  const { renditions } = await api(`videos/${video}/render`, { method: "POST", headers, body: "{}" });
  assert.ok(renditions);
  await until("it is rendered again", isReady(video), 600);
  assert.deepEqual(await published(video), before, "parts give the same files as the whole");
  console.log(`parts-test: ${before.length} files are the same from the whole film`);
}
await cluster.remove();
