// Checks the data of a release that has users, projects and review links: at its own format level, at the newest, and
// restored from its backup.

import assert from "node:assert/strict";
import { cp, mkdir, readFile, readdir, rm } from "node:fs/promises";
import { basename, join } from "node:path";
import { sha256 } from "../files.mjs";
import { run } from "../process.mjs";
import { bearer, nodeOver, send, signIn } from "./fixture.mjs";
import { Reader, holds, mapEntries } from "./reader.mjs";
import { finishUploads } from "./uploads.mjs";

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
async function everything(node, notes, work, [admin, viewer, manager], then) {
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
    const guest = new Reader(node.url, { cookie: notes.link.guest_cookie });
    found.guest = {
      review: await guest.json(`${notes.link.path}/review`),
      files: await mapEntries(then.guest.files, (path) => guest.hash(path)),
      hls: await mapEntries(then.guest.hls, (_, playlists) => guest.playlists(playlists)),
    };
  }
  return found;
}

async function compare(what, node, notes, work, snapshot) {
  const readers = [];
  for (const user of ["ana", "vic", "max"]) readers.push(new Reader(node.url, await signIn(node, notes, user)));
  const { admin, viewer, history, delivered, guest } = snapshot;
  withoutRawProbes(admin.video);
  await holds(what, { admin, viewer, history, delivered, guest }, (then) =>
    everything(node, notes, work, readers, then),
  );
}

/** Valid passwords and API tokens are accepted, and the others are not. */
async function checkCredentials(node, notes) {
  for (const name of Object.keys(notes.passwords)) await signIn(node, notes, name.split("@")[0]);
  for (const [name, password] of Object.entries(notes.shut_out)) {
    assert.equal((await send(node, {}, "POST", "session", { name, password })).status, 401, name);
  }
  for (const [name, token] of Object.entries(notes.tokens)) {
    assert.equal((await send(node, bearer(token), "GET", "videos")).status, name === "revoked" ? 401 : 200, name);
  }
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
async function checkHidden(node, notes, hidden) {
  const { deleted, closed, sealed } = hidden.video;
  withoutRawProbes(hidden.video);
  const [ana, max] = [await signIn(node, notes, "ana"), await signIn(node, notes, "max")];
  await send(node, ana, "POST", `videos/${deleted.video.id}/restore`);
  await send(node, ana, "PATCH", `projects/${closed.video.project}`, { is_closed: false });
  await send(node, max, "PATCH", `projects/${sealed.video.project}`, { is_sealed: false });
  const admin = new Reader(node.url, ana);
  await holds("the hidden videos", hidden, async (then) => ({
    rules: await admin.json("/api/v1/rules"),
    video: await mapEntries(then.video, (_, was) => admin.video(was.video.id, was)),
  }));
}

export async function checkWithUsers(program, release, work, json) {
  const say = (text) => console.log(`released: ${basename(release)}: ${text}`);
  const [notes, snapshot] = [await json("notes.json"), await json("snapshot.json")];
  // The node below delivers more files, which the backup does not know.
  const fresh = join(work, "fresh");
  await cp(join(work, "delivered"), fresh, { recursive: true });

  const node = await nodeOver(program, release, work, join(work, "data"));
  await node.start();
  const check = async (when) => {
    await compare(`the data folder ${when}`, node, notes, work, snapshot);
    await checkCredentials(node, notes);
    say(`the responses, files and credentials are unchanged ${when}`);
  };
  await check("at its own format level");
  assert.equal(JSON.parse(node.command(["cluster", "raise", "--json"])).next, null);
  await check("at the newest format level");
  await node.stop();
  await node.start();
  await check("after a restart");
  // Last, because opening a review link adds a visit to it.
  await checkLinksAndSessions(node, notes);

  await checkHidden(node, notes, await json("hidden.json"));
  say("videos come back from the trash and from closed and sealed projects");
  const name = "ana@studio.example";
  const signedIn = await send(node, {}, "POST", "session", {
    name,
    password: notes.passwords[name],
    token_name: "test",
  });
  await finishUploads(node, notes, join(work, "files"), (await signedIn.json()).token);
  say("unfinished uploads over tus and QUIC resume");
  await node.remove();

  const empty = join(work, "empty");
  await mkdir(empty);
  for (const part of ["blobs", "origin"]) await cp(join(work, "data", part), join(empty, part), { recursive: true });
  for (const file of await readdir(join(work, "watched"))) await rm(join(work, "watched", file), { recursive: true });
  await rm(join(work, "delivered"), { recursive: true });
  await cp(fresh, join(work, "delivered"), { recursive: true });
  await rm(join(work, "delivered", ".reelmesh", "cluster"));
  const second = await nodeOver(program, release, work, empty);
  await run(second.program, ["restore", join(work, "catalogue.backup"), "--config", second.config]);
  await second.start();
  await compare("the backup", second, notes, work, await json("restored.json"));
  await checkCredentials(second, notes);
  say("the backup is restored completely");
  await second.remove();
}
