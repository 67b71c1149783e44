// The public names of the last release, and the list of those that were broken deliberately.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";

/** The folders in tests/released, newest first. */
export const RELEASES = ["e9d34256", "585cf39e", "edd2b89d", "aa2fe677", "f5b1a520", "464a10b"];

const read = (name) => readFileSync(join(import.meta.dirname, "../../released", RELEASES[0], name));

/** For each interface, its deliberate breaks, each with a phrase from its upgrade step in the changelog. */
export const BREAKS = JSON.parse(read("breaks.json"));

/** Returns the text of a compressed file of the last release. */
export const baseline = (name) => gunzipSync(read(`${name}.gz`)).toString();

/** The `breaks` that a test has found in the interface `kind` must be exactly the listed ones. */
export function assertDeliberate(kind, breaks) {
  const listed = Object.keys(BREAKS[kind]);
  const unlisted = breaks.filter((change) => !listed.includes(change));
  const outdated = listed.filter((change) => !breaks.includes(change));
  assert.deepEqual(unlisted, [], `undo these breaks, or add them to "${kind}" in breaks.json:\n${unlisted.join("\n")}`);
  assert.deepEqual(outdated, [], `remove these from "${kind}" in breaks.json:\n${outdated.join("\n")}`);
}
