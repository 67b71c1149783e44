// Three nodes without shared storage. Node a has the origin and renders nothing, so that every file is published
// through a peer, and node c has the delivery folder.

import assert from "node:assert/strict";
import { mkdirSync, readdirSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { fetchJson } from "../api.mjs";
import { TestCluster } from "../node.mjs";
import { run } from "../process.mjs";
import { until } from "../wait.mjs";
import { attempts } from "./disk-use.mjs";
import { hashFile } from "./footage.mjs";

/** Only ends a hung test. */
const LIMIT_S = 1800;

const settings = (delivered, preset) => `[limits]
disk_reserve = "64MiB"
[render]
ladder = [{ height = 72, video_kbps = 100 }]
hardware = "never"
[origin]
nodes = ["a"]
[[deliver]]
node = "c"
path = "${delivered}"
files = ["proxies", "subclips"]
${preset ? `preset = "${preset}"` : ""}`;

export const filesIn = (folder, extension) =>
  readdirSync(folder, { recursive: true })
    .filter((path) => path.endsWith(extension) && !path.split("/").some((name) => name.startsWith(".")))
    .map((path) => join(folder, path));

export class Studio extends TestCluster {
  /** `slots` are those of nodes b and c. The delivery folder gets masters only if it names their `preset`. */
  static async open(program, { slots, preset }) {
    const studio = await Studio.create(program, ["a", "b", "c"]);
    for (const [at, node] of studio.nodes.entries()) node.section = `slots = ${[0, ...slots][at]}`;
    // A worker keeps no second copies, so its files have to be copied to node c.
    if (slots[1] === 0) [studio.node("b").role, studio.node("c").role] = ["worker", "learner"];
    studio.delivered = studio.path("delivered");
    mkdirSync(studio.delivered);
    studio.settings = settings(studio.delivered, preset);
    await studio.form();
    return studio;
  }

  path(name) {
    return join(this.folder, name);
  }

  get(path) {
    return fetchJson(`${this.node("c").url}/api/v1/${path}`);
  }

  /** Runs a command as a user of node c does, in the studio's folder. */
  async cli(line) {
    const env = { ...process.env, REELMESH_URL: this.node("c").url };
    return (await run(this.program, line.split(" "), { cwd: this.folder, env, timeout: LIMIT_S * 1000 })).stdout;
  }

  /** Runs a command that renders one file, and checks whether that took several jobs. */
  async render(line, { isInPieces }) {
    const before = attempts(this.nodes).length;
    await this.cli(line);
    const count = attempts(this.nodes).length - before;
    assert.equal(count > 1, isInPieces, `the file took ${count} attempts`);
  }

  async jobs() {
    const jobs = [];
    for (let cursor = ""; cursor !== null; ) {
      const page = await this.get(`jobs?limit=200${cursor && `&cursor=${cursor}`}`);
      jobs.push(...page.items);
      cursor = page.next_cursor;
    }
    return jobs;
  }

  /** Uploads `file`, and cancels its HLS renditions, which take longer than the files under test. */
  async uploadWithoutPlayback(file) {
    await this.cli(`upload ${file}`);
    const isAudio = ({ kind, state }) => kind.startsWith("audio") && state !== "done";
    const job = await until("the video is analysed", async () => (await this.jobs()).find(isAudio), LIMIT_S);
    await this.cli(`jobs cancel ${job.id}`);
  }

  /** Waits for a second copy that is larger than `bytes`, and returns its path. */
  secondCopy(bytes) {
    const folders = ["b", "c"].map((name) => join(this.node(name).data, "renditions"));
    const isLarge = (file) => statSync(file, { throwIfNoEntry: false })?.size > bytes;
    const find = async () => {
      const disks = (await this.get("storage")).nodes.map(({ disk }) => disk);
      const isCopied = disks.some((disk) => disk?.second_copies_bytes > bytes && !disk.missing_copies_bytes);
      return isCopied && folders.flatMap((folder) => filesIn(folder, "")).find(isLarge);
    };
    return until("the file has a second copy", find, LIMIT_S, 1000);
  }

  /** Checks that `file` has a second copy, and a copy in the delivery folder, which this deletes. */
  async assertCopies(file) {
    const isDelivered = () => filesIn(this.delivered, ".mov")[0];
    const delivered = await until("the file is delivered", isDelivered, LIMIT_S, 500);
    const second = await this.secondCopy(statSync(file).size - 1);

    const [expected, ...found] = await Promise.all([file, delivered, second].map(hashFile));
    assert.deepEqual(found, [expected, expected], "the delivered file and the second copy");
    rmSync(delivered);
  }
}
