// Checks the features of format level 3 in the data of a release, and its cluster with offline uploads.

import assert from "node:assert/strict";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { uploadRequest } from "../api.mjs";
import { TestNode } from "../node.mjs";
import { failsWith, isRunning, killNow, run, start } from "../process.mjs";
import { until } from "../wait.mjs";
import { bearer, send } from "./fixture.mjs";
import { checkWaitsFor } from "./migration.mjs";
import { holds, mapEntries, Reader } from "./reader.mjs";

/** An inbox shows the last 30 days, so it is compared only while its items are younger than this. */
const INBOX_MS = 29 * 24 * 3600 * 1000;
const HASH_BYTES = 32;

/** Reads an inbox, or returns the recorded one, `then`, if its items are about to expire or have expired. */
export function readInbox(reader, path, then) {
  const isRecent = ({ created_at }) => Date.now() - Date.parse(created_at) < INBOX_MS;
  return then.items.every(isRecent) ? reader.json(path) : then;
}

/** Reads the key `level3` of a snapshot. */
export async function readLevel3(admin, editor, notes, { guest = {}, inbox, ...rest }) {
  const review = (name, was) => new Reader(admin.url).review(notes.restricted_links[name], was);
  const found = await admin.everything(rest);

  // The node has another port now, which the recorded pool tokens don't list.
  for (const token of found.pools.items.flatMap(({ tokens }) => tokens)) token.problem = null;

  return {
    ...found,
    inbox: await readInbox(editor, "/api/v1/inbox", inbox),
    guest: await mapEntries(guest, review),
  };
}

/** Removes the expected changes from `found`, the administrator's responses, before they are compared. */
export function undoExpectedChanges(found, { admin: then, level3 }, notes) {
  // Reading a restricted review link adds a visit to it.
  for (const link of [...found.shares.items, ...Object.values(found.share)]) {
    if (!Object.values(notes.restricted_links).includes(link.url)) continue;
    link.visits = link.visits.filter(({ guest }) => then.share[link.id].visits.some((was) => was.guest === guest));
  }

  // In-place frames get their hashes later, and these count towards the project's size.
  for (const [video, { frames }] of Object.entries(level3.sequence)) {
    const was = then.project[then.video[video].video.project];
    const growth = frames.filter(({ blake3 }) => blake3 === null).length * HASH_BYTES;
    for (const project of [found.project[was.id], found.projects.items.find(({ id }) => id === was.id)]) {
      if (project.used_bytes === was.used_bytes + growth) project.used_bytes = was.used_bytes;
    }
  }
}

/** Returns a pool token of the release with the address of `node`. A token ends with the address and its length. */
export function poolTokenFor(node, token) {
  const encode = (address) => Buffer.from([address.length, ...Buffer.from(address)]).toString("hex");
  const recorded = encode("127.0.0.1:7443");
  assert.ok(token.endsWith(recorded));
  return token.replace(recorded, encode(node.quic));
}

async function checkPoolTokens(node, notes, admin) {
  const work = (token) => [
    "work",
    "--join",
    poolTokenFor(node, token),
    "--scratch",
    node.folder,
    "--sandbox",
    "best-effort",
  ];
  const { stderr } = await failsWith(5, run(node.program, work(notes.revoked_pool_token)));
  assert.match(stderr, /revoked/);
  const worker = start(node.program, work(notes.pool_token));
  const hasJoined = async () => {
    assert.ok(isRunning(worker), "the pool token is accepted");
    return (await admin.json("/api/v1/pools/night/workers")).items.length > 0;
  };
  await until("the worker has joined", hasJoined, 60, 200);
  await killNow(worker);
}

/** Uses the upload links and pool tokens, restores a comment and a string-out, and renders on demand. */
export async function checkLevel3(node, notes, headers) {
  const upload = (link) => fetch(`${node.url}${link}/uploads`, uploadRequest("late.mp4", 1000));
  assert.equal((await upload(notes.upload_links.open)).status, 201, "the open upload link");
  assert.equal((await upload(notes.upload_links.disabled)).status, 404, "the disabled upload link");

  const admin = new Reader(node.url, headers);
  const { trashed_comment: comment, trashed_stringout: stringout } = notes;
  await send(node, headers, "POST", `trash/comments/${comment}/restore`);
  assert.equal((await admin.json(`/api/v1/markers/${comment}`)).comments.length, 1, "the comment has its reply");
  await send(node, headers, "POST", `trash/stringouts/${stringout}/restore`);
  const { deleted_at, items } = await admin.json(`/api/v1/stringouts/${stringout}`);
  assert.deepEqual([deleted_at, items.length], [null, 1], "the string-out has its item");

  const { hls_url } = await admin.json(`/api/v1/videos/${notes.lazy}`);
  const { prefix } = await (await send(node, headers, "POST", `videos/${notes.lazy}/grant`)).json();
  const segment = await admin.bytes(hls_url.replace("/hls/", prefix).replace("master.m3u8", "180p/part-000001.m4s"));
  assert.ok(segment.includes?.("mdat"), `a segment renders on demand: ${segment.code}`);

  await checkPoolTokens(node, notes, admin);
}

/** Reads the name and the file paths of a cluster's camera card, if it has one. */
async function onlyCard(reader) {
  const [card] = (await reader.json("/api/v1/cards")).items;
  if (!card) return undefined;
  const { recordings, others } = await reader.json(`/api/v1/cards/${card.id}`);
  const files = [...recordings.flatMap(({ parts }) => parts), ...others];
  return { name: card.name, files: files.map(({ path }) => path) };
}

/** Starts the cluster in `work`/pending on free ports. The uploads that its learner accepted offline must sync. */
export async function checkPending(program, work, { token, videos, card, proxies = {} }, needsMigration) {
  const folder = join(work, "pending");
  const [voter, learner] = [await TestNode.in(folder, program, "a"), await TestNode.in(folder, program, "b")];
  const config = (await readFile(voter.config, "utf8"))
    .replaceAll("/HERE", work)
    .replace("127.0.0.1:8080", voter.http)
    .replace("127.0.0.1:7443", voter.quic)
    .replace("127.0.0.1:8081", learner.http)
    .replace("127.0.0.1:7444", learner.quic);
  await writeFile(voter.config, config);
  if (needsMigration) await checkWaitsFor(learner, [voter.name]);
  else learner.launch();
  await Promise.all([voter.start(), learner.ready()]);

  const reader = new Reader(voter.url, bearer(token));
  await holds("the offline uploads", { videos, card, proxies }, async () => {
    return {
      card: await onlyCard(reader),
      proxies: await mapEntries(proxies, async (video) => {
        const proxy = (await reader.json(`/api/v1/videos/${video}/proxies`)).items?.[0];
        return proxy && reader.hash(`/api/v1/proxies/${proxy.id}/download`);
      }),
      videos: await mapEntries(videos, async (id) => ({
        filename: (await reader.json(`/api/v1/videos/${id}`)).filename,
        sha256: await reader.hash(`/api/v1/videos/${id}/original`),
      })),
    };
  });
  await Promise.all([voter, learner].map(({ child }) => killNow(child)));
}
