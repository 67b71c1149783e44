// Tests unmodified third-party players with videos of a real node: hls.js and Shaka in headless Chromium,
// both HLS demuxers of GStreamer, and ffmpeg. Each frame of the videos has its number drawn into it, so the
// test can check which frame is shown.
//
//     node tests/system/long/playback/players.mjs target/release/reelmesh [quic,hlsjs,shaka,gstreamer,ffmpeg,subtitles] [--growing-frames 2400]
//
// Each player plays a whole video with every frame counted, seeks, changes the rendition during playback, and
// plays two videos that are still being rendered: one on demand, and one from growing playlists.
//
// @setup players
// @build release
// @short --growing-frames 1200
// @alone
// @seconds 200
// @covers crates/media/src/hls node/api/src/playback node/api/src/server/h3.rs node/publish/src/growing_playlists.rs
// @covers crates/worker/src/jobs/ladder crates/worker/src/jobs/subtitles

import assert from "node:assert/strict";
import { createHash, createPublicKey } from "node:crypto";
import { once } from "node:events";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { openBrowser } from "../../../../web/e2e/support/browser.mjs";
import { HEIGHT, makeNumbered, paintedNumber, SHAPE, WIDTH } from "../../../../web/e2e/support/numbered.mjs";
import { fetchJson } from "../../../support/api.mjs";
import { readArguments } from "../../../support/arguments.mjs";
import { TestNode } from "../../../support/node.mjs";
import { installPackages } from "../../../support/packages.mjs";
import { run, temporaryFolder } from "../../../support/process.mjs";
import { createCertificate } from "../../../support/proxy.mjs";
import { until } from "../../../support/wait.mjs";
import { lint } from "../../../../scripts/hls/rules.mjs";

const [options, program = "target/release/reelmesh", only = "quic,hlsjs,shaka,gstreamer,ffmpeg,subtitles"] =
  readArguments("players.mjs", { "growing-frames": 2400 });
const wanted = only.split(",");
const work = temporaryFolder("players");
const RATE = { num: 30000, den: 1001 };
const FRAMES = 900;
const FIRST_SEGMENT_FRAMES = 60;
const GROWING_FRAMES = options["growing-frames"];
const PYTHON = existsSync("/usr/bin/python3") ? "/usr/bin/python3" : "python3";
/** A player that hangs must not block the test. */
const LIMIT = { timeout: 180_000, killSignal: "SIGKILL" };

const say = (text) => console.log(`players: ${text}`);
const seconds = (frame) => (frame * RATE.den) / RATE.num;

/** A clip of 720 lines with sound, so that there are two renditions. */
const makeReel = (file, frames, keys = 60) =>
  makeNumbered(file, `${RATE.num}/${RATE.den}`, frames, { times: 2, keys, bframes: 0, seconds: seconds(frames) });

async function startNode() {
  createCertificate(work, "DNS:localhost,IP:127.0.0.1");
  const node = await TestNode.create(program, "players", {
    // The default ladder would add a third rendition between these.
    settings: "[render]\nladder = [{ height = 720, video_kbps = 2800 }, { height = 360, video_kbps = 800 }]",
    // One slot, so that the growing video takes a while to render.
    section: `slots = 1\ncertificate = "${work}/cert.pem"\nprivate_key = "${work}/key.pem"`,
    env: { REELMESH_LOG: "warn" },
  });
  await node.start();
  return node;
}

/**
 * Chromium connects over HTTP/2, learns about HTTP/3 from the node, and must be able to use it. Over QUIC it
 * accepts no certificate of an unknown authority unless told to, so it cannot be left to switch by itself
 * here.
 */
async function overQuic(node) {
  const [http, quic] = [node.http, node.quic].map((address) => address.split(":")[1]);
  const key = createPublicKey(readFileSync(join(work, "cert.pem"))).export({ type: "spki", format: "der" });
  const trusted = createHash("sha256").update(key).digest("base64");
  const browser = await openBrowser([
    `--ignore-certificate-errors-spki-list=${trusted}`,
    "--host-resolver-rules=MAP localhost 127.0.0.1",
    `--origin-to-force-quic-on=localhost:${quic}`,
  ]);
  try {
    for (const [port, expected] of [[http, "h2"], [quic, "h3"]]) {
      const page = await browser.newPage();
      const answer = await page.goto(`https://localhost:${port}/healthz`);
      assert.equal(answer.status(), 200);
      const spoken = await page.evaluate(() => performance.getEntriesByType("navigation")[0].nextHopProtocol);
      assert.equal(spoken, expected);
      assert.equal((await answer.allHeaders())["alt-svc"], expected === "h2" ? `h3=":${quic}"; ma=86400` : undefined);
      await page.close();
    }
  } finally {
    await browser.close();
  }
  say("Chromium speaks HTTP/2 and HTTP/3 with the node");
}

async function upload(base, file) {
  const { stdout } = await run(program, ["upload", file, "--server", base, "--json"]);
  const lines = stdout.trim().split("\n").map((line) => JSON.parse(line));
  const id = lines.map((line) => line.event === "uploaded" && line.video).findLast(Boolean);
  assert.ok(id, stdout);
  return id;
}

async function video(base, id) {
  const shown = await fetchJson(`${base}/api/v1/videos/${id}`);
  assert.notEqual(shown.status, "failed", JSON.stringify(shown.error));
  return shown;
}

// --- browsers ---

/** Runs in the page: a common interface to both players. */
function harness() {
  const state = { errors: [], waits: 0, restarts: 0 };
  const element = document.querySelector("video");
  element.addEventListener("waiting", () => (state.waits += 1));
  element.addEventListener("seeking", () => {
    if (element.currentTime < 0.1 && element.played.length > 0) state.restarts += 1;
  });
  let engine;
  const players = {
    async hlsjs(url, lines) {
      engine = new Hls({ startPosition: 0, enableWorker: false });
      engine.on(Hls.Events.ERROR, (_, data) => state.errors.push(`${data.type} ${data.details} fatal=${data.fatal} ${data.response?.code ?? ""}`));
      const parsed = new Promise((done) => engine.once(Hls.Events.MANIFEST_PARSED, done));
      engine.loadSource(url);
      await parsed;
      this.level(lines);
      engine.attachMedia(element);
      this.level = (lines) => (engine.currentLevel = engine.levels.findIndex(({ height }) => height === lines));
    },
    async shaka(url, lines) {
      shaka.polyfill.installAll();
      engine = new shaka.Player();
      await engine.attach(element);
      engine.addEventListener("error", ({ detail }) => state.errors.push(`shaka ${detail.code} ${detail.message}`));
      engine.configure({ abr: { enabled: false, restrictToElementSize: false }, streaming: { rebufferingGoal: 1 } });
      engine.configure("abr.defaultBandwidthEstimate", lines > 400 ? 1e8 : 1e5);
      await engine.load(url, 0);
      this.level(lines);
    },
  };
  window.test = {
    state,
    element,
    open: async (kind, url, lines) => {
      players.level =
        kind === "hlsjs"
          ? (lines) => (engine.startLevel = engine.loadLevel = engine.levels.findIndex(({ height }) => height === lines))
          : (lines) => engine.selectVariantTrack(engine.getVariantTracks().find(({ height }) => height === lines), false);
      await players[kind](url, lines);
    },
    choose: (lines) => players.level(lines),
    subtitles: (index) => {
      engine.subtitleDisplay = true;
      engine.subtitleTrack = index;
    },
    shown: () => [...element.textTracks].flatMap((track) => [...(track.activeCues ?? [])]).map((cue) => cue.text)[0] ?? null,
    read: () => ({
      at: element.currentTime,
      length: element.duration,
      ended: element.ended,
      lines: element.videoHeight,
      ready: element.readyState,
      seeking: element.seeking,
      frames: element.getVideoPlaybackQuality().totalVideoFrames,
      dropped: element.getVideoPlaybackQuality().droppedVideoFrames,
      sound: element.webkitAudioDecodedByteCount,
      waits: state.waits,
      restarts: state.restarts,
      errors: state.errors,
    }),
  };
}

async function openPages() {
  const files = {
    "/hlsjs.js": readFileSync("web/node_modules/hls.js/dist/hls.js"),
    "/shaka.js": readFileSync("target/players/node_modules/shaka-player/dist/shaka-player.compiled.js"),
  };
  const server = createServer((request, response) => {
    const kind = new URL(request.url, "http://x").searchParams.get("kind");
    const file = files[request.url];
    response.setHeader("content-type", file ? "text/javascript" : "text/html");
    response.end(file ?? `<!doctype html><video muted width=640 height=360></video><script src="/${kind}.js"></script>`);
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const browser = await openBrowser();
  return {
    /** A page of another origin than the node. */
    page: async (kind) => {
      const page = await browser.newPage();
      page.on("pageerror", (error) => say(`${kind}: page: ${error.message}`));
      await page.goto(`http://127.0.0.1:${server.address().port}/?kind=${kind}`);
      await page.evaluate(harness);
      return page;
    },
  };
}

const read = (page) => page.evaluate(() => window.test.read());

function quiet(kind, { errors }) {
  assert.deepEqual(errors, [], `${kind} complains of nothing`);
}

async function playToEnd(page, kind, rate, limit) {
  await page.evaluate((rate) => {
    window.test.element.playbackRate = rate;
    return window.test.element.play();
  }, rate);
  let now;
  await until(() => `${kind} plays to the end, from ${JSON.stringify(now)}`, async () => {
    now = await read(page);
    if (now.errors.some((error) => /fatal=true|shaka/.test(error))) quiet(kind, now);
    return now.ended;
  }, limit);
  return read(page);
}

async function inBrowser(pages, kind, whole) {
  // Play the whole video, and count every frame.
  for (const lines of [360, 720]) {
    const page = await pages.page(kind);
    await page.evaluate(([kind, url, lines]) => window.test.open(kind, url, lines), [kind, whole.url, lines]);
    const end = await playToEnd(page, kind, 2, 120);
    quiet(kind, end);
    assert.equal(end.lines, lines);
    assert.equal(end.frames, FRAMES, `${kind} decodes every picture of ${lines} lines`);
    assert.ok(end.sound > 0, `${kind} decodes the sound`);
    assert.ok(Math.abs(end.length - seconds(FRAMES)) < 0.05, `${kind} says that it lasts ${end.length} s`);
    say(`${kind}, ${lines} lines: ${end.frames} of ${FRAMES} pictures decoded (${end.dropped} not shown in time), ${end.waits} stalls`);
    await page.close();
  }
  // A seek must show the requested frame.
  const page = await pages.page(kind);
  await page.evaluate(([kind, url, lines]) => window.test.open(kind, url, lines), [kind, whole.url, 360]);
  // Before that, a player may still be about to seek to its start position.
  await until(`${kind} shows the first picture`, async () => (await read(page)).ready >= 3, 30);
  const targets = [450, 1, 899, 179, 180, 181, 30, 720, 359];
  for (const frame of targets) {
    await page.evaluate((to) => (window.test.element.currentTime = to), seconds(frame) + 0.01);
    let shown;
    await until(() => `${kind} shows picture ${frame}, not ${JSON.stringify(shown)}`, async () => {
      const { at, seeking, ready, errors } = await read(page);
      shown = { picture: await page.evaluate(paintedNumber, SHAPE), at, seeking, ready, errors };
      return !seeking && ready >= 2 && shown.picture === frame;
    }, 30);
  }
  say(`${kind}: ${targets.length} seeks show the picture asked for`);
  // Change the rendition during playback.
  await page.evaluate(() => (window.test.element.currentTime = 2));
  await page.evaluate(() => window.test.element.play());
  for (const lines of [720, 360]) {
    await page.evaluate((lines) => window.test.choose(lines), lines);
    await until(`${kind} goes over to ${lines} lines`, async () => (await read(page)).lines === lines, 60);
  }
  const { at } = await read(page);
  await until(`${kind} goes on`, async () => (await read(page)).at > at + 1, 30);
  // A seek or a change of rendition makes hls.js abort the downloads that it no longer needs.
  const { errors } = await read(page);
  quiet(kind, { errors: errors.filter((error) => !error.includes("networkError aborted fatal=false")) });
  say(`${kind}: goes over to 720 lines and back while it plays`);
  await page.close();
}

async function growingInBrowser(pages, kind, growing) {
  const page = await pages.page(kind);
  await page.evaluate(([kind, url, lines]) => window.test.open(kind, url, lines), [kind, growing.url, 360]);
  const early = await growing.state();
  // Chromium continues the audio for three seconds while a video segment is late. At double speed, the playhead can
  // pass the next segment too, which hls.js then never loads.
  const rate = kind === "hlsjs" ? 1 : 2;
  const end = await playToEnd(page, kind, rate, 240);
  // The player may have to wait for segments that are not rendered yet.
  quiet(kind, { errors: end.errors.filter((error) => !error.includes("bufferStalledError fatal=false")) });
  // Chromium continues the audio while it waits for the second video segment. hls.js then finds itself beyond the
  // end of the playlist and starts again, so it decodes the first segment twice.
  const repeated = end.frames - GROWING_FRAMES;
  assert.ok(
    repeated >= 0 && repeated <= end.restarts * FIRST_SEGMENT_FRAMES,
    `${kind} decodes ${end.frames} of ${GROWING_FRAMES} frames, with ${end.restarts} restarts`,
  );
  assert.ok(Math.abs(end.length - seconds(GROWING_FRAMES)) < 0.05, `${kind} says in the end that it lasts ${end.length} s`);
  say(`${kind}: joined at ${early}, played ${end.frames} of ${GROWING_FRAMES} pictures to the end, ${end.waits} stalls`);
  await page.close();
}

// --- GStreamer ---

async function gstreamer(demuxer, ...args) {
  const { stdout } = await run(PYTHON, ["tests/support/python/players-gst.py", demuxer, ...args], LIMIT);
  return JSON.parse(stdout.trim().split("\n").at(-1));
}

async function inGstreamer(demuxer, whole) {
  const played = await gstreamer(demuxer, "play", whole.url);
  assert.equal(played.frames, FRAMES, `${demuxer} decodes every picture`);
  assert.ok(Math.abs(played.sound_ms - seconds(FRAMES) * 1000) < 50, `${demuxer}: ${played.sound_ms} ms of sound, from ${played.sound_from_ms} ms on`);
  say(`${demuxer}: ${played.frames} of ${FRAMES} pictures, ${played.sound_ms} ms of sound`);
  for (const frame of [450, 180, 850]) {
    const { number } = await gstreamer(demuxer, "seek", whole.url, String(Math.round((seconds(frame) + 0.01) * 1e9)));
    assert.equal(number, frame, `${demuxer} seeks to picture ${frame}`);
  }
  say(`${demuxer}: 3 seeks show the picture asked for`);
  // A connection with enough bandwidth only for the smaller rendition.
  const rates = [...(await (await fetch(whole.url)).text()).matchAll(/INF:BANDWIDTH=(\d+)/g)].map(([, rate]) => Number(rate));
  const line = Math.round((Math.min(...rates) + Math.max(...rates)) / 2);
  const { lines } = await gstreamer(demuxer, "switch", whole.url, String(line));
  assert.deepEqual(lines, [360, 720], `${demuxer} goes over to the other rendition`);
  say(`${demuxer}: goes over from 360 to 720 lines`);
}

/** `hlsdemux2` in GStreamer 1.22 loses its position when it reloads a live playlist that had one segment. */
async function waitForSecondSegments(url) {
  for (const rendition of ["360p", "720p", "audio"]) {
    await until(`${rendition} has two segments`, async () => {
      const playlist = await (await fetch(new URL(`${rendition}/media.m3u8`, url))).text();
      return playlist.match(/#EXTINF/g)?.length >= 2;
    }, 120);
  }
}

async function growingInGstreamer(demuxer, growing) {
  if (demuxer === "hlsdemux2" && !growing.isSeekable) await waitForSecondSegments(growing.url);
  const early = await growing.state();
  const { first, last, jumps } = await gstreamer(demuxer, "play", growing.url);
  // GStreamer treats a playlist without an end as live. The newer demuxer of GStreamer 1.22 changes its
  // position once at the start, and skips segments that are added together with EXT-X-ENDLIST, with any
  // server: a fast node may have rendered all remaining segments since the last reload of the playlist.
  const fine = demuxer === "hlsdemux" ? first === 0 && last === GROWING_FRAMES - 1 : last > first;
  const gaps = jumps.filter(([from]) => from > 360);
  assert.ok(fine && gaps.length === 0, `${demuxer} reads pictures ${first} to ${last}, with jumps ${JSON.stringify(jumps)}`);
  say(`${demuxer}: joined at ${early}, read pictures ${first} to ${last} of ${GROWING_FRAMES} while it grew`);
}

// --- ffmpeg ---

const counted = (text) => Number([...text.matchAll(/^frame=\s*(\d+)$/gm)].at(-1)?.[1]);

async function ffmpeg(url, before, after) {
  const args = ["-v", "error", "-nostdin", ...before, "-i", url, ...after, "-progress", "pipe:1", "-f", "null", "-"];
  return run("ffmpeg", args, LIMIT);
}

async function inFfmpeg(whole, reel) {
  for (const stream of [0, 1]) {
    const { stdout, stderr } = await ffmpeg(whole.url, [], ["-map", `0:v:${stream}`, "-map", "0:a:0"]);
    assert.equal(stderr, "", "ffmpeg complains of nothing");
    assert.equal(counted(stdout), FRAMES, `ffmpeg decodes every picture of rendition ${stream}`);
  }
  say(`ffmpeg: ${FRAMES} of ${FRAMES} pictures of both renditions`);
  // Some builds, including 5.1.9, cannot seek in any HLS with MP4 segments, not even in their own.
  const own = join(work, "own.m3u8");
  const names = ["-hls_fmp4_init_filename", "own.mp4", "-hls_segment_filename", join(work, "own-%d.m4s")];
  const hls = ["-f", "hls", "-hls_playlist_type", "vod", "-hls_segment_type", "fmp4", ...names, own];
  await run("ffmpeg", ["-v", "error", "-nostdin", "-i", reel, "-an", "-c", "copy", ...hls]);
  if ((await soughtByFfmpeg(own, 450)) !== 450) {
    say("ffmpeg: this build does not find a picture in HLS of its own making either, seeks left out");
    return;
  }
  for (const frame of [450, 180, 850]) {
    assert.equal(await soughtByFfmpeg(whole.url, frame), frame, `ffmpeg seeks to picture ${frame}`);
  }
  say("ffmpeg: 3 seeks show the picture asked for");
}

/** The number of the first frame after a seek to `frame`. */
async function soughtByFfmpeg(url, frame) {
  const before = ["-ss", (seconds(frame) - 0.01).toFixed(4)];
  const args = ["-v", "error", "-nostdin", ...before, "-i", url, "-map", "0:v:0", "-frames:v", "1"];
  const gray = [...args, "-vf", `scale=${WIDTH}:${HEIGHT},format=gray`, "-f", "rawvideo", "-"];
  const { stdout } = await run("ffmpeg", gray, { encoding: "buffer", ...LIMIT });
  return stdout.length > 0 ? numberIn(stdout) : undefined;
}

function numberIn(gray) {
  const [bits, side] = SHAPE;
  let number = 0;
  for (let bit = 0; bit < bits; bit += 1) {
    const x = 32 + bit * side + side / 2;
    const [upper, lower] = [100 + side / 2, 100 + side * 1.5].map((y) => gray[Math.floor(y) * WIDTH + x]);
    if (upper > lower) number |= 1 << bit;
  }
  return number;
}

async function growingInFfmpeg(growing) {
  const early = await growing.state();
  const { stdout } = await ffmpeg(growing.url, ["-live_start_index", "0"], ["-map", "0:v:0"]);
  assert.equal(counted(stdout), GROWING_FRAMES, "ffmpeg decodes every picture of the growing video");
  say(`ffmpeg: joined at ${early}, read ${GROWING_FRAMES} of ${GROWING_FRAMES} pictures`);
}

// --- subtitles ---

const SRT = `1
00:00:01,000 --> 00:00:02,500
First & <i>last</i>

2
00:00:04,000 --> 00:00:06,000
Two
lines
`;
const ASS = `[Script Info]
ScriptType: v4.00+
[V4+ Styles]
Format: Name, Fontname, Fontsize, PrimaryColour, SecondaryColour, OutlineColour, BackColour, Bold, Italic, Underline, StrikeOut, ScaleX, ScaleY, Spacing, Angle, BorderStyle, Outline, Shadow, Alignment, MarginL, MarginR, MarginV, Encoding
Style: Default,Sans,20,&H00FFFFFF,&H0,&H0,&H0,0,0,0,0,100,100,0,0,1,1,0,2,10,10,10,1
[Events]
Format: Layer, Start, End, Style, Name, MarginL, MarginR, MarginV, Effect, Text
Dialogue: 0,0:00:01.00,0:00:02.50,Default,,0,0,0,,{\\an8\\i1}Erste{\\i0} Zeile,\\Nzweite
`;

/** The cues of a track, as [start, end, text]. */
async function cues(url) {
  const list = await (await fetch(url)).text();
  const names = list.split("\n").filter((line) => line && !line.startsWith("#"));
  const texts = await Promise.all(names.map(async (name) => (await fetch(new URL(name, url))).text()));
  return texts.flatMap((text) =>
    text.trimEnd().split("\n\n").slice(1).map((block) => {
      const [, start, end, said] = /^([\d:.]+) --> ([\d:.]+)\n([^]*?)\n?$/.exec(block);
      return [start, end, said];
    }),
  );
}

/** Subtitles from Matroska and MP4 must appear at the right time with their languages, also in hls.js. */
async function subtitled(base, reel, pages) {
  const [srt, ass] = [join(work, "a.srt"), join(work, "b.ass")];
  writeFileSync(srt, SRT);
  writeFileSync(ass, ASS);
  const english = [
    ["00:00:01.000", "00:00:02.500", "First &amp; <i>last</i>"],
    ["00:00:04.000", "00:00:06.000", "Two\nlines"],
  ];
  const german = [["00:00:01.000", "00:00:02.500", "<i>Erste</i> Zeile,\nzweite"]];
  const kinds = { mkv: ["srt", "ass"], mp4: ["mov_text", "mov_text"] };
  for (const [ending, codecs] of Object.entries(kinds)) {
    const file = join(work, `subtitled.${ending}`);
    // In MP4, ffmpeg disables all subtitle tracks but the first.
    const told = ["-metadata:s:s:0", "language=eng", "-metadata:s:s:1", "language=deu"];
    const codec = codecs.flatMap((name, index) => [`-c:s:${index}`, name]);
    const inputs = ["-i", reel, "-i", srt, "-i", ass, "-map", "0:v", "-map", "0:a", "-map", "1", "-map", "2"];
    await run("ffmpeg", ["-v", "error", "-y", ...inputs, "-c", "copy", ...codec, ...told, file]);
    const { url } = await wholeVideo(base, file);
    const report = await lint(url, fetchForLint);
    assert.deepEqual([report.must, report.should], [[], []]);
    const master = await (await fetch(url)).text();
    const tracks = [...master.matchAll(/TYPE=SUBTITLES.*NAME="([^"]*)",LANGUAGE="(\w+)".*URI="([^"]*)"/g)];
    assert.deepEqual(tracks.map(([, name, tag]) => [name, tag]), [["English", "en"], ["Deutsch", "de"]]);
    const found = await Promise.all(tracks.map(([, , , uri]) => cues(new URL(uri, url).href)));
    assert.deepEqual(found, [english, german]);
    say(`subtitles of ${ending}: two languages, every cue at its time, ${report.checks} checks of HLS hold`);
    if (!pages) continue;
    const page = await pages.page("hlsjs");
    await page.evaluate(([url]) => window.test.open("hlsjs", url, 360), [url]);
    await page.evaluate(() => window.test.subtitles(1));
    await page.evaluate(() => (window.test.element.currentTime = 1.5));
    const shown = await until("the subtitle is on screen", () => page.evaluate(() => window.test.shown()), 30);
    assert.equal(shown.replace(/<.*?>/g, ""), "Erste Zeile,\nzweite");
    await page.close();
    say(`subtitles of ${ending}: hls.js shows them`);
  }
}

async function fetchForLint(url, range) {
  const headers = range ? { range: `bytes=${range.offset}-${range.offset + range.length - 1}` } : {};
  const answer = await fetch(url, { headers });
  assert.equal(answer.status, range ? 206 : 200, url);
  return { bytes: Buffer.from(await answer.arrayBuffer()), headers: Object.fromEntries(answer.headers) };
}

// --- all together ---

async function wholeVideo(base, file) {
  const id = await upload(base, file);
  const shown = await until("the video is ready", async () => {
    const shown = await video(base, id);
    return shown.status === "ready" && shown;
  }, 240);
  return { url: new URL(shown.hls_url, base).href };
}

/** Uploads a video and waits until it plays, which must be before it is rendered. */
async function growingVideo(base, file, isSeekable) {
  const id = await upload(base, file);
  const shown = await until("the video can be watched", async () => {
    const shown = await video(base, id);
    return shown.status === "rendering" && shown.seekable === isSeekable && shown.hls_url && shown;
  }, 120);
  const url = new URL(shown.hls_url, base).href;
  const state = async () => {
    const list = await (await fetch(new URL("360p/media.m3u8", url))).text();
    return `${list.match(/#EXTINF/g)?.length ?? 0} segments${list.includes("#EXT-X-ENDLIST") ? ", complete" : ""}`;
  };
  assert.ok(!(await state()).includes("complete"), "the video still grows when players join");
  return { url, state, isSeekable };
}

await installPackages("target/players", "shaka-player@5.2.12");
const node = await startNode();
const { url: base } = node;
if (wanted.includes("quic")) await overQuic(node);
const [reel, long] = [join(work, "reel.mp4"), join(work, "long.mp4")];
await makeReel(reel, FRAMES);
const browsers = wanted.filter((kind) => ["hlsjs", "shaka"].includes(kind));
const demuxers = wanted.includes("gstreamer") ? ["hlsdemux", "hlsdemux2"] : [];
const pages = browsers.length > 0 ? await openPages() : null;
for (const isSeekable of [true, false]) {
  // A video with a single keyframe can't be rendered on demand.
  await makeReel(long, GROWING_FRAMES, isSeekable ? 60 : GROWING_FRAMES);
  const growing = await growingVideo(base, long, isSeekable);
  const kind = isSeekable ? "a video that is rendered on demand" : "a video with growing playlists";
  say(kind);
  // Run all players in parallel, because the render continues; the failure of one must not hide the others.
  const joined = await Promise.allSettled([
    ...browsers.map((kind) => growingInBrowser(pages, kind, growing)),
    ...demuxers.map((demuxer) => growingInGstreamer(demuxer, growing)),
    ...(wanted.includes("ffmpeg") ? [growingInFfmpeg(growing)] : []),
  ]);
  const troubles = joined.filter(({ status }) => status === "rejected").map(({ reason }) => reason);
  if (troubles.length > 0) throw new AggregateError(troubles, `watching ${kind}`);
}
const whole = await wholeVideo(base, reel);
for (const kind of browsers) await inBrowser(pages, kind, whole);
for (const demuxer of demuxers) await inGstreamer(demuxer, whole);
if (wanted.includes("ffmpeg")) await inFfmpeg(whole, reel);
if (wanted.includes("subtitles")) await subtitled(base, reel, pages);
say("all is well");
process.exit(0);
