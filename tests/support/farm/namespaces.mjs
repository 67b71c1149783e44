// Runs a test in its own network, mount, PID and host name namespaces, so that it can't affect the machine or other tests.

import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, mkdirSync } from "node:fs";
import { run } from "../process.mjs";

const NAMESPACES = ["--net", "--mount", "--uts", "--pid", "--mount-proc", "--kill-child"];
export const HOST_NAME = "render";

export const skip = (reason) => {
  console.error(`!! SKIPPED: ${reason}`);
  process.exit(3);
};

export const hasNamespaces = () => spawnSync("unshare", [...NAMESPACES, "true"]).status === 0;

/**
 * Restarts the script inside the namespaces, and returns only there. `/run`, `/tmp` and `/var/tmp` are empty afterwards,
 * so import all modules first, or set `keepsTmp` to use tools from a checkout that may be in `/tmp`. Returns a path of
 * `program` that every user can run.
 */
export const enterNamespaces = async (program, { keepsTmp = false } = {}) => {
  if (!process.env.REELMESH_FARM_INSIDE) {
    if (!hasNamespaces()) skip("this test needs root and namespaces");
    // The shell is PID 1, and reaps orphaned processes.
    const command = ["bash", "-c", '"$@"; exit $?', "init", process.execPath, ...process.argv.slice(1)];
    const env = { ...process.env, REELMESH_FARM_INSIDE: "1", TMPDIR: "/tmp" };
    const inside = spawn("unshare", [...NAMESPACES, ...command], { stdio: "inherit", env });
    for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => inside.kill("SIGKILL"));
    const [code] = await once(inside, "exit");
    process.exit(code ?? 1);
  }
  await run("ip", ["link", "set", "lo", "up"]);
  await run("hostname", [HOST_NAME]);
  await run("mount", ["-t", "tmpfs", "-o", "mode=755", "tmpfs", "/run"]);
  mkdirSync("/run/bin");
  copyFileSync(program, "/run/bin/reelmesh");
  for (const folder of keepsTmp ? [] : ["/tmp", "/var/tmp"])
    await run("mount", ["-t", "tmpfs", "-o", "size=100g", "tmpfs", folder]);
  return "/run/bin/reelmesh";
};
