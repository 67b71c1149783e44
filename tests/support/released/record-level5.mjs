// Requests for record-log-users.mjs that exercise the rules of format level 5. Some are refused on purpose.

import { cp, mkdir, readFile, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { uploadRequest } from "../api.mjs";
import { freeBox } from "../files.mjs";
import { run } from "../process.mjs";
import { until } from "../wait.mjs";
import { local, totpCode } from "./level5.mjs";

const FUTURE = "2040-01-01T00:00:00Z";

const cue = (text) => `1\n00:00:00,100 --> 00:00:00,400\n${text}\n`;

/** Returns a small video whose bytes depend on `label`. */
const videoFile = async ({ work }, label) =>
  Buffer.concat([await readFile(join(work, "files/later.mp4")), freeBox(Buffer.from(label))]);

async function write({ work }, files) {
  for (const [name, content] of Object.entries(files)) {
    await mkdir(dirname(join(work, "files", name)), { recursive: true });
    await writeFile(join(work, "files", name), content);
  }
}

/** Uploads from the folder `files` into the project Travel. */
function upload({ node, work, notes }, ...words) {
  const options = ["--wait", "--project", "Travel", "--server", node.url, "--api-token", notes.tokens["before people"]];
  return run(node.program, ["upload", ...words, ...options], { cwd: join(work, "files") });
}

const idOf = async ({ ana }, name) =>
  (await ana("GET", "videos?limit=200")).items.find(({ filename }) => filename === name).id;

async function folderAt({ notes, ana }, path) {
  const { items } = await ana("GET", `projects/${notes.level5.project}/folders?recursive=true`);
  return items.find((folder) => folder.path === path).id;
}

/** Completes a card's manifest, and uploads duplicates, sidecar files and shots. */
async function ingest(fixture) {
  const { node, work, notes, ana } = fixture;
  await upload(fixture, "E005");
  await upload(fixture, "Norway");
  await upload(fixture, "Norway/Day 1/fjord.mp4", "--into", "Duplicates", "--field", "take=2");

  const grade = await readFile(join(work, "files/Norway/Day 1/fjord.cc"), "utf8");
  await write(fixture, {
    "Iceland/Day 1/geyser.mp4": await videoFile(fixture, "first day"),
    "Iceland/Day 1/geyser.en.hi.srt": cue("[steam hisses]"),
    "Iceland/Day 1/geyser.cc": grade.replace("fjord", "geyser"),
    "Iceland/Day 2/geyser.mp4": await videoFile(fixture, "second day"),
    "Iceland/Day 2/geyser.srt": cue("The second day"),
    "Iceland/Day 2/EMPTY.BIM": "",
    "Loose/glacier.mp4": await videoFile(fixture, "glacier"),
    "Loose/glacier.de.srt": cue("Der Gletscher"),
    "Loose/unused.ggml": "Not a speech model",
  });
  await cp(join(work, "files/Norway/sh050"), join(work, "files/Iceland/sh050"), { recursive: true });
  await mkdir(join(work, "files/Iceland/Day 3"));
  await upload(fixture, "Iceland", "--detect", "all", "--into", "Footage/North");
  for (const name of ["glacier.de.srt", "glacier.mp4", "unused.ggml"]) await upload(fixture, `Loose/${name}`);

  // A file of an uploaded folder changes, and a manifest lists a file that never arrives.
  await write(fixture, { "Iceland/Day 2/geyser.srt": cue("Corrected") });
  await upload(fixture, "Iceland", "--detect", "all", "--into", "Footage/North");
  const listing = { name: "F006", files: [{ path: "DCIM/100MEDIA/F0060001.MP4", size_bytes: 5000 }] };
  await ana("POST", "ingest/prepare", { listing, options: { detect: "all" }, project: notes.level5.project });

  // A guest's sidecar files and videos aren't paired with those of members.
  const settings = { title: "Guests", project: notes.level5.project, expires_at: FUTURE, limit_bytes: 1e6 };
  const link = await ana("POST", "upload-links", settings);
  const files = { "glacier.fr.srt": cue("Le glacier"), "lagoon.mp4": await videoFile(fixture, "lagoon") };
  for (const [name, content] of Object.entries(files)) {
    const request = uploadRequest(name, content.length, content);
    const answer = await fetch(new URL(`${link.url}/uploads`, node.url), request);
    console.log(`${name} through an upload link: ${answer.status}`);
  }
  await write(fixture, { "Loose/lagoon.srt": cue("The lagoon") });
  await upload(fixture, "Loose/lagoon.srt");

  await local(node, "found", "import");
}

async function folders(fixture) {
  const { notes, ana, max, eve, video, project } = fixture;
  const { project: travel, fjord, in_deleted_folder } = notes.level5;
  const at = `projects/${travel}/folders`;
  const folder = async (path) => `${at}/${await folderAt(fixture, path)}`;

  await eve("POST", at, { path: "Edit/Reel 1/Picks" });
  await eve("POST", at, { path: "edit/REEL 1" });
  await eve("POST", at, { path: "Deep/".repeat(40).slice(0, -1) });
  await eve("PATCH", await folder("Edit"), { name: "Selects" });
  await eve("PATCH", await folder("Edit"), { parent: await folderAt(fixture, "Edit/Reel 1") });
  await eve("PATCH", `${at}/${travel}`, { name: "Top" });
  await eve("PATCH", await folder("Edit/Reel 1"), { name: "Reel A", parent: await folderAt(fixture, "Selects") });
  await eve("POST", `${await folder("Selects/Reel A/Picks")}/videos`, { videos: [fjord, video("reindeer.mp4")] });
  await eve("POST", `${await folder("Edit")}/videos`, { videos: [video("D0040001.MP4")] });
  await eve("POST", `${await folder("Edit")}/videos`, { videos: [video("pier.mov")] });
  await max("PATCH", await folder("Selects/D004"), { name: "Camera D" });
  await max("POST", `videos/${in_deleted_folder}/restore`);

  // Subtitle files and grades move with their video.
  await ana("POST", `projects/${project("Lyon")}/videos`, { videos: [fjord, await idOf(fixture, "glacier.mp4")] });
  await ana("POST", `projects/${travel}/videos`, { videos: [fjord], into: await folderAt(fixture, "Edit") });
  await max("DELETE", await folder("Footage/North/Iceland/Day 1"));
  await max("DELETE", await folder("Selects/Interviews"));
}

async function metadata({ notes, ana, eve }) {
  const { fjord } = notes.level5;
  const labelled = { fields: { weather: "Fog" }, labels: { weather: "Weather on set" } };
  await eve("PATCH", "fields", { videos: [fjord], ...labelled });
  for (const shot of ["sh999", "sh060"]) {
    const groups = [{ videos: [fjord], fields: { shot: "sh070" }, expected: { shot } }];
    await eve("PATCH", "fields", { videos: [], fields: {}, groups });
  }

  const at = `videos/${notes.level4.talk}/transcripts`;
  await eve("PUT", `${at}/track-1/language`, { language: "nb" });
  await eve("PUT", `${at}/speech/language`, { language: null });
  await ana("PATCH", "pools/night", { speech_demand: false });
}

/** Edits a shared string-out that has a comment, also as an editor who can't change what guests see. */
async function review({ notes, ana, eve, guest, video }) {
  const { project, talk, subtitles } = notes.level4;
  const items = [{ video: video("two tracks.mov") }, { video: talk }];
  const { id } = await eve("POST", "stringouts", { name: "Tracks", project, items });
  const at = `stringouts/${id}`;
  await eve("PATCH", `${at}/items/1`, { audio_track: "2" });
  await eve("PATCH", `${at}/items/1`, { audio_track: "9" });
  await eve("POST", `${at}/render`);

  const link = await ana("POST", "shares", { title: "Tracks", stringouts: [id] });
  const shared = `${new URL(link.url, "http://node").pathname}/videos`;
  await guest("POST", `${shared}/${id}/notes`, { in_frame: 1, name: "Gus", text: "About to be cut" });
  await guest("PUT", `${shared}/${id}/verdict`, { decision: "approved", name: "Gus" });
  await guest("PUT", `${shared}/${talk}/verdict`, { decision: "approved", name: "Gus" });
  await eve("PATCH", `${at}/items/1`, { in_frame: 5 });

  await ana("PATCH", `projects/${project}`, { editors_share: false });
  await eve("PUT", `videos/${talk}/transcripts/${subtitles}/language`, { language: "sv" });
  await eve("PATCH", `videos/${talk}`, { filename: "renamed.mov" });
  await ana("PATCH", `projects/${project}`, { editors_share: true });
  await ana("POST", `videos/${video("reindeer.mp4")}/render`, {});
}

async function secondFactors({ node, notes, list, ana, as }) {
  const { name, password, secret, recovery_codes, used_recovery_code } = notes.level5.totp;
  const signIn = (body) => as({})("POST", "session", { name, password, token_name: "test", ...body });
  const code = await totpCode(node, secret);
  const tom = as({ authorization: `Bearer ${(await signIn({ code })).token}` });
  await signIn({ code });
  await signIn({ code: used_recovery_code });
  await signIn({ code: recovery_codes[0] });
  const renewed = await tom("POST", "me/totp/recovery-codes", { password, code: recovery_codes[1] });
  await tom("POST", "me/totp/remove", { password, code: renewed.recovery_codes[0] });

  const { secret: totp_secret } = await as({})("POST", "session/totp", { name });
  await signIn({ totp_secret, code: await totpCode(node, totp_secret, 1) });
  await ana("DELETE", `people/${(await list("people")).find((user) => user.name === name).id}/totp`);
  node.command(["users", "recover", "ana@studio.example"]);
}

/** Deletes files during the hold and after it, and refuses to delete locked ones. */
async function deletions(fixture) {
  const { node, notes, ana, video } = fixture;
  const { project, cards } = notes.level5;
  const isArchived = async () => !(await ana("POST", "originals/status", { selection: { project } })).is_working;
  const archive = async (selection, options) => {
    await ana("POST", "originals/archive", { selection, ...options });
    await until("the originals are archived", isArchived, 120, 200);
  };

  await ana("DELETE", `videos/${await idOf(fixture, "after the snapshot.mp4")}?permanently=true`);
  await ana("POST", "deletions/purge", { archive: "nas" });
  await ana("POST", "deletions/resume", { keep_files: false });
  await ana("POST", "deletions/purge", { archive: "nas" });

  await archive({ card: cards.E005 }, { archive: "nas" });
  await archive({ videos: [video("reindeer.mp4")] }, { archive: "nas", keep_local: true });
  await ana("PATCH", `projects/${project}/folders/${await folderAt(fixture, "Footage/E005")}`, { name: "Camera E" });
  await ana("DELETE", `videos/${video("reindeer.mp4")}?permanently=true`);
  node.command(["originals", "verify", "--archive", "nas"]);
  await ana("POST", "originals/take-over", { archive: "nas" });
  await ana("POST", "deletions/resume", { confirm_time: true });

  // Last, because a lock can't be removed.
  await ana("PATCH", `projects/${project}`, { locked_until: FUTURE });
  await ana("DELETE", `projects/${project}/folders/${await folderAt(fixture, "Norway")}`);
  await ana("DELETE", `trash/${video("sh050.####.png")}`);
  await ana("POST", `projects/${fixture.project("Lyon")}/videos`, { videos: [notes.level5.fjord] });
  await ana("DELETE", `videos/${notes.level5.fjord}?permanently=true`);
}

/** `fixture` is that of `requestLevel4`, with `as`, which makes a request function. */
export async function requestLevel5(fixture) {
  await ingest(fixture);
  await folders(fixture);
  await metadata(fixture);
  await review(fixture);
  await secondFactors(fixture);
  await deletions(fixture);
}

/** Drains and removes an archive. The other requests need both archives, so these come last. */
export async function retireArchive({ ana }) {
  await ana("POST", "originals/archives/remove", { archive: "nas" });
  for (const { id, settings } of (await ana("GET", "storage/policies")).items) {
    if (settings.archive === "nas") await ana("DELETE", `storage/policies/${id}`);
  }
  await ana("POST", "originals/archives/remove", { archive: "nas" });

  const drain = () => ana("POST", "originals/archives/drain", { archive: "nas", to: "tape" });
  const isIdle = ({ queued, copying }) => queued.files + copying.files === 0;
  await until("the archive is drained", async () => isIdle(await drain()), 120, 1000);
  await ana("POST", "originals/archives/remove", { archive: "nas" });
}
