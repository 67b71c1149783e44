// The HLS clients of the seek benchmark.
//
// Each takes the video and the seconds to seek to. It returns the seconds until it has video and audio: `start` at
// the beginning of the video, and `seeks` at each position.

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { renditionsOf, segmentAt } from "../../tests/support/playlists.mjs";
import { run } from "../../tests/support/process.mjs";
import { pause, until } from "../../tests/support/wait.mjs";
import { openBrowser } from "../../web/e2e/support/browser.mjs";

const FRAME_RATE = 30;
export const PLAY_SECONDS = 10;
const TIMEOUT = { timeout: 90_000, killSignal: "SIGKILL" };

async function timed(work) {
  const began = performance.now();
  await work();
  return (performance.now() - began) / 1000;
}

async function inTurn(values, work) {
  const results = [];
  for (const value of values) results.push(await work(value));
  return results;
}

/** Decodes the first frame of each of `streams`, which are "v" and "a". */
async function decodeFirst(url, streams) {
  const input = ["-protocol_whitelist", "file,http,tcp", "-probesize", "32", "-analyzeduration", "1", "-i", url];
  const outputs = streams.flatMap((kind) => ["-map", `0:${kind}:0`, `-frames:${kind}`, "1", "-f", "framecrc", "-"]);
  const { stdout } = await run("ffmpeg", ["-v", "error", "-nostdin", ...input, ...outputs], TIMEOUT);
  assert.equal(stdout.match(/^0,/gm)?.length, streams.length, `ffmpeg decodes ${url}`);
}

/** FFmpeg 5.1 can't seek in any HLS with MP4 segments, so it gets a playlist of only the segment with `second`. */
async function decodeAt(playlist, kind, second, folder) {
  const { url, init, startUs, endUs } = await segmentAt(playlist, second);
  const file = join(folder, `${kind}.m3u8`);
  const head = ["#EXTM3U", "#EXT-X-VERSION:7", "#EXT-X-TARGETDURATION:20", `#EXT-X-MAP:URI="${init}"`];
  writeFileSync(file, [...head, `#EXTINF:${(endUs - startUs) / 1e6},`, url, "#EXT-X-ENDLIST", ""].join("\n"));
  await decodeFirst(file, [kind]);
}

/** ffmpeg on one rendition. Video and audio load at the same time, as in a player. */
const rendition =
  (index) =>
  async ({ playlist, folder }, positions) => {
    const { videos, audio } = await renditionsOf(playlist);
    const decode = (second) =>
      Promise.all([decodeAt(videos.at(index), "v", second, folder), decodeAt(audio, "a", second, folder)]);
    const [start, ...seeks] = await inTurn([0, ...positions], (second) => timed(() => decode(second)));
    return { start, seeks };
  };

/** ffmpeg reads the start of every rendition before it decodes one. */
const multivariant = async ({ playlist }) => ({
  start: await timed(() => decodeFirst(playlist.href, ["v", "a"])),
  seeks: [],
});

async function gstreamer({ playlist }, positions) {
  const words = [join(import.meta.dirname, "seek-gst.py"), playlist.href, ...positions.map(String)];
  // Only the system's Python has GStreamer's bindings.
  const { stdout } = await run("/usr/bin/python3", words);
  const [start, ...seeks] = stdout.trim().split("\n").map(Number);
  return { start, seeks };
}

/** Runs in the page. From the next key press, records when playback advances beyond `second`, and its stalls. */
function watchFrom(second) {
  const video = document.querySelector("video");
  const watched = { stalls: 0 };
  globalThis.watched = watched;
  let [pressedAt, firstTime] = [];
  addEventListener("keydown", ({ timeStamp }) => (pressedAt = timeStamp), { capture: true, once: true });
  const onFrame = (now, { mediaTime }) => {
    if (pressedAt && mediaTime >= second) firstTime ??= mediaTime;
    if (firstTime === undefined || mediaTime <= firstTime) return video.requestVideoFrameCallback(onFrame);
    watched.seconds = (now - pressedAt) / 1000;
    video.addEventListener("waiting", () => (watched.stalls += 1));
  };
  video.requestVideoFrameCallback(onFrame);
}

/** The web UI in Chromium. It also returns the `stalls` in the playback after each seek. */
async function browser({ page: url }, positions) {
  const chromium = await openBrowser();
  const page = await chromium.newPage({ viewport: { width: 1440, height: 900 } });
  await page.goto(url);
  await page.locator(".seek").waitFor({ state: "attached" });
  const video = page.locator("video");
  const watched = () => page.evaluate(() => globalThis.watched);
  const measure = async (key, second) => {
    await page.evaluate(watchFrom, second);
    await page.keyboard.press(key);
    if (key === "Enter" && (await video.evaluate(({ paused }) => paused))) await page.keyboard.press("Space");
    return until(`the web UI plays second ${second}`, async () => (await watched()).seconds, 60, 200);
  };
  // The player loads on the first interaction, so this includes loading hls.js and the playlists.
  const start = await measure("Space", 0);
  const stalls = [];
  const seeks = await inTurn(positions, async (second) => {
    const now = await video.evaluate(({ currentTime }) => currentTime);
    await page.keyboard.press("t");
    await page.keyboard.type(`+${Math.ceil((second - now) * FRAME_RATE)}`);
    const seconds = await measure("Enter", second - 1);
    await pause(PLAY_SECONDS * 1000);
    stalls.push((await watched()).stalls);
    return seconds;
  });
  await chromium.close();
  return { start, seeks, stalls };
}

/** The node's time for one segment, without a client that decodes it. */
async function segment({ playlist }, positions) {
  const { videos } = await renditionsOf(playlist);
  const download = async (second) => {
    const { url } = await segmentAt(videos.at(-1), second);
    return timed(async () => {
      const response = await fetch(url);
      const body = Buffer.from(await response.arrayBuffer());
      if (!response.ok) throw new Error(`${url}: ${body}`);
    });
  };
  return { seeks: await inTurn(positions, download) };
}

export const CLIENTS = {
  largest: { title: "ffmpeg, largest rendition", measure: rendition(-1) },
  smallest: { title: "ffmpeg, smallest rendition", measure: rendition(0) },
  multivariant: { title: "ffmpeg, multivariant playlist", measure: multivariant },
  segment: { title: "one segment of the largest rendition", measure: segment },
  gstreamer: { title: "GStreamer, multivariant playlist", measure: gstreamer },
  browser: { title: "web UI in Chromium", measure: browser },
};
