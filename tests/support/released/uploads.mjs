// Finishes the unfinished uploads in the data of a release.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { run } from "../process.mjs";
import { bearer } from "./fixture.mjs";
import { Reader } from "./reader.mjs";

/** Sends the rest of an unfinished upload over tus. */
async function finishTus(node, { file, path, offset }, files, hashes, token) {
  const bytes = await readFile(join(files, file));
  const headers = { "Tus-Resumable": "1.0.0", ...(token && bearer(token)) };
  const head = await fetch(node.url + path, { method: "HEAD", headers });
  assert.equal(Number(head.headers.get("upload-offset")), offset, `${file} goes on where it stopped`);
  const length = head.headers.has("upload-defer-length") ? { "Upload-Length": String(bytes.length) } : {};
  const answer = await fetch(node.url + path, {
    method: "PATCH",
    headers: {
      ...headers,
      ...length,
      "Upload-Offset": String(offset),
      "Content-Type": "application/offset+octet-stream",
    },
    body: bytes.subarray(offset),
  });
  assert.equal(answer.status, 204, `${file}: ${await answer.text()}`);
  const video = answer.headers.get("reelmesh-video-id") ?? head.headers.get("reelmesh-video-id");
  assert.equal(await originalOf(node, video, token), hashes[file], file);
}

const originalOf = (node, video, token) =>
  new Reader(node.url, token && bearer(token)).hash(`/api/v1/videos/${video}/original`);

/** Finishes the uploads over tus and QUIC, with the API token `token` if there is one. */
export async function finishUploads(node, notes, files, token) {
  await finishTus(node, notes.tus, files, notes.sha256, token);
  await finishTus(node, notes.tus_unknown_length, files, notes.sha256, token);
  const { project } = await new Reader(node.url, token && bearer(token)).json(`/api/v1/videos/${notes.quic.video}`);
  const auth = token ? ["--api-token", token, "--project", project] : [];
  // The file is in another folder than when its upload began, so detection would take it for another video.
  const options = ["--json", "--detect", "none", "--server", node.url, ...auth];
  await run(node.program, ["upload", ...options, join(files, notes.quic.file)]);
  const hash = await originalOf(node, notes.quic.video, token);
  assert.equal(hash, notes.sha256[notes.quic.file], "the same video has the whole file");
}
