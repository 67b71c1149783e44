// Drives real nodes through random work and disasters. Each file that was called safe must stay recoverable with its
// own hash, until a user deletes it permanently or its trash period and lock have really expired.
//
//   node tests/system/long/cluster/disaster.mjs PROGRAM [--first 0] [--seeds 30] [--faults 5] [--jobs 4] [--verbose]
//
// Every third seed has three nodes. A seed fixes the steps, but not the nodes' timing. `--only NAME` uses one kind of
// fault, and KEEP_WORK=1 keeps the folders and logs. PROGRAM can also be version 0.2.0, which fails the first four seeds,
// or 0.3.0, which loses an original with `--first 1 --seeds 1 --only sharedStorage`.
//
// @setup faults
// @required
// @final
// @short --seeds 5 --faults 3 --jobs 5
// @seconds 210
// @covers crates/catalog/src/deletion crates/catalog/src/archive coordinator/src/raft/clock.rs
// @covers node/storage/src/deletion_guard node/storage/src/archive node/storage/src/empty_trash.rs node/base/src/upload_client
// @covers node/src/backups node/src/commands/found.rs node/cli/src/storage tests/support/disaster

import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { readArguments } from "../../../support/arguments.mjs";
import { buildSkipLibrary, FAKETIME } from "../../../support/disaster/clock.mjs";
import { FAULTS } from "../../../support/disaster/faults.mjs";
import { recoverAll } from "../../../support/disaster/recovery.mjs";
import { PROJECTS, Studio } from "../../../support/disaster/studio.mjs";
import { newCard, shootAndUpload, uploadFile, work } from "../../../support/disaster/work.mjs";
import { skip } from "../../../support/farm/namespaces.mjs";
import { removeFolder, run } from "../../../support/process.mjs";

/** A seed's first faults are taken in turn, so that five seeds have every kind. The others are random. */
const FAULTS_IN_TURN = 3;

const defaults = { first: 0, seeds: 30, faults: 5, jobs: 4, only: "", verbose: false };
const [options, program] = readArguments("disaster.mjs PROGRAM [OPTIONS]", defaults);
if (!existsSync(FAKETIME)) skip("this test needs libfaketime; run scripts/setup.sh faults");

const faults = FAULTS.filter(({ name }) => !options.only || name === options.only);
assert.ok(faults.length > 0, `--only takes one of: ${FAULTS.map(({ name }) => name).join(", ")}`);

const hasSafeguards = await run(program, ["deletions", "--help"]).then(
  () => true,
  () => false,
);
if (!hasSafeguards) console.log("SKIPPED: the commands that version 0.2.0 lacks");
const studioOptions = { program, hasSafeguards, skipLibrary: await buildSkipLibrary(), isVerbose: options.verbose };

/** @type {(studio: Studio, round: number) => (studio: Studio) => Promise<void>} */
function chooseFault(studio, round) {
  if (round >= FAULTS_IN_TURN) return studio.pick(faults);

  const turn = studio.seed * FAULTS_IN_TURN;
  // Each pass through the list starts one further.
  return faults[(turn + Math.floor(turn / faults.length) + round) % faults.length];
}

/** @param {Studio} studio */
async function drive(studio) {
  await studio.open();
  for (const project of PROJECTS) await uploadFile(studio, project);
  await shootAndUpload(studio, newCard(studio));

  for (let round = 0; round < options.faults; round += 1) {
    studio.log("work");
    await work(studio, 4);

    const fault = chooseFault(studio, round);
    studio.log(fault.name);
    await fault(studio);
    studio.checkDisks();
  }

  studio.log("recover all files");
  await studio.settle();
  await recoverAll(studio);
}

/**
 * Returns whether the seed passed.
 * @param {number} seed
 */
async function runSeed(seed) {
  const studio = await Studio.create(studioOptions, seed, seed % 3 === 1 ? 3 : 1);
  const failure = await drive(studio).catch((error) => error);
  await studio.close();

  if (failure) {
    const only = options.only && ` --only ${options.only}`;
    console.log(`FAILED: seed ${seed}\n${studio.steps.join("\n")}\n${failure.stack}`);
    console.log(`Repeat it with --first ${seed} --seeds 1 --faults ${options.faults}${only}\n`);
    return false;
  }

  console.log(`ok: seed ${seed}, ${studio.ledger.required.length} files recovered`);
  removeFolder(studio.path());
  return true;
}

const queue = Array.from({ length: options.seeds }, (_, index) => options.first + index).values();
const failed = [];
const runQueue = async () => {
  for (const seed of queue) if (!(await runSeed(seed))) failed.push(seed);
};
await Promise.all(Array.from({ length: options.jobs }, runQueue));

if (failed.length > 0) console.log(`FAILED: seeds ${failed.join(", ")}`);
process.exit(failed.length > 0 ? 1 : 0);
