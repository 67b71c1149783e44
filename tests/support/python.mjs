// Runs the Python tools that `scripts/setup.sh python` installs.

import { execFileSync } from "node:child_process";
import { fileURLToPath } from "node:url";

const root = fileURLToPath(new URL("../..", import.meta.url));

/** Runs a tool of the virtual environment in `tests/support/python`, and throws if it fails. */
export const runPythonTool = (tool, words, env = {}) =>
  execFileSync(`${root}target/python/bin/${tool}`, words, {
    cwd: `${root}tests/support/python`,
    stdio: "inherit",
    env: { ...process.env, PATH: `${root}target/python/bin:${process.env.PATH}`, ...env },
  });
