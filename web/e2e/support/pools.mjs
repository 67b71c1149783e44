// Starts pool workers for a test node.

import { join } from "node:path";
import { start } from "../../../tests/support/process.mjs";

/** Runs `reelmesh work` with its files in the node's folder, and returns the process. */
export function startPoolWorker(node, token, name) {
  const args = ["work", "--name", name, "--slots", "1", "--no-gpu", "--scratch", node.folder];
  // With its own pause folder, the worker ignores a `reelmesh pause` on this machine.
  const env = { ...process.env, REELMESH_JOIN_TOKEN: token, REELMESH_PAUSE_DIR: join(node.folder, "pause") };
  return start(node.program, args, { env });
}
