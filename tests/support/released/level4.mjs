// Checks the features of format level 4 in the data of a release, and imports its archives into a new cluster.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { sha256 } from "../files.mjs";
import { bearer, send } from "./fixture.mjs";
import { readInbox } from "./level3.mjs";
import { holds, mapEntries, Reader } from "./reader.mjs";
import { readValues } from "./values.mjs";

/** The fields of a video that are the same after an import from an archive. */
const IMPORTED_FIELDS = [
  "filename",
  "project",
  "status",
  "kind",
  "size_bytes",
  "blake3",
  "duration_frames",
  "frame_rate",
  "start_timecode",
  "first_frame_number",
  "grade",
  "audio_tracks",
];

const get = (reader, path) => reader.json(`/api/v1/${path}`);
const original = (reader, video) => reader.hash(`/api/v1/videos/${video}/original`);

/** Returns the text of a response, or its error code. */
async function text(reader, path) {
  const bytes = await reader.bytes(`/api/v1/${path}`);
  return bytes.code ?? bytes.toString();
}

async function post(reader, path, body) {
  const response = await send(reader, reader.headers, "POST", path, body);
  const content = await response.text();
  assert.ok(response.ok, `POST ${path}: ${content}`);
  return content && JSON.parse(content);
}

const transcriptExports = (reader, path, then) =>
  mapEntries(then, (format) => text(reader, `${path}/transcript-export?format=${format}`));

async function transcripts(reader, video, then) {
  const path = `videos/${video}`;
  return {
    list: (await get(reader, `${path}/transcripts`)).items,
    text: await mapEntries(then.text, (id) => get(reader, `${path}/transcripts/${id}`)),
    files: await mapEntries(then.files, (id) => original(reader, id)),
    subtitles: await get(reader, `${path}/subtitles`),
    exports: await transcriptExports(reader, path, then.exports),
    clips: await mapEntries(then.clips, (id, was) => transcriptExports(reader, `clips/${id}`, was)),
  };
}

/** Reads the tree below a card's folder `parent`, with the files in each folder's ZIP download. */
async function cardFolders(reader, card, then, parent = "") {
  const query = (folder) => new URLSearchParams({ folder });
  const { items } = await get(reader, `cards/${card}/folders?${query(parent)}`);
  const read = async (folder, at) => ({
    ...folder,
    files: await reader.zip(`/api/v1/cards/${card}/archive?${query(folder.path)}`, then[at]?.files ?? {}),
    folders: await cardFolders(reader, card, then[at]?.folders ?? [], folder.path),
  });
  return Promise.all(items.map(read));
}

async function reviewLink(url, { link, guest_cookie }, then) {
  const guest = new Reader(url, { cookie: guest_cookie });
  return {
    ...(await guest.review(link, then)),
    subtitles: await mapEntries(then.subtitles, (id) => guest.json(`${link}/videos/${id}/subtitles`)),
  };
}

async function search(reader, query) {
  const { items } = await get(reader, `videos?limit=200&${query}`);
  return items.map(({ id, filename, spoken_matches = null }) => ({ id, filename, spoken_matches }));
}

async function storageReport(reader) {
  const { archives, projects } = await get(reader, "storage");
  return { archives, projects: Object.fromEntries(projects.map(({ id, used }) => [id, used])) };
}

const archivedFiles = (work, then) =>
  mapEntries(then, (path) => readFile(join(work, "archives", path)).then(sha256, String));

/** Reads the key `level4` of a snapshot. A part without a function below is named after its route. */
export function readLevel4(admin, editor, { level4: notes, sequence }, work, then) {
  const { card, project, stringout } = notes;
  const parts = {
    "archived files": (was) => archivedFiles(work, was),
    archives: () => get(admin, "originals/archives"),
    ca: () => get(admin, "cluster/ca"),
    documents: (was) => mapEntries(was, (id) => original(admin, id)),
    folders: (was) => cardFolders(admin, card, was),
    found: (was) => mapEntries(was, (query) => search(admin, query)),
    grades: (was) => mapEntries(was, (id) => text(admin, `videos/${id}/grade/export?format=cc`)),
    guest: (was) => reviewLink(admin.url, notes, was),
    inbox: (was) => readInbox(editor, "/api/v1/inbox?approvals=true", was),
    "replaced-frames": () => admin.hash(`/api/v1/videos/${sequence.video}/replaced-frames`),
    "source-folders": (was) =>
      mapEntries(was, async (id, then) => {
        // At format level 5, a watch folder records the source of its earlier imports.
        const folders = await get(admin, `videos/${id}/source-folders`);
        return folders.filter((folder) => folder !== `${work}/watched` || then.includes(folder));
      }),
    status: () => post(admin, "originals/status", { selection: { project } }),
    storage: () => storageReport(admin),
    stringout: async (was) => ({
      exports: await transcriptExports(admin, `stringouts/${stringout}`, was.exports),
      subtitles: await get(admin, `stringouts/${stringout}/subtitles`),
    }),
    transcripts: (was) => mapEntries(was, (id, one) => transcripts(admin, id, one)),
  };
  return mapEntries(then, (part, was) => (part in parts ? parts[part](was) : get(admin, part)));
}

const archivedHashes = ({ archived }) =>
  Object.fromEntries(Object.values(archived).map((file) => [file.video, file.sha256]));

/** Restores a subclip, a reply and two files from the trash, and originals from both archives. */
export async function checkLevel4(node, { level4: notes }, headers) {
  const admin = new Reader(node.url, headers);

  await post(admin, `trash/clips/${notes.trashed_clip}/restore`);
  assert.equal((await get(admin, `clips/${notes.trashed_clip}`)).name, "Deleted subclip");

  await post(admin, `trash/comments/${notes.trashed_reply}/restore`);
  const replies = (await get(admin, `videos/${notes.talk}/markers`)).items.flatMap(({ comments }) => comments);
  assert.ok(replies.map(({ id }) => id).includes(notes.trashed_reply), "the reply is restored");

  await post(admin, `videos/${notes.removed_subtitles}/restore`);
  const { cues } = await get(admin, `videos/${notes.talk}/transcripts/${notes.removed_subtitles}`);
  assert.ok(cues?.length > 0, "the removed subtitles are restored");

  await post(admin, `videos/${notes.archived["Old budget.csv"].video}/restore`);
  const hashes = archivedHashes(notes);
  await post(admin, "originals/restore", { selection: { videos: Object.keys(hashes) }, max_cold_bytes: 1e6 });
  await holds("the restored originals", hashes, () => mapEntries(hashes, (id) => original(admin, id)));
}

/** Selects the parts of a snapshot that an import of its archives brings back. */
function archivedPart({ admin, level4 }, notes) {
  const videos = admin.videos.filter(({ archive }) => archive?.copies.length > 0);
  const byVideo = (value) => Object.fromEntries(videos.map((video) => [video.id, value(video)]));
  const subtitles = videos.flatMap(({ id }) => {
    const { list = [], files } = level4.transcripts[id] ?? {};
    return list.filter(({ filename }) => filename).map((file) => [file.id, files[file.id]]);
  });
  // From format level 5, an uploaded image sequence lists its source folder, but an import doesn't list it again.
  const sourceFolders = ({ id, kind }) => {
    const recorded = level4["source-folders"][id];
    return kind === "sequence" ? (found) => found.length === 0 || isDeepStrictEqual(found, recorded) : recorded;
  };
  return {
    videos: byVideo((video) => Object.fromEntries(IMPORTED_FIELDS.map((field) => [field, video[field]]))),
    projects: Object.fromEntries(videos.map(({ project }) => [project, { name: admin.project[project].name }])),
    originals: {
      ...byVideo(({ id }) => admin.video[id].original ?? level4.documents[id]),
      ...Object.fromEntries(subtitles),
      // The snapshot has no hashes of the cold original and of the one in the trash.
      ...archivedHashes(notes),
    },
    level4: {
      "archived files": level4["archived files"],
      "source-folders": byVideo(sourceFolders),
      folders: level4.folders,
    },
  };
}

/** Like `archivedPart`, for the snapshots from 0.4.0 on. */
function archivedValues({ archived, videos }) {
  const isImported = ([key]) => ["id", "original", "frames", ...IMPORTED_FIELDS].includes(key);
  const inArchives = videos.filter((video) => video["archive.copies.archive"]?.length > 0);
  return { archived, videos: inArchives.map((video) => Object.fromEntries(Object.entries(video).filter(isImported))) };
}

/** Imports the archives in `work` into the new cluster of `node`, and compares its library with `snapshot`. */
export async function checkImport(node, work, notes, snapshot) {
  // A first start refuses archives that belong to a cluster.
  node.command(["cluster", "init", "--config", node.config, "--node", node.name]);
  await node.start();
  await node.formatLevel();
  // A cluster without users would put everything into one project.
  node.command(["users", "add", "ana", "--admin"]);
  const reader = new Reader(node.url, bearer(node.command(["tokens", "create", "--api", "--name=test"])));

  for (const name of ["nas", "tape"]) node.command(["originals", "import", name, "--yes"]);

  if (notes.level6) {
    await holds("the imported archives", archivedValues(snapshot), (then) => readValues({ admin: reader, work }, then));
    return node.remove();
  }
  await holds("the imported archives", archivedPart(snapshot, notes.level4), async (then) => ({
    videos: await mapEntries(then.videos, (id) => get(reader, `videos/${id}`)),
    projects: await mapEntries(then.projects, (id) => get(reader, `projects/${id}`)),
    originals: await mapEntries(then.originals, (id, was) =>
      typeof was === "string" ? original(reader, id) : reader.zip(`/api/v1/videos/${id}/original`, was),
    ),
    level4: await readLevel4(reader, reader, notes, work, then.level4),
  }));
  await node.remove();
}
