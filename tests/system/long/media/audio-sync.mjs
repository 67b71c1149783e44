// Records takes apart from their pictures, and checks on a real node that each video plays with the sound of its recording,
// exact to the millisecond.
//
//     node tests/system/long/media/audio-sync.mjs PROGRAM
//
// @setup test
// @seconds 40
// @covers crates/audio-sync/src node/render/src/audio_sync crates/catalog/src/editing/audio_sync
// @covers node/api/src/playback/hls_audio_sync.rs crates/worker/src/jobs/audio

import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fetchJson } from "../../../support/api.mjs";
import { readArguments } from "../../../support/arguments.mjs";
import { seeded } from "../../../support/chance.mjs";
import { TestNode } from "../../../support/node.mjs";
import { run, temporaryFolder } from "../../../support/process.mjs";
import { until } from "../../../support/wait.mjs";

const RATE = 16_000;
const SECONDS = 30;
/** Duration of a video, and where it begins in its recording. */
const SHOT = 20;
const TAKES = [
  { name: "speech-1", start: 3.52 },
  { name: "speech-2", start: 5.04 },
  // A camera without a microphone, whose clock is that of the recorder.
  { name: "timecode", start: 5.4 },
];
const say = (text) => console.log(`synced sound: ${text}`);
const { random: chance } = seeded(7);
const root = temporaryFolder("takes");
const file = (name) => join(root, name);
const ffmpeg = (...words) => run("ffmpeg", ["-v", "error", "-y", ...words]);
const raw = (path) => ["-f", "s16le", "-ar", `${RATE}`, "-ac", "1", "-i", path];

/** Syllables of noise and tones with pauses between them, as speech has. */
function babble() {
  const samples = new Int16Array(RATE * SECONDS);
  for (let at = 0; at < samples.length; ) {
    const length = Math.floor(RATE * (0.06 + 0.2 * chance()));
    const [pitch, noise, loudness] = [90 + 200 * chance(), 0.2 + 0.6 * chance(), 4000 + 9000 * chance()];
    for (let each = 0; each < length && at + each < samples.length; each += 1) {
      const time = (2 * Math.PI * each) / RATE;
      const tone = [1, 2, 3, 5, 8].reduce((sum, part) => sum + Math.sin(time * pitch * part) / part, 0);
      const envelope = Math.sin((Math.PI * each) / length);
      samples[at + each] = loudness * envelope * (tone * (1 - noise) * 0.5 + (2 * chance() - 1) * noise);
    }
    at += length + Math.floor(RATE * (chance() < 0.2 ? 0.5 : 0.05) * chance());
  }
  return samples;
}

for (const [number, { name, start }] of TAKES.entries()) {
  const spoken = file(`${name}.raw`);
  writeFileSync(spoken, new Uint8Array(babble().buffer));
  const hasClock = name === "timecode";
  // Samples since midnight, at 48 kHz: 10 o'clock.
  const clock = ["-write_bext", "1", "-metadata", "time_reference=1728000000"];
  const stereo = "[0]aresample=48000,pan=stereo|c0=c0|c1=0.5*c0";
  await ffmpeg(...raw(spoken), "-filter_complex", stereo, "-c:a", "pcm_s24le", ...(hasClock ? clock : []), file(`${name}.wav`));
  const picture = ["-f", "lavfi", "-i", `testsrc2=s=320x180:r=25:d=${SHOT},hue=h=${90 * number}`];
  const video = ["-c:v", "libx264", "-preset", "ultrafast", "-pix_fmt", "yuv420p"];
  if (hasClock) {
    await ffmpeg(...picture, ...video, "-timecode", "10:00:05:10", file(`${name}.mp4`));
    continue;
  }
  // Far from the microphone: quiet, with echoes and noise.
  const room = "[1]aresample=48000,volume=0.3,aecho=0.8:0.7:40|77:0.4|0.3[far];[far][2]amix=2:duration=shortest:normalize=0[heard]";
  const noise = ["-f", "lavfi", "-i", `anoisesrc=a=0.01:r=48000:d=${SHOT}`];
  const heard = ["-ss", `${start}`, ...raw(spoken), ...noise, "-filter_complex", room];
  await ffmpeg(...picture, ...heard, "-map", "0:v", "-map", "[heard]", "-t", `${SHOT}`, ...video, "-c:a", "aac", file(`${name}.mp4`));
}

const node = await TestNode.create(readArguments("audio-sync.mjs PROGRAM", {})[1], "takes");
await node.start();
for (const { name } of TAKES) for (const ending of ["wav", "mp4"]) node.command(["upload", file(`${name}.${ending}`)]);
const videos = async () => (await fetchJson(`${node.url}/api/v1/videos`)).items;
await until("all is rendered", async () => (await videos()).every(({ status }) => status === "ready"), 600);
const begun = Date.now();
const pairs = async () => (await fetchJson(`${node.url}/api/v1/synced-sound`)).items;
const used = async () => (await pairs()).filter(({ is_used: isUsed }) => isUsed);
await until("all recordings have their videos", async () => (await used()).length === TAKES.length, 120);
say(`found ${((Date.now() - begun) / 1000).toFixed(0)} s after everything was rendered`);

const preset = { codec: "prores_proxy", lines: 540, synced_sound: true };
const saved = await fetch(`${node.url}/api/v1/presets/with-sound`, {
  method: "PUT",
  headers: { "content-type": "application/json" },
  body: JSON.stringify(preset),
});
assert.ok(saved.ok, "the preset is saved");

for (const { video, recording, found_by: foundBy } of await used()) {
  const { name, start } = TAKES.find((take) => video.filename === `${take.name}.mp4`);
  assert.equal(recording.filename, `${name}.wav`);
  assert.equal(foundBy, name === "timecode" ? "timecode" : "listening");
  const { hls_url: url } = await fetchJson(`${node.url}/api/v1/videos/${video.id}`);
  // Its playlists and segments follow the rules of HLS, as those of any other video do.
  await run(process.execPath, [join(import.meta.dirname, "../../../../scripts/lint-hls.mjs"), node.url + url]);
  // The first AAC frame of the sound begins up to 21 ms after the first picture.
  const inPlace = "aresample=async=1:first_pts=0";
  await ffmpeg("-copyts", "-i", node.url + url, "-map", "0:a:0", "-af", inPlace, "-ac", "1", "-ar", `${RATE}`, "-f", "s16le", file("heard.raw"));
  const late = delay(samplesOf(file("heard.raw")), samplesOf(file(`${name}.raw`)), Math.round(start * RATE));
  say(`${video.filename} plays with ${recording.filename}, ${((1000 * late) / RATE).toFixed(2)} ms late`);
  assert.ok(Math.abs(late) <= RATE / 1000, "within a millisecond");

  // Files to edit with have the recording behind the sound of the camera, from their first frame on.
  const [clip, proxy] = [file(`${name}-clip.mov`), file(`${name}-proxy.mov`)];
  node.command(["subclips", "create", video.id, "--in", "100", "--out", "300", "-o", clip]);
  node.command(["proxies", "create", video.id, "--preset", "with-sound", "-o", proxy]);
  for (const [path, from] of [[clip, 4], [proxy, 0]]) {
    const track = name === "timecode" ? 0 : 1;
    await ffmpeg("-i", path, "-map", `0:a:${track}`, "-ac", "1", "-ar", `${RATE}`, "-f", "s16le", file("heard.raw"));
    const lateInFile = delay(samplesOf(file("heard.raw")), samplesOf(file(`${name}.raw`)), Math.round((start + from) * RATE));
    assert.ok(Math.abs(lateInFile) <= RATE / 1000, `${path}: ${lateInFile} samples late`);
  }
  say(`the subclip and the edit proxy of ${video.filename} have it too`);
}
assert.equal((await pairs()).length, TAKES.length, "nothing else was found");
await node.stop();

function samplesOf(path) {
  const bytes = readFileSync(path);
  return new Int16Array(bytes.buffer, bytes.byteOffset, bytes.length >> 1);
}

/** By how many samples `heard` is late, if it begins at `start` of `spoken`. */
function delay(heard, spoken, start) {
  let [best, found] = [Number.NEGATIVE_INFINITY, 0];
  for (let late = -800; late <= 800; late += 1) {
    let sum = 0;
    for (let at = 2 * RATE; at < 6 * RATE; at += 1) sum += heard[at + late] * spoken[at + start];
    if (sum > best) [best, found] = [sum, late];
  }
  return found;
}
