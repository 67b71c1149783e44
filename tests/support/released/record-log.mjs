// Records the Raft log of a released program for a test that applies it again: a scripted workload with as many
// kinds of commands as possible, and a backup of the catalogue at the log's last entry.
//
//     node tests/support/released/record-log.mjs PROGRAM CLIP FOLDER
//
// Writes FOLDER/log.tar.xz with `raft/` and `backup`. The clip should be short and small: its analysis is in the log.

import assert from "node:assert/strict";
import { copyFile, mkdir, readFile, readdir, rm, stat, writeFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { uploadRequest } from "../api.mjs";
import { readArguments } from "../arguments.mjs";
import { freeBox } from "../files.mjs";
import { TestCluster } from "../node.mjs";
import { run } from "../process.mjs";
import { until } from "../wait.mjs";
import { indexOfBackup } from "../upgrade/catalogues.mjs";
import { lastEntry } from "../upgrade/journal.mjs";

const [, program, clip, folder] = readArguments("record-log.mjs PROGRAM CLIP FOLDER");
const settings = `
[limits]
disk_reserve = "64MiB"
[ingest]
copies = 2
[render]
ladder = [{ height = 90, video_kbps = 60 }]
sandbox = "best-effort"
hardware = "never"`;
const cluster = await TestCluster.create(program, ["north-1", "south-1"], settings, 'retired_grace = "60s"');
const [node, guest] = cluster.nodes;
guest.section += '\nrole = "learner"';
await cluster.form();

/** Sends a request to the first node and returns the JSON of the response, if there is any. */
const ask = async (method, path, body) => {
  const headers = body && { "content-type": "application/json" };
  const answer = await fetch(`${node.url}/api/v1/${path}`, { method, headers, body: body && JSON.stringify(body) });
  const text = await answer.text();
  assert.ok(answer.ok, `${method} ${path}: ${answer.status} ${text}`);
  return text && JSON.parse(text);
};
const command = (...words) => run(cluster.program, [...words, "--to", node.url]);

/** Uploads the clip as a new file and returns its video once it has `status`. */
const upload = async (name, status = "ready", bytes) => {
  const file = join(cluster.folder, name);
  await writeFile(file, bytes ?? Buffer.concat([await readFile(clip), freeBox(Buffer.from(name))]));
  await command("upload", file);
  const find = async () => (await ask("GET", "videos")).items.find((video) => video.filename === name);
  return until(
    `${name} is ${status}`,
    async () => {
      const video = await find();
      return video?.status === status && video;
    },
    300,
    20,
  );
};
const jobs = async (video) => (await ask("GET", `jobs?limit=200&video=${video.id}`)).items;
const jobIn = (video, ...states) =>
  until(`a job is ${states}`, async () => (await jobs(video)).find(({ state }) => states.includes(state)), 60);

// Uploads: whole, by tus, deleted before the end, no video at all, and files that the cluster has already.
const interview = await upload("interview.mp4");
const second = await upload("second.mp4");
const bytes = Buffer.concat([await readFile(clip), freeBox(Buffer.from("tus"))]);
for (const [name, body] of [["tus.mp4", bytes], ["never ends.mp4"], ["given up.mp4"]]) {
  const answer = await fetch(`${node.url}/api/v1/uploads`, uploadRequest(name, bytes.length, body));
  assert.equal(answer.status, 201);
  if (name !== "given up.mp4") continue;
  const gone = { method: "DELETE", headers: { "tus-resumable": "1.0.0" } };
  assert.ok((await fetch(new URL(answer.headers.get("location"), node.url), gone)).ok);
}
// One begins at the second node and ends at the first.
const headers = { "tus-resumable": "1.0.0", "content-type": "application/offset+octet-stream" };
const begun = await fetch(
  `${guest.url}/api/v1/uploads`,
  uploadRequest("moved.mp4", bytes.length + 8, bytes.subarray(0, 100_000)),
);
const at = node.url + new URL(begun.headers.get("location"), guest.url).pathname;
const offset = (await fetch(at, { method: "HEAD", headers })).headers.get("upload-offset");
const rest = Buffer.concat([bytes, freeBox(Buffer.alloc(0))]).subarray(Number(offset));
const ended = await fetch(at, { method: "PATCH", headers: { ...headers, "upload-offset": offset }, body: rest });
assert.equal(ended.status, 204, await ended.text());
const broken = await upload("no film.mp4", "failed", Buffer.from("not a video"));
await ask("POST", `jobs/${(await jobIn(broken, "failed")).id}/retry`);
await copyFile(join(cluster.folder, "interview.mp4"), join(cluster.folder, "again.mp4"));
await command("upload", join(cluster.folder, "again.mp4"));
const card = join(cluster.folder, "A001");
await mkdir(join(card, "CLIP"), { recursive: true });
await writeFile(join(card, "CLIP", "C0001.MP4"), Buffer.concat([await readFile(clip), freeBox(Buffer.from("card"))]));
await writeFile(join(card, "CLIP", "C0001M01.XML"), "<xml/>");
await command("upload", card);
const { items: cards } = await ask("GET", "cards");
await ask("POST", "cards", { key: "0".repeat(32), name: "B002", path: "a/b.mp4", video: second.id }).catch(() => {});
await ask("DELETE", `cards/${cards[0].id}`);

// A viewer waits for the end of a video that is being rendered.
const watched = await upload("watched.mp4", "rendering");
await ask("POST", `videos/${watched.id}/want`, { frame: watched.duration_frames - 1 });

// Names, tags and bins.
await ask("PATCH", `videos/${interview.id}`, { filename: "interview, day 1.mp4" });
const bin = await ask("POST", "bins", { name: "Rushes" });
const other = await ask("POST", "bins", { name: "Old" });
await ask("PATCH", `bins/${bin.id}`, { name: "Dailies" });
await ask("POST", "labels", {
  videos: [interview.id, second.id],
  add_tags: ["harbour", "night"],
  add_bins: [bin.id, other.id],
});
await ask("POST", "labels", { videos: [second.id], remove_tags: ["night"], remove_bins: [bin.id] });
await ask("DELETE", `bins/${other.id}`);

// Markers and comments.
const marker = await ask("POST", `videos/${interview.id}/markers`, {
  in_frame: 10,
  out_frame: 20,
  text: "too dark",
  author: "Ann",
  colour: "red",
});
const spare = await ask("POST", `videos/${interview.id}/markers`, { in_frame: 30, text: "cut here" });
await ask("PATCH", `markers/${marker.id}`, { resolved: true, by: "Bob", colour: "green" });
const reply = async (text) =>
  (await ask("POST", `markers/${marker.id}/comments`, { text, author: "Bob" })).comments.at(-1).id;
await reply("done");
await ask("PATCH", `comments/${await reply("fixd")}`, { text: "fixed" });
await ask("DELETE", `comments/${await reply("wrong marker")}`);
await ask("DELETE", `markers/${spare.id}`);

// Subclips.
const cut = (name, from, to, more) =>
  ask("POST", `videos/${interview.id}/clips`, { name, in_frame: from, out_frame: to, ...more });
const [first, last, gone] = [
  await cut("first", 0, 25),
  await cut("last", 50, 75, { mode: "encode" }),
  await cut("gone", 5, 9),
];
await ask("PATCH", `clips/${first.id}`, { name: "opening", in_frame: 5 });
await ask("PUT", `videos/${interview.id}/clip-order`, { clips: [last.id, gone.id, first.id] });
await ask("DELETE", `clips/${gone.id}`);
for (const { id } of [first, last]) await ask("POST", `clips/${id}/render`);

// Presets, LUTs and edit proxies.
const cube = "LUT_3D_SIZE 2\n0 0 0\n1 0 0\n0 1 0\n1 1 0\n0 0 1\n1 0 1\n0 1 1\n1 1 1\n";
const lut = async (name, text) => {
  const answer = await fetch(`${node.url}/api/v1/luts?name=${name}`, { method: "POST", body: text });
  assert.ok(answer.ok, `a LUT: ${answer.status}`);
  return answer.json();
};
const look = await lut("look", cube);
await ask("DELETE", `luts/${(await lut("other", `# other\n${cube.replace("1 1 1", "0.9 1 1")}`)).blake3}`);
await ask("PUT", "presets/offline", { codec: "h264_intra", lines: 90, lut: look.blake3, burn_in: { timecode: true } });
await ask("PUT", "presets/unused", { codec: "prores_proxy" });
await ask("DELETE", "presets/unused");
const proxy = await ask("POST", `videos/${interview.id}/proxies`, { preset: "offline" });
await until("the proxy is made", async () => (await ask("GET", `proxies/${proxy.id}`)).status === "ready", 300);
await ask("DELETE", `proxies/${(await ask("POST", `videos/${second.id}/proxies`, { preset: "offline" })).id}`);

// Jobs: a higher priority, and one that is cancelled.
await ask("POST", `videos/${second.id}/proxies`, { preset: "offline" });
const job = await jobIn(second, "waiting", "running");
await ask("POST", `jobs/${job.id}/priority`, { priority: "high" });
await ask("POST", `jobs/${job.id}/cancel`);

// API tokens, join tokens, signing keys.
const { token } = await ask("POST", "api-tokens", { name: "edit bay" });
await ask("PATCH", "api-tokens/edit%20bay", { quota_bytes: 1 << 30 });
const charged = uploadRequest("charged.mp4", 1000);
charged.headers.authorization = `Bearer ${token}`;
assert.equal((await fetch(`${node.url}/api/v1/uploads`, charged)).status, 201);
await command("token", "create", "--api", "--name", "old");
await ask("DELETE", "api-tokens/old");
await command("token", "create");
await command("delivery", "rotate");

// The second node has joined, has copies of originals and leaves.
await ask("POST", `nodes/${guest.name}/drain`, { draining: true });
await ask("POST", `nodes/${guest.name}/drain`, { draining: false });
// It stops while it works, and gives the job back.
const proxies = [];
for (const { id } of [interview, second])
  proxies.push(await ask("POST", `videos/${id}/proxies`, { preset: "prores-proxy" }));
const isAtWork = async () => (await ask("GET", "jobs?state=running")).items.some((job) => job.node === guest.name);
await until(`${guest.name} works`, isAtWork, 30, 10);
await guest.stop();
for (const { id } of proxies) await ask("DELETE", `proxies/${id}`);
await ask("DELETE", `nodes/${guest.name}`);
await ask("DELETE", `videos/${second.id}`);

// The files of what was deleted are removed after a minute, which is a command of its own.
const journal = join(node.data, "raft", "journal");
let [newest, since] = [0, 0];
const isQuiet = async () => {
  const now = await lastEntry(journal);
  if (now !== newest) [newest, since] = [now, Date.now()];
  return Date.now() - since > 65_000;
};
await until("the node comes to rest", isQuiet, 600, 1000);
const backup = join(cluster.folder, "backup");
await command("backup", backup);
await node.stop();
assert.deepEqual(await readdir(join(node.data, "snap")), [], "no snapshot was written");
const index = await lastEntry(journal);
assert.equal(indexOfBackup(await readFile(backup)), index, "the backup is at the log's last entry");

const packed = resolve(folder, "log.tar.xz");
await rm(packed, { force: true });
const parts = ["-C", node.data, "raft", "-C", cluster.folder, "backup"];
await run("tar", ["--owner=0", "--group=0", "--sort=name", "-cJf", packed, ...parts], {
  env: { ...process.env, XZ_OPT: "-9e" },
});
console.log(`released-log: ${index} entries, ${(await stat(packed)).size} bytes`);
await cluster.remove();
