// Checks that scripts and settings without `detect` get the same libraries as with the previous release.
//
//     node tests/system/long/ingest/conformance-defaults.mjs PROGRAM OLDER [--short]
//
// @setup test python older-debug
// @args "${OLDER:-target/older/debug}"
// @minutes 60
// @short --short
// @seconds 170
// @covers crates/ingest-plan node/ingest/src/watch_folder node/ingest/src/in_place node/cli/src/upload
// @covers clients/python/src

import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { basename, join } from "node:path";
import { readArguments } from "../../../support/arguments.mjs";
import { Studio, sorted } from "../../../support/conformance/studio.mjs";
import { TREES } from "../../../support/conformance/trees.mjs";
import { skip } from "../../../support/farm/namespaces.mjs";

const [{ short }, program, older] = readArguments("conformance-defaults.mjs PROGRAM OLDER [--short]", { short: false });
if (!existsSync(older) && !process.env.OLDER)
  skip(`${older} is missing: it is built from the Git history, or set OLDER`);
const trees = short ? { Coast: TREES.Coast } : TREES;

/** The files and patterns that a script would name. */
const named = (studio) =>
  Object.entries(trees).flatMap(([name, entries]) =>
    Object.keys(entries)
      .filter((path) => entries[path].item || /\.(srt|MTS|WAV)$/.test(path))
      .map((path) => join(studio.root(name), path)),
  );

/** `--sequences` refused a tree with a camera card or a checksum file, so only these folders can be compared. */
const SHOT_FOLDERS = ["Coast/ep01", "Coast/ep02", "Lighting"];

/** A cluster without users lists no projects, so the library can't be found by its name. */
const LIBRARY = "00000000-0000-0000-0000-000000000000";

const SHORT_CASES = [
  ["the CLI with folders", (studio) => studio.cli(studio.roots)],
  ["Python", (studio) => studio.python(`client.upload(path, project="${LIBRARY}")`, named(studio))],
  ["a watch folder with sequences", (studio) => studio.scanToEnd("watch", "sequences = true")],
  ["in-place media with sequences", (studio) => studio.scanToEnd("in_place", "sequences = true")],
];
const OTHER_CASES = [
  [
    "the CLI with files",
    async (studio) => {
      for (const path of named(studio)) await studio.cli([path]);
    },
  ],
  [
    "the CLI with --sequences",
    (studio) => studio.cli(["--sequences", ...SHOT_FOLDERS.map((name) => studio.root(name))]),
  ],
  ["a watch folder", (studio) => studio.scanToEnd("watch", "", { findsShots: false })],
  ["a watch folder with cards", (studio) => studio.scanToEnd("watch", "cards = true", { findsShots: false })],
  ["in-place media with stills", (studio) => studio.scanToEnd("in_place", "stills = true", { findsShots: false })],
];

/** Leaves out the folders, which the older node doesn't have. */
async function libraryOf(binary, ingest) {
  const studio = await Studio.create(binary, trees);
  await ingest(studio);
  const items = await studio.settledLibrary();
  await studio.node.remove();
  return sorted(
    items.map((item) => ({ ...item, path: basename(item.path), audio: item.audio && basename(item.audio) })),
  );
}

for (const [title, ingest] of [...SHORT_CASES, ...(short ? [] : OTHER_CASES)]) {
  console.log(title);
  const released = await libraryOf(older, ingest);
  assert.ok(released.length > 0);
  assert.deepEqual(await libraryOf(program, ingest), released);
}
