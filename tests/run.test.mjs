// Tests the runner on temporary folders of tiny scripts: node --test tests/run.test.mjs

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { test } from "node:test";
import { temporaryFolder } from "./support/process.mjs";
import { until } from "./support/wait.mjs";

/** Writes `scripts` into a new folder and runs them. */
function run(scripts, ...args) {
  const folder = temporaryFolder("runner");
  for (const [path, source] of Object.entries(scripts)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), `${path.endsWith(".sh") ? "#" : "//"} @build none\n${source}\n`);
  }
  const command = [join(import.meta.dirname, "run.mjs"), folder, "--logs", join(folder, "logs"), ...args];
  const { status, stdout, stderr } = spawnSync(process.execPath, command, { encoding: "utf8", timeout: 60_000 });
  return { status, output: stdout + stderr, report: join(folder, "logs", `${basename(folder)}.xml`) };
}

test("new files are found by listing the folder", () => {
  const scripts = { "a.sh": "true", "b.mjs": "", "long/c.sh": "true" };
  const { status, output } = run(scripts, "--jobs", "2");
  assert.equal(status, 0);
  assert.match(output, /2 passed: a, b\n/);
  assert.match(run(scripts, "--recursive").output, /3 passed: a, b, c\n/);
});

test("a test that hangs fails, is named, and is not retried", () => {
  const { status, output } = run({ "hang.sh": "# @minutes 0.01\nsleep 600", "next.sh": "true" });
  assert.equal(status, 1);
  assert.match(output, /1 passed: next\n {2}1 timed out: hang /);
  assert.equal(output.match(/hang: started/g).length, 1);
});

test("a skipped test is reported with its reason", () => {
  const { status, output } = run({ "gpu.sh": "echo 'SKIPPED: needs a GPU'; exit 3" });
  assert.equal(status, 0);
  assert.match(output, /1 skipped: gpu \(needs a GPU\)/);
  assert.doesNotMatch(output, /passed/);
});

test("a failure shows its output and doesn't stop the other tests", () => {
  const { status, output } = run({ "a.sh": "echo broken; exit 1", "b.sh": "true", "c.sh": "true" }, "--jobs", "2");
  assert.equal(status, 1);
  assert.match(output, /broken/);
  assert.match(output, /2 passed: b, c\n {2}1 failed: a \(exit status 1\)/);
});

test("processes that a test leaves behind are killed", async () => {
  const { output } = run({ "leak.sh": "sleep 600 & echo pid=$!" });
  const stat = `/proc/${output.match(/pid=(\d+)/)[1]}/stat`;
  // A zombie has exited, but a container's init may never reap it.
  await until("the process has exited", () => !existsSync(stat) || readFileSync(stat, "utf8").includes(") Z "));
});

test("--only selects tests, and an unknown name lists the valid ones", () => {
  const scripts = { "a.sh": '# @args "one two"\necho "$1|$2"', "b.sh": "false" };
  assert.match(run(scripts, "--only", "a", "--args", "--three").output, /one two\|--three\n.*1 passed: a\n$/s);
  const { status, output } = run(scripts, "--only", "c");
  assert.equal(status, 2);
  assert.match(output, /Valid names:\n {2}a .*\n {2}b /);
});

test("the longest tests start first", () => {
  const { output } = run({ "a.sh": "true", "b.sh": "# @seconds 9", "c.sh": "# @seconds 10" });
  assert.deepEqual(output.match(/\w(?=: started)/g), ["c", "b", "a"]);
});

test("the JUnit report has each test's time and outcome", () => {
  const { report } = run({ "a.sh": "true", "b.sh": "false", "c.sh": "echo 'SKIPPED: needs <GPU>'; exit 3" });
  const cases = readFileSync(report, "utf8").matchAll(/<testcase name="(\w)" time="[\d.]+">(.*)<\/testcase>/g);
  assert.deepEqual(Object.fromEntries([...cases].map(([, name, content]) => [name, content])), {
    a: "",
    b: '<failure message="failed: exit status 1"/>',
    c: '<skipped message="skipped: needs &#60;GPU>"/>',
  });
});
