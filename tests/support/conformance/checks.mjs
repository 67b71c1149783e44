// Checks that the ingest paths make the same library of the same folders.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { untilPasses } from "../wait.mjs";
import { filesIn } from "./files.mjs";
import { CLIENTS, LIMIT_SECONDS, SENTINEL, Studio, sorted } from "./studio.mjs";
import { DAMAGED, TREES } from "./trees.mjs";

const PLAIN = { frames: null, grade: null, subtitles: [], parts: [], version: null, failsChecksum: false };

const eventually = (assertions) => untilPasses(assertions, LIMIT_SECONDS, 500);

/** For each pair of paths, the first must make the expected library on a new node, and the second must not change it. */
export async function checkPairs(program, trees, pairs) {
  let reference;
  for (const [first, second] of pairs) {
    console.log(`${first}, then ${second}`);
    const studio = await Studio.create(program, trees);
    const ids = async () => (await studio.videos()).map(({ id }) => id);

    await studio.ingest(first);
    const library = await waitForLibrary(studio, trees);
    reference ??= library;
    assert.deepEqual(library, reference);
    const before = await ids();

    if (CLIENTS.includes(second)) await studio.ingest(second);
    else await studio.scanToEnd(second);
    assert.deepEqual(await waitForLibrary(studio, trees), reference);
    const after = await ids();
    assert.ok(
      before.every((id) => after.includes(id)),
      "no item was replaced",
    );

    if ([first, second].some((path) => CLIENTS.includes(path)) && trees["Two Cards"])
      await waitForCard(studio, studio.root("Two Cards"));
    await studio.node.remove();
  }
}

/** Two cards have a file with the same path, content and time. Neither may lose it as a duplicate of the other's. */
export async function checkTwoCards(program, path) {
  console.log(`two cards through ${path}`);
  const studio = await Studio.create(program, { "Two Cards": TREES["Two Cards"] });
  const cards = ["CARD_A", "CARD_B"].map((name) => join(studio.roots[0], name));

  if (path === "watch") await studio.scan(path, "cards = true");
  else await studio.ingest(path, cards);
  for (const card of cards) await waitForCard(studio, card);
  await studio.node.remove();
}

/** The CLI and watch folders refuse a file that doesn't match. On the other paths, the node flags it. */
export async function checkWrongChecksums(program, path) {
  console.log(`a wrong checksum file through ${path}`);
  const studio = await Studio.create(program, { Damaged: DAMAGED });
  if (path === "cli") await assert.rejects(studio.ingest(path), ({ stderr }) => stderr.includes("offload.mhl"));
  else if (path === "watch") await studio.scanToEnd(path);
  else await studio.ingest(path);

  await eventually(async () => {
    if (path === "cli" || path === "watch") {
      const stored = (await studio.videos()).filter(
        ({ filename, sequence }) => filename === "bad.mov" || sequence?.files === 3,
      );
      assert.deepEqual(stored, []);
    } else {
      const flags = (await studio.library()).map((item) => [basename(item.path), item.failsChecksum]);
      assert.deepEqual(Object.fromEntries(flags), { "bad.mov": true, "good.mov": false, "dm050.####.exr": true });
    }
    for (const card of (await studio.get("cards")).items)
      assert.deepEqual([card.safe_to_erase, card.is_single_copy], [false, false]);
  });
  await studio.node.remove();
}

function waitForLibrary(studio, trees) {
  const expected = Object.entries(trees).flatMap(([name, entries]) =>
    Object.entries(entries)
      .filter(([, { item }]) => item)
      .map(([path, { item }]) => ({
        ...PLAIN,
        ...item,
        path: join(name, path),
        audio: item.audio ? join(name, item.audio) : null,
      })),
  );
  return eventually(async () => {
    const library = await studio.library();
    assert.deepEqual(
      library.map(({ hashes: _, ...item }) => item),
      sorted(expected),
    );
    return library;
  });
}

/** Waits until a folder's card lacks only a second copy, and each of its files downloads unchanged. */
const waitForCard = (studio, folder) =>
  eventually(async () => {
    const cards = (await studio.get("cards")).items.filter(({ name }) => name === basename(folder));
    assert.equal(cards.length, 1, `${folder} has one card`);
    const card = await studio.get(`cards/${cards[0].id}`);
    const files = [...card.others, ...card.recordings.flatMap(({ parts, sidecars }) => [...parts, ...sidecars])];
    assert.deepEqual(
      files.map(({ path }) => path).sort(),
      filesIn(folder).filter((path) => !path.startsWith(SENTINEL)),
    );
    assert.deepEqual([card.missing, card.warnings, card.is_single_copy], [[], [], true], card.safety_detail);

    for (const { id, path } of files) {
      const response = await fetch(`${studio.node.url}/api/v1/videos/${id}/original`);
      assert.ok(readFileSync(join(folder, path)).equals(Buffer.from(await response.arrayBuffer())), path);
    }
  });
