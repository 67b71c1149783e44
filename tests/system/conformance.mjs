// Sends one folder tree through all five ingest paths, and compares the libraries. The long test `conformance` has all
// trees and all pairs of paths.
//
// @setup test python
// @seconds 90

import { checkPairs, checkTwoCards } from "../support/conformance/checks.mjs";
import { TREES } from "../support/conformance/trees.mjs";

const program = process.argv[2];
const PAIRS = [
  ["web", "cli"],
  ["watch", "python"],
  ["in_place", "cli"],
];

await checkPairs(program, { Coast: TREES.Coast }, PAIRS);
await checkTwoCards(program, "web");
