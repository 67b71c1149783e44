// Compares two realistic libraries, one ten times the size of the other: the costs that have targets, and every route.
//
//   node bench/scripts/library/scale.mjs PROGRAM [--files 100000] [--card 500] [--rounds 5] [--parts targets,routes]
//                                        [--folder PATH]
//
// `--files` is the larger size, and `--card` the number of files on a card. The targets are for the default sizes.
// With `--folder`, the libraries are kept: the same command resumes the fill, and measures again, also with a newer
// binary. Each round of `targets` adds 100 files to both. `--parts none` only fills.
// The script fails if a target is missed, or if a route grows without a reason in bench/support/scale/declared.mjs.
//
// @setup test
// @build release

import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { join } from "node:path";
import { readArguments } from "../../../tests/support/arguments.mjs";
import { temporaryFolder } from "../../../tests/support/process.mjs";
import { Library } from "../../support/scale/library.mjs";
import { compareRoutes, measureRoutes } from "../../support/scale/routes.mjs";
import { measureChanges, measureRestart, printTargets, untilIdle } from "../../support/scale/targets.mjs";

const usage = "scale.mjs PROGRAM [--files 100000] [--card 500] [--rounds 5] [--parts targets,routes] [--folder PATH]";
const defaults = { files: 100_000, card: 500, rounds: 5, parts: "targets,routes", folder: "" };
const [options, program] = readArguments(usage, defaults);
assert(options.files % (10 * options.card) === 0, "--files must be a multiple of ten times --card");
assert(/^((targets|routes|none),?)+$/.test(options.parts), "--parts takes targets, routes or none");

const folder = options.folder || temporaryFolder("scale");
const sizes = [];
for (const files of [options.files / 10, options.files]) {
  const library = await Library.open(program, join(folder, `scale-${files}`), ["node"], options.card);
  if (library.files > 0) console.log(`Resumed at ${library.files} files; memory doesn't include the earlier fill.`);
  await library.fill(files);
  sizes.push({ library, changes: [], samples: [] });
}
const [small, large] = sizes;
const libraries = sizes.map(({ library }) => library);
// The sizes alternate, so that a change in the machine's speed affects both.
const turns = Array.from({ length: options.rounds }, () => sizes).flat();

if (options.parts.includes("targets")) {
  for (const size of turns) {
    await untilIdle(libraries);
    size.changes.push(await measureChanges(size.library));
  }
  await untilIdle(libraries);
  for (const size of sizes) size.restart = await measureRestart(size.library);
  if (!printTargets(small, large)) process.exitCode = 1;
}

if (options.parts.includes("routes")) {
  await untilIdle(libraries);
  const receiver = createServer((_, response) => response.end()).listen(0, "127.0.0.1");
  await once(receiver, "listening");
  const url = `http://127.0.0.1:${receiver.address().port}/`;
  for (const size of turns) size.samples.push(...(await measureRoutes(size.library, url)));
  receiver.close();
  if (!compareRoutes(small.samples, large.samples)) process.exitCode = 1;
}

for (const { library } of sizes) await library.cluster.stopNodes();
