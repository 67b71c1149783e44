// Verifies real webhook deliveries with the standardwebhooks library.
//
//     node tests/system/webhook.mjs target/debug/reelmesh
//
// A node never sends to loopback, so the test runs in its own network namespace, where the receiver has a private address.
//
// @setup test python

import { execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { readArguments } from "../support/arguments.mjs";
import { TestNode } from "../support/node.mjs";
import { runPythonTool } from "../support/python.mjs";

const [, program = "target/debug/reelmesh"] = readArguments("webhook.mjs [PROGRAM]", {});
const RECEIVER = "10.77.0.2";

if (!process.env.REELMESH_WEBHOOK_INSIDE) {
  const flags = process.getuid() === 0 ? ["--net"] : ["--net", "--map-root-user"];
  if (spawnSync("unshare", [...flags, "true"]).status !== 0) {
    console.error("!! SKIPPED: the webhook test needs network namespaces");
    process.exit(3);
  }
  const inside = spawn("unshare", [...flags, process.execPath, ...process.argv.slice(1)], {
    stdio: "inherit",
    env: { ...process.env, REELMESH_WEBHOOK_INSIDE: "1" },
  });
  for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => inside.kill("SIGTERM"));
  const [code] = await once(inside, "exit");
  process.exit(code ?? 1);
}

for (const command of [
  "link set lo up",
  "link add receiver type veth peer name peer",
  `address add ${RECEIVER}/24 dev receiver`,
  "link set receiver up",
  "link set peer up",
]) {
  execFileSync("ip", command.split(" "), { stdio: "inherit" });
}

const node = await TestNode.create(program, "studio", { settings: `[notify]\nprivate_targets = ["${RECEIVER}/32"]` });
await node.start();
const clip = join(node.folder, "clip.mov");
execFileSync("ffmpeg", [..."-v error -f lavfi -i testsrc2=s=160x90:r=25:d=0.4 -pix_fmt yuv420p".split(" "), clip]);
execFileSync(node.program, ["upload", "--wait", "--server", node.url, clip]);
runPythonTool("python", ["receive_webhook.py", node.url, RECEIVER]);
process.exit(0);
