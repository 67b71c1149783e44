// Installs faster-whisper from a folder, as on a node without internet access, and tests it with `doctor`.
//
//   node tests/system/long/media/speech-engine.mjs PROGRAM
//
// @setup python
// @seconds 60
// @covers crates/speech node/base/src/speech node/render/src/speech_engine node/cli/src/transcripts/setup
// @covers node/src/app/doctor/speech.rs

import assert from "node:assert/strict";
import { appendFileSync, existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { readArguments } from "../../../support/arguments.mjs";
import { failsWith, run, temporaryFolder } from "../../../support/process.mjs";
import { setUpSpeech, startWithEngine } from "../../../support/speech.mjs";
import { until } from "../../../support/wait.mjs";

const [, program] = readArguments("speech-engine.mjs PROGRAM");
const [FAILED, USAGE] = [1, 2];

const work = temporaryFolder("speech-engine");
const [wheels, engine] = ["wheels", "engine"].map((name) => join(work, name));
const setup = (...words) => run(program, ["transcripts", "setup", ...words]);
const install = (folder) => setup("--engine-only", "--upgrade-engine", "--engine-from", wheels, "--engine-dir", folder);

await setup("--download-engine", wheels);
await failsWith(USAGE, install(work));
await install(engine);

// A damaged wheel is refused, and the installed engine stays.
const wheel = readdirSync(wheels).find((name) => name.startsWith("faster_whisper"));
appendFileSync(join(wheels, wheel), "damage");
assert.match((await failsWith(FAILED, install(engine))).stderr, /hash/i);

const node = await startWithEngine(program, "speech", engine);
const doctor = async () => (await run(program, ["doctor", "--json", "--config", node.config]).catch((it) => it)).stdout;
assert.match(await doctor(), /faster-whisper \S+ starts/);

await setUpSpeech(node, "tiny");
await until("the node has the model", () => existsSync(join(node.data, "speech-model.path")));
const report = await doctor();
assert.match(report, /transcribed 18 s of speech on the [CG]PU in/);
assert.doesNotMatch(report, /the text is wrong/);

await node.remove();
console.log("ok");
