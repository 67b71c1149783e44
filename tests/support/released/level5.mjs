// Checks the features of format level 5 in the data of a release.

import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { readdir, readFile } from "node:fs/promises";
import { join, relative } from "node:path";
import { sha256 } from "../files.mjs";
import { jsonLines, run } from "../process.mjs";
import { send } from "./fixture.mjs";
import { holds, mapEntries, Reader } from "./reader.mjs";

const BASE32 = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";
const TOTP_STEP_MS = 30_000;

const get = (reader, path) => reader.json(`/api/v1/${path}`);
const ids = async (reader, path) => (await get(reader, path)).items.map(({ id }) => id);
const folders = (reader, project) => get(reader, `projects/${project}/folders?recursive=true`);

/** Runs a command that needs the node's data folder, and returns its JSON lines. */
export async function local(node, ...words) {
  const options = ["--json", "--config", node.config, "--node", node.name, "--server", node.url];
  return jsonLines((await run(node.program, [...words, ...options])).stdout);
}

/** Hashes the announcements of deletions in the online archive. */
async function announcements(work) {
  const folder = join(work, "archives/nas/.reelmesh/deletions");
  const hash = async (name) => [name, sha256(await readFile(join(folder, name)))];
  return Object.fromEntries(await Promise.all((await readdir(folder)).map(hash)));
}

/** Lists the cards and videos in each folder of `project` whose path is a key of `then`. */
async function folderContents(reader, project, then) {
  const { items } = await folders(reader, project);
  return mapEntries(then, async (path) => {
    const folder = items.find((item) => item.path === path);
    if (!folder) return "no such folder";

    return {
      cards: await ids(reader, `cards?in_folder=${folder.id}`),
      videos: await ids(reader, `videos?limit=200&in_folder=${folder.id}`),
    };
  });
}

/** Lists the unknown originals, with the paths that they would have in the recorded data folder. */
async function foundOriginals(node, then) {
  const [recorded] = /^.*?\/data\//.exec(then[0].path);
  const files = await local(node, "found", "ls");
  return files.map((file) => ({ ...file, path: recorded + relative(node.data, file.path) }));
}

/** Reads the key `level5` of a snapshot. */
export function readLevel5(node, admin, { level4, level5: notes }, work, then) {
  const warnings = async (card) => (await get(admin, `cards/${notes.cards[card]}?checksums=true`)).warnings;
  const parts = {
    announcements: () => announcements(work),
    checksums: (was) => mapEntries(was, warnings),
    folders: (was) => mapEntries(was, (project) => folders(admin, project)),
    found: async (was) => (await admin.everything({ found: was })).found,
    "found originals": (was) => foundOriginals(node, was),
    "in archives": async () => (await get(admin, "deletions")).in_archives,
    "in folder": (was) => folderContents(admin, notes.project, was),
    "paper edit": () => get(admin, `stringouts/${level4.stringout}/transcript`),
  };
  return mapEntries(then, (part, was) => parts[part](was));
}

/** Returns the RFC 6238 code of `secret` by the node's clock, which `limitClock` may have set back. */
export async function totpCode(node, secret, stepsAhead = 0) {
  const now = Date.parse((await fetch(`${node.url}/readyz`)).headers.get("date"));
  const counter = Buffer.alloc(8);
  counter.writeUInt32BE(Math.floor(now / TOTP_STEP_MS) + stepsAhead, 4);

  const bits = [...secret].map((letter) => BASE32.indexOf(letter).toString(2).padStart(5, "0")).join("");
  const key = Buffer.from(bits.match(/.{8}/g).map((byte) => Number.parseInt(byte, 2)));
  const hash = createHmac("sha1", key).update(counter).digest();
  const number = hash.readUInt32BE(hash[19] & 0xf) & 0x7fff_ffff;
  return String(number % 1_000_000).padStart(6, "0");
}

/** Checks the second factor and the audit log's checkpoint, which a backup must keep too. */
export async function checkAccess(node, { level5: notes }, headers) {
  const { name, password, secret, recovery_codes, used_recovery_code } = notes.totp;
  const signIn = async (code) => {
    const response = await send(node, {}, "POST", "session", { name, password, code });
    return response.ok ? "ok" : (await response.json()).code;
  };
  assert.equal(await signIn(await totpCode(node, secret)), "ok", "the authenticator's code is accepted");
  assert.equal(await signIn(recovery_codes[0]), "ok", "an unused recovery code is accepted");
  assert.equal(await signIn(undefined), "totp_required", "the password alone is refused");
  assert.equal(await signIn(used_recovery_code), "totp_incorrect", "the used recovery code is refused");

  const audit = await get(new Reader(node.url, headers), `trail/verification?checkpoint=${notes.checkpoint}`);
  assert.deepEqual([audit.is_intact, audit.problems], [true, []], "the audit log matches its checkpoint");
}

/** Checks the hold on deletions, restores an item of a deleted folder, and imports the unknown original. */
export async function checkLevel5(node, { level5: notes }, headers) {
  const admin = new Reader(node.url, headers);

  // Three weeks after the recording, the downtime causes another hold.
  const held = (await get(admin, "deletions")).holds.map(({ since }) => since);
  assert.deepEqual(held.slice(0, notes.holds.length), notes.holds, "deletions are still held");

  await send(node, headers, "POST", `videos/${notes.in_deleted_folder}/restore`);
  const contents = { "Tests/Lenses": { cards: [], videos: [notes.in_deleted_folder] } };
  await holds("the deleted folder", contents, (then) => folderContents(admin, notes.project, then));

  await local(node, "found", "import");
  const name = notes.found.path.split("/").at(-1);
  await holds("the imported original", { project: notes.project, sha256: notes.found.sha256 }, async () => {
    const video = (await get(admin, "videos?limit=200")).items.find(({ filename }) => filename === name);
    return video && { project: video.project, sha256: await admin.hash(`/api/v1/videos/${video.id}/original`) };
  });
}

/** Restores the encrypted backup in the online archive into the empty data folder of `node`. */
export async function checkEncryptedBackup(node, recoveryKey, notes) {
  const [restored] = await local(node, "restore", "--archive", "nas", "--recovery-key", recoveryKey);
  // The counts that the release itself prints for its backup.
  const counts = notes.level6 ? [57, 21, 56] : [50, 10, 49];
  assert.deepEqual([restored.videos, restored.clips, restored.originals], counts, "the backup is complete");
  await node.remove();
}
