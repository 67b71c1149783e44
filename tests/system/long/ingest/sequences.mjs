// Writes 240 EXR frames as a render farm would: in random order, with gaps, half-written files and re-rendered frames.
// One of three nodes is killed while it renders. The shot must play throughout, and end up frame-exact.
//
//   node tests/system/long/ingest/sequences.mjs PROGRAM [--folders watch,in_place] [--seed 1]
//
// Each kind of folder gets its own shot, and the shots are written at the same time.
//
// @setup test
// @seconds 90
// @covers node/ingest/src/sequence node/ingest/src/render_folder crates/catalog/src/sequence node/storage/src/sequence
// @covers crates/worker/src/source/sequence protocol/src/sequence

import assert from "node:assert/strict";
import { appendFileSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { readArguments } from "../../../support/arguments.mjs";
import { seeded } from "../../../support/chance.mjs";
import { FarmCluster, isPiece, TINY_VIDEOS } from "../../../support/farm/cluster.mjs";
import { freezeMidPiece } from "../../../support/farm/workers.mjs";
import { killNow } from "../../../support/process.mjs";
import { exrFrame, frameName, framePath, numbers } from "../../../support/sequences/frames.mjs";
import { assertShows } from "../../../support/sequences/playback.mjs";
import { Viewer } from "../../../support/sequences/viewer.mjs";
import { until } from "../../../support/wait.mjs";

const [FIRST, LAST] = [1001, 1270];
/** Frames that are never written. Pieces have 24 frames: the first gap spans two, and the second contains one. */
const GAPS = [
  { first: 1024, last: 1026 },
  { first: 1143, last: 1169 },
];
const DAMAGED = 1077;
const COMMENTED = 1100;
/** The only frame of the last update. Its piece has no gap and no damaged frame. */
const RETAKE = 1200;
const LIMIT_SECONDS = 300;

const usage = "sequences.mjs PROGRAM [--folders watch,in_place] [--seed N]";
const [options, program] = readArguments(usage, { folders: "watch,in_place", seed: 1 });
const chance = seeded(options.seed);
const began = Date.now();
const ok = (text) => console.log(`ok after ${Math.round((Date.now() - began) / 1000)} s: ${text}`);

function shuffled(items) {
  const rest = [...items];
  return items.map(() => rest.splice(chance.below(rest.length), 1)[0]);
}

const cluster = await FarmCluster.create(program, ["storage", "survivor", "victim"], `${TINY_VIDEOS}\nlease = "5s"`);
// Only this node has the folders, so the others must fetch every frame that they render.
cluster.node("storage").section = "slots = 0";

class Shot {
  /** The latest revision of each complete, undamaged frame. */
  revisions = new Map();
  files = new Set();

  constructor(kind) {
    this.name = `${kind}_sh010`;
    const root = join(cluster.folder, kind);
    this.folder = join(root, "sh010");
    mkdirSync(this.folder, { recursive: true });
    cluster.settings += `\n[[${kind}]]\nnode = "storage"\npath = "${root}"\nsequences = true`;
  }

  /** Writes the next revision of each frame. */
  async write(frames) {
    for (const number of frames) {
      const revision = (this.revisions.get(number) ?? 0) + 1;
      writeFileSync(this.#path(number), exrFrame(number, revision, { isDamaged: number === DAMAGED }));
      this.#record(number, revision);
      // The viewers share this event loop. Blocking it for a whole batch would make their requests time out.
      await setImmediate();
    }
  }

  /** Writes the first half of a new frame, and returns a function that writes the rest. */
  writeHalf(number) {
    const bytes = exrFrame(number, 1);
    writeFileSync(this.#path(number), bytes.subarray(0, bytes.length >> 1));
    return () => {
      appendFileSync(this.#path(number), bytes.subarray(bytes.length >> 1));
      this.#record(number, 1);
    };
  }

  #path(number) {
    return framePath(this.folder, this.name, number);
  }

  #record(number, revision) {
    this.files.add(number);
    if (number !== DAMAGED) this.revisions.set(number, revision);
  }

  /** `[number, revision]` for each position of the shot. Gaps and the damaged frame hold the previous frame. */
  get expected() {
    let held;
    return numbers(Math.min(...this.files), Math.max(...this.files)).map((number) => {
      if (this.revisions.has(number)) held = [number, this.revisions.get(number)];
      return held;
    });
  }

  /** Waits until the shot plays, comments on it, and keeps watching it. */
  async watch() {
    const find = async () => (await cluster.api("videos")).items.find((it) => it.filename === `${this.name}.####.exr`);
    this.id = (await until(`${this.name} is imported`, find, LIMIT_SECONDS, 100)).id;
    const hasFrame = async () => {
      const { frames } = (await cluster.waitUntilReady(this.id, LIMIT_SECONDS)).sequence;
      return frames.first <= COMMENTED && COMMENTED <= frames.last;
    };
    await until(`${this.name} has frame ${COMMENTED}`, hasFrame, LIMIT_SECONDS, 100);
    await cluster.post(`videos/${this.id}/markers`, { in_frame_number: COMMENTED, text: "Too dark", author: "Ana" });
    this.viewer = new Viewer(cluster, this.id, this.revisions, COMMENTED);
  }

  /** Waits until all complete files are in the frame list, and checks that no others are. */
  async assertListed() {
    const hasAll = async () => {
      const listed = new Set((await cluster.api(`videos/${this.id}/frames`)).items.map(({ number }) => number));
      for (const number of listed) assert.ok(this.files.has(number), `${this.name} uses half-written frame ${number}`);
      return listed.size === this.files.size;
    };
    await until(`all frames of ${this.name} are listed`, hasAll, LIMIT_SECONDS, 100);
  }

  async waitUntilCurrent() {
    const { viewer, expected } = this;
    const isCurrent = () => isDeepStrictEqual(viewer.frames, expected) && !viewer.video.sequence.is_updating;
    const describe = () => {
      const index = expected.findIndex((frame, at) => !isDeepStrictEqual(frame, viewer.frames[at]));
      const state = JSON.stringify([viewer.video?.sequence, viewer.video?.waiting_because]);
      return `${this.name} is current; index ${index} is ${viewer.frames[index]}, expected ${expected[index]}; ${state}`;
    };
    await until(describe, isCurrent, LIMIT_SECONDS, 100);
  }

  async pieceJobs() {
    const jobs = [];
    let cursor = "";
    do {
      const page = await cluster.api(`jobs?limit=200&video=${this.id}${cursor && `&cursor=${cursor}`}`);
      jobs.push(...page.items);
      cursor = encodeURIComponent(page.next_cursor ?? "");
    } while (cursor);
    return jobs.filter(isPiece);
  }

  async assertFinished() {
    const video = await cluster.api(`videos/${this.id}`);
    const { frames, files, missing_frames, bad_frames } = video.sequence;
    assert.deepEqual([frames, files, missing_frames, bad_frames], [{ first: FIRST, last: LAST }, 240, 30, 1]);
    assert.equal(video.start_timecode, "00:00:41:17");
    assert.equal(video.renditions.length, 2);
    for (const name of ["storage", "survivor"]) await assertShows(cluster.node(name), video, this.expected);

    const { missing, bad, updating } = await cluster.api(`videos/${this.id}/sequence/status`);
    const damaged = frameName(this.name, DAMAGED);
    assert.deepEqual([missing, bad.map(({ filename }) => filename), updating], [GAPS, [damaged], []]);
    assert.ok(video.warnings.join().includes(damaged), `${damaged} is named in ${video.warnings}`);

    const [comment] = (await cluster.api(`videos/${this.id}/markers`)).items;
    assert.deepEqual([comment.in_frame_number, comment.in_frame], [COMMENTED, COMMENTED - FIRST]);
  }
}

const shots = options.folders.split(",").map((kind) => new Shot(kind));
const forAll = (action) => Promise.all(shots.map(action));
await cluster.form();
const victim = cluster.node("victim");
await Promise.all([cluster.node("survivor").encoders(), victim.encoders()]);

const isInGap = (number) => GAPS.some(({ first, last }) => first <= number && number <= last);
const special = [FIRST, DAMAGED, COMMENTED];
const queue = shuffled(numbers(FIRST, LAST).filter((number) => !isInGap(number) && !special.includes(number)));
/** Removes up to `count` frames from the queue of unwritten ones. */
function take(count, isWanted = () => true) {
  const taken = queue.filter(isWanted).slice(0, count);
  for (const number of taken) queue.splice(queue.indexOf(number), 1);
  return taken;
}

// Both ends are left for later, so that the shot grows in both directions.
const middle = [COMMENTED, ...take(40, (number) => number > 1050 && number < 1220)];
await forAll((shot) => shot.write(middle));
await forAll((shot) => shot.watch());
await forAll((shot) => shot.waitUntilCurrent());
ok("the shot plays with its first frames, and holds them over the gaps");

// The half-written files are older than the others, so the node has seen them by the time it lists those.
const [halves, second] = [take(8), [...take(60), FIRST]];
const completions = shots.flatMap((shot) => halves.map((number) => shot.writeHalf(number)));
await forAll((shot) => shot.write(second));
await forAll((shot) => shot.assertListed());
for (const complete of completions) complete();
await forAll((shot) => shot.waitUntilCurrent());
ok("half-written frames are used only once they are complete, and the first frame number moves");

const third = shuffled([...take(70), DAMAGED, ...middle.slice(0, 10)]);
await forAll((shot) => shot.write(third));
await freezeMidPiece(
  () => [victim.child.pid],
  () => cluster.runningOn(victim.name),
);
await killNow(victim.child);
const fourth = shuffled([...take(queue.length), ...second.slice(0, 10), ...middle.slice(5, 15)]);
await forAll((shot) => shot.write(fourth));
await forAll((shot) => shot.waitUntilCurrent());
ok("new and re-rendered frames arrive although a node was killed while it rendered");

// These frames are held, so pieces without a changed file must change too.
await forAll((shot) => shot.write([DAMAGED - 1, ...GAPS.map(({ first }) => first - 1)]));
await forAll((shot) => shot.waitUntilCurrent());
ok("gaps and the damaged frame follow the frame that they hold");

await forAll(async (shot) => {
  const before = new Set((await shot.pieceJobs()).map(({ id }) => id));
  await shot.write([RETAKE]);
  await shot.waitUntilCurrent();
  const added = (await shot.pieceJobs()).filter(({ id }) => !before.has(id));
  assert.equal(added.length, 1, `new jobs of ${shot.name}: ${added.map(({ kind }) => kind)}`);
});
ok("a re-rendered frame updates only its piece");

for (const shot of shots) {
  await shot.viewer.stop();
  await shot.assertFinished();
  ok(`${shot.name} is frame-exact, and played at ${shot.viewer.polls} polls in ${shot.viewer.generations} generations`);
}
await cluster.remove();
