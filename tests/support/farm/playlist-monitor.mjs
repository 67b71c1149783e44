// Keeps checking that no playlist names a missing file, in the origin's folder and on every node.

import assert from "node:assert/strict";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { parse } from "../../../scripts/hls/m3u8.mjs";
import { pause } from "../wait.mjs";

/** The paths of all files and folders in `folder`, which can change meanwhile. */
export function pathsIn(folder) {
  try {
    return readdirSync(folder, { recursive: true }).map((path) => join(folder, path));
  } catch (error) {
    if (error.code === "ENOENT") return [];
    throw error;
  }
}

/** The URLs of the playlists and files that the playlist at `url` names. */
function namedBy(text, url) {
  const { variants, media, iframeVariants, segments } = parse(text);
  const names = [
    ...variants.map(({ uri }) => uri),
    ...[...media, ...iframeVariants].map(({ URI }) => URI),
    ...segments.flatMap(({ uri, map }) => [map?.uri, uri]),
  ];
  return [...new Set(names.filter(Boolean))].map((name) => new URL(name, url));
}

/** Checks the playlists in a folder of the origin, and returns their number. */
export function assertPlaylistsComplete(folder) {
  const playlists = pathsIn(folder).filter((path) => path.endsWith(".m3u8"));
  for (const path of playlists) {
    for (const file of namedBy(readFileSync(path, "utf8"), pathToFileURL(path)))
      assert.ok(existsSync(file), `${path} names ${file}, which is missing`);
  }
  return playlists.length;
}

/** Monitors one video until `finish`. A failed check ends the script at once, as an unhandled rejection. */
export class PlaylistMonitor {
  #isRunning = true;
  #loops;
  /** The URLs of the files that a node has served, and of those that it has only named so far. */
  #served = new Set();
  #unavailable = new Set();

  constructor(cluster, origin, video) {
    Object.assign(this, { cluster, video, folder: join(origin, "hls", video) });
    this.#loops = Promise.all([
      this.#repeat(() => assertPlaylistsComplete(this.folder), 20),
      ...cluster.nodes
        .filter(({ role }) => role !== "worker")
        .map((node) => this.#repeat(() => this.#checkNode(node), 200)),
    ]);
  }

  /** Requests all files again, because a node that was killed may have had the only copy. */
  forgetServed() {
    this.#served.clear();
  }

  /** Call this when the video is ready and all nodes run. Every file that was unavailable must be served now. */
  async finish() {
    this.#isRunning = false;
    await this.#loops;

    assert.ok(assertPlaylistsComplete(this.folder) > 0, "the origin has no playlists");
    for (const url of this.#unavailable) {
      const { status, body } = (await request(url)) ?? {};
      assert.equal(status, 200, `a playlist has named ${url}: ${body}`);
    }
  }

  async #repeat(check, everyMs) {
    for (; this.#isRunning; await pause(everyMs)) await check();
  }

  async #checkNode(node) {
    const response = await request(`${node.url}/api/v1/videos/${this.video}`);
    const path = response?.status === 200 && JSON.parse(response.body).hls_url;
    if (path) await this.#checkPlaylist(new URL(path, node.url));
  }

  /** `parent` is the playlist that names this one. Without it, the playlist doesn't have to exist. */
  async #checkPlaylist(url, parent) {
    const response = await request(url);
    if (parent) assertNotMissing(response, url, parent);
    if (response?.status !== 200) return;

    let named = namedBy(response.body, url);
    if (url.pathname.endsWith("/full.m3u8")) {
      await this.#checkPlaylist(new URL("media.m3u8", url));
      // A request for one of these segments renders it on demand, so only the last one is tried.
      named = named.slice(-1);
    }
    for (const file of named) {
      if (file.pathname.endsWith(".m3u8")) await this.#checkPlaylist(file, url);
      else if (this.#isRunning && !this.#served.has(file.href)) await this.#checkFile(file, url);
    }
  }

  async #checkFile(url, parent) {
    const response = await request(url);
    assertNotMissing(response, url, parent);

    if (response?.status === 200) {
      this.#served.add(url.href);
      this.#unavailable.delete(url.href);
    } else {
      this.#unavailable.add(url.href);
    }
  }
}

/** Returns the `status` and `body`, or nothing if the node is down or dies meanwhile. */
async function request(url) {
  try {
    const response = await fetch(url, { signal: AbortSignal.timeout(60_000) });
    return { status: response.status, body: await response.text() };
  } catch (error) {
    if (error.name === "TimeoutError") throw new Error(`${url} got no response within a minute`);
    return undefined;
  }
}

/** During an outage, a node can respond with 503, after which players try again. */
function assertNotMissing(response, url, parent) {
  if (!response || response.status === 200 || response.status === 503) return;
  assert.fail(`${parent} names ${url}, which gets ${response.status}: ${response.body}`);
}
