// Tests that `reelmesh upload` identifies a card by its content, and reports the files that it skips.
// Then tests spanned recordings, images, warnings and in-place media, on two nodes of which only one renders.
//
//   node tests/system/long/ingest/cards.mjs PROGRAM [--released PROGRAM]
//
// With `--released`, a released version uploads the first card, and tries to displace its recording. Needs ffmpeg.
//
// @setup test
// @seconds 45
// @covers node/cli/src/upload node/api/src/upload crates/catalog/src/upload node/ingest/src/in_place
// @covers node/base/src/card_manifest.rs node/base/src/listing crates/worker/src/source/span

import { cp, mkdir, symlink, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { fetchJson } from "../../../support/api.mjs";
import { readArguments } from "../../../support/arguments.mjs";
import { FarmCluster, TINY_VIDEOS } from "../../../support/farm/cluster.mjs";
import { makeFilm } from "../../../support/files.mjs";
import { checkCard } from "../../../support/ingest/card.mjs";
import { addStorage, checkStorage } from "../../../support/ingest/in-place.mjs";
import { TestNode } from "../../../support/node.mjs";
import { run } from "../../../support/process.mjs";

const [{ released }, program] = readArguments("cards.mjs PROGRAM [--released PROGRAM]", { released: "" });
const settings = '[render]\nladder = [{ height = 360, video_kbps = 800 }]\n[limits]\ndisk_reserve = "64MiB"';
const node = await TestNode.create(program, "cards-test", { settings });
const folder = join(node.folder, "SD1");

let failures = 0;
const check = (text, holds) => {
  console.log(`${holds ? "ok" : "FAILED"}: ${text}`);
  if (!holds) failures += 1;
};

let recorded = 0;
/** Records a new video and its sidecar, and rewrites the card's index. */
const record = async (name) => {
  recorded += 1;
  const path = join(folder, name);
  await mkdir(dirname(path), { recursive: true });
  await makeFilm(`${path}.MP4`, `testsrc2=s=160x90:r=25:d=0.4,drawbox=x=${recorded * 8}:w=8:h=8`, 10);
  await writeFile(`${path}M01.XML`, `<clip number="${recorded}"/>`);
  await writeFile(join(folder, "MEDIAPRO.XML"), `<index clips="${recorded}"/>`);
};

const upload = async (path, client = program) => {
  const { stdout } = await run(client, ["upload", "--json", "--server", node.url, path]);
  const events = stdout.trim().split("\n").map(JSON.parse);
  return { ...events.find(({ event }) => event === "card"), events };
};

const filesOf = async (card) => {
  const { recordings, others } = await fetchJson(`${node.url}/api/v1/cards/${card}`);
  const files = [...recordings.flatMap(({ parts, sidecars }) => [...parts, ...sidecars]), ...others];
  return Object.fromEntries(files.map(({ path, id }) => [path, id]));
};

try {
  await node.start();
  await mkdir(folder);
  await writeFile(join(folder, "CUEUP.XML"), "<cueup/>");
  await record("CLIP/C0001");
  const { card } = await upload(folder, released || program);
  const first = await filesOf(card);

  const copy = join(node.folder, "backup", "SD1");
  await cp(folder, copy, { recursive: true });
  check("a copy with new timestamps is the same card", (await upload(copy)).card === card);
  check("the copy changes nothing", isDeepStrictEqual(await filesOf(card), first));

  await record("CLIP/C0002");
  check("a card with more recordings is the same card", (await upload(folder)).card === card);
  const before = await filesOf(card);
  check("it has the new recording", "CLIP/C0002.MP4" in before);

  await record("CLIP/C0001");
  const second = (await upload(folder)).card;
  check("new footage under an old path is another card", second !== card);
  check("the first card is unchanged", isDeepStrictEqual(await filesOf(card), before));

  await record("taken/C0003");
  await record("~day/C0004");
  await symlink("CLIP/C0001.MP4", join(folder, "link.MP4"));
  await writeFile(join(folder, ".DS_Store"), "x");
  const { events, videos } = await upload(folder);
  check("videos in `taken` and `~day` are uploaded", videos === 4);
  const skipped = events.filter(({ event }) => event === "skipped").map(({ reason }) => reason);
  check("only the symbolic link is reported as skipped", isDeepStrictEqual(skipped, ["symlink"]));

  if (released) {
    await record("CLIP/C0001");
    await upload(folder, released);
    const video = (await filesOf(card))["CLIP/C0001.MP4"];
    check("a released client displaces no recording", video === first["CLIP/C0001.MP4"]);
  }
} catch (error) {
  check(`the test completes: ${error}\n${node.log}`, false);
} finally {
  await node.remove();
}

const cluster = await FarmCluster.create(program, ["holder", "renderer"], `${TINY_VIDEOS}\n[cluster]\ncopies = 1`);
const [holder, renderer] = cluster.nodes;
holder.section = "slots = 0";
renderer.role = "learner";
addStorage(cluster, holder);
await cluster.form();
// The storage test mostly waits for files to be stable, so the two run concurrently.
await Promise.all([checkCard(cluster, renderer), checkStorage(cluster)]);
await cluster.remove();
process.exit(failures > 0 ? 1 : 0);
