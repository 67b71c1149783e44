// Runs the everyday CLI commands against a real node: first with sign-in off, then as users with different roles.
//
//     node tests/system/cli.mjs target/debug/reelmesh
//
// @setup test
// @seconds 40

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { readArguments } from "../support/arguments.mjs";
import { makeFilm, randomFile } from "../support/files.mjs";
import { TestNode } from "../support/node.mjs";
import { choosePassword } from "../support/people.mjs";

const [, program = "target/debug/reelmesh"] = readArguments("cli.mjs [PROGRAM]", {});

const [USAGE, NOT_FOUND, UNREACHABLE, REFUSED] = [2, 3, 4, 5];
const PASSWORD = "correct horse battery";
const FRAMES = 75;

const node = await TestNode.create(program, "cli");
await node.start();
const home = join(node.folder, "home");
mkdirSync(home);
const env = { ...process.env, HOME: home, XDG_CONFIG_HOME: home, REELMESH_URL: node.url, REELMESH_TOKEN: "" };
const options = { cwd: home, env, encoding: "utf8", timeout: 60_000 };

/** Returns functions that run the CLI with `token`. */
function session(token = "") {
  const spawn = (args, input) =>
    spawnSync(node.program, args, { ...options, input, env: { ...env, REELMESH_TOKEN: token } });
  const expect = (code, args) => {
    const { status, stdout, stderr } = spawn(args);
    assert.equal(status, code, `reelmesh ${args.join(" ")} exited with ${status}\n${stdout}${stderr}`);
    return code === 0 ? stdout : stderr;
  };
  const text = (...args) => expect(0, args);
  const list = (...args) => lines(text(...args, "--json")).map((line) => JSON.parse(line));
  const one = (...args) => {
    const values = list(...args);
    assert.equal(values.length, 1, `reelmesh ${args.join(" ")} prints one object`);
    return values[0];
  };
  return { spawn, text, list, one, fails: (code, ...args) => expect(code, args) };
}

const lines = (text) => text.split("\n").filter(Boolean);
const pluck = (items, field) => items.map((item) => item[field]);
const range = (item) => [item.in_frame, item.out_frame];
const local = session();
const { text, list, one, fails } = local;

/** Runs `command`, a shell fragment after the program's name, on a terminal. */
const onTerminal = (command, input = "") =>
  spawnSync("script", ["-qec", `"$PROGRAM" ${command}`, "/dev/null"], {
    ...options,
    input,
    env: { ...env, PROGRAM: node.program, SHELL: "/bin/sh", NO_COLOR: "1" },
  });

const pipedWithErrors = (command) => spawnSync("sh", ["-c", `"$0" ${command} 2>&1`, node.program], options).stdout;

function section(name, check) {
  check();
  console.log(`ok: ${name}`);
}

const sources = { "interview.mp4": "testsrc2", "cut_v1.mp4": "smptebars", "cut_v2.mp4": "rgbtestsrc" };
for (const [name, source] of Object.entries(sources))
  await makeFilm(join(home, name), `${source}=s=160x90:r=25:d=${FRAMES / 25}`, 25);
text("upload", ...Object.keys(sources), "--wait");
const interview = one("show", "interview.mp4");

section("help, version and completions", () => {
  assert.match(text("help"), /upload[\s\S]*comments/);
  assert.match(text("help", "--all"), /upload[\s\S]*bins[\s\S]*webhooks/);
  assert.match(text("help", "bins"), /rename/);
  assert.match(text("version"), /\d+\.\d+\.\d+.*format level \d+/);
  assert.match(text("completions", "bash"), /complete .*reelmesh/);
  const { stdout, stderr } = local.spawn([]);
  assert.match(stdout + stderr, /Usage:[\s\S]*upload/);
  assert.doesNotMatch(stdout + stderr, /error:|__worker|__reel|__man/);
});

section("partial names and positions in seconds", () => {
  assert.equal(one("show", "interv").id, interview.id);
  const ambiguous = fails(USAGE, "show", "cut_v");
  for (const name of ["cut_v1.mp4", "cut_v2.mp4"]) assert(ambiguous.includes(name), ambiguous);
  fails(NOT_FOUND, "show", "no-such-video");
  const { status } = local.spawn(["rm", "interv"]);
  assert([USAGE, NOT_FOUND].includes(status), `rm with a partial name exited with ${status}`);
  assert.equal(list("ls").length, 3);
  assert.deepEqual(range(one("subclips", "create", "interview", "--in", "1s", "--out", "2s")), [25, 50]);
});

section("a pipe gets the same output as a terminal", () => {
  assert.match(text("ls", "interview"), new RegExp(`^NAME .*\ninterview\\.mp4 .*${interview.id}\n`));
  for (const command of ["ls", "show interview", "subclips ls", "jobs ls --all", "proxies presets", "tokens ls"])
    assert.equal(onTerminal(command).stdout.replaceAll("\r", ""), pipedWithErrors(command), command);
});

section("set with a partial name, --sort name, and -o -", () => {
  assert.equal(one("set", "interv", "--rating", "5").rating, 5);
  text("set", "interview", "--rating", "0");
  assert.deepEqual(pluck(list("ls", "--sort", "-name"), "filename"), ["interview.mp4", "cut_v2.mp4", "cut_v1.mp4"]);
  for (const command of ["subclips export interview --format csv", "download interview.mp4"])
    assert.match(local.spawn([...command.split(" "), "-o", "-"]).stderr, /to standard output\.$/m);
});

section("audio has no resolution, and show lists subtitles", () => {
  spawnSync("ffmpeg", ["-v", "error", "-f", "lavfi", "-i", "sine=d=1", "radio.wav"], options);
  writeFileSync(join(home, "speech.srt"), "1\n00:00:00,000 --> 00:00:00,900\nHello\n");
  text("upload", "radio.wav", "--wait");
  text("transcripts", "import", "radio.wav", "speech.srt", "--language", "en");
  const stdout = text("show", "radio.wav");
  assert.match(stdout, /^subtitles +English/m);
  assert.doesNotMatch(stdout + text("ls", "radio"), /\d+x\d+/);
  text("rm", "--permanently", "radio.wav");
});

section("status and whoami with sign-in off", () => {
  assert.match(text("whoami"), /sign-in is off/);
  const status = one("status");
  assert.deepEqual(status.videos, { total: 3, ready: 3, failed: 0 });
  assert.equal(status.jobs.failed, 0);
  assert(text("version").includes(status.version), status.version);
  assert.match(text("status"), /Nodes +1 online, leader is cli\n/);
});

section("tags", () => {
  assert.deepEqual(one("tags", "add", "interview", "day 1", "selects").tags, ["day 1", "selects"]);
  assert.equal(list("tags", "add", "cut_v1", "selects", "--also", "cut_v2").length, 2);
  assert.match(fails(USAGE, "tags", "add", "cut_v1", "cut_v2.mp4", "selects"), /--also/);
  assert.match(text("tags"), /^NAME +VIDEOS\nday 1 +1\nselects +3\n$/);
  assert.deepEqual(pluck(list("tags", "list", "cut_v1"), "name"), ["selects"]);
  assert.deepEqual(one("tags", "rm", "interview.mp4", "SELECTS").tags, ["day 1"]);
  fails(NOT_FOUND, "tags", "rm", "interview.mp4", "selects");
});

section("bins", () => {
  const paths = () => pluck(list("bins"), "path");
  text("bins", "create", "Selects");
  assert.deepEqual(pluck(list("bins", "create", "Day 1/Sit-downs"), "name"), ["Day 1", "Sit-downs"]);
  text("bins", "create", "Day 2/Sit-downs");
  fails(REFUSED, "bins", "create", "Selects");
  fails(USAGE, "bins", "create", "Day 1//Empty");
  assert.match(fails(USAGE, "bins", "show", "Sit-downs"), /Day 1\/Sit-downs.*\n.*Day 2\/Sit-downs/);
  text("bins", "add-videos", "Day 1/Sit-downs", "interview", "cut_v1");
  text("bins", "remove-videos", "Day 1/Sit-downs", "cut_v1");
  fails(NOT_FOUND, "bins", "remove-videos", "Day 1/Sit-downs", "cut_v1");
  assert.equal(one("bins", "show", "day 1").id, interview.id);
  fails(USAGE, "bins", "rename", "Day 2", "a/b");
  text("bins", "rename", "Day 1/Sit-downs", "Talks");
  text("bins", "mv", "Talks", "Selects");
  text("bins", "mv", "Sit-downs", "/");
  assert.deepEqual(paths(), ["Day 1", "Day 2", "Selects", "Selects/Talks", "Sit-downs"]);
  for (const inexact of ["Talks", "selects", "Sel"]) fails(NOT_FOUND, "bins", "rm", inexact);
  for (const name of ["Day 1", "Day 2", "Selects", "Sit-downs"]) text("bins", "rm", name);
  assert.deepEqual(paths(), []);
  assert.deepEqual(one("show", "interview").bins, []);
});

section("string-outs", () => {
  const edit = (verb, ...args) => one("stringouts", verb, "Reel", ...args).items.map(({ source }) => source);
  const names = (...args) => pluck(edit(...args), "name").join(" ");
  assert.equal(names("create", "--search", "cut_v"), "cut_v1.mp4 cut_v2.mp4");
  edit("add", "interview", "--in", "1s", "--out", "30", "--name", "Intro", "--position", "2");
  assert.equal(names("move", "3", "2", "--position", "1"), "cut_v2.mp4 Intro cut_v1.mp4");
  assert.deepEqual(range(edit("trim", "2", "--out", "00:00:01:10")[1]), [25, 35]);
  assert(edit("set", "--item", "2", "--follow-newest")[1].follow_newest);
  fails(NOT_FOUND, "stringouts", "remove", "Reel", "3-4");
  assert.equal(names("remove", "1", "3"), "Intro");
  assert.deepEqual(range(edit("add", "interview", "--subclips")[1]), [25, 50]);
  writeFileSync(join(home, "reel.csv"), "File,In,Out\ninterview.mp4,0:01,0:02\nlost.mov,0:01,0:02\n");
  assert.match(fails(NOT_FOUND, "stringouts", "add", "Reel", "--timeline", "reel.csv"), /Event 2 \(lost\.mov\)/);
  assert.equal(edit("add", "--timeline", "reel.csv", "--matched-only").length, 3);

  const { stringout, video } = one("stringouts", "render", "Reel", "-o", "reel.mp4", "--as-video");
  assert.equal(readFileSync(join(home, "reel.mp4")).length, video.size_bytes);
  text("rm", "--permanently", video.id);
  const link = one("links", "create", "--stringout", "Reel", "--watermark", "--download", "mp4");
  assert.deepEqual([link.stringouts, link.watermark, link.download_mp4], [[stringout.id], true, true]);
  text("links", "rm", link.id);

  text("stringouts", "rm", "Reel");
  assert.equal(one("trash", "stringouts", "--restore", "Reel").item_count, 3);
  text("stringouts", "rm", "Reel");
  text("trash", "empty");
  assert.deepEqual([list("stringouts"), list("trash", "stringouts")], [[], []]);
});

section("subclips in the trash", () => {
  const { id } = one("subclips", "create", "interview", "--in", "1", "--out", "9", "--name", "Outtake");
  text("subclips", "rm", id);
  assert.equal(list("trash", "subclips")[0].name, "Outtake");
  assert.deepEqual(range(one("trash", "subclips", "--restore", id)), [1, 9]);
  text("subclips", "rm", id);
  text("trash", "subclips", "--rm", id);
  fails(NOT_FOUND, "trash", "subclips", "--restore", id);
});

section("a project before the first user", () => {
  const error = fails(NOT_FOUND, "tokens", "create", "--api", "--name", "ingest", "--project", "Library");
  assert.match(error, /no projects until the first user is created\nhint: .*users create/);
});

section("a join token has no project", () => {
  assert.match(fails(USAGE, "tokens", "create", "--project", "Library"), /--api/);
  assert.match(fails(USAGE, "tokens", "create"), /--role worker/);
  fails(USAGE, "tokens", "create", "--expires", "1d", "--valid-for", "1h");
});

section("origin check", () => {
  const check = ["origin", "check", "--config", node.config];
  assert.match(text(...check), /ok +range read /);
  assert(pluck(one(...check).steps, "name").includes("create_once"));
});

section("comments", () => {
  const create = (...args) => one("comments", "create", "interview", ...args);
  const frame = create("Boom in shot\nTop \u202eleft", "--at", "30", "--as", "Kim", "--colour", "blue");
  assert.deepEqual([...range(frame), frame.author, frame.colour, frame.shared], [30, 31, "Kim", "blue", false]);
  const span = create("Too loud", "--at", "00:00:01:10", "--out", "2s", "--shared");
  assert.deepEqual([...range(span), span.shared], [35, 50, true]);
  const whole = create("Ready for the grade", "--internal");
  assert.deepEqual(range(whole), [0, FRAMES]);
  fails(USAGE, "comments", "create", "interview", "Where?", "--at", "soon");
  const table = lines(text("comments", "ls", "interview"));
  assert.equal(table.length, 4, "a header and one line per comment");
  assert.match(table[1], /^whole video /);
  assert.match(table[2], /^00:00:01:05 +Kim +Boom in shot Top {2}left +open +internal /);

  fails(USAGE, "comments", "reply", frame.id, "Fixed", "--shared");
  const [reply] = one("comments", "reply", frame.id, "Fixed", "--as", "Lee").comments;
  text("comments", "edit", reply.id, "--text", "Fixed in v2");
  assert.match(text("comments", "show", frame.id), /Boom in shot\n[\s\S]*Reply from Lee.*\n {2}Fixed in v2\n/);
  text("comments", "rm", reply.id);
  assert.deepEqual(one("comments", "show", frame.id).comments, []);
  const edited = one("comments", "edit", span.id, "--text", "Too quiet", "--at", "0s", "--internal");
  assert.deepEqual([...range(edited), edited.text, edited.shared], [0, 15, "Too quiet", false]);
  fails(USAGE, "comments", "edit", span.id);

  const ids = (status) => pluck(list("comments", "ls", "interview", "--status", status), "id");
  text("comments", "resolve", frame.id, span.id);
  text("comments", "reopen", span.id);
  assert.deepEqual(ids("resolved"), [frame.id]);
  text("comments", "rm", whole.id);
  assert.deepEqual(ids("open"), [span.id]);
  fails(NOT_FOUND, "comments", "rm", whole.id);
  assert.equal(one("comments", "restore", whole.id).text, whole.text);

  const event = "001  001      V     C        00:00:02:10 00:00:02:11 00:00:02:10 00:00:02:11";
  const edl = `TITLE: Markers\nFCM: NON-DROP FRAME\n\n${event}\n |C:ResolveColorBlue |M:Check focus |D:1\n`;
  writeFileSync(join(home, "markers.edl"), edl);
  const file = ["interview.mp4", "markers.edl", "--start", "00:00:00:00"];
  assert.equal(one("comments", "import", ...file).new_markers, 1);
  assert.equal(one("comments", "import", ...file).new_markers, 0);
  assert.equal(list("comments", "ls", "interview").find((each) => each.text === "Check focus").in_frame, 60);

  assert.match(text("comments", "export", "interview"), /\|M:.*Check focus/);
  assert.equal(one("comments", "export", "interview", "--format", "csv", "-o", "comments.csv").format, "csv");
  fails(USAGE, "comments", "export", "interview", "--format", "otio");
});

section("versions", () => {
  const stack = () => pluck(list("versions", "ls", "cut_v1"), "filename");
  fails(USAGE, "versions", "add", "cut_v1", "cut_v1");
  assert.match(text("versions", "add", "cut_v1", "cut_v2"), /version 2 of 2/);
  text("versions", "add", "cut_v1", "interview");
  assert.deepEqual(stack(), ["cut_v1.mp4", "cut_v2.mp4", "interview.mp4"]);
  assert.match(fails(REFUSED, "versions", "add", "cut_v1", "interview", "--insert"), /--force to reorder/);
  text("versions", "add", "cut_v1", "interview", "--insert", "--force");
  assert.deepEqual(stack(), ["cut_v1.mp4", "interview.mp4", "cut_v2.mp4"]);
  text("versions", "rm", "interview.mp4");
  fails(NOT_FOUND, "versions", "rm", "interview.mp4");
  assert.match(fails(REFUSED, "versions", "add", "interview", "cut_v2"), /--force to merge/);
  assert.match(text("versions", "ls", "cut_v2"), /^NAME .*\ncut_v1\.mp4 +v1 .*\ncut_v2\.mp4 +v2 .*\n$/);
});

section("approvals by name with sign-in off", () => {
  text("approvals", "request", "interview", "Kim");
  assert.match(text("approvals", "ls", "interview"), /\nKim +pending\n/);
  assert.match(fails(USAGE, "approvals", "approve", "interview"), /--as NAME/);
  text("approvals", "approve", "interview", "--as", "Kim");
  assert.equal(one("show", "interview").review, "approved");
});

section("download selects a video by its name or ID, and replaces a file only with --force", () => {
  const content = (name) => readFileSync(join(home, name));
  const comment = one("comments", "create", "interview", "Replaces missing.mp4 and cut_v1.mp4");
  fails(NOT_FOUND, "download", "missing.mp4", "-o", "copy.mp4");
  text("download", "cut_v1.mp4", "-o", "copy.mp4");
  assert.equal(onTerminal("download interview.mp4 -o copy.mp4", "y").status, REFUSED);
  assert(content("copy.mp4").equals(content("cut_v1.mp4")));
  text("download", interview.id, "-o", "copy.mp4", "--force");
  assert(content("copy.mp4").equals(content("interview.mp4")));
  assert.equal(onTerminal("download cut_v1.mp4 -o copy.mp4 --force").status, 0);
  text("comments", "rm", comment.id);
});

section("review links with the same title", () => {
  fails(NOT_FOUND, "links", "create", "interv");
  const ids = ["interview", "cut_v1"].map((name) => one("links", "create", name, "--title", "Review").id);
  for (const verb of ["show", "enable", "disable", "rm"]) {
    const error = fails(USAGE, "links", verb, "Review");
    for (const id of ids) assert(error.includes(id), error);
  }
  assert(text("links", "ls").includes(ids[0]));
  for (const id of ids) text("links", "rm", id);
});

for (const [folder, source] of Object.entries({ day1: "testsrc", day2: "yuvtestsrc" })) {
  mkdirSync(join(home, folder, "A001"), { recursive: true });
  await makeFilm(join(home, folder, "A001", "v1.mp4"), `${source}=s=160x90:r=25:d=1`, 25);
  text("upload", join(folder, "A001"), "--wait");
}

section("cards and deleted videos with the same name", () => {
  fails(USAGE, "ls", "--card", "A001");
  const ids = list("cards", "ls").map((card) => one("ls", "--card", card.id).id);
  assert.match(text("rm", ids[0]), /Moved v1\.mp4 to the trash/);
  const error = fails(USAGE, "rm", "--permanently", "v1.mp4");
  for (const id of ids) assert(error.includes(id), error);
  text("rm", "v1.mp4");
  for (const verb of ["rm", "restore"]) fails(USAGE, "trash", verb, "v1.mp4");
  // Neither name may select cut_v1.mp4.
  for (const name of ["v1.mp4", "v1"]) assert.match(fails(NOT_FOUND, "show", name), /is in the trash/);
  // A failure doesn't stop the videos after it.
  const report = fails(NOT_FOUND, "rm", "--permanently", ids[0], "nothing.mp4", ids[1]);
  assert.match(report, /^error: "nothing\.mp4": .*^error: 1 of 3 videos failed$/ms);
  assert.match(fails(NOT_FOUND, "show", "v1.mp4"), /did you mean "cut_v1\.mp4"/);
  assert.match(local.spawn(["show", "v1"]).stderr, /^Using cut_v1\.mp4$/m);
  assert.doesNotMatch(local.spawn(["show", "v1", "--json"]).stderr, /Using/);
});

section("rename", () => {
  assert.equal(one("rename", "interview", "Ana talks.mp4").filename, "Ana talks.mp4");
  assert.equal(one("show", "Ana talks.mp4").id, interview.id);
  fails(USAGE, "rename", interview.id, "clear\u001b[2J.mp4");
});

const invite = async (creator, ...args) =>
  session(await choosePassword(creator.text("users", "create", ...args).trim(), PASSWORD));
const admin = await invite(local, "ana", "--admin");
const reviewer = await invite(admin, "ben");
const viewer = await invite(admin, "cleo");
admin.text("projects", "create", "Promo");
admin.text("projects", "member", "Promo", "ben", "reviewer");
admin.text("projects", "member", "Promo", "cleo", "viewer");

section("mv, and bins in a project", () => {
  admin.text("bins", "create", "Cuts");
  admin.text("bins", "add", "Cuts", "cut_v1");
  admin.text("links", "create", "cut_v2.mp4", "--title", "For the client", "--no-approvals");
  admin.fails(NOT_FOUND, "mv", "v2", "--project", "Promo");
  const preview = admin.text("mv", "cut_v2", "--project", "Promo", "--dry-run");
  assert.match(preview, /^Would move 2 videos to Promo[\s\S]*bins:\n {2}Cuts\n.*links:\n {2}For the client\n/);
  assert.deepEqual(viewer.list("ls"), []);
  const { videos } = admin.one("mv", "cut_v2", "--project", "Promo");
  assert.deepEqual(pluck(videos, "filename").sort(), ["cut_v1.mp4", "cut_v2.mp4"]);
  assert.equal(viewer.list("ls").length, 2);
  assert.match(admin.text("mv", "cut_v2", "--project", "Promo"), /already in Promo/);

  const bin = admin.one("bins", "create", "Cuts", "--project", "Promo");
  admin.fails(USAGE, "bins", "rm", "Cuts");
  assert.deepEqual(admin.one("bins", "add-videos", "Cuts", "cut_v2").bins, [bin.id]);
  assert.equal(admin.one("bins", "ls", "--project", "Promo").id, bin.id);
  assert.match(viewer.text("bins"), /^NAME .*\nCuts +1 +Promo .*\n$/);
});

section("approvals by users", () => {
  const review = () => admin.one("show", "cut_v2").review;
  admin.fails(NOT_FOUND, "approvals", "request", "cut_v2", "cleo");
  admin.fails(USAGE, "approvals", "request", "cut_v1", "ben");
  assert.deepEqual(pluck(admin.list("approvals", "request", "cut_v2", "ben", "ana"), "name"), ["ben", "ana"]);
  admin.text("approvals", "rm", "cut_v2.mp4", "--reviewer", "ana");
  assert.equal(viewer.one("approvals", "ls", "cut_v2").name, "ben");
  assert.equal(reviewer.one("approvals", "request-changes", "cut_v2").decision, "needs_changes");
  assert.match(viewer.text("approvals", "ls", "cut_v2"), /\nben +changes requested /);
  reviewer.text("approvals", "approve", "cut_v2");
  assert.equal(review(), "approved");
  reviewer.text("approvals", "rm", "cut_v2.mp4");
  assert.equal(review(), "waiting");
  reviewer.fails(NOT_FOUND, "approvals", "rm", "cut_v2.mp4");
});

section("a viewer can read, but not change anything", () => {
  const comment = reviewer.one("comments", "create", "cut_v2", "Nice", "--at", "1s");
  assert.equal(viewer.one("comments", "show", comment.id).author, "ben");
  viewer.fails(NOT_FOUND, "comments", "ls", interview.id);
  for (const args of [
    ["tags", "add", "cut_v2", "mine"],
    ["bins", "create", "Mine", "--project", "Promo"],
    ["bins", "rm", "Cuts"],
    ["rename", "cut_v2", "mine.mp4"],
    ["comments", "create", "cut_v2", "Mine"],
    ["comments", "resolve", comment.id],
    ["comments", "rm", comment.id],
    ["versions", "rm", "cut_v2.mp4"],
    ["approvals", "request", "cut_v2", "ben"],
    ["approvals", "approve", "cut_v2"],
  ])
    viewer.fails(REFUSED, ...args);
  assert.match(viewer.text("whoami"), /User +cleo\nAdmin +no\nProjects +Promo \(viewer\)\n/);
  assert.match(viewer.text("status"), /Library +2 videos: .*\(in your projects\)/);
  assert.match(admin.text("status"), /User +ana, administrator\n/);
});

section("login with a piped password", () => {
  assert.match(fails(REFUSED, "whoami"), /reelmesh login/);
  assert.match(fails(REFUSED, "upload", randomFile(home, "new.mp4", 1000).path), /reelmesh login/);
  assert.equal(local.spawn(["login", "ben"], "wrong password\n").status, REFUSED);
  const login = local.spawn(["login", "ben"], `${PASSWORD}\n`);
  assert.equal(login.status, 0, login.stderr);
  const me = one("whoami");
  assert.deepEqual([me.person.name, me.is_admin, me.server.replace(/\/$/, "")], ["ben", false, node.url]);
  text("logout");
  fails(REFUSED, "whoami");
});

await node.stop();
section("status of a stopped server", () => fails(UNREACHABLE, "status"));

appendFileSync(node.config, '\n[http]\npublic_url = "https://reels.example"\n');
await node.start();
section("links use the public URL instead of loopback", () => {
  assert.match(admin.text("users", "invite", "cleo"), /^https:\/\/reels\.example\/account\/invitation\?/);
  assert.match(admin.text("show", interview.id), /https:\/\/reels\.example\/videos\//);
});
await node.stop();
await node.remove();
