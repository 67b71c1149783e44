// Reads a node's API in the structure of a release's snapshot, and compares the two.

import assert from "node:assert/strict";
import { sha256 } from "../files.mjs";
import { untilPasses } from "../wait.mjs";

/** Texts for users, and values that depend on the time or the machine. */
const MAY_DIFFER = new Set(["made_by", "how", "at_work", "load", "sole_originals", "free_bytes", "last_at"]);

/** Reworded texts: errors, copies, the reason for encoding, and the relink report's notes and some of its values. */
const REWORDED =
  /\.(error\.message|(original|archive)\.detail|safety_detail|encoded_because|rules\[\d+\]\.note|rules\[(8|10)\]\.(original|proxy))$/;

/** Reworded values of fields that otherwise hold data. */
const NEW_WORDING = new Map([
  ["none, counted from 00:00:00:00", "none (starts at 00:00:00:00)"],
  ["somebody who was removed", "a removed user"],
  ["a command on node-1", "a local user on node-1"],
  [
    "It came through an upload link, but its video didn't.",
    "It came through an upload link, so a member has to attach it.",
  ],
  [
    "This recording has one file per track. Its 2 files are played as one.",
    "This video was recorded in 2 files, which are played as one.",
  ],
]);

/** Warnings and notices that earlier releases don't give. */
const NEW_WARNINGS = [
  /^The subtitle file "talk[^"]*" came through an upload link, so it isn't used yet\./,
  /^The frames have no frame rate,/,
  /^The file isn't valid Unicode, so its encoding was guessed\./,
  /^This recording has one file per track\.$/,
  /^colour$/,
];

/** The path of an item by the name of its collection in a snapshot. */
const ITEM_PATHS = {
  card: (id) => `cards/${id}`,
  project: (id) => `projects/${id}`,
  "sequence-settings": (id) => `projects/${id}/sequence-settings`,
  share: (id) => `shares/${id}`,
  webhook: (id) => `webhooks/${id}/deliveries`,
};

/** Snapshots have URLs without their playback grants. */
export const withoutGrants = (text) => text.replaceAll(/\/hls\/s\/[^/]+\//g, "/hls/");

/** Corrects a value that a release recorded. */
function corrected(then, now, path) {
  // In a relink report, guessed colour tags differ.
  if (then.rule === "colour" && then.original === "0-0-0") return { rule: "colour", holds: false };
  // Up to 0.4.0, a restore discarded the renders of string-outs.
  if (then.status === "virtual" && now.status === "ready" && /stringout/.test(path)) {
    return { ...then, status: "ready", progress_permille: 1000 };
  }
  // Every recorded proxy has guessed colour tags or can have a LUT, so the upgrade to format level 7 marks it.
  if (then.outdated === false && then.preset && now.outdated) {
    return { ...then, outdated: true, changed_inputs: ["earlier_release"] };
  }
  // Up to 0.4.0, a match by name was reported as a user's, with a flag.
  if ("is_by_name" in then) {
    const { is_by_name, ...match } = then;
    return is_by_name ? { ...match, found_by: "name" } : match;
  }
  // Different audio doesn't stop Resolve from linking a proxy.
  if (then.editor !== "DaVinci Resolve" || !then.blocked_by.includes("audio")) return then;

  const blocking = then.blocked_by.filter((rule) => rule !== "audio");
  return { ...then, blocked_by: blocking, relinks: blocking.length === 0, warnings: [...then.warnings, "audio"] };
}

/** Lists what is missing or different in `now` compared with `then`; additional fields are allowed. */
function* differences(then, now, path = "") {
  if (Array.isArray(then) && Array.isArray(now)) {
    const isNew = (entry) => typeof entry === "string" && NEW_WARNINGS.some((text) => text.test(entry));
    const entries = then.some(isNew) ? now : now.filter((entry) => !isNew(entry));
    if (then.length !== entries.length) yield `${path}: ${then.length} entries were ${entries.length}`;
    for (const [at, entry] of then.entries()) yield* differences(entry, entries[at], `${path}[${at}]`);
  } else if (then !== null && typeof then === "object" && now !== null && typeof now === "object") {
    for (const [key, value] of Object.entries(corrected(then, now, path))) {
      const isText = MAY_DIFFER.has(key) || REWORDED.test(`${path}.${key}`);
      // Up to 0.4.0, a card with too few copies was safe to erase.
      const hasTooFewCopies = key === "safe_to_erase" && value && (now.is_single_copy || now.shortfall);
      // Up to 0.4.0, a card's size left out its frames.
      const lacksFrames = key === "size_bytes" && now.image_sequences > 0 && now.size_bytes > value;
      // The tests set `archive_copies = 1`, which now accepts an original that is only in one archive.
      const isInOneArchive = key === "is_single_copy" && value && (now.archive || /archive/i.test(now.detail));
      if (isText || hasTooFewCopies || lacksFrames || isInOneArchive) continue;
      yield* differences(value, now[key], `${path}.${key}`);
    }
  } else if (typeof then === "function") {
    if (!then(now)) yield `${path}: ${JSON.stringify(now)} is not accepted`;
  } else if (![then, NEW_WORDING.get(then) ?? then].includes(typeof now === "string" ? withoutGrants(now) : now)) {
    yield `${path}: ${JSON.stringify(then)} has become ${JSON.stringify(now)}`;
  }
}

/** Parses CSV into objects, with the names in its first line. */
function rows(text) {
  const cells = [...text.replace(/^\uFEFF/, "").matchAll(/("(?:[^"]|"")*"|[^,\r\n]*)(,|\r?\n|$)/g)];
  const lines = [[]];
  for (const [, cell, end] of cells) {
    lines.at(-1).push(cell.startsWith('"') ? cell.slice(1, -1).replaceAll('""', '"') : cell);
    if (end !== ",") lines.push([]);
  }
  const [names, ...values] = lines.filter((line) => line.length > 1);
  return values.map((line) => Object.fromEntries(names.map((name, at) => [name, line[at]])));
}

/** Hashes the file `name` in a small, uncompressed ZIP archive (APPNOTE.TXT, 4.3.7 and 4.3.12). */
function hashInZip(zip, name) {
  if (!zip.includes(name)) return "not in the archive";
  const entry = zip.lastIndexOf(name) - 46;
  const [size, header] = [zip.readUInt32LE(entry + 24), zip.readUInt32LE(entry + 42)];
  const data = header + 30 + zip.readUInt16LE(header + 26) + zip.readUInt16LE(header + 28);
  return sha256(zip.subarray(data, data + size));
}

/** Reads everything from a node that the snapshot of a release has, in the same structure. */
export class Reader {
  /** The prefix with the playback grant, by video. */
  #grants = new Map();

  /** `headers` authenticate the requests. */
  constructor(url, headers = {}) {
    this.url = url;
    this.headers = headers;
  }

  async bytes(path) {
    const url = new URL(path, this.url);
    const grant = this.#grants.get(/^\/hls\/([^/]+)/.exec(url.pathname)?.[1]);
    if (grant) url.pathname = url.pathname.replace("/hls/", grant);
    const answer = await fetch(url, { headers: this.headers });
    const bytes = Buffer.from(await answer.arrayBuffer());
    if (answer.ok) return bytes;
    return { refused: answer.status, code: JSON.parse(bytes.toString()).code };
  }

  async json(path) {
    const bytes = await this.bytes(path);
    if (!Buffer.isBuffer(bytes)) return bytes;
    const text = bytes.toString();
    for (const [, grant, video] of text.matchAll(/(\/hls\/s\/[^/]+\/)([0-9a-f-]{36})/g)) this.#grants.set(video, grant);
    // Snapshots have review links and upload links without the address of the node.
    return JSON.parse(text.replaceAll(`${this.url}/r/`, "/r/").replaceAll(`${this.url}/upload/`, "/upload/"));
  }

  async hash(path) {
    const bytes = await this.bytes(path);
    return Buffer.isBuffer(bytes) ? sha256(bytes) : bytes;
  }

  /** Hashes the files of a ZIP download that are keys of `then`. */
  async zip(path, then) {
    const zip = await this.bytes(path);
    return mapEntries(then, (name) => (zip.refused ? zip : hashInZip(zip, name)));
  }

  /** The files in a playlist, by their hashes. */
  async playlist(path, then) {
    const text = (await this.bytes(path)).toString();
    const files = {};
    for (const [name, was] of Object.entries(then.files)) {
      if (!text.includes(name)) files[name] = "not in the list";
      // A request would start a render, and so change the video.
      else if (was === "on demand") files[name] = was;
      else files[name] = await this.hash(new URL(name, new URL(path, this.url)));
    }
    return { ended: text.includes("#EXT-X-ENDLIST") || !text.includes("#EXTINF"), files };
  }

  playlists(then) {
    return mapEntries(then, (path, list) => this.playlist(path, list));
  }

  /** Reels made up from long file names were not unique before, so they are not compared. */
  async exports(path, then) {
    const found = {};
    for (const format of Object.keys(then)) {
      const text = await this.bytes(`${path}/export?format=${format}`);
      if (!Buffer.isBuffer(text)) found[format] = text.code;
      else if (format === "csv") {
        found.csv = rows(text.toString()).map((row, at) => ({ ...row, reel: then.csv[at]?.reel }));
      } else if (format === "edl") {
        const events = text
          .toString()
          .split(/\r?\n/)
          .filter((line) => /^\d{3} /.test(line));
        found.edl = events.map((line, at) => line.trim().split(/\s+/).with(1, then.edl[at]?.[1]));
      } else found[format] = "there";
    }
    return found;
  }

  async video(id, then) {
    const at = `/api/v1/videos/${id}`;
    const video = await this.json(at);
    const found = { video };
    if (this.headers.cookie) {
      const grant = await fetch(new URL(`${at}/grant`, this.url), { method: "POST", headers: this.headers });
      this.#grants.set(id, (await grant.json()).prefix);
    }
    const parts = [
      "markers",
      "probe",
      "probe/raw",
      "probe/frames",
      "proxies",
      "people",
      "reviewers",
      "verdicts",
      "versions",
    ];
    for (const part of parts) {
      if (part in then) found[part] = await this.json(`${at}/${part}`);
    }
    if (then.original instanceof Object) found.original = await this.zip(`${at}/original`, then.original);
    else if (then.original) found.original = await this.hash(`${at}/original`);
    if (String(then.original).startsWith("status ")) found.original = `status ${found.original.refused}`;
    if (then.exports) found.exports = await this.exports(at, then.exports);
    if (then.hls) found.hls = await this.playlists(then.hls);
    if (then.mhl) {
      const text = (await this.bytes(`${at}/original.mhl?hash=md5`)).toString();
      found.mhl = then.mhl.map((hash) => (text.includes(hash) ? hash : text));
    }
    for (const index of ["sprites_url", "peaks_url"]) {
      if (then[index]) found[index] = await this.json(video[index]);
    }
    if (then.sheets) {
      const urls = found.sprites_url.sheets.map((sheet) => new URL(sheet.url, new URL(video.sprites_url, this.url)));
      found.sheets = await Promise.all(urls.map((url) => this.hash(url)));
    }
    if (then.stills) {
      found.stills = {};
      for (const still of video.thumbnails) {
        found.stills[still.size] = [await this.hash(still.url), await this.hash(still.webp_url)];
      }
    }
    if (then.clips) {
      found.clips = {};
      for (const [clip, was] of Object.entries(then.clips)) {
        const one = { clip: await this.json(`/api/v1/clips/${clip}`) };
        if (was.hls) one.hls = await this.playlists(was.hls);
        if (was.file) one.file = await this.hash(`/api/v1/clips/${clip}/download`);
        found.clips[clip] = one;
      }
    }
    if (then.proxy) {
      found.proxy = {};
      for (const [proxy, was] of Object.entries(then.proxy)) {
        const one = { proxy: await this.json(`/api/v1/proxies/${proxy}`) };
        if (was.file) one.file = await this.hash(`/api/v1/proxies/${proxy}/download`);
        if (was.report) one.report = await this.json(`/api/v1/proxies/${proxy}/report`);
        found.proxy[proxy] = one;
      }
    }
    return found;
  }

  async #sequence(id, then) {
    const at = `/api/v1/videos/${id}`;
    const frames = (await this.json(`${at}/frames?limit=200`)).items;
    // In-place frames get their hashes later.
    for (const [index, frame] of frames.entries()) if (then.frames[index]?.blake3 === null) frame.blake3 = null;
    const numberOf = (name) => frames.find(({ filename }) => filename === name)?.number;
    const files = await mapEntries(then.files, (name) => this.hash(`${at}/frames/${numberOf(name)}`));
    return { frames, files, status: await this.json(`${at}/sequence/status`) };
  }

  async #stringout(id, { csv, edl, file }) {
    const at = `/api/v1/stringouts/${id}`;
    const exports = await this.exports(at, { csv, edl });
    return { ...exports, stringout: await this.json(at), file: file && (await this.hash(`${at}/download`)) };
  }

  /** Reads the review link at `path` as a guest. */
  async review(path, then) {
    return {
      review: await this.json(`${path}/review`),
      files: await mapEntries(then.files, (file) => this.hash(file)),
      hls: await mapEntries(then.hls, (_, playlists) => this.playlists(playlists)),
    };
  }

  async #names(query) {
    return (await this.json(`/api/v1/videos?limit=200&${query}`)).items.map(({ filename }) => filename);
  }

  async everything(then) {
    const found = {};
    for (const [part, was] of Object.entries(then)) {
      if (part === "video") found.video = await mapEntries(was, (id, one) => this.video(id, one));
      else if (part === "lut") found.lut = await mapEntries(was, (hash) => this.hash(`/api/v1/luts/${hash}`));
      else if (part === "found") found.found = await mapEntries(was, (query) => this.#names(query));
      else if (part === "logo") found.logo = await this.hash("/api/v1/branding/logo");
      else if (part === "sequence") found.sequence = await mapEntries(was, (id, one) => this.#sequence(id, one));
      else if (part === "stringout") found.stringout = await mapEntries(was, (id, one) => this.#stringout(id, one));
      else if (part === "newest") {
        found.newest = (await this.json("/api/v1/videos?limit=200&versions=newest")).items.map(({ id }) => id);
      } else if (part.startsWith("presets")) {
        // Later versions add built-in presets.
        const list = await this.json(`/api/v1/${part}`);
        const names = (was.items ?? was).map(({ name }) => name);
        // Up to 0.4.0, the presets for review files were listed only with `all_codecs`.
        const wasListed = ({ codec }) => codec !== "h264" || part.includes("all_codecs");
        const items = list.items.filter(wasListed).filter(({ name, built_in }) => !built_in || names.includes(name));
        found[part] = Array.isArray(was) ? items : { ...list, items, total: items.length };
      } else if (part in ITEM_PATHS) {
        found[part] = await mapEntries(was, (id) => this.json(`/api/v1/${ITEM_PATHS[part](id)}`));
      } else {
        const list = await this.json(`/api/v1/${part}${["videos", "jobs"].includes(part) ? "?limit=200" : ""}`);
        // Lists in the snapshot are without the page around them.
        found[part] = Array.isArray(was) && !Array.isArray(list) ? (list.items ?? list.keys) : list;
      }
    }
    return found;
  }
}

/** Replaces each value of `object` by the result of `read`. All are read at the same time. */
export async function mapEntries(object, read) {
  const entries = Object.entries(object).map(async ([key, value]) => [key, await read(key, value)]);
  return Object.fromEntries(await Promise.all(entries));
}

/** Waits until the result of `read` matches `then`; fails with all differences. */
export function holds(what, then, read) {
  const isUnchanged = async () => {
    const left = [...differences(then, await read(then))];
    assert.ok(left.length === 0, `${what}:\n${left.slice(0, 40).join("\n")}\n${left.length} differences`);
  };
  return untilPasses(isUnchanged, 60, 500);
}
