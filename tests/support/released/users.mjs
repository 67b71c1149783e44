// Checks the data of a release that has users, projects and review links: at the previous format level, at the newest,
// and restored from its backup.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { sha256 } from "../files.mjs";
import { run } from "../process.mjs";
import { until } from "../wait.mjs";
import { RELEASES } from "./baseline.mjs";
import { afterDowntime, afterRestore } from "./deadlines.mjs";
import { bearer, nodeOver, onlyArchives, restoredNode, send, signIn, withoutCatalogue } from "./fixture.mjs";
import { checkLevel3, checkPending, readLevel3, undoExpectedChanges } from "./level3.mjs";
import { checkImport, checkLevel4, readLevel4 } from "./level4.mjs";
import { checkAccess, checkEncryptedBackup, checkLevel5, readLevel5 } from "./level5.mjs";
import { checkKilled, checkPulls, finishRenders } from "./level6.mjs";
import { checkSavedBackup, killDuringMigration } from "./migration.mjs";
import { checkMetrics } from "./names.mjs";
import { Reader, holds, mapEntries } from "./reader.mjs";
import { finishUploads } from "./uploads.mjs";
import { readValues, readVideo } from "./values.mjs";

/** Removes the demuxer's raw output from the videos of a snapshot: it may change. */
const withoutRawProbes = (videos) => {
  for (const video of Object.values(videos)) delete video["probe/raw"];
};

/**
 * Reads the entries of the audit log that `then` has. Their wording may change, their seals never. Unlike f5b1a520, a
 * node shows a sealed project's entries only to its managers, and hides the names of removed users.
 */
async function auditLog([admin, manager], then) {
  const entries = new Map();
  for (const reader of [admin, manager]) {
    for (let cursor = ""; cursor !== null;) {
      const page = await reader.json(`/api/v1/trail?limit=200${cursor && `&cursor=${cursor}`}`);
      for (const entry of page.items) entries.set(entry.number, entry);
      cursor = page.next_cursor;
    }
  }
  const users = (await admin.json("/api/v1/people")).items.map(({ name }) => name);
  return then.map(({ number, text, action, subject }) => {
    const entry = { ...entries.get(number), text };
    if (!action.startsWith("person.") || users.includes(subject)) return entry;
    assert.equal(entry.subject, "a removed user");
    return { ...entry, subject };
  });
}

/** Reads what the administrator, the viewer and the guest see, and the delivered files. */
async function everything(node, notes, work, [admin, viewer, manager, editor], then) {
  const found = {
    admin: await admin.everything(then.admin),
    viewer: await viewer.everything(then.viewer),
    history: await auditLog([admin, manager], then.history),
    delivered: await mapEntries(then.delivered, (path) => readFile(join(work, "delivered", path)).then(sha256, String)),
  };
  // f5b1a520 wrongly hides the rules for all projects beside a closed project; `checkHidden` compares all rules.
  const rules = found.admin.rules.items.filter(({ id }) => then.admin.rules.items.some((rule) => rule.id === id));
  Object.assign(found.admin.rules, { items: rules, total: rules.length });
  if (then.guest) {
    found.guest = await new Reader(node.url, { cookie: notes.link.guest_cookie }).review(notes.link.path, then.guest);
  }
  if (then.level3) {
    found.level3 = await readLevel3(admin, editor, notes, then.level3);
    undoExpectedChanges(found.admin, then, notes);
    // String-outs are rendered again after a restore. `restored.json` has no such jobs, and the new bytes can differ.
    const isStringout = ({ kind }) => kind === "stringout";
    if (!then.admin.jobs.some(isStringout)) {
      found.admin.jobs = found.admin.jobs.filter((job) => !isStringout(job));
      for (const [id, one] of Object.entries(found.level3.stringout)) {
        if (typeof one.file === "string") one.file = then.level3.stringout[id].file;
      }
    }
  }
  if (then.level4) found.level4 = await readLevel4(admin, editor, notes, work, then.level4);
  if (then.level5) found.level5 = await readLevel5(node, admin, notes, work, then.level5);
  return found;
}

/** Existing links now give only the frames of a subclip, so its guest gets a new render and can't approve it. */
function withRestrictedSubclips(recorded) {
  const snapshot = JSON.parse(JSON.stringify(recorded, (key, value) => key === "restrict_subclips" || value));
  delete snapshot.guests?.["to a subclip"];
  const timeline = snapshot.level3?.guest?.subclip?.review.videos?.[0]?.timeline;
  if (timeline?.can_approve) timeline.can_approve = false;
  return snapshot;
}

/** Checks the credentials, and compares the node with `recorded`. Returns the request headers of each user. */
async function compare(what, node, notes, work, recorded) {
  const snapshot = withRestrictedSubclips(recorded);
  const sessions = await checkCredentials(node, notes);
  const readers = ["ana", "vic", "max", "eve"].map((user) => new Reader(node.url, sessions[user]));
  if (notes.level6) {
    await holds(what, snapshot, (then) => readValues({ admin: readers[0], manager: readers[2], notes, work }, then));
    return sessions;
  }

  const { admin, viewer, history, delivered, guest, level3, level4, level5 } = snapshot;
  withoutRawProbes(admin.video);
  // This is much cheaper to poll than the whole snapshot.
  const isDone = ({ state }) => state !== "waiting" && state !== "running";
  await until("all jobs are done", async () => (await readers[0].json("/api/v1/jobs")).items.every(isDone), 120, 200);
  await holds(what, { admin, viewer, history, delivered, guest, level3, level4, level5 }, (then) =>
    everything(node, notes, work, readers, then),
  );
  return sessions;
}

/** Valid passwords and API tokens are accepted, and the others are not. Returns the request headers of each user. */
async function checkCredentials(node, notes) {
  const sessions = {};
  for (const name of Object.keys(notes.passwords)) {
    const [user] = name.split("@");
    sessions[user] = await signIn(node, notes, user);
  }
  for (const [name, password] of Object.entries(notes.shut_out)) {
    assert.equal((await send(node, {}, "POST", "session", { name, password })).status, 401, name);
  }
  for (const [name, token] of Object.entries(notes.tokens)) {
    assert.equal((await send(node, bearer(token), "GET", "videos")).status, name === "revoked" ? 401 : 200, name);
  }
  return sessions;
}

/** Review links work unless they were revoked, and so do credentials that have not expired. */
async function checkLinksAndSessions(node, notes) {
  const works = async (path, headers) => (await send(node, headers, "GET", path)).ok;
  assert.ok(await works(`${notes.link.to_bin}/review`), "the review link to a bin");
  assert.ok(!(await works(`${notes.link.ended}/review`)), "the revoked review link");
  for (const name of ["invitation", "session", "personal_token", "previous_token"]) {
    const { valid_until, path = "videos", cookie, token } = notes[name];
    const headers = { ...(cookie && { cookie }), ...(token && bearer(token)) };
    assert.equal(await works(path, headers), Date.parse(valid_until) > Date.now(), name);
  }
}

/** Brings back the videos in the trash, in the closed project and in the sealed project. */
async function checkHidden(node, { ana, max }, hidden) {
  const { deleted, closed, sealed } = await mapEntries(hidden.video ?? hidden, (_, was) => was.video ?? was);
  await send(node, ana, "POST", `videos/${deleted.id}/restore`);
  await send(node, ana, "PATCH", `projects/${closed.project}`, { is_closed: false });
  await send(node, max, "PATCH", `projects/${sealed.project}`, { is_sealed: false });

  const admin = new Reader(node.url, ana);
  const readVideos = (then) => mapEntries(then, (_, was) => readVideo(admin, was));
  if (!hidden.video) return holds("the hidden videos", hidden, readVideos);

  withoutRawProbes(hidden.video);
  await holds("the hidden videos", hidden, async (then) => ({
    rules: await admin.json("/api/v1/rules"),
    video: await mapEntries(then.video, (_, was) => admin.video(was.video.id, was)),
  }));
}

async function checkDataFolder(node, release, work, json, say, { isShort, isFolderOnly }) {
  const [notes, snapshot] = [await json("notes.json"), afterDowntime(await json("snapshot.json"))];
  const check = async (when) => {
    const sessions = await compare(`the data folder ${when}`, node, notes, work, snapshot);
    say(`the responses, files and credentials are unchanged ${when}`);
    return sessions;
  };
  if (notes.level6 && !isFolderOnly) {
    await checkPulls(node, notes);
    say("the pulled files are unchanged");
  }
  if (!isShort) await killDuringMigration(node);
  await node.start();
  if (!isShort && !notes.level6) await checkSavedBackup(node, join(work, "catalogue.backup"));
  const ana = isShort ? await signIn(node, notes, "ana") : (await check("after kills during the upgrade")).ana;
  // Directly after a release, its data is already at the newest format level.
  if ((await new Reader(node.url, ana).json("/api/v1/cluster/level")).next !== null) {
    const { stdout } = await run(node.program, ["cluster", "finalise", "--json", "--server", node.url]);
    assert.equal(JSON.parse(stdout).next, null);
    if (!isShort) await check("at the newest format level");
  }
  await node.stop();
  await node.start();
  const sessions = await check("after a restart");
  if (notes.level6) {
    await finishRenders(node, notes, sessions.ana);
    say("the unfinished renders finish");
  }
  // Some metrics appear only after the comparison's requests.
  if (basename(release) === RELEASES[0]) await checkMetrics(new Reader(node.url, sessions.ana));
  // Last, because opening a review link adds a visit to it.
  await checkLinksAndSessions(node, notes);

  await checkHidden(node, sessions, await json("hidden.json"));
  say("videos come back from the trash and from closed and sealed projects");
  if (isFolderOnly) return node.remove();

  const name = "ana@studio.example";
  const signedIn = await send(node, {}, "POST", "session", {
    name,
    password: notes.passwords[name],
    token_name: "test",
  });
  await finishUploads(node, notes, join(work, "files"), (await signedIn.json()).token);
  say("unfinished uploads over tus and QUIC resume");
  if (notes.upload_links) {
    await checkLevel3(node, notes, sessions.ana);
    say("upload links, pool tokens, the trash and rendering on demand work");
  }
  if (notes.level4) {
    await checkLevel4(node, notes, sessions.ana);
    say("subclips, replies and subtitles come back from the trash, and originals from the archives");
  }
  if (notes.level5) {
    await checkAccess(node, notes, sessions.ana);
    await checkLevel5(node, notes, sessions.ana);
    say("the second factor, the hold on deletions, a deleted folder and an unknown original are intact");
  }
  await node.remove();
}

async function checkBackup(node, work, json, say) {
  const notes = await json("notes.json");
  const restored = afterRestore(await json("restored.json"));
  if (restored.level5) {
    // The newest entries are the recorded restore and the sign-ins after it, which the backup doesn't have.
    restored.history.splice(0, restored.history.findIndex(({ action }) => action === "backup.restore") + 1);
  }
  const { ana } = await compare("the backup", node, notes, work, restored);
  if (notes.level5) await checkAccess(node, notes, ana);
  say("the backup is restored completely");
  await node.remove();
}

/**
 * With `size.isShort`, the data folder is compared only after the restart, and the archives aren't imported.
 * With `size.isFolderOnly`, only the contents of the data folder are checked.
 */
export async function checkWithUsers(program, release, work, json, size) {
  const say = (text) => console.log(`released: ${basename(release)}: ${text}`);
  const dataFolder = async () =>
    checkDataFolder(await nodeOver(program, release, work), release, work, json, say, size);
  if (size.isFolderOnly) return dataFolder();

  const notes = await json("notes.json");
  const { pending, level4, level5 } = notes;
  const lost = await withoutCatalogue(work);
  if (level4 && !size.isShort) {
    const archives = await onlyArchives(work);
    await checkImport(await nodeOver(program, release, archives), archives, notes, await json("snapshot.json"));
    say("a new cluster imports the archives");
  }
  await dataFolder();
  await checkBackup(await restoredNode(program, release, lost), lost, json, say);
  if (level5) {
    const node = await nodeOver(program, release, await onlyArchives(work));
    await checkEncryptedBackup(node, join(work, "recovery.key"), notes);
    say("the recovery key decrypts the backup in the archive");
  }
  if (notes.level6) {
    await checkKilled(program, release);
    say("the killed node has every acknowledged change");
  }
  if (!pending) return;
  await checkPending(program, work, pending, !notes.level6);
  say("offline uploads sync");
}
