// Sends ten folder trees through every ordered pair of ingest paths, and compares the libraries.
//
//     node tests/system/long/ingest/conformance.mjs PROGRAM [--short] [--tree NAME]... [--pair web,watch]...
//
// With --short, each path is the first of one pair and the second of another.
//
// @setup test python
// @minutes 90
// @short --short
// @seconds 330
// @covers crates/ingest-plan crates/catalog/src/upload node/ingest/src node/api/src/upload node/cli/src/upload
// @covers web/src/upload clients/python/src

import { readArguments } from "../../../support/arguments.mjs";
import { checkPairs, checkTwoCards, checkWrongChecksums } from "../../../support/conformance/checks.mjs";
import { CLIENTS, PATHS } from "../../../support/conformance/studio.mjs";
import { TREES } from "../../../support/conformance/trees.mjs";

const usage = "conformance.mjs PROGRAM [--short] [--tree NAME] [--pair FIRST,SECOND]";
const [{ short, tree, pair }, program] = readArguments(usage, { short: false, tree: Object.keys(TREES), pair: [] });
const trees = Object.fromEntries(tree.map((name) => [name, TREES[name]]));

if (pair.length > 0) {
  await checkPairs(
    program,
    trees,
    pair.map((text) => text.split(",")),
  );
} else {
  const ring = PATHS.map((first, index) => [first, PATHS[(index + 1) % PATHS.length]]);
  // A scanner repeats itself when the node restarts for the other scanner.
  const all = PATHS.flatMap((first) => PATHS.map((second) => [first, second])).filter(
    ([first, second]) => first !== second || CLIENTS.includes(first),
  );
  await checkPairs(program, trees, short ? ring : all);
  for (const path of [...CLIENTS, "watch"]) await checkTwoCards(program, path);
  for (const path of PATHS) await checkWrongChecksums(program, path);
}
