// Tests damaged videos and a damaged original: the node must continue all other work, and never serve damaged
// data as an original.
//
//   node tests/system/long/media/damage.mjs PROGRAM [--videos 4]
//
// Needs ffmpeg.
//
// @setup test
// @required
// @short --videos 1
// @seconds 20
// @covers node/storage/src/blob node/api/src/library/original.rs node/render/src/runner crates/worker/src/jobs/probe
// @covers crates/worker/src/decode crates/worker/src/stage

import { chmod, open, readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { fetchJson } from "../../../support/api.mjs";
import { readArguments } from "../../../support/arguments.mjs";
import { makeFilm, sha256 } from "../../../support/files.mjs";
import { TestNode } from "../../../support/node.mjs";
import { run } from "../../../support/process.mjs";
import { eventually } from "../../../support/wait.mjs";

const [options, program] = readArguments("damage.mjs PROGRAM [--videos N]", { videos: 4 });
const settings = '[render]\nladder = [{ height = 360, video_kbps = 800 }]\n[limits]\ndisk_reserve = "64MiB"';
const node = await TestNode.create(program, "damage-test", { settings });
const film = (name) => join(node.folder, name);
const ffmpeg = (...words) => run("ffmpeg", ["-v", "error", "-y", ...words]);
const get = (path) => fetchJson(`${node.url}${path}`);
const upload = (file) => run(program, ["upload", "--server", node.url, file]);

let failures = 0;
const check = (text, holds, seen = "") => {
  console.log(`${holds ? "ok" : "FAILED"}: ${text} ${seen}`);
  if (!holds) failures += 1;
};

/** The status of a video, or "concealed" if it plays with a warning about its damage. */
const outcomeOf = async (name) => {
  const { items } = await get("/api/v1/videos?limit=200");
  const { status, warnings = [] } = items.find(({ filename }) => filename === name) ?? {};
  const warns = warnings.some((text) => text.startsWith("The original is damaged"));
  return status === "ready" && warns ? "concealed" : status;
};

/** Makes a film that no other one is like, since known files are not rendered twice. */
let made = 0;
const makeNewFilm = async (name, seconds) => {
  made += 1;
  await makeFilm(film(name), `testsrc2=s=640x360:r=25:d=${seconds},drawbox=x=${made}:w=8:h=8`, 50);
  return name;
};

/** Files that are refused, and videos whose middle is lost, so that the render must conceal the damage. */
const makeBroken = async () => {
  const names = ["text.mp4", "rest.mp4", "bitmap.mp4", "half.mp4"];
  await writeFile(film("text.mp4"), `This is no film, and number ${made}.\n`.repeat(1000));
  await ffmpeg("-f", "lavfi", "-i", "testsrc2=d=1", "-frames:v", "1", "-c:v", "bmp", "-f", "image2pipe", film("bitmap.mp4"));
  const whole = await readFile(film(await makeNewFilm("half.mp4", 4)));
  await writeFile(film("half.mp4"), whole.subarray(0, whole.length / 2));
  await writeFile(film("rest.mp4"), whole.subarray(whole.length / 2));
  for (let number = 1; number <= 6; number += 1) {
    const name = await makeNewFilm(`lost-${number}.mp4`, 3);
    const bytes = await readFile(film(name));
    const data = bytes.indexOf("mdat") + 4;
    const length = bytes.readUInt32BE(data - 8);
    bytes.fill(0, Math.floor(data + length / 3), Math.floor(data + length / 2));
    await writeFile(film(name), bytes);
    names.push(name);
  }
  return names;
};

const FILMS = options.videos;

/** Uploads `others` and then good films, and returns the time until all good ones are rendered, in ms. */
const render = async (round, others = []) => {
  const names = [];
  // Made first: meanwhile, the node would be done with the others.
  for (let number = 1; number <= FILMS; number += 1) names.push(await makeNewFilm(`good-${round}-${number}.mp4`, 10));
  // Refused films make the command fail.
  for (const name of others) await upload(film(name)).catch(() => undefined);
  const began = Date.now();
  for (const name of names) await upload(film(name));
  const areReady = async () => {
    const { items } = await get("/api/v1/videos?limit=200");
    return names.every((name) => items.find(({ filename }) => filename === name)?.status === "ready");
  };
  check(`${FILMS} good films are rendered, ${round}`, await eventually(areReady, 900));
  return Date.now() - began;
};

const brokenFilms = async () => {
  await node.encoders();
  await render("to warm up");
  const alone = await render("alone");
  const broken = await makeBroken();
  const beside = await render("behind ten broken ones", broken);
  const ratio = (beside / alone).toFixed(2);
  console.log(`${FILMS} films take ${alone} ms alone and ${beside} ms behind ten broken ones: ${ratio} of the time`);
  const { items } = await get("/api/v1/nodes");
  check("the only node is barred from nothing", items[0].barred.length === 0);
  const expected = broken.map((name) => (name.startsWith("lost-") ? "concealed" : "failed")).join(" ");
  const outcomes = async () => (await Promise.all(broken.map(outcomeOf))).join(" ");
  const areExpected = await eventually(async () => (await outcomes()) === expected, 300, 500);
  check("refused files fail, and damaged videos play with a warning", areExpected, await outcomes());
  const { stderr } = await run(program, ["download", "--server", node.url, "lost-1.mp4", "--mp4", "-o", film("a.mp4")]);
  check("an MP4 download prints the warning", stderr.includes("The original is damaged"), stderr);
};

/** Status and content of a response; no content if it was interrupted. */
const download = async (id, headers = {}) => {
  // The node aborts the response at a damaged chunk, which can be before it has sent the headers.
  const answer = await fetch(`${node.url}/api/v1/videos/${id}/original`, { headers }).catch(() => null);
  const bytes = (await answer?.arrayBuffer().catch(() => null)) ?? null;
  return { status: answer?.status, bytes: bytes && Buffer.from(bytes) };
};

const damagedOriginal = async () => {
  const file = film("good-alone-1.mp4");
  const sent = await readFile(file);
  const { items } = await get("/api/v1/videos?limit=200");
  const { id } = items.find(({ filename }) => filename === "good-alone-1.mp4");
  const isRight = ({ status, bytes }) => status === 200 && bytes?.equals(sent);
  check("an original is what was sent", isRight(await download(id)));

  const blobs = join(node.data, "blobs");
  const files = (await readdir(blobs, { recursive: true })).map((name) => join(blobs, name));
  for (const path of files.filter((path) => /[0-9a-f]{64}$/.test(path))) {
    if (sha256(await readFile(path)) !== sha256(sent)) continue;
    await chmod(path, 0o644);
    const blob = await open(path, "r+");
    await blob.write("xyz", Math.floor(sent.length / 2));
    await blob.close();
  }
  for (const headers of [{}, { range: `bytes=0-${sent.length - 1}` }, {}]) {
    const { status, bytes } = await download(id, headers);
    check("a damaged original is not handed out", status >= 400 || bytes === null, `(${status})`);
  }
  const list = await fetch(`${node.url}/api/v1/videos/${id}/original.mhl`);
  check("nor is it vouched for", !list.ok, `(${list.status})`);
  const { warnings } = await get("/readyz");
  check("/readyz names it", warnings.some((text) => text.includes("good-alone-1.mp4")), warnings.join(" "));

  await upload(file);
  check("sent again, it is whole again", isRight(await download(id)));
  check("and /readyz is content", (await get("/readyz")).warnings.length === 0);
};

try {
  await node.start();
  await brokenFilms();
  await damagedOriginal();
} catch (error) {
  check("the test comes to its end", false, `${error}\n${node.log}`);
} finally {
  await node.remove();
}
process.exit(failures > 0 ? 1 : 0);
