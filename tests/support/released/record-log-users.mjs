// Records the Raft log of the last release. The log of its data folder is extended with requests whose rules are likely
// to change: moves, locks, sealed projects, the trash, cards and comments. The requests in record-level3.mjs and its
// successors come first.
//
//     node tests/support/released/record-log-users.mjs PROGRAM FOLDER
//
// Reads FOLDER/data.tar.xz, and writes FOLDER/log.tar.xz with `raft/`, `snap/` and `backup`.

import assert from "node:assert/strict";
import { cp, readdir, readFile, stat } from "node:fs/promises";
import { join, resolve } from "node:path";
import { readArguments } from "../arguments.mjs";
import { run } from "../process.mjs";
import { until } from "../wait.mjs";
import { bearer, nodeOver, send, signIn, unpack } from "./fixture.mjs";
import { requestLevel3 } from "./record-level3.mjs";
import { requestLevel4 } from "./record-level4.mjs";
import { requestLevel5, retireArchive } from "./record-level5.mjs";
import { requestLevel6 } from "./record-level6.mjs";
import { indexOfBackup } from "../upgrade/catalogues.mjs";
import { lastEntry } from "../upgrade/journal.mjs";

const [, program, folder] = readArguments("record-log-users.mjs PROGRAM FOLDER");
const { work, json } = await unpack(folder);
const notes = await json("notes.json");
const { hidden } = notes.level6;
// The replay starts at the newest snapshot that it finds, so it gets only the oldest one.
const byIndex = (a, b) => a.localeCompare(b, "en", { numeric: true });
const [oldest] = (await readdir(join(work, "data", "snap"))).sort(byIndex);
await cp(join(work, "data", "snap", oldest), join(work, "snap", oldest));
const node = await nodeOver(program, folder, work);
await node.start();

/** Returns a function that sends requests with `headers`. Refusals are printed, since the log should have some too. */
const as = (headers) => async (method, path, body) => {
  const answer = await send(node, headers, method, path, body);
  const text = await answer.text();
  if (!answer.ok) console.log(`refused: ${method} ${path}: ${answer.status} ${text}`);
  return text && JSON.parse(text);
};
const user = async (name) => as(await signIn(node, notes, name));
const [ana, max, eve] = [await user("ana"), await user("max"), await user("eve")];
const [guest, token] = [as({ cookie: notes.link.guest_cookie }), as(bearer(notes.tokens["coast editor"]))];
const list = async (path) => (await ana("GET", path)).items;
const [videos, projects, users] = [await list("videos?limit=200"), await list("projects"), await list("people")];
const [cards, groups] = [await list("cards"), await list("groups")];
const video = (name) => videos.find(({ filename }) => filename === name).id;
const project = (name) => projects.find((each) => each.name === name).id;
const person = (name) => users.find((each) => each.name === `${name}@studio.example`).id;
const [library, coast, sealed] = [project("Library"), project("Coast"), hidden.sealed.project];
const [older, newer] = [video("cut_v1.mov"), video("cut_v2.mov")];

const fixture = { node, work, notes, list, as, ana, max, eve, guest, video, project };
await requestLevel6(fixture);
await requestLevel5(fixture);
await requestLevel4(fixture);
await requestLevel3(fixture);

// Comments of guests and API tokens, and large drawings.
const note = await guest("POST", `${notes.link.path}/videos/${newer}/notes`, {
  in_frame: 1,
  name: "Gus",
  text: "Dark",
});
await eve("POST", `markers/${note.id}/comments`, { text: "Internal reply" });
await guest("DELETE", `${notes.link.path}/notes/${note.id}`);
await max("PATCH", `markers/${notes.link.guest_note}`, { text: "Rewritten by the team" });
const own = await token("POST", `videos/${newer}/markers`, { in_frame: 2, text: "By a token" });
await token("PATCH", `markers/${own.id}`, { text: "Edited by the token" });
await token("DELETE", `markers/${own.id}`);
const points = Array.from({ length: 1000 }, (_, at) => [at, at]);
for (let frame = 0; frame < 10; frame += 1) {
  const { id } = await eve("POST", `videos/${older}/markers`, { in_frame: frame, text: "Drawn" });
  for (let count = 0; count < 8; count += 1) await eve("POST", `markers/${id}/strokes`, { shape: "pen", points });
}

// Moves of a stacked video that is in a bin and a review link, and of a locked one.
const bin = await ana("POST", "bins", { name: "Selects for the move", project: coast });
await ana("POST", "labels", { videos: [older, newer], add_bins: [bin.id] });
await ana("POST", `projects/${library}/videos`, { videos: [newer] });
await ana("POST", `projects/${coast}/videos`, { videos: [newer] });
await ana("DELETE", `videos/${video("12A-003.wav")}`);
await ana("POST", `projects/${library}/videos`, { videos: [video("C0007.mov")] });
await ana("DELETE", `videos/${video("C0007.mov")}`);
await ana("DELETE", `trash/${video("C0007.mov")}`);

// The trash, and a card in a locked project.
await ana("DELETE", `videos/${video("interview.mov")}`);
await ana("POST", `videos/${video("interview.mov")}/restore`);
await ana("POST", `videos/${hidden.deleted.id}/restore`);
await ana("PATCH", `projects/${library}`, { locked_until: "2040-01-01T00:00:00Z" });
const laterCards = [notes.level4.card, ...Object.values(notes.level5.cards)];
await ana("DELETE", `cards/${cards.find(({ id }) => !laterCards.includes(id)).id}`);

// Closed and sealed projects, and settings for all projects.
await ana("POST", "rules", { name: "For all", filter: { tags: "unused" }, preset: "dailies" });
await max("PATCH", `projects/${sealed}`, { is_closed: true });
await ana("PATCH", `projects/${sealed}`, { is_closed: false, is_sealed: false });
await ana("PATCH", `projects/${project("Archive")}`, { is_closed: false });
await ana("DELETE", `projects/${(await ana("POST", "projects", { name: "Empty" })).id}`);
await ana("PUT", "presets/unused", { codec: "prores_proxy" });

// Users who have comments and review links leave.
await ana("PATCH", `people/${person("rita")}`, { is_disabled: true });
await ana("DELETE", `people/${person("eve")}`);
await ana("DELETE", `groups/${groups[0].id}`);

await retireArchive(fixture);

const journal = join(node.data, "raft", "journal");
const backup = join(node.folder, "backup");
await until("no job is running", async () => (await ana("GET", "jobs?state=running")).items.length === 0, 120);
node.command(["backup", backup]);
await node.kill();
const index = await lastEntry(journal);
assert.equal(indexOfBackup(await readFile(backup)), index, "the backup is at the log's last entry");

const packed = resolve(folder, "log.tar.xz");
const parts = ["-C", node.data, "raft", "-C", work, "snap", "-C", node.folder, "backup"];
await run("tar", ["--owner=0", "--group=0", "--sort=name", "-cJf", packed, ...parts]);
console.log(`released-log-users: ${index} entries, ${(await stat(packed)).size} bytes`);
await node.remove();
