// Installs the speech engine, and recognises one sentence with it in the sandbox.
//
//   node tests/system/speech.mjs PROGRAM
//
// @setup test python

import assert from "node:assert/strict";
import { join } from "node:path";
import { readArguments } from "../support/arguments.mjs";
import { run } from "../support/process.mjs";
import { installEngine, setUpSpeech, startWithEngine } from "../support/speech.mjs";

const [, program] = readArguments("speech.mjs PROGRAM");
const CRATE = join(import.meta.dirname, "../../crates/speech");

await run("python3", ["-B", "-m", "unittest"], { cwd: join(CRATE, "python") });

const node = await startWithEngine(program, "speech", await installEngine(program));
await setUpSpeech(node, "tiny");

const file = join(node.folder, "sentence.wav");
await run("ffmpeg", ["-v", "error", "-i", join(CRATE, "sample.wav"), "-t", "2.5", "-ar", "48000", file]);
node.command(["upload", "--wait", file]);
node.command(["transcripts", "create", "sentence.wav", "--language", "en", "--wait"]);
assert.match(node.command(["transcripts", "export", "sentence.wav"]), /in\sthe\smorning/i);

await node.remove();
console.log("ok");
