// Compares speech recognition on one node with faster-whisper alone on the whole file: CPU time, word error rate (WER),
// word times, words lost between pieces and windows, and words invented for music.
//
//   node bench/scripts/media/transcripts.mjs PROGRAM [--model tiny] [--seconds 610] [--only speech,silence,music,real]
//
// For a short run, pass `--seconds 90 --only speech,real`.
// `speech` and `silence` are synthetic, so that their word times are known. `real` has three speakers; to add others,
// put NAME.wav and its text NAME.txt into target/speech/real. `music` uses target/speech/music, and a synthetic melody.
// With OLDER, a release's binary, `speech` also runs on that release with the `whisper-cli` in WHISPER; the default is
// the one from `scripts/setup.sh whisper`. That is slow, so it gets only the first `--older-seconds`.
//
// @setup piper

import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { basename, join } from "node:path";
import { fetchJson } from "../../../tests/support/api.mjs";
import { readArguments } from "../../../tests/support/arguments.mjs";
import { run, temporaryFolder } from "../../../tests/support/process.mjs";
import { installEngine, setUpSpeech, startWithEngine } from "../../../tests/support/speech.mjs";
import { until } from "../../../tests/support/wait.mjs";
import { cpuSeconds } from "../../support/process-usage.mjs";
import { joinRealSpeech } from "../../support/real-speech.mjs";

const [options, program] = readArguments("transcripts.mjs PROGRAM [OPTIONS]", {
  model: "tiny",
  seconds: 610,
  "older-seconds": 28,
  only: "speech,silence,music,real",
});
const ROOT = join(import.meta.dirname, "../../..");
const FOLDER = join(ROOT, "target/speech");
const SPOKEN = `spoken-${options.seconds}`;
const NUMBERS = "zero one two three four five six seven eight nine ten".split(" ");
const TOLERANCE_MS = 200;
const VOICES = `${process.env.HF_ENDPOINT ?? "https://huggingface.co"}/rhasspy/piper-voices/resolve/main/en/en_US`;
const MELODY =
  "st(0,220*pow(2,mod(floor(t*3)*7,12)/12));" +
  "0.2*exp(-4*mod(t*3,1))*(sin(2*PI*ld(0)*t)+sin(4*PI*ld(0)*t)/2)+0.05*(sin(2*PI*110*t)+sin(2*PI*165*t))";

/** Returns the path of a cached file, and calls `create` with it if it is missing. */
const cached = async (name, create) => {
  const file = join(FOLDER, name);
  if (!existsSync(file)) await create(file);
  return file;
};
const ffmpeg = (...words) => run("ffmpeg", ["-v", "error", "-y", ...words]);
const filesIn = (name) => (existsSync(join(FOLDER, name)) ? readdirSync(join(FOLDER, name)) : []);
const percent = (part, whole) => `${((100 * part) / whole).toFixed(1)} %`;

async function synthesise() {
  const voices = [];
  for (const voice of ["ljspeech", "john"]) {
    const download = (file) =>
      run("curl", ["-sSfL", "--remove-on-error", "-o", file, `${VOICES}/${voice}/medium/${basename(file)}`]);
    voices.push(await cached(`en_US-${voice}-medium.onnx`, download));
    await cached(`en_US-${voice}-medium.onnx.json`, download);
  }
  // Every Debian system has these texts.
  const text = ["GPL-3", "GFDL-1.3"].map((name) => readFileSync(`/usr/share/common-licenses/${name}`)).join("");
  const words = [
    await cached("text.txt", (file) => writeFileSync(file, text)),
    `${options.seconds}`,
    join(FOLDER, SPOKEN),
  ];
  await run(join(ROOT, "target/piper/bin/python"), [join(ROOT, "bench/support/speech.py"), ...words, ...voices]);
}

/** Splits texts into lower-case words without punctuation, which keep the other fields. */
const normalise = (parts) =>
  parts.flatMap((part) =>
    (
      part.text
        .toLowerCase()
        .replaceAll("'", "")
        .match(/[\p{L}\p{N}]+/gu) ?? []
    ).map((text) => ({ ...part, text: NUMBERS[Number(text)] ?? text })),
  );

/** Aligns two lists of words (Levenshtein). Returns pairs, in which an inserted or deleted word has no partner. */
function align(truth, heard) {
  const costs = Array.from({ length: truth.length + 1 }, () => new Uint32Array(heard.length + 1));
  const diagonal = (i, j) => (i && j ? costs[i - 1][j - 1] + (truth[i - 1].text !== heard[j - 1].text) : Infinity);
  for (let i = 0; i <= truth.length; i += 1)
    for (let j = 0; j <= heard.length; j += 1)
      costs[i][j] = i && j ? Math.min(diagonal(i, j), costs[i - 1][j] + 1, costs[i][j - 1] + 1) : i + j;
  const pairs = [];
  for (let [i, j] = [truth.length, heard.length]; i || j; ) {
    if (costs[i][j] === diagonal(i, j)) pairs.push([truth[--i], heard[--j]]);
    else if (i && costs[i][j] === costs[i - 1][j] + 1) pairs.push([truth[--i], undefined]);
    else pairs.push([undefined, heard[--j]]);
  }
  return pairs.reverse();
}
const errorRate = (pairs) =>
  percent(pairs.filter(([said, heard]) => said?.text !== heard?.text).length, pairs.filter(([said]) => said).length);

const runAlone = (...words) => {
  const script = join(ROOT, "bench/support/whisper_alone.py");
  return run(readFileSync(join(engine, "interpreter"), "utf8"), ["-I", "-S", "-B", script, engine, work, ...words]);
};

/** Returns the words that `node` recognises in a file, its CPU time, and the wall time. */
async function transcribeOn(node, file) {
  node.command(["upload", "--wait", file]);
  const { id } = JSON.parse(node.command(["show", basename(file), "--json"]));
  const url = `${node.url}/api/v1/videos/${id}/transcripts`;
  const [began, cpuBefore] = [performance.now(), cpuSeconds(node.child.pid)];

  node.command(["transcripts", "create", id, "--language", "en"]);
  const isReady = async () => {
    const [{ is_ready, error }] = (await fetchJson(url)).items;
    if (error) throw new Error(error);
    return is_ready;
  };
  await until(`${file} is transcribed`, isReady, 4 * 3600, 500);

  const [seconds, cpu] = [(performance.now() - began) / 1000, cpuSeconds(node.child.pid) - cpuBefore];
  return { seconds, cpu, words: normalise((await fetchJson(`${url}/speech`)).cues.flatMap(({ words }) => words)) };
}

/** Transcribes a file with the node, and with the engine alone. */
async function transcribe(file) {
  const ours = await transcribeOn(node, file);
  const wav = join(work, "alone.wav");
  await ffmpeg("-i", file, "-ac", "1", "-ar", "16000", wav);
  const alone = JSON.parse((await runAlone("transcribe", wav, `${availableParallelism()}`)).stdout);

  const times = `${ours.seconds.toFixed(1)} s, ${ours.cpu.toFixed(1)} CPU s, alone ${alone.cpu.toFixed(1)} CPU s`;
  console.log(`${basename(file)}: ${times}, ratio ${(ours.cpu / alone.cpu).toFixed(2)} (target: at most 1.15)`);
  return { ours: ours.words, alone: normalise([alone]) };
}

/** Compares the node with an older release, on the start of the synthetic speech. */
async function compareWithOlder(olderProgram) {
  const said = truth.filter(({ end_ms }) => end_ms <= options["older-seconds"] * 1000);
  const file = join(work, "start.wav");
  await ffmpeg("-i", spoken, "-t", `${said.at(-1).end_ms}ms`, file);

  const whisper = process.env.WHISPER ?? join(ROOT, "target/tools/bin/whisper-cli");
  const older = await startWithEngine(olderProgram, "older", whisper);
  await older.encoders();
  await setUpSpeech(older, options.model);
  const theirs = await transcribeOn(older, file);
  await older.remove();
  const ours = await transcribeOn(node, file);

  const describe = ({ cpu, words }) => `${cpu.toFixed(1)} CPU s, WER ${errorRate(align(normalise(said), words))}`;
  console.log(`first ${said.length} words: ${describe(ours)}; older release: ${describe(theirs)}`);
  console.log(`  ratio ${(ours.cpu / theirs.cpu).toFixed(3)} (target against 0.2.0: at most 0.1)`);
}

/** Prints the word error rates for a file with a known text, and returns the node's aligned words. */
async function compare(file, truth) {
  const { ours, alone } = await transcribe(file);
  const [pairs, alonePairs] = [ours, alone].map((words) => align(normalise(truth), words));
  console.log(`  WER ${errorRate(pairs)}, alone ${errorRate(alonePairs)} (target: at most 1 point more)`);
  // The windows move with the pauses, so this checks the whole file.
  const unpaired = (list, side) => list.filter((pair) => !pair[1 - side]).map((pair) => pair[side].text);
  console.log(`  lost [${unpaired(pairs, 0)}], alone [${unpaired(alonePairs, 0)}]`);
  console.log(`  added [${unpaired(pairs, 1)}], alone [${unpaired(alonePairs, 1)}]`);
  return pairs;
}

function printTimes(pairs) {
  const correct = pairs.filter(([said, heard]) => said?.text === heard?.text);
  const [starts, ends] = ["start_ms", "end_ms"].map((field) => {
    const close = correct.filter(([said, heard]) => Math.abs(said[field] - heard[field]) <= TOLERANCE_MS);
    return percent(close.length, correct.length);
  });
  console.log(`  within ${TOLERANCE_MS} ms: ${starts} of word starts (target: 95 %), ${ends} of word ends`);
}

/** Counts lost and added words around the joins, which are at or before the ends of equal pieces. */
function printJoins(pairs, truth) {
  const [length, pieces] = [truth.at(-1).end_ms, Math.ceil(truth.at(-1).end_ms / 300_000)];
  const joins = Array.from({ length: pieces - 1 }, (_, index) => (length * (index + 1)) / pieces);
  const near = pairs.filter(([said, heard]) => joins.some((ms) => Math.abs((said ?? heard).start_ms - ms) < 11_000));
  const [lost, added] = [1, 0].map((side) => near.filter((pair) => !pair[side]).map((pair) => pair[1 - side].text));
  console.log(`  ${near.length} words near ${joins.length} joins: lost [${lost}], added [${added}]`);
}

mkdirSync(join(FOLDER, "real"), { recursive: true });
const truth = JSON.parse(readFileSync(await cached(`${SPOKEN}.json`, synthesise)));
const spoken = join(FOLDER, `${SPOKEN}.wav`);
const work = temporaryFolder("alone");
const engine = await installEngine(program);
const node = await startWithEngine(program, "speech", engine);
await node.encoders();
await runAlone("convert", await setUpSpeech(node, options.model), options.model);

if (options.only.includes("speech")) {
  const pairs = await compare(spoken, truth);
  printTimes(pairs);
  printJoins(pairs, truth);
  if (process.env.OLDER) await compareWithOlder(process.env.OLDER);
}
if (options.only.includes("silence")) {
  // Mutes every second half minute, from the end of a word to the start of one.
  const kept = truth.filter(({ start_ms }) => start_ms % 60_000 < 30_000);
  const gaps = kept.map((word, index) => [word.end_ms / 1000, (kept[index + 1]?.start_ms ?? Infinity) / 1000]);
  const muted = gaps
    .filter(([from, to]) => to - from > 10)
    .map(([from, to]) => `between(t,${from},${Math.min(to, 1e6)})`);
  const filter = `asetnsamples=256,volume=0:enable='${muted.join("+")}'`;
  printTimes(
    await compare(await cached(`half-${SPOKEN}.wav`, (file) => ffmpeg("-i", spoken, "-af", filter, file)), kept),
  );
}
if (options.only.includes("music")) {
  const melody = await cached("melody.wav", (file) => ffmpeg("-f", "lavfi", "-i", `aevalsrc='${MELODY}':d=60`, file));
  for (const file of [melody, ...filesIn("music").map((name) => join(FOLDER, "music", name))]) {
    const { ours, alone } = await transcribe(file);
    console.log(`  ${ours.length} words, alone ${alone.length} (target: 0)`);
  }
}
if (options.only.includes("real")) {
  await cached("real/three-speakers.wav", joinRealSpeech);
  for (const name of filesIn("real").filter((name) => name.endsWith(".wav"))) {
    const file = join(FOLDER, "real", name);
    await compare(file, [{ text: readFileSync(file.replace(/wav$/, "txt"), "utf8") }]);
  }
}
await node.remove();
