// Follows the guides in docs/guides on simulated machines, and compares what the commands print with what is shown.
//
//     node tests/system/guides.mjs target/debug/reelmesh [--guide NAME]
//
// The long test `three-nodes` adds `--containers FOLDER` to boot systemd containers instead, and `--bucket`.
//
// An `sh` block must succeed. In a `console` block, each `$ ` command must succeed and print the lines below it.
// `…` matches any text, or any lines if it is alone on its line; ids, times and the like match by type (see VARIABLE).
// If a later command repeats such an example value, it gets the real one. Bold text must be a label in the web UI.
//
// A comment of the form `<!-- test: DIRECTIVE -->` changes how the guide runs:
//
//     on MACHINE...   run the following blocks on these machines
//     run COMMAND     run a command that readers don't see, such as a stand-in for a step in the browser
//     skip            don't run the next block
//     package         run the next block only in containers; simulated machines already have the package
//     file PATH       save the next block as a file
//     retry           repeat each command of the next block until its output matches
//     fails           the commands of the next block must fail
//     endless         stop each command of the next block once its output matches
//
// @root
// @setup test
// @seconds 100

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import { readArguments } from "../support/arguments.mjs";
import { bootContainer, checkSetup, startBucket, withBucket } from "../support/guides/container.mjs";
import { Machine, prepareNetwork } from "../support/guides/machine.mjs";
import { run } from "../support/process.mjs";
import { eventually } from "../support/wait.mjs";

const [options, program = "target/debug/reelmesh"] = readArguments("guides.mjs [PROGRAM]", {
  guide: "",
  containers: "",
  bucket: false,
});

const ROOT = join(import.meta.dirname, "../..");
const GUIDES = join(ROOT, "docs/guides");
/** With a PID namespace, the nodes of a guide can't outlive it. */
const NAMESPACES = ["--mount", "--net", "--pid", "--mount-proc", "--kill-child"];
const PARALLEL_GUIDES = 3;

/** Values that differ between runs or between machines. */
const VARIABLE = [
  /[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}/, // id
  /rmj-\S+/, // join token
  /(?<=is |says )[0-9a-f]{8,}…?/, // checksum
  /(?<=code=|\/r\/)\S+/, // secret of a sign-in link or review link
  /\d{4}-\d\d-\d\d[ T][\d:.]+Z?/, // time
  /\b[\d.]+ [kMGT]?B\b/, // size
  /\b\d+x\d+\b/, // resolution
  /\b\d+\.\d+\.\d+(?=$)/, // version
  /(?<=leader is )\S+/,
].map(({ source }) => source);

/** Ignores alignment and empty lines, and the password prompt, which doesn't appear when the password is piped. */
const tidy = (text) =>
  text
    .split("\n")
    .map((line) => line.trim().replace(/\s+/g, " "))
    .filter((line) => line !== "" && line !== "Password:");

/** Returns the pairs of example value and real value, or null if `output` doesn't match `shown`. */
function match(shown, output) {
  const examples = [];
  const token = new RegExp(`${VARIABLE.map((source) => `(${source})`).join("|")}|.`, "g");
  const translate = (text, ...groups) => {
    const type = groups.slice(0, VARIABLE.length).findIndex(Boolean);
    if (type < 0) return text === "…" ? ".*" : text.replace(/[\\^$.*+?()[\]{}|]/, "\\$&");
    examples.push(text);
    return `(${VARIABLE[type]})`;
  };
  const lines = tidy(shown).map((line) => (line === "…" ? "(?:.*\n)*" : `${line.replace(token, translate)}\n`));
  const actual = tidy(output).map((line) => `${line}\n`);
  const found = new RegExp(`(?<![^])${lines.join("")}(?![^])`, "m").exec(actual.join(""));
  return found && examples.map((example, index) => [example, found[index + 1]]);
}

/** Splits a `console` block into commands, which continue after a backslash or a pipe, and their output. */
function splitSession(text) {
  const commands = text.matchAll(/^\$ ((?:.*[\\|]\n)*.*)\n((?:(?!\$ ).*\n)*)/gm);
  return [...commands].map(([, command, shown]) => ({ command, shown }));
}

async function follow(guide) {
  const text = readFileSync(join(GUIDES, `${guide}.md`), "utf8");
  const machines = new Map();
  const realValues = new Map();
  let names = ["studio"];
  let [mode, path] = [];
  const boot = (name) =>
    options.containers ? bootContainer(name, options.containers) : Machine.boot(name, resolve(program));

  async function check({ command, shown }, mode) {
    for (const [example, real] of realValues) command = command.replaceAll(example, real);
    if (options.bucket) command = withBucket(command);
    for (const name of names) {
      if (!machines.has(name)) machines.set(name, await boot(name));
      let result;
      const endedAsExpected = () => mode === "endless" || (result.code !== 0) === (mode === "fails");
      const attempt = async () => {
        result = await machines.get(name).run(command, (output) => mode === "endless" && match(shown, output));
        if (!endedAsExpected()) return null;
        return shown === undefined ? [] : match(shown, result.output);
      };
      const values = await eventually(attempt, mode === "retry" ? 60 : -1, 1000);
      console.log(`${name}$ ${command}\n${result.output}`.trimEnd());
      assert(endedAsExpected(), `${guide}.md: the last command exited with ${result.code}`);
      if (!values) {
        // Continue, so that one run finds all the outdated output.
        console.log(`!! MISMATCH: ${guide}.md shows instead:\n${shown}`);
        process.exitCode = 1;
      }
      for (const [example, real] of values ?? []) if (/…|-.*-.*-/.test(example)) realValues.set(example, real);
    }
  }

  await prepareNetwork();
  if (options.bucket) await startBucket();
  const parts = /^<!-- test: (\w+) ?(.*?) -->$|^```(\w*)\n([\s\S]*?)^```$/gm;
  for (const [, directive, argument, language, block] of text.matchAll(parts)) {
    if (directive === "on") names = argument.split(" ");
    else if (directive === "run") await check({ command: argument });
    else if (directive === "package") mode = options.containers ? undefined : "skip";
    else if (directive) {
      assert.match(directive, /^(skip|file|retry|fails|endless)$/, `${guide}.md has an unknown directive`);
      [mode, path] = [directive, argument];
    } else {
      if (mode === "file") await check({ command: `sudo tee ${path} >/dev/null <<'END'\n${block}END` });
      else if (mode !== "skip") {
        assert.match(language, /^(sh|console)$/, `${guide}.md: this block needs "skip" or "file":\n${block}`);
        for (const step of language === "sh" ? [{ command: block }] : splitSession(block)) await check(step, mode);
      }
      mode = undefined;
    }
  }

  if (options.containers && !options.bucket)
    await checkSetup((name, command, shown, mode) => {
      names = [name];
      return check({ command, shown }, mode);
    });
}

function checkLabels(guide) {
  const read = (folder, pattern) =>
    readdirSync(join(ROOT, folder), { recursive: true })
      .filter((file) => pattern.test(file))
      .map((file) => readFileSync(join(ROOT, folder, file), "utf8"));
  const ui = [...read("web/src", /(strings|\ben)\.ts$/), ...read("node/api/src", /\.html$/)].join("");
  for (const [, path] of readFileSync(join(GUIDES, `${guide}.md`), "utf8").matchAll(/\*\*(.+?)\*\*/g))
    for (const label of path.split(" → "))
      assert(ui.includes(`"${label}"`) || ui.includes(`>${label}<`), `${guide}.md: the web UI has no "${label}"`);
}

if (process.env.REELMESH_GUIDES_INSIDE) {
  await follow(options.guide);
  process.exit();
}
if (spawnSync("unshare", [...NAMESPACES, "true"]).status !== 0) {
  console.error("!! SKIPPED: the guides need mount, network and PID namespaces");
  process.exit(3);
}
const guides = options.guide ? [options.guide] : readdirSync(GUIDES).map((file) => basename(file, ".md"));
guides.forEach(checkLabels);
const env = { ...process.env, REELMESH_GUIDES_INSIDE: "1" };
const followAlone = async (guide) => {
  const command = [...NAMESPACES, process.execPath, import.meta.filename, program, "--guide", guide];
  if (options.containers) command.push("--containers", options.containers);
  if (options.bucket) command.push("--bucket");
  const { stdout, stderr, code } = await run("unshare", command, { env }).catch((error) => error);
  console.log(`== ${guide}: ${code === undefined ? "passed" : "FAILED"}\n${stdout}${stderr}`);
  if (code !== undefined) process.exitCode = 1;
};
// All at once, a dozen nodes would compete for the CPU.
const lanes = Array.from({ length: PARALLEL_GUIDES }, async () => {
  while (guides.length > 0) await followAlone(guides.pop());
});
await Promise.all(lanes);
