// Fetches everything that a review link offers, and checks that it has only the content of one timeline.

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { fetchJson } from "../api.mjs";
import { until } from "../wait.mjs";

/**
 * Returns the URLs of all playlists, segments and posters. `secrets` must not occur in any response.
 * @param {string} link
 * @param {import("./media.mjs").Timeline} timeline
 * @param {string[]} secrets
 * @param {string} folder
 * @returns {Promise<string[]>}
 */
export const checkLink = async (link, timeline, secrets, folder) => {
  const urls = new Set();
  /** @type {(url: URL) => Promise<Buffer>} */
  const get = async (url) => {
    assert.equal(url.origin, new URL(link).origin);
    const response = await fetch(url, { redirect: "error" });
    const body = Buffer.from(await response.arrayBuffer());
    assert.equal(response.status, 200, `${url}: ${body.subarray(0, 300)}`);
    const text = `${[...response.headers]} ${body.toString("latin1")}`;
    for (const secret of secrets) assert.ok(!text.includes(secret), `${url} reveals ${secret}`);
    urls.add(url.href);
    return body;
  };
  /** @type {(name: string, parts: URL[]) => Promise<string>} */
  const save = async (name, parts) => {
    writeFileSync(join(folder, name), Buffer.concat(await Promise.all(parts.map(get))));
    return join(folder, name);
  };
  /** @type {(playlist: URL) => Promise<URL[]>} */
  const listed = async (playlist) => {
    const found = (await get(playlist)).toString().matchAll(/URI="([^"]+)"|^([^#\n].*)/gm);
    return [...found].map(([, quoted, line]) => new URL(quoted ?? line, playlist));
  };

  await until("the link is rendered", async () => (await fetchJson(`${link}/review`)).videos[0].hls_url, 60);
  await get(new URL(link));
  const [video, ...others] = JSON.parse(await get(new URL(`${link}/review`))).videos;
  assert.deepEqual([others, video.files, video.sprites_url, video.peaks_url], [[], [], null, null]);
  const mp4 = await save("guest.mp4", [new URL(video.mp4_url, link)]);
  await timeline.checkFrames(mp4);
  await timeline.checkAudio(mp4);

  // The URLs above always give the current content.
  urls.clear();
  assert.ok(video.thumbnails.length > 0);
  for (const { url } of video.thumbnails) await timeline.checkPoster(await save("guest.jpg", [new URL(url, link)]));
  const playlists = await listed(new URL(video.hls_url, link));
  assert.equal(playlists.length, 2);
  for (const playlist of playlists) {
    const track = await save("guest.mp4", await listed(playlist));
    await (playlist.pathname.includes("/audio") ? timeline.checkAudio(track) : timeline.checkFrames(track));
  }
  return [...urls];
};

/**
 * @param {string} url
 * @param {RequestInit} [options]
 */
export const checkRefused = async (url, options) => {
  const response = await fetch(url, { redirect: "manual", ...options });
  await response.arrayBuffer();
  assert.ok([401, 403, 404, 410].includes(response.status), `${url} gives ${response.status}`);
};

/**
 * Checks that a guest gets nothing for the ID of a source.
 * @param {string} link
 * @param {{ id: string, generation: string }} video
 */
export const checkSourceRefused = async (link, { id, generation }) => {
  const [shown] = (await fetchJson(`${link}/review`)).videos;
  const paths = ["thumbnail", "lut", "sequence/status", "frames/0"].map((path) => `videos/${id}/${path}`);
  for (const path of [...paths, `files/original/${id}`, `files/original/${shown.id}`, `files/subclip/${shown.id}`]) {
    await checkRefused(`${link}/${path}`);
  }
  const offered = [shown.hls_url, shown.mp4_url].filter((url) => url.includes(shown.id));
  const swapped = offered.map((url) => url.replace(shown.id, id));
  for (const url of [...swapped, `/api/v1/videos/${id}`, `/hls/${id}/${generation}/master.m3u8`]) {
    await checkRefused(new URL(url, link).href);
  }
  const body = JSON.stringify({ in_frame: 0, text: "Hello", name: "Guest" });
  await checkRefused(`${link}/videos/${id}/notes`, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body,
  });
};
