// Tests the runner on temporary folders of tiny scripts: node --test tests/run.test.mjs

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { cpSync, existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { test } from "node:test";
import { temporaryFolder } from "./support/process.mjs";
import { declaredSeconds, parseTest } from "./support/runner/declaration.mjs";
import { blocksRelease, countsFor, rowsOf } from "./support/runner/release-status.mjs";
import { findTests } from "./support/runner/repository.mjs";
import { resultOf } from "./support/runner/results.mjs";
import { changesAffecting, definesRecord } from "./support/runner/selection.mjs";
import { until } from "./support/wait.mjs";

const ROOT = join(import.meta.dirname, "..");
const LONG = "tests/system/long";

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
  const { report } = run({ "a.sh": "true", "b.sh": "echo why; false", "c.sh": "echo 'SKIPPED: needs <GPU>'; exit 3" });
  const cases = readFileSync(report, "utf8").matchAll(/<testcase name="(\w)" time="[\d.]+">(.*)<\/testcase>/g);
  assert.deepEqual(Object.fromEntries([...cases].map(([, name, content]) => [name, content])), {
    a: "",
    b: '<failure message="failed: exit status 1">why</failure>',
    c: '<skipped message="skipped: needs &#60;GPU>"/>',
  });
});

test("a mistake in a directive is an error", () => {
  assert.throws(() => parseTest("a.sh", "# @cover node"), /a.sh: unknown @cover/);
  assert.throws(() => parseTest("a.sh", "# @seconds 2 min"), /must be a positive number/);
});

test("each long test declares its duration and existing paths, and all fit in 180 minutes", () => {
  const tests = findTests(join(ROOT, LONG), true);

  for (const { file, seconds, covers } of tests) {
    assert.ok(seconds, `${file} needs @seconds`);
    assert.ok(covers.length > 0, `${file} needs @covers`);
    for (const path of covers) {
      assert.ok(existsSync(join(ROOT, path.replace("**/", ""))), `${file} covers ${path}, which doesn't exist`);
    }
  }

  assert.equal(new Set(tests.map(({ name }) => name)).size, tests.length, "two long tests have the same name");
  assert.ok(declaredSeconds(tests) <= 180 * 60, `the long tests take ${declaredSeconds(tests)} s; shorten some`);
});

test("a record or a protocol selects the rolling upgrade", () => {
  const upgrade = findTests(join(ROOT, LONG), true).find(({ name }) => name === "upgrade");
  const changes = [
    { path: "crates/new/src/lib.rs", hasRecord: true },
    { path: "protocol/src/frame.rs", hasRecord: false },
    { path: "crates/transport/src/stream.rs", hasRecord: false },
    { path: "coordinator/src/raft/network/mod.rs", hasRecord: false },
  ];
  assert.deepEqual(
    changesAffecting(upgrade, changes, () => ""),
    changes,
  );

  assert.ok(definesRecord("#[derive(\n    Clone,\n    protocol::Record,\n)]"));
  assert.ok(definesRecord("impl<C> Decode<C> for Name {"));
  assert.ok(!definesRecord("#[derive(Clone)]\nstruct Record;"));
});

test("a test covers its declared paths, its file, and the scripts that it uses", () => {
  const files = {
    "tests/a.sh": "# @covers node/api\n# @covers Cargo.toml **/a.rs\n# Unlike tests/other.sh\nnode tests/system/b.mjs",
    "tests/system/b.mjs": 'import "../support/c.mjs";',
    "tests/support/c.mjs": 'import "../system/b.mjs"; import "./deleted.mjs";',
  };
  const covered = [...Object.keys(files), "tests/support/deleted.mjs", "node/api/src/lib.rs", "Cargo.toml", "b/a.rs"];
  const others = ["tests/other.sh", "node/api-client/lib.rs", "node/Cargo.toml", "b/ba.rs"];
  const changes = [...covered, ...others].map((path) => ({ path, hasRecord: true }));

  const found = changesAffecting(parseTest("tests/a.sh", files["tests/a.sh"]), changes, (path) => files[path]);
  assert.deepEqual(
    found.map(({ path }) => path),
    covered,
  );
});

/** A Git repository with the runner, the long tests `scripts`, and stand-ins for the setup and the build. */
function repository(scripts) {
  const root = temporaryFolder("repository");
  const env = { PATH: process.env.PATH, HOME: temporaryFolder("home") };

  const shell = (command) => {
    const { status, stdout, stderr } = spawnSync("sh", ["-ec", command], { cwd: root, env, encoding: "utf8" });
    return { status, output: stdout + stderr };
  };
  const write = (path, text) => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), `${text}\n`, { mode: 0o755 });
  };
  const commit = () => shell("git add . && git -c user.name=a -c user.email=a@example.org commit --allow-empty -m a");
  const build = (revision = shell("git rev-parse --short=8 HEAD").output.trim()) =>
    write("target/release/reelmesh", `#!/bin/sh\necho '{"commit":"${revision}"}'`);

  const support = ["runner", "arguments.mjs", "files.mjs", "process.mjs"].map((name) => `tests/support/${name}`);
  for (const path of ["tests/run.mjs", "tests/run-release-check.mjs", "scripts/release.sh", ...support]) {
    cpSync(join(ROOT, path), join(root, path), { recursive: true });
  }
  for (const [name, source] of Object.entries(scripts)) write(`${LONG}/${name}`, source);
  write(".gitignore", "target");
  write("CHANGELOG.md", "## 1.0.0\n### Upgrading\nInstall it.");
  write("scripts/setup.sh", '#!/bin/sh\n[ "$3" != package ] || { echo "the release starts"; exit 1; }');
  write("scripts/build.sh", '#!/bin/sh\nprintenv REELMESH || echo "$PWD/target/$1/reelmesh"');

  shell("git init");
  commit();
  build();

  const long = (args) => shell(`node tests/run.mjs ${LONG} --speed-limits ${args}`);
  const check = (args = "") => shell(`exec node tests/run-release-check.mjs ${args}`);
  return { shell, write, commit, build, long, check };
}

const started = ({ output }) => output.match(/\w+(?=: started)/g) ?? [];

test("--changed sees committed, uncommitted, untracked and moved files, and removed records", () => {
  const names = ["committed", "edited", "moved", "same", "untracked"];
  const scripts = Object.fromEntries(names.map((name) => [`${name}.sh`, `# @covers ${name}`]));
  const { shell, write, commit, long } = repository({ ...scripts, "upgrade.sh": "# @records" });
  for (const name of ["edited", "moved", "same"]) write(name, name);
  write("lib.rs", "#[derive(Record)]");
  commit();
  assert.match(long("--changed HEAD").output, /affect no test/);
  assert.match(long("--changed nope").output, /no revision "nope"/);

  shell("touch committed; git mv moved elsewhere");
  commit();
  for (const name of ["edited", "untracked/é.txt", "lib.rs"]) write(name, "new");

  const { output } = long("--changed HEAD~ --list");
  assert.deepEqual(output.match(/^\S+/gm), ["Test", "committed", "edited", "moved", "untracked", "upgrade", "Total"]);
  assert.equal(long("--changed unknown").status, 2);
});

test("--changed uses the short size and the debug binary, without speed limits", () => {
  const { write, long } = repository({});
  write(
    `${LONG}/a.sh`,
    '# @build release\n# @args one\n# @short two\necho "$REELMESH $REELMESH_TEST_SHARED_MACHINE $*"',
  );

  assert.match(long("--changed HEAD").output, /debug\/reelmesh 1 one two\n/);
  assert.match(long("").output, /release\/reelmesh 0 one\n/);
});

test("the release check resumes, shows earlier failures, and then allows the release", () => {
  const { shell, write, check } = repository({
    "a.sh": '# @final\n# @short x\n[ "$1" = x ]',
    "b.sh": "[ -e target/fixed ]",
  });
  assert.equal(check().status, 1);
  assert.match(shell("scripts/release.sh 1.0.0").output, /run `make release-check` first\n$/);
  assert.match(shell("scripts/release.sh --dry-run 1.0.0").output, /the release starts.*would stop a real release/s);

  write("target/fixed", "");
  const resumed = check();
  assert.deepEqual([resumed.status, started(resumed)], [0, ["b"]]);
  assert.match(resumed.output, /^a +passed.*\nb +passed .*FAILED BEFORE/m);
  assert.match(shell("scripts/release.sh 1.0.0").output, /FAILED BEFORE.*the release starts/s);

  shell("echo '# another build' >>target/release/reelmesh");
  const rebuilt = check();
  assert.deepEqual(started(rebuilt), ["a"]);
  assert.match(rebuilt.output, /FAILED BEFORE/);
});

test("a pass stays valid until a commit changes a path that the test covers", () => {
  const { shell, write, commit, build, check } = repository({
    "a.sh": "# @covers one",
    "b.sh": "# @covers two\n[ ! -e target/broken ]",
    "upgrade.sh": "# @final",
  });
  const change = (path) => {
    write(path, "changed");
    commit();
    build();
  };
  assert.equal(check().status, 0);

  change("one");
  assert.equal(check("--status").status, 1);
  const second = check();
  assert.deepEqual([second.status, started(second)], [0, ["a", "upgrade"]]);
  assert.match(second.output, /^b +passed .*from [0-9a-f]{8}/m);
  assert.equal(check("--status").status, 0);

  // A later failure cancels the pass, also on the commits that follow.
  write("target/broken", "");
  check("--only b");
  change("README.md");
  shell("rm target/broken");
  assert.deepEqual(started(check()), ["b", "upgrade"]);

  change("Cargo.lock");
  assert.deepEqual(started(check()), ["a", "b", "upgrade"]);
});

test("a pass with a debug binary doesn't count for a release build", () => {
  const { shell, check } = repository({ "a.sh": "" });
  shell("mkdir target/debug; cp target/release/reelmesh target/debug; echo '# debug' >>target/debug/reelmesh");
  assert.equal(shell("REELMESH=$PWD/target/debug/reelmesh node tests/run-release-check.mjs").status, 0);

  assert.deepEqual(started(check()), ["a"]);
});

test("with several jobs, a test with speed limits still runs alone and checks them", () => {
  const meet = (own, other) =>
    `touch target/${own}; until [ -e target/${other} ]; do sleep 0.01; done; [ $REELMESH_TEST_SHARED_MACHINE = 1 ]`;
  const { check } = repository({
    "a.sh": "# @alone\n[ $REELMESH_TEST_SHARED_MACHINE = 0 ]",
    "b.sh": meet("b", "c"),
    "c.sh": meet("c", "b"),
  });

  const { status, output } = check("--jobs 3");
  assert.equal(status, 0);
  assert.match(output, /(== [bc]: passed.*\n){2}== a: started/);
  assert.equal(check("--jobs 0").status, 2);
});

test("an interrupted or killed release check keeps its results", () => {
  const signalOnce = (name) => `[ -e target/${name} ] || { touch target/${name}; kill -${name} $PPID; sleep 2; }`;
  const { shell } = repository({ "a.sh": "", "b.sh": signalOnce("TERM"), "c.sh": signalOnce("KILL") });
  // A killed check can't remove its copy of the binary.
  const check = () => shell("TMPDIR=$HOME node tests/run-release-check.mjs");

  assert.match(check().output, /^a +passed.*\nb +interrupted.*\nc +not run/m);
  assert.deepEqual(started(check()), ["b", "c"]);
  assert.deepEqual(started(check()), ["c"]);
});

test("a subset, a changed tree or another commit's binary never passes the release check", () => {
  const { shell, build, check } = repository({ "a.sh": "[ ! -e target/edit ] || touch edited" });
  const assertDoesNotCount = ({ status, output }, reason) => {
    assert.equal(status, 1);
    assert.match(output, new RegExp(`No test failed, but .*${reason}`));
  };

  assertDoesNotCount(check("--only a"), "subset");

  // The tree changes during the first run, and before the second.
  shell("touch target/edit");
  assertDoesNotCount(check(), "uncommitted");
  assertDoesNotCount(check(), "uncommitted");

  shell("rm target/edit edited");
  build("0123abcd");
  assertDoesNotCount(check(), "another commit");

  assert.equal(check("--status").status, 1);
});

test("a skipped part of a required test blocks a release, and so does a later failure", () => {
  const counts = (attempt, test) => countsFor(attempt, test, "1");
  const blocks = (source, ...results) => {
    const attempts = results.map((result) => ({ name: "a", binaryHash: "1", ...result }));
    return rowsOf([parseTest("a.sh", source)], attempts, counts).some(blocksRelease);
  };

  for (const status of [0, 3]) {
    const skipped = resultOf(status, null, "ok\n!! SKIPPED: needs root\nok");
    assert.match(skipped.detail, /needs root$/);
    assert.ok(blocks("# @required", skipped));
    assert.ok(!blocks("", skipped));
  }

  assert.ok(blocks("", { outcome: "passed" }, { outcome: "timed out", isTrial: true }));
  assert.ok(blocks("", { outcome: "failed" }, { outcome: "passed", isTrial: true }));
});
