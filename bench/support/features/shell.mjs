// Runs the shell commands of the rows, and generates the inputs that they name.

import { existsSync, mkdirSync, renameSync, rmSync, symlinkSync } from "node:fs";
import { join, resolve } from "node:path";
import { run } from "../../../tests/support/process.mjs";

const CACHE = resolve("target/footage/features");
const LIMIT_MS = 600_000;
/** `ascmhl` calls the functions of that tool directly, because its own command first asks GitHub for updates. */
const PRELUDE = `
  set -eo pipefail
  export PYTHONPATH="$ROOT/clients/python/src" PYTHONPYCACHEPREFIX="$ROOT/target/pycache" PYTHONDONTWRITEBYTECODE=
  reelmesh() { "$REELMESH" "$@"; }
  ffmpeg() { command ffmpeg -v error -nostdin "$@"; }
  tool() { "$ROOT/target/$1/bin/$2" "\${@:3}"; }
  ascmhl() { tool ascmhl python -c "from ascmhl import commands; commands.$1()" "\${@:2}"; }
  client() { tool python python -c "import reelmesh; client = reelmesh.Client(); client.$1"; }
  TIMEFORMAT=$'\\n%R %U %S'`;

const recipes = new Map();

/**
 * Declares an input, and returns its path for commands. `recipe` is a command that writes to `$OUT`, or a function of
 * that path. It runs when a command first names the input.
 */
export function input(name, recipe) {
  recipes.set(name, recipe);
  return `in/${name}`;
}

/** Runs commands in one folder, in which `in` has the inputs. */
export class Shell {
  constructor(folder, env) {
    Object.assign(this, { folder, env });
    mkdirSync(CACHE, { recursive: true });
    symlinkSync(CACHE, join(folder, "in"));
  }

  /** Returns the `output` of `command`, and its `wall` and `cpu` time in seconds. */
  async run(command, variables = {}) {
    await this.generateInputs(command);
    const env = { ...process.env, ROOT: process.cwd(), ...this.env, ...variables };
    const script = `${PRELUDE}\ntime {\n${command}\n}`;
    const { stdout, stderr } = await run("bash", ["-c", script], { cwd: this.folder, env, timeout: LIMIT_MS }).catch(
      (error) => Promise.reject(new Error(`${command.slice(0, 500)}\n${error.stderr?.slice(-1000)}`)),
    );
    const [wall, user, system] = stderr.trim().split("\n").at(-1).split(" ").map(Number);
    return { output: stdout.trim(), wall, cpu: user + system };
  }

  async generateInputs(command) {
    for (const [, name] of command.matchAll(/\bin\/([\w.-]+)/g)) {
      const [path, partial, recipe] = [join(CACHE, name), join(CACHE, `partial-${name}`), recipes.get(name)];
      if (existsSync(path)) continue;
      console.log(`Generating ${name}`);
      rmSync(partial, { recursive: true, force: true });
      await (typeof recipe === "string" ? this.run(recipe, { OUT: partial }) : recipe(partial));
      renameSync(partial, path);
    }
  }
}
