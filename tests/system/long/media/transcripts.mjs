// Tests transcripts with whisper.cpp: setup, recognition, search, corrections, subtitle files and export.
//
//   node tests/system/long/media/transcripts.mjs PROGRAM
//
// WHISPER is the path of another `whisper-cli`. conda-forge's needs about a minute for the one sentence.
//
// @setup whisper
// @seconds 90
// @covers crates/speech/src node/transcripts/src node/render/src/speech_engine node/base/src/speech
// @covers node/api/src/transcript node/cli/src/transcripts crates/catalog/src/transcript

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { fetchJson } from "../../../support/api.mjs";
import { readArguments } from "../../../support/arguments.mjs";
import { skip } from "../../../support/farm/namespaces.mjs";
import { failsWith, jsonLines, run, temporaryFolder } from "../../../support/process.mjs";
import { setUpSpeech, startWithEngine } from "../../../support/speech.mjs";
import { until } from "../../../support/wait.mjs";

const [, program] = readArguments("transcripts.mjs PROGRAM");
const USAGE = 2;
const SILENCE_MS = 4000;

const work = temporaryFolder("transcripts");
const [voice, interview, subtitles] = ["voice.wav", "INT.mp4", "INT.de.srt"].map((name) => join(work, name));
await run("espeak-ng", ["-v", "en-us", "-s", "140", "-w", voice, "We left the city early in the morning."]);
await run("ffmpeg", [
  ...["-v", "error", "-f", "lavfi", "-i", "color=s=320x180:r=25", "-i", voice, "-t", "10"],
  ...["-af", `adelay=${SILENCE_MS},apad`, "-ar", "48000", "-pix_fmt", "yuv420p", interview],
]);

const engine = resolve(process.env.WHISPER ?? join(import.meta.dirname, "../../../../target/tools/bin/whisper-cli"));
if (spawnSync(engine, ["--help"]).error) skip("whisper-cli is missing; install micromamba, or set WHISPER");
// Setup finds it there, and installs no other engine.
process.env.PATH = `${dirname(engine)}:${process.env.PATH}`;

const node = await startWithEngine(program, "transcripts", engine);
const cli = async (...words) => (await run(node.program, [...words, "--server", node.url])).stdout;
const api = (path) => fetchJson(`${node.url}/api/v1${path}`);
const search = (words) =>
  until(`a search finds ${words}`, async () => jsonLines(await cli("ls", words, "--json"))[0]?.spoken_matches?.[0]);

assert.notDeepEqual((await api("/speech")).missing, []);
await failsWith(USAGE, run(node.program, ["transcripts", "setup", "--model", voice, "--server", node.url]));
await setUpSpeech(node, "tiny");
await cli("transcripts", "setup");
assert.match((await api("/speech")).model.name, /whisper-tiny/, "a second setup keeps the model");

await cli("upload", "--wait", interview);
await cli("transcripts", "create", "INT.mp4", "--language", "en", "--wait");
const [video] = jsonLines(await cli("ls", "INT.mp4", "--json"));
const speech = () => api(`/videos/${video.id}/transcripts/speech`);
const { transcript, cues } = await speech();
assert.ok(transcript.is_automatic);
assert.match(cues.map(({ text }) => text).join(" "), /early in the morning\W*$/i);
assert.ok(Math.abs(cues[0].start_ms - SILENCE_MS) <= 200, `the speech starts at ${cues[0].start_ms} ms`);

const match = await search('"in the morning"');
assert.ok(match.frame > (25 * SILENCE_MS) / 1000, `the match is at frame ${match.frame}`);

await cli("transcripts", "correct", "INT.mp4", "--at", "5s", "--text", "We left Zürich at dawn.", "--speaker", "Ana");
assert.equal((await speech()).cues[0].text, "We left Zürich at dawn.");
assert.equal((await search("zurich")).speaker, "Ana");

const srt = "1\r\n00:00:04,000 --> 00:00:07,000\r\nWir fuhren früh los.\r\n";
writeFileSync(subtitles, `\ufeff${srt}`, "utf16le");
await cli("upload", subtitles);
assert.notEqual((await search("fuhren")).transcript, "speech");
const exported = await cli("transcripts", "export", "INT.mp4", "--language", "de");
assert.deepEqual(exported.trim().split(/\r?\n/), srt.trim().split("\r\n"));
assert.match(await cli("transcripts", "export", "INT.mp4", "--format", "vtt"), /^WEBVTT.*<v Ana>We left Zürich/s);

await node.remove();
console.log("ok");
