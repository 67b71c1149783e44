// Kills the node that receives an upload for good; the upload must continue on another one.
//
//   node tests/system/upload-failover.mjs PROGRAM [--mib 64] [--copies 1,2] [--by command,page,renamed] [--tokens
// yes]
//
// `renamed`: the page was opened under a host name that no node knows, so it waits until its own node is
// back. `tokens`: every request needs a token, and the browser is signed in to one node only. `copies` is
// `ingest.copies`: with two, no acknowledged data is sent again. In the end the original must equal its
// source. A page sends 32 MiB per request, so `mib` must be larger.
//
// @setup test
// @seconds 30
// @args --by page --copies 2 --mib 36

import assert from "node:assert/strict";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { openBrowser } from "../../web/e2e/support/browser.mjs";
import { readArguments } from "../support/arguments.mjs";
import { randomFile, sha256 } from "../support/files.mjs";
import { TestCluster } from "../support/node.mjs";
import { start } from "../support/process.mjs";
import { pause } from "../support/wait.mjs";

const usage = "upload-failover.mjs PROGRAM [--mib N] [--copies 1,2] [--by command,page,renamed] [--tokens yes]";
const defaults = { mib: 64, copies: "1,2", by: "command,page", tokens: "no" };
const [given, program] = readArguments(usage, defaults);
const pageSize = given.mib << 20;
const NAMES = ["north-1", "north-2", "north-3"];

/** API token of this run, if it needs one. */
let token = null;

const isSource = async (url, video, file) => {
  const headers = token ? { authorization: `Bearer ${token}` } : {};
  const answer = await fetch(`${url}/api/v1/videos/${video}/original`, { headers });
  assert.equal(
    sha256(Buffer.from(await answer.arrayBuffer())),
    file.sha256,
    "the original is its source",
  );
};

/** Returns how many bytes were acknowledged when the node was killed, and where the next node continued. */
const command = async (cluster) => {
  // The speed of this upload is not limited, and it must last for several progress events.
  const size = 16 * pageSize;
  const file = randomFile(cluster.folder, "command.bin", size);
  const words = ["upload", "--json", "--config", cluster.config, file.path];
  const client = start(program, words, { stdio: ["ignore", "pipe", "inherit"] });
  const ended = once(client, "exit");
  let [node, dead, safe, resumed, done] = [null, null, 0, null, null];
  for await (const line of createInterface({ input: client.stdout })) {
    const said = JSON.parse(line);
    if (said.event === "node") node = said.node;
    if (said.event === "opened" && dead) resumed ??= said.resumed_bytes;
    if (said.event === "uploaded") done = said;
    if (said.event !== "progress" || dead) continue;
    safe = said.stored_bytes;
    if (safe < size / 3) continue;
    dead = node;
    await cluster.node(dead).kill();
  }
  const [code] = await ended;
  assert.equal(code, 0, "the command succeeds");
  assert.ok(
    dead && done && resumed !== null,
    "the upload was interrupted, and went on",
  );
  assert.notEqual(done.node, dead);
  await isSource(cluster.node(done.node).url, done.video, file);
  return { dead, size, safe, resumed };
};

/** Like `command`, in a browser, which counts the bytes it has sent. */
const page = (cluster, browser) => inPage(cluster, browser, cluster.nodes[0].url);

/** The page's host name is not in the cluster's file, so the upload must wait until its own node is back. */
const renamed = (cluster, browser) => {
  const [node] = cluster.nodes;
  return inPage(cluster, browser, node.url.replace("127.0.0.1", "localhost"), () => node.start());
};

/** Downtime of a node that comes back: longer than a page waits before it tries other nodes. */
const AWAY_MS = 12_000;

const inPage = async (cluster, browser, home, comeBack) => {
  const size = pageSize;
  const file = randomFile(cluster.folder, "page.bin", size);
  const context = await browser.newContext();
  const page = await context.newPage();
  const sent = [];
  page.on("request", (request) => {
    if (request.method() !== "PATCH") return;
    sent.push({
      to: new URL(request.url()).origin,
      offset: Number(request.headers()["upload-offset"]),
    });
  });
  if (token) {
    await page.goto(`${home}/api/v1/sign-in`);
    await page.locator("input[name=token]").fill(token);
    await page.keyboard.press("Enter");
    await page.getByRole("heading", { name: "All items" }).waitFor();
  }
  await page.goto(`${home}/upload`);
  await page.getByTestId("file-picker").waitFor({ state: "attached" });
  // The node dies once it has acknowledged the first request, and the page is about to send the next one.
  const dead = NAMES[0];
  let interrupt;
  const interrupted = new Promise((resolve) => (interrupt = resolve));
  const hold = (route) => (Number(route.request().headers()["upload-offset"]) > 0 ? interrupt(route) : route.fallback());
  await page.route("**/uploads/*", hold);
  await page.getByTestId("file-picker").setInputFiles(file.path);
  const row = page.locator(".upload-row").first();
  const held = await interrupted;
  const [before, safe] = [sent.length, sent.at(-1).offset];
  await cluster.nodes[0].kill();
  interrupt = (route) => route.fallback();
  await held.fallback();
  if (comeBack) {
    await pause(AWAY_MS);
    await comeBack();
  }
  await page
    .locator(".upload-row[data-phase=done]")
    .waitFor({ timeout: 60_000 });
  await isSource(sent.at(-1).to, await row.getAttribute("data-video"), file);
  await context.close();
  const { offset: resumed, to } = sent[before];
  assert.equal(to === sent[0].to, Boolean(comeBack), "it goes on at the node that takes it");
  return { dead, size, safe, resumed };
};

const ways = { command, page, renamed };
const mib = (bytes) => `${Math.round(bytes / 2 ** 20)} MiB`;
const browser = await openBrowser();
let failed = 0;
for (const copies of given.copies.split(",").map(Number)) {
  const isGuarded = given.tokens === "yes";
  const settings = `[auth]\nrequire_token = ${isGuarded}\n[ingest]\ncopies = ${copies}\n[limits]\ndisk_reserve = "64MiB"`;
  const cluster = await TestCluster.start(program, NAMES, settings);
  try {
    if (isGuarded) {
      token = await cluster.run("token", "create", "--api", "--name", "test", "--server", cluster.nodes[0].url);
    }
    for (const by of given.by.split(",")) {
      const { dead, size, safe, resumed } = await ways[by](cluster, browser);
      console.log(
        `elsewhere-test: by ${by}, copies = ${copies}: ${dead} died with about ${mib(safe)} of ${mib(size)}; ` +
          `${by === "renamed" ? "back again, it" : "another node"} went on from ${mib(resumed)}`,
      );
      if (copies > 1) assert.ok(resumed >= safe, "what has two copies is not sent again");
      if (by !== "renamed") await cluster.node(dead).start();
    }
  } catch (error) {
    failed += 1;
    console.error(error);
    for (const node of cluster.nodes) node.printLog();
  } finally {
    await cluster.remove();
  }
}
await browser.close();
process.exit(failed === 0 ? 0 : 1);
