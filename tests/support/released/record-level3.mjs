// Requests for record-log-users.mjs that exercise the rules of format level 3. Some are refused on purpose.

import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { uploadRequest } from "../api.mjs";
import { killNow, run, start } from "../process.mjs";
import { until } from "../wait.mjs";
import { poolTokenFor } from "./level3.mjs";

const FUTURE = "2040-01-01T00:00:00Z";

const subclipOf = async (list, video) => (await list("clips")).find(({ clip }) => clip.video_id === video).clip.id;

async function fields({ max, eve, video }) {
  const [pier, stream, locked] = [video("pier.mov"), video("stream.ts"), video("C0007.mov")];
  await eve("PATCH", `videos/${pier}/fields`, { shot: "sh040", scene: "12" });
  await eve("PATCH", `videos/${pier}/fields`, { scene: null });
  for (const batch of ["a", "b"]) {
    const many = Array.from({ length: 20 }, (_, at) => [`${batch}${at}`, "value"]);
    await eve("PATCH", `videos/${stream}/fields`, Object.fromEntries(many));
  }
  await eve("PATCH", `videos/${stream}`, { description: "From the camera", rating: 2 });
  await eve("POST", "ratings", { videos: [pier, stream, locked], rating: 5 });
  await max("PATCH", "inbox", { read_until: new Date().toISOString() });
}

async function sequences({ node, work, notes, ana, max, video, project }) {
  const { video: id, file } = notes.sequence;
  const shots = project("Shots");
  await max("PUT", `projects/${shots}/sequence-settings`, { frame_rate: { num: 30, den: 1 }, colour_space: "acescg" });
  await max("PUT", `videos/${video("sh010_v002.####.exr")}/sequence`, { view: { kind: "srgb" } });
  await max("PUT", `videos/${video("pier.mov")}/sequence`, { colour_space: "srgb" });

  // The missing frame arrives.
  await run("tar", ["-cf", join(work, "frames.tar"), "-C", join(work, "files"), file]);
  const frames = await readFile(join(work, "frames.tar"));
  const request = uploadRequest("frames.tar", frames.length, frames);
  request.headers["upload-metadata"] += `,sequence ${btoa(id)}`;
  request.headers.authorization = `Bearer ${notes.tokens["before people"]}`;
  console.log(`a missing frame: ${(await fetch(`${node.url}/api/v1/uploads`, request)).status}`);

  const empty = { project: shots, folder: "renders", pattern: "sh050.####.exr", expected: { first: 1, last: 4 } };
  await max("POST", "sequences", { ...empty, fields: { shot: "sh050" } });
  await max("POST", "sequences", { ...empty, expected: { first: 1, last: 8 } });
  await ana("POST", `projects/${shots}/videos`, { videos: [video("sh020.####.dpx")] });
  await ana("DELETE", `videos/${video("sh030.####.png")}`);
  await ana("DELETE", `trash/${video("sh030.####.png")}`);
}

/** Returns a string-out that has a subclip, and a video that follows its newest version. */
async function stringouts({ list, max, eve, video, project }) {
  const [gif, spanned] = [video("animation.gif"), video("GX010042.MP4")];
  const items = [
    { clip: await subclipOf(list, video("pier.mov")) },
    { video: gif, follow_newest: true },
    { video: spanned, in_frame: 5, out_frame: 45 },
    { video: video("by link.mp4") },
  ];
  const { id } = await eve("POST", "stringouts", { name: "Assembly", project: project("Shots"), items });
  const at = `stringouts/${id}`;
  await eve("POST", `${at}/items`, { items: [{ video: video("stream.ts") }], before: 2 });
  await eve("POST", `${at}/items`, { items: [{ video: video("still.jpg") }] });
  await eve("POST", `${at}/items`, { items: [{ video: video("C0007.mov") }] });
  await eve("POST", `${at}/items/move`, { items: [4, 3], before: 1 });
  await eve("POST", `${at}/items/move`, { items: [99] });
  await eve("PATCH", `${at}/items/3`, { in_frame: 10, name: "Trimmed" });
  await eve("PATCH", `${at}/items/3`, { out_frame: 5000 });
  await eve("POST", `${at}/items/remove`, { items: [5] });
  await eve("PATCH", at, { name: "Assembly 2", frame_rate: { num: 24, den: 1 } });
  await max("POST", `videos/${gif}/versions`, { video: video("still.jpg") });
  await max("DELETE", `videos/${video("still.jpg")}/versions`);
  await eve("POST", `${at}/render`);
  return id;
}

async function reviewLinks({ notes, list, max, eve, guest, video }, stringout) {
  const clip = await subclipOf(list, video("pier.mov"));
  const options = { restrict_subclips: true, watermark: true, download_mp4: true, welcome: "Hello", ends_at: FUTURE };
  const link = await max("POST", "shares", { title: "Options", items: [{ clip }], ...options });
  await max("PATCH", `shares/${link.id}`, { download: ["original"] });
  await max("PATCH", `shares/${link.id}`, { stringouts: [stringout], watermark: false });
  await max("PATCH", `shares/${link.id}`, { items: [{ video: video("C0007.mov") }] });
  await eve("PATCH", `shares/${link.id}`, { restrict_subclips: false, comments: false, passphrase: "open sesame" });
  await eve("POST", "shares", { title: "Assembly", stringouts: [stringout] });

  for (const path of Object.values(notes.restricted_links)) {
    const at = `${path}/videos/${(await guest("GET", `${path}/review`)).videos[0].id}`;
    const comment = await guest("POST", `${at}/notes`, { in_frame: 3, name: "Gus", text: "Shorter" });
    await guest("POST", `${at}/notes`, { in_frame: 5000, name: "Gus", text: "After the end" });
    await guest("PUT", `${at}/verdict`, { decision: "needs_changes", name: "Gus" });
    await guest("PUT", `${at}/progress`, { permille: 500 });
    await guest("DELETE", `${path}/notes/${comment.id}`);
  }
}

async function uploadLinks({ node, notes, ana, max, eve, project }) {
  const upload = async (url, length) => {
    const answer = await fetch(new URL(`${url}/uploads`, node.url), uploadRequest("drone.mp4", length));
    console.log(`${length} bytes through an upload link: ${answer.status}`);
  };
  const settings = { title: "Small", project: project("Shots"), expires_at: FUTURE, limit_bytes: 10_000 };
  const link = await max("POST", "upload-links", settings);
  for (const length of [6000, 6000]) await upload(link.url, length);
  await max("PATCH", `upload-links/${link.id}`, { limit_bytes: 1000, message: "Full" });
  await max("PATCH", `upload-links/${link.id}`, { is_disabled: true });
  await max("DELETE", `upload-links/${link.id}`);
  await eve("POST", "upload-links", { ...settings, title: "Of a user who leaves" });
  await ana("PATCH", `projects/${project("Shots")}`, { quota_bytes: 1000 });
  await upload(notes.upload_links.open, 6000);
  await ana("PATCH", `projects/${project("Shots")}`, { quota_bytes: 1e12 });
}

async function pools({ node, notes, list, ana, project }) {
  const token = ["--join", poolTokenFor(node, notes.pool_token)];
  const worker = start(node.program, ["work", ...token, "--scratch", node.folder, "--sandbox", "best-effort"]);
  await until("the worker has joined", async () => (await ana("GET", "pools/night/workers")).items.length > 0, 60);
  node.command(["tokens", "create", "--pool", "evening", "--max-workers", "2", "--project", "Lyon", "--expires", "1h"]);
  await ana("PATCH", `projects/${project("Lyon")}`, { pools: ["evening"] });
  await ana("PATCH", `projects/${project("Lyon")}`, { pools: ["unknown"] });
  await ana("PATCH", `projects/${project("Lyon")}`, { original_sites: ["here"] });
  await ana("PATCH", "pools/night", { max_workers: 1, projects: [project("Coast")] });
  await ana("DELETE", `pools/night/tokens/${(await list("pools")).find(({ name }) => name === "night").tokens[0].id}`);
  await ana("DELETE", "pools/evening");
  await killNow(worker);
}

/** Moves, locks and deletes videos that string-outs, review links and bins refer to. */
async function trashAndMoves({ notes, ana, max, video, project }, stringout) {
  const [shots, library] = [project("Shots"), project("Library")];
  const [spanned, byLink] = [video("GX010042.MP4"), video("by link.mp4")];
  await ana("POST", `projects/${notes.moved.project}/videos`, { videos: [notes.moved.video] });
  await ana("POST", `projects/${library}/videos`, { videos: [spanned, video("sh010_v002.####.exr")] });
  await ana("POST", `projects/${shots}/videos`, { videos: [spanned] });
  await ana("POST", `projects/${project("Lyon")}/videos`, { videos: [video("Selects.mp4")] });
  await max("POST", `trash/comments/${notes.trashed_comment}/restore`);
  await max("DELETE", `markers/${notes.trashed_comment}`);
  await max("DELETE", `videos/${byLink}`);
  await max("DELETE", `stringouts/${stringout}`);
  await max("POST", `stringouts/${stringout}/items/remove`, { items: [1] });
  await ana("DELETE", `trash/${byLink}`);
  await ana("DELETE", `trash/comments/${notes.trashed_comment}`);
  await ana("DELETE", `trash/stringouts/${notes.trashed_stringout}`);
  await max("POST", `trash/stringouts/${stringout}/restore`);
  await max("DELETE", `videos/${video("pier.mov")}`);
  await max("POST", `videos/${video("pier.mov")}/restore`);
  await max("DELETE", `videos/${spanned}`);
  await ana("DELETE", `trash/${notes.held.video}`);
  await ana("DELETE", `trash/${notes.held.video}?held=true`);
  await ana("DELETE", `videos/${video("lost original.mp4")}`);
  await ana("DELETE", `trash/${video("lost original.mp4")}`);

  // Last, because a lock can't be removed.
  await max("DELETE", `stringouts/${stringout}`);
  await ana("PATCH", `projects/${shots}`, { locked_until: FUTURE });
  await ana("DELETE", `trash/${spanned}`);
  await ana("DELETE", `trash/stringouts/${stringout}`);
  await ana("DELETE", `videos/${video("stream.ts")}`);
  await ana("PUT", `videos/${notes.sequence.video}/sequence`, { frame_rate: { num: 25, den: 1 } });
  await ana("POST", `projects/${library}/videos`, { videos: [video("pier.mov")] });
  await ana("PATCH", `projects/${shots}`, { locked_until: "2039-01-01T00:00:00Z" });
  await ana("DELETE", `projects/${shots}`);
}

/** `fixture` has the node, the files of the release, a request function for each user, and lookups of IDs by name. */
export async function requestLevel3(fixture) {
  await fields(fixture);
  await sequences(fixture);
  const stringout = await stringouts(fixture);
  await reviewLinks(fixture, stringout);
  await uploadLinks(fixture);
  await pools(fixture);
  await fixture.ana("POST", `videos/${fixture.notes.lazy}/render`, {});
  await fixture.ana("PATCH", "branding", { studio: "Southlight Post", logo: null });
  await trashAndMoves(fixture, stringout);
}
