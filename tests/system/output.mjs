// Runs the CLI against a real node, and checks that it never destroys a file and that a failed command leaves nothing
// behind. Reports every failed case, so that it can also be run with an older binary.
//
//     node tests/system/output.mjs target/debug/reelmesh
//
// @setup test

import assert from "node:assert/strict";
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  writeFileSync,
} from "node:fs";
import { createServer } from "node:http";
import { dirname, join } from "node:path";
import { blake3 } from "../../web/node_modules/@noble/hashes/blake3.js";
import { fetchJson } from "../support/api.mjs";
import { readArguments } from "../support/arguments.mjs";
import { TestCluster, TestNode } from "../support/node.mjs";
import { choosePassword } from "../support/people.mjs";
import { failsWith, run } from "../support/process.mjs";
import { until } from "../support/wait.mjs";

const [, program = "target/debug/reelmesh"] = readArguments(
  "output.mjs [PROGRAM]",
  {},
);

const node = await TestNode.create(program, "output");
await node.start();
const cwd = join(node.folder, "user");
const env = {
  ...process.env,
  REELMESH_URL: node.url,
  XDG_CONFIG_HOME: join(node.folder, "config"),
};
const read = (path) => readFileSync(join(cwd, path));
const list = (path) => readdirSync(join(cwd, path), { recursive: true }).sort();
const exists = (path) => existsSync(join(cwd, path));
const put = (path, content) => {
  mkdirSync(dirname(join(cwd, path)), { recursive: true });
  writeFileSync(join(cwd, path), content);
};
const cli = (line, status = 0, input = "") => {
  const result = spawnSync(node.program, line.split(" "), {
    cwd,
    env,
    input,
    maxBuffer: 1 << 28,
  });
  assert.equal(
    result.status,
    status,
    `reelmesh ${line}: status ${result.status}: ${result.stderr}`,
  );
  return {
    bytes: result.stdout,
    stdout: `${result.stdout}`,
    stderr: `${result.stderr}`,
  };
};
// While `cli` blocks, `fetch` would miss that the node closes an idle connection.
const api = (path) =>
  fetchJson(`${node.url}/api/v1/${path}`, { headers: { connection: "close" } });

let failures = 0;
const test = async (title, body) => {
  try {
    await body();
    console.log(`ok: ${title}`);
  } catch (error) {
    failures += 1;
    console.log(`FAILED: ${title}: ${error.message.slice(0, 400)}`);
  }
};

put("K001/notes.txt", "");
put("K001/C0001M01.XML", "<sidecar/>");
const source =
  "-v error -f lavfi -i testsrc2=s=320x180:r=25:d=1 -c:v libx264 -preset ultrafast -pix_fmt yuv420p";
execFileSync("ffmpeg", [...source.split(" "), "K001/C0001.mov"], { cwd });
const original = read("K001/C0001.mov");
cli("upload K001");
const [{ id }] = (await api("videos")).items;
await until(
  "the video is ready",
  async () => (await api(`videos/${id}`)).status === "ready",
  300,
);
const count = async (kind) =>
  (kind === "clips"
    ? (await api(`videos/${id}`)).clips
    : (await api(`videos/${id}/${kind}`)).items
  ).length;
const proxy = `proxies create ${id} --preset h264-intra`;
const clip = `subclips create ${id} --in 0 --out 10 --mode instant`;

await test("proxies create -o FOLDER keeps the original", async () => {
  put("media/C0001.mov", original);
  assert.match(cli(`${proxy} -o media`, 5).stderr, /media\/C0001.mov exists/);
  assert(read("media/C0001.mov").equals(original));
  assert.deepEqual(list("media"), ["C0001.mov"]);
  assert.equal(await count("proxies"), 0);
});

await test("proxies create -o creates the folder, accepts its own file, and obeys --force", () => {
  cli(`${proxy} -o new/proxies/`);
  cli(`${proxy} -o new/proxies/`);
  cli(`${proxy} -o media --force`);
  assert(read("media/C0001.mov").equals(read("new/proxies/C0001.mov")));
});

await test("cards download -o names every conflict and writes nothing", () => {
  put("disk/C0001.mov", "other card");
  put("disk/notes.txt", "notes");
  assert.match(
    cli("cards download K001 -o disk", 5).stderr,
    /C0001.mov exists.*\n.*notes.txt exists/,
  );
  assert.deepEqual(list("disk"), ["C0001.mov", "notes.txt"]);
  assert.equal(`${read("disk/notes.txt")}`, "notes");
  cli("cards download K001 -o disk --force");
  cli("cards download K001 -o disk");
  assert(read("disk/C0001.mov").equals(original));
});

await test("a proxy archive has no path of an original", () => {
  put("videos.zip", "old");
  cli("download C0001 --proxies", 5);
  cli("download C0001 --proxies --force");
  assert(read("videos.zip").includes("Proxies/K001/C0001.mov"));
});

await test("download saves a preset's files to a folder, and keeps a different file", () => {
  const line = "--json download --card K001 --preset h264-intra -o picked/";
  assert.equal(JSON.parse(cli(line).stdout).downloaded, 1);
  assert(
    read("picked/Proxies/K001/C0001.mov").equals(read("new/proxies/C0001.mov")),
  );
  assert.equal(JSON.parse(cli(line).stdout).present, 1);
  put("picked/Proxies/K001/C0001.mov", "edited");
  cli(line, 5);
  assert.equal(`${read("picked/Proxies/K001/C0001.mov")}`, "edited");
  cli(`${line} --force`);
  assert.deepEqual(list("picked/Proxies/K001"), ["C0001.mov"]);
});

await test("download writes the video itself only under its own extension", () => {
  cli("download C0001 -o one.MOV");
  assert(read("one.MOV").equals(original));
  cli("download C0001 --proxies -o proxy.mov");
  assert(read("proxy.mov").equals(read("new/proxies/C0001.mov")));
  cli("download C0001 -o one.bin");
  assert.equal(`${read("one.bin").subarray(0, 2)}`, "PK");
});

await test("a failed download leaves no subclip", async () => {
  cli(`${clip} -o K001/notes.txt/x.mp4`, 1);
  assert.equal(await count("clips"), 0);
  cli(`subclips create ${id} --in 99 --out 120 -o missing/x.mp4`, 2);
  assert(!exists("missing"));
});

await test("import --files compares content, and rolls back", async () => {
  put("cuts.csv", "File,In (frames),Out (frames),Name\nC0001.mov,2,12,take\n");
  put("cuts/take.mov", "other");
  const [line, before] = [
    "subclips import cuts.csv --mode instant --files cuts",
    await count("clips"),
  ];
  cli(line, 5);
  assert.equal(await count("clips"), before);
  cli(`${line} --force`);
  cli(line);
  assert.deepEqual(list("cuts"), ["take.mov"]);
  put("cuts/take.mov", Buffer.alloc(read("cuts/take.mov").length));
  cli(line, 5);
  assert.equal(await count("clips"), before + 1);
});

await test("standard output gets only the file", () => {
  assert(cli(`${clip} -o -`).bytes.subarray(0, 8).includes("ftyp"));
  assert.equal(
    cli(`subclips export ${id} --format csv -o /dev/stdout`).stdout,
    cli(`subclips export ${id} --format csv`).stdout,
  );
});

await test("export and backup create folders and keep files with similar names", () => {
  cli(`subclips export ${id} --format edl -o lists/cut.edl`);
  put("backups/a.new", "mine");
  cli("backup backups/a");
  assert.deepEqual(list("backups"), ["a", "a.new"]);
});

/** The commands that have all `options`, from the reference that is generated from the CLI's definition. */
function commandsWith(...options) {
  const page = readFileSync(
    join(import.meta.dirname, "../../docs/reference/commands.md"),
    "utf8",
  );
  const sections = page.split(/^#+ reelmesh /m).slice(1);
  const hasOptions = (section) =>
    options.every((option) => section.includes(`| \`${option}`));
  return sections.filter(hasOptions).map((section) => section.split("\n")[0]);
}

/** Checks that `lines` has each of `commands`, except those that need media or services of other tests. */
function assertCovers(lines, commands, exceptions) {
  const isCovered = (command) =>
    exceptions.includes(command) ||
    lines.some((line) => line.startsWith(`${command} `));
  assert.deepEqual(
    commands.filter((command) => !isCovered(command)),
    [],
  );
}

await test("-o replaces a file only with --force", async () => {
  put("speech.srt", "1\n00:00:00,000 --> 00:00:00,900\nHello\n");
  cli(`transcripts import ${id} speech.srt --language en`);
  cli(`luts set ${id} s-log3`);
  cli(`grades set ${id} --saturation 0.9`);
  cli(`comments create ${id} Nice --at 1`);
  cli(`stringouts create Reel ${id}`);
  const [subclip] = (await api(`videos/${id}`)).clips;
  const [made] = (await api(`videos/${id}/proxies`)).items;

  const lines = [
    `download ${id} -o kept.zip`,
    `download ${id} --mp4 -o kept.mp4`,
    "cards download K001 -o kept.zip",
    `subclips create ${id} --in 0 --out 5 -o kept.mov`,
    `subclips download ${subclip.id} -o kept.mov`,
    "subclips import cuts.csv --format edl -o kept.edl",
    `subclips export ${id} --format edl -o kept.edl`,
    "stringouts render Reel -o kept.mp4",
    "stringouts export Reel --format edl -o kept.edl",
    `transcripts export ${id} -o kept.srt`,
    `proxies create ${id} --preset h264-intra -o kept.mov`,
    `proxies download ${made.id} -o kept.mov`,
    `luts show ${id} -o kept.cube`,
    `grades export ${id} -o kept.cdl`,
    `comments export ${id} -o kept.edl`,
  ];
  assertCovers(lines, commandsWith("-o, --output", "--force"), [
    "sequences download-replaced",
    "transcripts setup",
  ]);
  for (const line of lines) {
    const file = line.split(" ").at(-1);
    put(file, "mine");
    assert.match(cli(line, 5).stderr, /--force/, line);
    assert.equal(`${read(file)}`, "mine", line);
    cli(`${line} --force`);
    assert.notEqual(`${read(file)}`, "mine", line);
  }
});

/** The rows of the next test that need other nodes, an archive or users. No node renders, so jobs stay queued. */
async function clusterRows() {
  const settings = `[cluster]\ncopies = 3\narchive_copies = 1\n[[archive]]\nname = "tape"\ncold = true\nurl = "${cwd}/tape"`;
  mkdirSync(join(cwd, "tape"));
  const cluster = await TestCluster.create(program, ["a", "b", "c"], settings);
  for (const each of cluster.nodes) each.section = "slots = 0";
  for (const each of cluster.nodes.slice(1)) each.role = "learner";
  await cluster.form();
  const at = `--server ${cluster.nodes[0].url}`;

  put("notes.pdf", "%PDF-1.4\n%%EOF\n");
  cli(`upload M001 notes.pdf ${at}`);
  cli(`originals archive notes.pdf --to tape --wait ${at}`);

  // Ben can edit only some of the card's videos.
  cli(`users create ana --admin ${at}`);
  const ben = await choosePassword(
    cli(`users create ben ${at}`).stdout.trim(),
    "correct horse battery",
  );
  cli(`projects create Other ${at}`);
  cli(`projects member Library ben editor ${at}`);
  cli(`projects member Other ben viewer ${at}`);
  cli(`mv good.mov --project Other ${at}`);

  return [
    `originals verify notes.pdf ${at}`,
    `jobs priority --card M001 high --api-token ${ben} ${at}`,
    `nodes drain b ${at}`,
    // A node can be removed only once.
    [`nodes rm b ${at}`, `nodes rm c ${at}`],
  ];
}

await test("an incomplete result is listed, and fails without --partial", async () => {
  // The card has a video that can't be analysed, and one that gets no proxy.
  const makeVideo = (path, seconds) => {
    put(path, "");
    execFileSync(
      "ffmpeg",
      [...source.split(" "), "-t", `${seconds}`, "-y", path],
      { cwd },
    );
  };
  makeVideo("M001/good.mov", 0.4);
  makeVideo("M001/gone.mov", 0.6);
  put("M001/broken.mov", original.subarray(0, 2000));
  cli("upload M001");
  const created = cli(
    "proxies create --card M001 --preset h264-intra --wait --partial",
  );
  assert.match(
    created.stderr,
    /^Missing: broken.mov: Its analysis failed.\n2 of 3 proxies ready$/m,
  );

  makeVideo("bare.mov", 0.8);
  cli("upload bare.mov --wait");
  cli("subclips create bare.mov --in 0 --out 5");
  cli("stringouts create Bare bare.mov");
  cli("stringouts create Gaps good.mov gone.mov");
  cli("rm gone.mov");
  put(
    "lost.csv",
    "File,In (frames),Out (frames)\nC0001.mov,2,12\nlost.mov,2,12\n",
  );
  put("fields.csv", "File,Artist\nC0001.mov,Ana\nlost.mov,Ben\n");
  const grade = (name) =>
    `<ColorCorrection id="${name}"><SatNode><Saturation>0.5</Saturation></SatNode></ColorCorrection>`;
  put(
    "show.ccc",
    `<ColorCorrectionCollection>${grade("C0001")}${grade("lost")}</ColorCorrectionCollection>`,
  );
  const marker = (number, at) =>
    `00${number}  001  V  C  ${at}:00 ${at}:01 ${at}:00 ${at}:01\n |C:ResolveColorBlue |M:Marker ${number} |D:1\n`;
  put(
    "markers.edl",
    `TITLE: Markers\nFCM: NON-DROP FRAME\n\n${marker(1, "00:00:00")}${marker(2, "00:09:00")}`,
  );
  put("H001/a.txt", "shown");
  put("H001/.private/b.txt", "hidden");

  const rows = [
    "upload H001",
    "cards download M001 -o M001-copy",
    "cards download M001 -o M001-card.zip --force",
    "proxies create --card M001 --preset h264-intra --wait",
    "download --card M001 --proxies -o M001.zip --force",
    "subclips import lost.csv --files lost",
    "subclips import lost.csv --dry-run",
    "subclips export bare.mov --format otio --media proxies",
    "stringouts export Bare --format otio --media proxies",
    "stringouts render Gaps",
    "pull lost.csv -o pulled",
    "fields import fields.csv",
    "grades import show.ccc",
    `comments import ${id} markers.edl --start 00:00:00:00`,
    "jobs retry --card M001",
    ...(await clusterRows()),
  ];
  assertCovers(rows.flat(), commandsWith("--partial`"), []);
  for (const row of rows) {
    const [line, again = line] = [row].flat();
    assert.match(cli(line, 1).stderr, /^Missing: .*--partial/ms, line);
    assert.match(
      cli(`${again} --partial --json`).stdout,
      /"event":"missing"/,
      again,
    );
  }
  cli("cards rm H001");
  cli("cards rm M001");
  cli("trash empty");
});

await test("Ctrl-C removes the partial file and its folder", async () => {
  const stalled = createServer((_, response) => {
    response
      .writeHead(200, { "content-length": 100 })
      .write("half", () => child.kill("SIGINT"));
  });
  await once(stalled.listen(0, "127.0.0.1"), "listening");
  const to = `http://127.0.0.1:${stalled.address().port}`;
  const child = spawn(
    node.program,
    ["backup", "stalled/backup", "--server", to],
    { cwd, env },
  );
  const [status] = await once(child, "exit");
  stalled.close();
  assert.equal(status, 130);
  assert(!exists("stalled"));
});

/** Runs the CLI against a server that always responds with `body`, as a later version might. */
const againstNewer = async (line, body, headers = {}) => {
  let agent;
  const server = createServer((request, response) => {
    agent = request.headers["user-agent"];
    response
      .writeHead(200, { "reelmesh-version": "9.0.0", ...headers })
      .end(body);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const words = [
    ...line.split(" "),
    "--server",
    `http://127.0.0.1:${server.address().port}`,
  ];
  const output = await run(node.program, words, { cwd, env }).finally(() =>
    server.close(),
  );
  assert.match(agent, /^reelmesh\/\d+\.\d+\.\d+/);
  return output;
};

await test("a backup of a newer version is kept only if its checksum matches", async () => {
  const body = Buffer.from("REELSNAP of a later format");
  const checksum = {
    "reelmesh-blake3": Buffer.from(blake3(body)).toString("hex"),
  };
  await againstNewer("backup newer/backup", body, checksum);
  await failsWith(
    1,
    againstNewer("backup newer/backup", `${body}, damaged`, checksum),
  );
  await failsWith(
    1,
    againstNewer("backup newer/backup", `${body}, without a checksum`),
  );
  assert.deepEqual([list("newer"), read("newer/backup")], [["backup"], body]);

  writeFileSync(join(cwd, "newer/A001.mov"), "footage");
  await failsWith(5, againstNewer("backup newer/A001.mov", body, checksum));
  assert.equal(String(read("newer/A001.mov")), "footage");
  await againstNewer("backup newer/A001.mov --force", body, checksum);
});

await test("values of a newer version are printed as they came, and never overwritten", async () => {
  const [known] = (await api("presets")).items;
  const items = [
    { ...known, name: "newer", codec: "av2", overlays: { watermark: true } },
    known,
  ];
  const body = JSON.stringify({ items, next_cursor: null, total: 2 });
  const { stdout, stderr } = await againstNewer("--json proxies presets", body);
  assert.deepEqual(stdout.match(/"codec":"\w+"/g), [
    '"codec":"av2"',
    `"codec":"${known.codec}"`,
  ]);
  assert.match(stderr, /warning: .*"av2"/);
  assert.match(
    (await againstNewer("proxies presets", body)).stdout,
    /^newer +av2 /m,
  );
  const refused = await failsWith(
    1,
    againstNewer("proxies presets set newer --lines 720", body),
  );
  assert.match(refused.stderr, /could overwrite the value "av2"/);
});

await test("argument errors are JSON with --json", () => {
  const { error } = JSON.parse(cli("--json ls --status odd", 2).stdout);
  assert.equal(error.kind, "usage");
  assert.match(error.message, /odd/);
  assert.match(cli("--json ls --help").stdout, /Usage:/);
});

await test("a new LUT reaches proxies, subclips and MP4 files on request", () => {
  // This LUT turns every colour white.
  put("white.cube", `LUT_3D_SIZE 2\n${"1 1 1\n".repeat(8)}`);
  const isWhite = (path) => {
    const options =
      "-frames:v 1 -vf scale=1:1:flags=area -pix_fmt gray -f rawvideo -".split(
        " ",
      );
    return (
      execFileSync("ffmpeg", ["-v", "error", "-i", path, ...options], {
        cwd,
      })[0] > 245
    );
  };
  cli("luts upload white.cube");
  cli("proxies presets set look --codec prores-lt --look");
  const create = `proxies create ${id} --preset h264`;
  const review = JSON.parse(cli(`--json ${create} -o before.mp4`).stdout).id;
  const range = `subclips create ${id} --in 0 --out 5 --preset look`;
  const subclip = JSON.parse(cli(`--json ${range} -o before.mov`).stdout).id;

  assert.match(
    cli(`luts set ${id} white --dry-run`).stdout,
    /makes 2 rendered files outdated/,
  );
  assert.doesNotMatch(cli(`proxies show ${review}`).stdout, /outdated|relink/);
  assert.match(
    cli(`luts set ${id} white`).stderr,
    /makes 2 rendered files outdated/,
  );
  assert.match(
    cli(`proxies download ${review} -o old.mp4`).stderr,
    /outdated, because its LUT has changed/,
  );
  assert.match(
    cli(`download ${id} --mp4 --rendition 180p -o plain.mp4`).stderr,
    /lacks the LUT/,
  );

  assert.doesNotMatch(cli(`${create} -o after.mp4`).stderr, /outdated/);
  assert.match(cli(`proxies show ${review}`).stdout, /^lut +white$/m);
  cli(`subclips download ${subclip} -o after.mov`);
  cli(`download ${id} --mp4 -o shown.mp4`);
  const files = [
    "before.mp4",
    "before.mov",
    "old.mp4",
    "plain.mp4",
    "after.mp4",
    "after.mov",
    "shown.mp4",
  ];
  assert.deepEqual(files.filter(isWhite), [
    "after.mp4",
    "after.mov",
    "shown.mp4",
  ]);
});

await test("cards rm counts the files in the trash", async () => {
  const { trashed_files } = JSON.parse(cli("--json cards rm K001").stdout);
  assert.equal(trashed_files, (await api("trash")).items.length);
});

await test("upload --wait reports the ID of a document", () => {
  put("brief.pdf", "%PDF-1.4\n%%EOF\n");
  assert.match(
    cli("upload --wait brief.pdf").stderr,
    /^brief.pdf is stored as document [\da-f-]{36}$/m,
  );
});

await test("login reads a piped password", async () => {
  const password = "correct horse battery";
  await choosePassword(cli("users create ana --admin").stdout.trim(), password);
  cli("login ana", 0, `${password}\n`);
  assert.match(cli("login ana", 2).stderr, /standard input is empty/);
});

await node.remove();
process.exit(failures > 0 ? 1 : 0);
