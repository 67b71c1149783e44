// Reads a node in the structure of the snapshots from 0.4.0 on, which have the values that users entered and the
// hashes of files instead of whole responses.

import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { unzipSync } from "../../../web/node_modules/fflate/esm/index.mjs";
import { sha256 } from "../files.mjs";
import { mapEntries, Reader } from "./reader.mjs";

/** The routes of the snapshot's keys that are plain lists. */
const LISTS = {
  "API tokens": "api-tokens",
  bins: "bins",
  "comments in the trash": "trash/comments",
  groups: "groups",
  pools: "pools",
  projects: "projects",
  "proxy rules": "rules",
  "review links": "shares",
  "saved searches": "searches",
  "storage policies": "storage/policies",
  "string-outs in the trash": "stringouts?trashed=true",
  "subclips in the trash": "trash/clips",
  "unattached subtitle files": "subtitle-files",
  "upload links": "upload-links",
  users: "people",
  "videos in the trash": "trash",
  webhooks: "webhooks",
};

const ZIP_SIGNATURE = Buffer.from("504b0304", "hex");

const get = (reader, path) => reader.json(`/api/v1/${path}`);
const hash = (reader, path) => reader.hash(`/api/v1/${path}`);
const each = (items, read) => Promise.all(items.map(read));
const isObject = (value) => value !== null && typeof value === "object";
const keyedBy = (key, items) => Object.fromEntries(items.map((item) => [item[key], item]));

/** A snapshot stores a set as an object with the value `true` for each member. */
const setOf = (members) => Object.fromEntries(members.map((member) => [member, true]));

async function list(reader, path) {
  const page = await get(reader, path);
  if (!page.next_cursor) return page.items ?? page;

  const next = new URL(path, "http://node/");
  next.searchParams.set("cursor", page.next_cursor);
  return [...page.items, ...(await list(reader, next.pathname.slice(1) + next.search))];
}

/** Follows `keys` into `value`, and into each entry of the lists on the way. */
function pluck(value, keys) {
  if (keys.length === 0 || !isObject(value)) return keys.length === 0 ? (value ?? null) : null;
  return Array.isArray(value) ? value.map((entry) => pluck(entry, keys)) : pluck(value[keys[0]], keys.slice(1));
}

/** Gives `now` the structure of `then`, in which a key such as `members.id` is a path, and lists have any order. */
function shaped(then, now) {
  if (!isObject(then) || !isObject(now)) return now;

  if (Array.isArray(then) && Array.isArray(now)) {
    const position = (entry) => then.findIndex((was) => was?.id && was.id === entry?.id);
    const sorted = now.toSorted((a, b) => position(a) - position(b));
    return sorted.map((entry, at) => shaped(then[at], entry));
  }
  const field = (key) => (key in now ? now[key] : pluck(now, key.split(".")));
  return Object.fromEntries(Object.entries(then).map(([key, was]) => [key, shaped(was, field(key))]));
}

/** Hashes the segments of a playlist, and of the playlists that it lists. */
async function segments(reader, url) {
  const text = String(await reader.bytes(url));
  const names = text.match(/^[^#\n].*|(?<=URI=")[^"]+/gm) ?? [];
  const files = names.map((name) => new URL(name, new URL(url, reader.url)));
  const read = (file) => (file.pathname.endsWith(".m3u8") ? segments(reader, file) : reader.hash(file));
  return (await each(files, read)).flat();
}

async function playback(reader, { id, hls_url }) {
  const url = `${reader.url}/api/v1/videos/${id}/grant`;
  const { prefix } = await (await fetch(url, { method: "POST", headers: reader.headers })).json();
  return setOf(await segments(reader, hls_url.replace(/^\/hls\/(s\/[^/]+\/)?/, prefix)));
}

/** Hashes a download. The hashes of a ZIP archive are those of its files, sorted. */
async function contents(reader, path) {
  const bytes = await reader.bytes(`/api/v1/${path}`);
  if (bytes.refused) return bytes;
  return bytes.subarray(0, 4).equals(ZIP_SIGNATURE)
    ? Object.values(unzipSync(bytes)).map(sha256).sort()
    : sha256(bytes);
}

async function subclip(reader, clip) {
  const file = clip.status === "ready" ? await contents(reader, `clips/${clip.id}/download`) : null;
  return { ...clip, file, format: clip.preset ?? (clip.original_quality ? "original" : clip.mode) };
}

async function proxyFiles(reader, path) {
  const ready = (await list(reader, `${path}/proxies`)).filter(({ status }) => status === "ready");
  return setOf(
    await each(ready, async ({ id, preset }) => `${await hash(reader, `proxies/${id}/download`)} (${preset})`),
  );
}

async function transcripts(reader, path) {
  const withCues = async (item) => ({ ...item, cues: (await get(reader, `${path}/transcripts/${item.id}`)).cues });
  return keyedBy("id", await each(await list(reader, `${path}/transcripts`), withCues));
}

/** Reads the video that a snapshot has as `then`. */
export async function readVideo(reader, then) {
  const path = `videos/${then.id}`;
  const video = await get(reader, path);
  if (video.refused) return video;

  const parts = {
    approvals: () => list(reader, `${path}/verdicts`),
    comments: () => list(reader, `${path}/markers`),
    frames: () => mapEntries(then.frames, (number) => hash(reader, `${path}/frames/${number}`)),
    LUT: () => video.look?.look,
    original: () => contents(reader, `${path}/original`),
    playback: () => playback(reader, video),
    posters: async () => setOf(await each(video.thumbnails, ({ url }) => reader.hash(url))),
    "proxy files": () => proxyFiles(reader, path),
    subclips: () => each(video.clips, (clip) => subclip(reader, clip)),
    transcripts: () => transcripts(reader, path),
    versions: async () => (await get(reader, `${path}/versions`)).versions.map((version) => version.video),
  };
  return shaped(then, await mapEntries(then, (key) => parts[key]?.() ?? pluck(video, key.split("."))));
}

const withMasterCodec = (preset) => ({ ...preset, codec: preset.master_codec ?? preset.codec });

async function card(reader, { id }) {
  const found = await get(reader, `cards/${id}`);
  const files = [...found.recordings.flatMap(({ parts, sidecars }) => [...parts, ...sidecars]), ...found.others];
  return { ...found, files: keyedBy("path", files) };
}

/** Reads the videos of a review link as its guest. */
async function review(url, link, cookie) {
  const guest = new Reader(url, { cookie });
  const response = await guest.json(`${link}/review`);
  return each(response.videos ?? [], async (video) => ({
    ...video,
    files: setOf(await each(video.files, (file) => guest.hash(file.url))),
    playback: setOf(await segments(guest, video.hls_url)),
  }));
}

/** A sealed project's entries are shown only to its managers. */
async function auditLog(readers) {
  const entries = await each(readers, (reader) => list(reader, "trail?limit=200"));
  return keyedBy("number", entries.flat());
}

/** Reads everything that the snapshot `then` has. The data of the killed node has no `manager`, `notes` or `work`. */
export async function readValues({ admin, manager, notes, work }, then) {
  const links = () => ({
    "to a string-out": [notes.level4.link, notes.level4.guest_cookie],
    "to a subclip": [notes.level6.link, notes.level6.guest_cookie],
    "with a password": [notes.link.path, notes.link.guest_cookie],
  });
  const hashOnDisk = (...path) => readFile(join(work, ...path)).then(sha256, String);
  const stringouts = async () => each(await list(admin, "stringouts"), ({ id }) => get(admin, `stringouts/${id}`));
  const parts = {
    archived: (was) => mapEntries(was, (path) => hashOnDisk("archives", path)),
    "audit log": () => auditLog([admin, manager]),
    cards: async () => each(await list(admin, "cards"), (item) => card(admin, item)),
    "custom presets": async () => keyedBy("name", (await list(admin, "presets?all_codecs=true")).map(withMasterCodec)),
    // A checksum file has the time of its writing, so only its existence is recorded.
    delivered: (was) =>
      mapEntries(was, (path, file) =>
        file === true ? existsSync(join(work, "delivered", path)) : hashOnDisk("delivered", path),
      ),
    folders: (was) => mapEntries(was, (project) => list(admin, `projects/${project}/folders?recursive=true`)),
    guests: (was) => mapEntries(was, (name) => review(admin.url, ...links()[name])),
    logo: () => hash(admin, "branding/logo"),
    LUTs: async () =>
      mapEntries(keyedBy("name", await list(admin, "luts")), (_, lut) => hash(admin, `luts/${lut.blake3}`)),
    "string-out files": async () =>
      setOf(await each(await list(admin, "stringouts"), ({ id }) => hash(admin, `stringouts/${id}/download`))),
    "string-outs": stringouts,
    studio: async () => (await get(admin, "branding")).studio,
    "synced audio": async () =>
      (await list(admin, "synced-sound")).sort((a, b) => a.video.id.localeCompare(b.video.id)),
    videos: (was) => each(was, (video) => readVideo(admin, video)),
  };
  return shaped(then, await mapEntries(then, (key, was) => (key in LISTS ? list(admin, LISTS[key]) : parts[key](was))));
}
