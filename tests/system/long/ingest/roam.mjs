// Interrupts the network for a minute during an upload, and in another upload changes the client's address.
//
//   node tests/system/long/ingest/roam.mjs PROGRAM [--seconds 60] [--mib 1024]
//
// Node and client have separate network namespaces, which needs root. The upload must finish without user
// action, and no acknowledged data may be sent again.
//
// @setup test
// @build release
// @root
// @required
// @short --seconds 35 --mib 256
// @seconds 55
// @covers crates/transport/src node/base/src/upload_client node/api/src/upload/quic.rs node/cli/src/upload/send node/cli/src/upload/known_nodes

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { readArguments } from "../../../support/arguments.mjs";
import { TestNode } from "../../../support/node.mjs";
import { atExit, run, start } from "../../../support/process.mjs";
import { pause, until } from "../../../support/wait.mjs";

const usage = "roam.mjs PROGRAM [--seconds N] [--mib N]";
const [{ seconds, mib }, program] = readArguments(usage, { seconds: 60, mib: 1024 });
const size = mib << 20;
const [HERE, THERE] = [`rm-roam-${process.pid}-a`, `rm-roam-${process.pid}-b`];
const node = await TestNode.create(program, "far", {
  settings: '[limits]\ndisk_reserve = "64MiB"',
  http: "10.78.0.2:8080",
  quic: "10.78.0.2:7443",
  through: ["ip", "netns", "exec", THERE],
});

const ip = (...words) => {
  const { status, stderr } = spawnSync("ip", words, { encoding: "utf8" });
  assert.equal(status, 0, `ip ${words.join(" ")}: ${stderr}`);
};
/** Arguments of `ip` that run the program on the client's side. */
const client = (...words) => ["netns", "exec", HERE, node.program, ...words, "--server", node.url];

/** Uploads a new file; `trouble` starts when a fifth of it is acknowledged. */
const upload = async (name, trouble) => {
  const file = join(node.folder, `${name}.bin`);
  spawnSync("sh", ["-c", `head -c ${size} /dev/urandom >${file}`]);
  const sender = start("ip", client("upload", "--json", file), { stdio: ["ignore", "pipe", "inherit"] });
  const ended = once(sender, "exit");
  const began = Date.now();
  const seen = { retries: 0, opened: 0, safe: 0, gap: 0, done: null };
  let [last, troubled] = [began, null];
  for await (const line of createInterface({ input: sender.stdout })) {
    const said = JSON.parse(line);
    if (said.event === "retry") seen.retries += 1;
    if (said.event === "opened") {
      assert.ok(
        said.resumed_bytes >= seen.safe,
        "what was acknowledged is there",
      );
      seen.opened += 1;
    }
    if (said.event === "uploaded") seen.done = said;
    if (said.event !== "progress") continue;
    seen.safe = said.stored_bytes;
    if (troubled) seen.gap = Math.max(seen.gap, Date.now() - last);
    last = Date.now();
    if (!troubled && seen.safe > size / 5) troubled = trouble();
  }
  const [code] = await ended;
  await troubled;
  assert.ok(troubled, "the trouble came before the end");
  assert.equal(code, 0, "the upload succeeds");
  assert.equal(seen.done.was_there ?? false, false);
  rmSync(file);
  return { ...seen, took: (Date.now() - began) / 1000 };
};

let failed = 0;
atExit(() => {
  for (const namespace of [HERE, THERE]) spawnSync("ip", ["netns", "del", namespace]);
});
try {
  ip("netns", "add", HERE);
  ip("netns", "add", THERE);
  ip(..."link add cable netns".split(" "), HERE, ..."type veth peer name cable netns".split(" "), THERE);
  for (const [namespace, address] of [
    [HERE, "10.78.0.1/24"],
    [THERE, "10.78.0.2/24"],
  ]) {
    ip("-n", namespace, "addr", "add", address, "dev", "cable");
    ip("-n", namespace, "link", "set", "cable", "up");
    ip("-n", namespace, "link", "set", "lo", "up");
  }
  node.launch();
  await until("the node answers", () => run("ip", client("ls")).catch(() => null));

  const away = await upload("away", async () => {
    ip("-n", HERE, "link", "set", "cable", "down");
    await pause(seconds * 1000);
    ip("-n", HERE, "link", "set", "cable", "up");
  });
  console.log(
    `roam-test: the network was away for ${seconds} s; nothing moved for ${(away.gap / 1000).toFixed(1)} s, ` +
      `${away.opened - 1} new connections, arrived after ${away.took.toFixed(1)} s`,
  );
  const moved = await upload("moved", async () => {
    ip("-n", HERE, "addr", "add", "10.78.0.9/24", "dev", "cable");
    ip("-n", HERE, "addr", "del", "10.78.0.1/24", "dev", "cable");
    // Removing the first address of a network also removes its second one.
    spawnSync("ip", ["-n", HERE, "addr", "add", "10.78.0.9/24", "dev", "cable"]);
  });
  console.log(
    `roam-test: the client's address changed; nothing moved for ${(moved.gap / 1000).toFixed(1)} s, ` +
      `${moved.opened - 1} new connections, arrived after ${moved.took.toFixed(1)} s`,
  );
} catch (error) {
  failed = 1;
  console.error(error);
}
process.exit(failed);
