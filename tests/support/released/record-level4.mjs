// Requests for record-log-users.mjs that exercise the rules of format level 4. Some are refused on purpose.

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { until } from "../wait.mjs";

const FUTURE = "2040-01-01T00:00:00Z";
const GRADE = { slope: [1.2, 1, 0.8], offset: [0, 0.01, 0], power: [1, 1, 1.1], saturation: 0.9 };

async function upload({ node, work, notes }, name, content, project = "Documentary") {
  await writeFile(join(work, name), content);
  node.command(["upload", join(work, name), "--project", project], notes.tokens["before people"]);
}

async function transcripts(fixture) {
  const { notes, ana, eve, video } = fixture;
  const { talk, subtitles, removed_subtitles, project } = notes.level4;
  const at = `videos/${talk}/transcripts`;
  const correct = (cue) => eve("PATCH", `${at}/${subtitles}`, { cues: [{ start_ms: 1100, end_ms: 1900, ...cue }] });
  await correct({ text: "at sunrise", speaker: "Ana" });
  await correct({ text: "at noon", expected_text: "at daybreak" });
  await correct({ revert: true });
  await ana("POST", `videos/${removed_subtitles}/restore`);
  await eve("PUT", `videos/${video("nets.mp4")}/transcripts/${removed_subtitles}`, { language: "it" });
  await eve("DELETE", `${at}/speech`);
  await ana("DELETE", `projects/${project}/speech-rule`);

  // One replaces a corrected transcript, one is new, and one has no video.
  for (const name of ["talk.en.srt", "two tracks.fr.srt", "unmatched.srt"]) {
    await upload(fixture, name, `1\n00:00:00,100 --> 00:00:00,900\nFrom ${name}\n`);
  }
}

async function metadata({ notes, ana, eve, video }) {
  const [talk, tracks, document] = [notes.level4.talk, video("two tracks.mov"), video("Release form.html")];
  await eve("PUT", `videos/${tracks}/grade`, GRADE);
  await eve("PUT", `videos/${document}/grade`, GRADE);
  await eve("DELETE", `videos/${talk}/grade`);
  await eve("PUT", `videos/${tracks}/audio`, { default: [{ track: 0 }], solo: [] });
  await eve("PATCH", `videos/${tracks}`, { first_frame_number: 101 });
  await eve("POST", `videos/${tracks}/source-folders`, { folder: "/shows/ep02" });
  await eve("PATCH", "fields", { videos: [talk, tracks, document], fields: { episode: "ep02", lens: null } });

  const [lut] = await ana("GET", "luts");
  await ana("PATCH", `luts/${lut.blake3}`, { name: "Renamed again" });
}

/** Changes an approved string-out, also as an editor who can't change what guests see. */
async function review({ notes, ana, eve, guest, video }) {
  const { link, stringout, project } = notes.level4;
  const addStill = () => eve("POST", `stringouts/${stringout}/items`, { items: [{ video: video("chart.png") }] });
  await addStill();
  await guest("PUT", `${link}/videos/${stringout}/verdict`, { decision: "needs_changes", name: "Gus" });
  await ana("PATCH", `projects/${project}`, { editors_share: false });
  await addStill();
}

async function archives(fixture) {
  const { notes, list, ana, video } = fixture;
  const { card, project, copied_project } = notes.level4;
  const transfer = async (action, selection, options) => {
    await ana("POST", `originals/${action}`, { selection, ...options });
    const isDone = async () => !(await ana("POST", "originals/status", { selection })).is_working;
    await until(`originals/${action} is done`, isDone, 120, 200);
  };
  await transfer("restore", { card });
  await transfer("restore", { videos: [video("on tape.mp4")] }, { max_cold_bytes: 1e6 });
  await transfer("archive", { videos: [video("came back.mp4")] }, { archive: "tape" });
  await transfer("archive", { videos: [video("gulls.wav")] }, { archive: "nas", keep_local: true });
  await transfer("cancel", { project });
  await upload(fixture, "also by policy.txt", "A document", "Second copy");

  const [disabled, , unused] = await list("storage/policies");
  await ana("PUT", `storage/policies/${disabled.id}`, { ...disabled.settings, archive: "tape" });
  await ana("POST", "storage/policies", disabled.settings);
  await ana("DELETE", `storage/policies/${unused.id}`);
  await ana("DELETE", `projects/${copied_project}`);
}

/** Moves, deletes and locks videos that have transcripts, archived copies and items in the trash. */
async function trashAndMoves({ notes, ana, video }) {
  const { talk, trashed_clip, trashed_reply, archived, card, project, copied_project } = notes.level4;
  await ana("POST", `trash/clips/${trashed_clip}/restore`);
  await ana("POST", `trash/comments/${trashed_reply}/restore`);
  await ana("DELETE", `clips/${trashed_clip}`);
  await ana("DELETE", `videos/${talk}`);
  await ana("POST", `videos/${talk}/restore`);
  await ana("POST", `projects/${copied_project}/videos`, { videos: [talk, video("T07_Tr1.WAV")] });
  await ana("POST", `projects/${project}/videos`, { videos: [talk] });
  await ana("DELETE", `trash/${archived["Old budget.csv"].video}`);
  await ana("DELETE", `videos/${video("on tape.mp4")}?permanently=true`);
  await ana("DELETE", `cards/${card}`);

  // Last, because a lock can't be removed.
  await ana("PATCH", `projects/${project}`, { locked_until: FUTURE });
  await ana("DELETE", `trash/clips/${trashed_clip}`);
  await ana("DELETE", `videos/${talk}?permanently=true`);
}

/** `fixture` is that of `requestLevel3`. */
export async function requestLevel4(fixture) {
  await transcripts(fixture);
  await metadata(fixture);
  await review(fixture);
  await archives(fixture);
  await trashAndMoves(fixture);
}
