// One whole upgrade: forth, back, forth again with kills, and to the newest format level.

import assert from "node:assert/strict";
import { readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { seeded } from "../chance.mjs";
import { freeBox, sha256 } from "../files.mjs";
import { TestCluster } from "../node.mjs";
import { run } from "../process.mjs";
import { pause, until } from "../wait.mjs";
import { agree } from "./catalogues.mjs";
import { levelAt, mustNotStart, mustWaitFor, raiseAndKill } from "./level.mjs";
import { Restarts } from "./restarts.mjs";
import { Events, Player, Uploads } from "./traffic.mjs";
import { Writers } from "./writers.mjs";

const SETTINGS = `[limits]
disk_reserve = "64MiB"
[ingest]
copies = 2
[render]
ladder = [{ height = 180, video_kbps = 200 }]`;
const NAMES = ["north-1", "north-2", "south-1"];

const lines = (text) =>
  text
    .split("\n")
    .filter(Boolean)
    .map((line) => JSON.parse(line));

export class Round {
  /**
   * `programs` has the binaries `program` and `older`, and whether the round is short (`isShort`).
   * `say` is called with each step, `complain` with each failure.
   */
  constructor(programs, clip, seed, { say, complain }) {
    Object.assign(this, programs, { clip, say, complain, chance: seeded(seed) });
  }

  /** Runs the test and returns its figures. */
  async run() {
    this.cluster = await TestCluster.start(this.older, NAMES, SETTINGS);
    this.restarts = new Restarts(this.cluster, this.chance);
    const [watched, edited] = await this.#library();
    this.say("three nodes of the older program have a library");

    const pauseMs = this.isShort ? 250 : 20;
    this.writers = new Writers(this.cluster, edited.id, pauseMs, this.complain);
    this.uploads = new Uploads(this.cluster, this.program, this.clip, this.isShort);
    this.player = new Player(this.cluster, watched.hls_url, 2 * pauseMs, this.complain);
    this.events = new Events(this.cluster, [edited.id]);
    const traffic = [this.writers, this.uploads, this.player, this.events];
    for (const part of traffic) part.begin();
    await pause(1000);
    await this.#backUp();

    const since = performance.now();
    await this.#replace(await this.restarts.order(), this.program, "forth");
    await this.#replace((await this.restarts.order()).slice(this.isShort ? -1 : 0), this.older, "back");
    const refused = this.writers.slowest(since);
    const gapMs = this.player.longest;
    const level = await this.#forthWithKills();
    const levels = level === undefined ? undefined : await this.#raise();
    await this.#restore(this.program, this.older);
    await this.#restore(this.older, this.program);
    this.say("each program restores the older one's backup, and sends the other a snapshot");

    for (const part of traffic) if (part !== this.events) await part.end();
    const { filename } = await this.#get(this.cluster.nodes[0], `videos/${edited.id}`);
    const isTold = () => this.events.names.get(edited.id) === filename;
    // Many changes are sent up to two seconds later.
    await until("the events have the last name", isTold).catch((error) => this.complain(error.message));
    await this.events.end();
    await this.#checkAll("at the end");
    await this.#checkUploads();
    const versions = (await this.#get(this.cluster.nodes[0], "nodes")).items.map(({ version }) => version);
    await this.cluster.remove();
    return { refused, gapMs, versions, levels, ...this.#figures() };
  }

  /** The nodes for the checks that are the same at each. */
  get #sampledNodes() {
    return this.cluster.nodes.slice(0, this.isShort ? 1 : undefined);
  }

  #figures() {
    const { writers, uploads, player, events, restarts } = this;
    return {
      acknowledged: writers.acks.length,
      lost: writers.lostInAll,
      odd: [...writers.odd, ...player.odd],
      uploads: uploads.done.length,
      resumed: uploads.resumed,
      failedUploads: uploads.failed,
      refusedWithKills: writers.slowest(),
      gapWithKillsMs: player.longest,
      segments: player.segments,
      events: events.count,
      kills: restarts.kills,
    };
  }

  async #get(node, path) {
    const answer = await fetch(`${node.url}/api/v1/${path}`, { headers: { "reelmesh-consistency": "linearizable" } });
    assert.ok(answer.ok, `${node.name} answers ${path} with ${answer.status}`);
    return answer.json();
  }

  /** Uploads a video to watch and one to edit, and waits until they are ready. */
  async #library() {
    const bytes = await readFile(this.clip);
    const files = ["watched", "edited"].map((name) => join(this.cluster.folder, `${name}.mp4`));
    for (const file of files) await writeFile(file, Buffer.concat([bytes, freeBox(Buffer.from(file))]));
    const [{ url }] = this.cluster.nodes;
    const { stdout } = await run(this.older, ["upload", "--json", "--wait", "--server", url, ...files]);
    const uploaded = lines(stdout).filter(({ event }) => event === "uploaded");
    return Promise.all(uploaded.map(({ video }) => this.#get(this.cluster.nodes[0], `videos/${video}`)));
  }

  async #checkAll(when) {
    for (const node of this.cluster.nodes) await this.writers.check(when, node);
    const { index, hash } = await this.writers.quiet(() => agree(this.cluster, this.program));
    return `nothing is lost, and the catalogues are equal at entry ${index} (${hash.slice(0, 8)})`;
  }

  /** Replaces the program of `nodes`, and checks everything after each. */
  async #replace(nodes, program, way) {
    for (const node of nodes) {
      await this.restarts.replace(node, program);
      const found = await this.#checkAll(`${way}, ${node.name}`);
      this.say(`${way}: ${node.name} is replaced, ${(await this.restarts.leader()).name} leads: ${found}`);
    }
  }

  /** Returns the format level, if the newer program can raise it. */
  async #forthWithKills() {
    let level;
    const nodes = (await this.restarts.order()).filter((node) => node.program === this.older);
    for (const node of nodes) {
      if (node === nodes.at(-1)) level = await this.#askTooEarly(node);
      const victim = await this.restarts.replaceAndKill(node, this.program);
      const found = await this.#checkAll(`forth again, ${node.name}`);
      this.say(`forth again: ${node.name} is replaced, ${victim.name} was killed: ${found}`);
    }
    return level;
  }

  /** One node still runs the older program, so the level must stay. */
  async #askTooEarly(older) {
    const newer = this.cluster.nodes.find((node) => node !== older);
    const said = await levelAt(newer);
    if (!said?.next) {
      this.say("both programs have the same format level, so none is raised");
      return undefined;
    }
    this.say(`level ${said.level} stays because of ${older.name}: ${await mustWaitFor(newer, older)}`);
    return said.level;
  }

  async #raise() {
    const before = (await levelAt(this.cluster.nodes[0])).level;
    const after = await raiseAndKill(this.cluster, this.restarts);
    this.say(`level ${after} has begun: ${await this.#checkAll("after the raise")}`);
    for (const node of this.#sampledNodes) {
      const said = await mustNotStart(node, this.older);
      this.say(`the older program leaves the data of ${node.name} alone: ${said}`);
    }
    return [before, after];
  }

  /** Notes what is acknowledged, and backs it up with the older program. */
  async #backUp() {
    this.backup = join(this.cluster.folder, "first.backup");
    await this.writers.quiet(async () => {
      this.notes = this.writers.notes();
      await run(this.older, ["backup", this.backup, "--server", this.cluster.nodes[0].url]);
    });
  }

  /**
   * The older program's backup becomes a new cluster of `founder`, and a node of `joiner` joins it: that one gets the
   * catalogue as a snapshot, since there is no log.
   */
  async #restore(founder, joiner) {
    const cluster = await TestCluster.create(founder, ["north-1", "south-1"], SETTINGS);
    const [first, second] = cluster.nodes;
    second.program = joiner;
    second.section += '\nrole = "learner"';
    cluster.configure();
    await cluster.run("restore", this.backup, "--config", cluster.config, "--node", first.name);
    await first.start();
    const token = await cluster.run("token", "create", "--role", "learner", "--server", first.url);
    await second.start({ REELMESH_JOIN_TOKEN: token });
    for (const node of cluster.nodes)
      await this.writers.check("restored from the older program's backup", node, this.notes);
    assert.notDeepEqual(await readdir(join(second.data, "snap")), [], "the node that joined has a snapshot");
    await agree(cluster, founder);
    await cluster.remove();
  }

  /** Each upload must be ready, and have the bytes of its file. */
  async #checkUploads() {
    const { failed, done } = this.uploads;
    for (const why of failed) this.complain(`an upload failed: ${why}`);
    const [node] = this.cluster.nodes;
    for (const { name, video, hash } of done) {
      const status = async () => ["ready", "failed"].includes((await this.#get(node, `videos/${video}`)).status);
      await until(`${name} is rendered`, status, 120, 200);
      const found = await this.#get(node, `videos/${video}`);
      if (found.status !== "ready") this.complain(`${name} is not rendered: ${JSON.stringify(found.error)}`);
      const original = await fetch(`${node.url}/api/v1/videos/${video}/original`);
      if (sha256(Buffer.from(await original.arrayBuffer())) !== hash)
        this.complain(`${name} has other bytes than its file`);
    }
  }
}
