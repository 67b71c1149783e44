// Changes files on external storage as users and NLEs do, and checks that comments stay with their footage.

import assert from "node:assert/strict";
import { appendFileSync, copyFileSync, mkdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { assertFrames, makeNumberedVideo } from "../farm/frames.mjs";
import { writeInFolder } from "../files.mjs";
import { untilPasses } from "../wait.mjs";
import { box } from "./footage.mjs";

const STORAGE = "san";
const [ORIGINAL, COPY, EDITED] = ["Day 1/interview.mp4", "Archive/interview.mp4", "Day 1/street.mp4"];
const SKIPPED = ["#recycle/deleted.mp4", "Day 1/Renders/preview.mp4", "Day 1/street_TEMP.mp4"];
const COMMENT_FRAME = 12;
const XMP_UUID = Buffer.from("be7acfcb97a942e89c71999491e3afac", "hex");
const XMP = box("uuid", Buffer.concat([XMP_UUID, Buffer.from('<x:xmpmeta xmlns:x="adobe:ns:meta/"/>')]));

const fileAt = (cluster, path) => join(cluster.folder, STORAGE, path);

/** Creates a storage with files that must be skipped, and adds it to the settings of a cluster that hasn't started. */
export function addStorage(cluster, node) {
  for (const path of SKIPPED) writeInFolder(fileAt(cluster, path), path);
  const section = `node = "${node.name}"\npath = "${fileAt(cluster, "")}"\nexclude = ["Renders", "*_temp.mp4"]`;
  cluster.settings += `\n[[in_place]]\n${section}`;
}

/** Waits until the storage has exactly these videos, hashed and ready. Returns them in the order of `paths`. */
const waitForVideos = (cluster, paths) =>
  untilPasses(async () => {
    const { items } = await cluster.api(`videos?folder=${STORAGE}`);
    assert.deepEqual(items.map(({ in_place }) => in_place.path).sort(), paths.toSorted());
    return paths.map((path) => {
      const video = items.find(({ in_place }) => in_place.path === path);
      const found = [path, video.in_place.state, video.status, video.error, video.size_bytes];
      assert.deepEqual(found, [path, "there", "ready", null, statSync(fileAt(cluster, path)).size]);
      assert.ok(video.blake3, `${path} is hashed`);
      return video;
    });
  }, 120);

/** Checks that a video still has its comment, and that downloads and renders use its current file. */
async function checkRelinked(cluster, video, before, number) {
  assert.equal(video.id, before.id);
  const { items } = await cluster.api(`videos/${video.id}/markers`);
  const comments = items.map(({ text, in_frame }) => [text, in_frame]);
  assert.deepEqual(comments, [[before.filename, COMMENT_FRAME]]);
  const original = await fetch(`${cluster.entry.url}/api/v1/videos/${video.id}/original`);
  assert.ok(readFileSync(fileAt(cluster, video.in_place.path)).equals(Buffer.from(await original.arrayBuffer())));
  const subclip = join(cluster.folder, `subclip-${number}.mp4`);
  await cluster.cli("subclips", "create", video.id, "--in", `${COMMENT_FRAME}`, "--out", "20", "-o", subclip);
  await assertFrames(subclip, number, COMMENT_FRAME, 20);
}

export async function checkStorage(cluster) {
  await makeNumberedVideo(fileAt(cluster, ORIGINAL), 11, 1);
  await makeNumberedVideo(fileAt(cluster, EDITED), 12, 1);
  // The skipped files are older, so they would be listed no later than these.
  const before = await waitForVideos(cluster, [ORIGINAL, EDITED]);
  console.log("ok: the recycle bin and excluded files are skipped");
  for (const { id, filename } of before)
    await cluster.cli("comments", "create", id, filename, "--at", `${COMMENT_FRAME}`, "--as", "Ana");

  mkdirSync(dirname(fileAt(cluster, COPY)));
  copyFileSync(fileAt(cluster, ORIGINAL), fileAt(cluster, COPY));
  appendFileSync(fileAt(cluster, EDITED), XMP);
  // The copy gets a video of its own before the original is deleted, so this isn't a move.
  await waitForVideos(cluster, [ORIGINAL, COPY, EDITED]);
  rmSync(fileAt(cluster, ORIGINAL));
  const [copied, edited] = await waitForVideos(cluster, [COPY, EDITED]);

  await checkRelinked(cluster, copied, before[0], 11);
  console.log("ok: a comment follows a file that is copied and then deleted");
  assert.notEqual(edited.blake3, before[1].blake3);
  await checkRelinked(cluster, edited, before[1], 12);
  console.log("ok: a comment survives an appended XMP box");
}
