// Downloads an original with the CLI across a long link, from a site without a node. The CLI must use QUIC, resume
// after a cut and fall back to HTTP. Permissions and the audit log must apply to both protocols.
//
//   node tests/support/site-dailies/downloads.mjs PROGRAM [--seed N]
//
// The long test `sites` runs this.

import assert from "node:assert/strict";
import { randomBytes, randomInt } from "node:crypto";
import { appendFileSync, existsSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { readArguments } from "../arguments.mjs";
import { seeded } from "../chance.mjs";
import { ONE_RENDITION } from "../farm/cluster.mjs";
import { makeNumberedVideo } from "../farm/frames.mjs";
import { enterNamespaces } from "../farm/namespaces.mjs";
import { freeBox, sha256 } from "../files.mjs";
import { run } from "../process.mjs";
import { SiteCluster } from "../sites/cluster.mjs";
import { EmulatedLink } from "../sites/link.mjs";
import { onServer } from "../sites/network.mjs";
import { pause, until } from "../wait.mjs";

const [options, binary] = readArguments("downloads.mjs PROGRAM [OPTIONS]", { seed: randomInt(2 ** 31) });
const program = await enterNamespaces(binary, { keepsTmp: true });
const chance = seeded(options.seed);
console.log(`Repeat this run with --seed ${options.seed}.`);

const PROJECT = "Feature";
const LINK = { mbit: 20, rttMs: 80, loss: 0 };
const MTU = 1500;
/** A download takes a few seconds, so that the cut can interrupt it. */
const PADDING_BYTES = 8 * 2 ** 20;
/** The CLI gives up a QUIC connection after 10 s of silence. A shorter cut would only delay the download. */
const CUT_MS = 15_000;

const began = Date.now();
const say = (text) => console.log(`${Math.round((Date.now() - began) / 1000)} s: ${text}`);

const cluster = await SiteCluster.create(program, ["berlin-1"]);
const link = await EmulatedLink.start(LINK);
cluster.settings = ONE_RENDITION;
await cluster.form();
await cluster.signIn();
await cluster.cli("projects", "create", PROJECT);

const source = join(cluster.folder, "source.mp4");
await makeNumberedVideo(source, 1, 1);
appendFileSync(source, freeBox(randomBytes(PADDING_BYTES)));
const sizeBytes = statSync(source).size;
const video = await cluster.send(source, "--project", PROJECT);
await cluster.waitUntilReady(video);

/** Each case has its own user, because a user's repeated download can share an entry of the audit log. */
async function addUser(name, role) {
  const token = await cluster.addUser(name);
  await cluster.cli("projects", "member", PROJECT, name, role);
  return { name, token, file: join(cluster.folder, `${name}.mp4`) };
}

/** The most bytes that lyon's workstation can have received so far with each protocol, by its packet counters. */
async function receivedBytes() {
  const rows = (await cluster.runAt("lyon", "cat", "/proc/net/snmp")).stdout.split("\n").map((row) => row.split(" "));
  const counter = (protocol, name) => {
    const [names, values] = rows.filter(([first]) => first === `${protocol}:`);
    return Number(values[names.indexOf(name)]);
  };
  return { udp: counter("Udp", "InDatagrams") * MTU, tcp: counter("Tcp", "InSegs") * MTU };
}

function download({ token, file }) {
  const words = ["download", video, "--output", file, "--server", cluster.entry.url, "--api-token", token];
  return cluster.runAt("lyon", program, ...words);
}

/** Downloads the original, and checks that `protocol` carried it and the other one only a few packets. */
async function assertDownloadsOver(protocol, user) {
  const before = await receivedBytes();
  await download(user);
  const after = await receivedBytes();

  assert.equal(sha256(readFileSync(user.file)), sha256(readFileSync(source)));
  const shares = Object.fromEntries(Object.keys(after).map((name) => [name, (after[name] - before[name]) / sizeBytes]));
  for (const [name, share] of Object.entries(shares))
    assert.ok(name === protocol ? share >= 1 : share < 0.05, `shares of the file: ${JSON.stringify(shares)}`);
}

say("A download uses QUIC.");
await assertDownloadsOver("udp", await addUser("quic", "editor"));

say("A download resumes after a cut.");
const resumer = await addUser("resumed", "editor");
const traffic = await link.meter();
const arrivedShare = async () => (await traffic()).lyon.dataBytes / sizeBytes;
async function interrupt() {
  const share = chance.between(50, 80) / 100;
  await until(`${share} of the file has arrived`, async () => (await arrivedShare()) >= share, 60, 10);
  await link.set({ ...LINK, loss: 1 });
  await pause(CUT_MS);
  assert.ok(!existsSync(resumer.file), "the download finished before the cut");
  await link.set(LINK);
}
await Promise.all([assertDownloadsOver("udp", resumer), interrupt()]);
// Starting again would take at least 1.5 times the file.
assert.ok((await arrivedShare()) < 1.4, `${await arrivedShare()} times the file has crossed the link`);

say("A viewer is refused.");
const viewer = await addUser("viewer", "viewer");
const refused = await link.meter();
await assert.rejects(download(viewer), ({ stderr }) => /permission/.test(stderr));
assert.ok(!existsSync(viewer.file));
assert.ok((await refused()).lyon.dataBytes < 50_000, "the refused file has crossed the link");

say("A download falls back to HTTP if lyon's router drops UDP.");
const [command, ...words] = onServer("lyon");
await run(command, [...words, "ip", "rule", "add", "ipproto", "udp", "blackhole"]);
await assertDownloadsOver("tcp", await addUser("http", "editor"));

say("Each download is in the audit log once.");
const { items } = await cluster.api(`trail?video=${video}&limit=200`);
const downloaders = items.filter(({ action }) => action === "original.download").map(({ username }) => username);
assert.deepEqual(downloaders.sort(), ["http", "quic", "resumed"]);
say("done");
process.exit(0);
