// The nodes, archives and clock of one seed, and the list of its steps.

import assert from "node:assert/strict";
import { join } from "node:path";
import { seeded } from "../chance.mjs";
import { TestCluster } from "../node.mjs";
import { choosePassword } from "../people.mjs";
import { jsonLines, run } from "../process.mjs";
import { folderSection, ONE_ARCHIVE } from "../storage/archives.mjs";
import { pause, untilPasses } from "../wait.mjs";
import { Clock, DAY_MS, killNode } from "./clock.mjs";
import { missingFrom } from "./disks.mjs";
import { describe, Ledger, TRASH_DAYS } from "./ledger.mjs";

/** @typedef {import("../node.mjs").TestNode} TestNode */
/** @typedef {{ program: string, skipLibrary: string, hasSafeguards: boolean, isVerbose: boolean }} Options */

export const PROJECTS = ["Coast", "Harbour"];

/** Only ends a hung command or wait. */
export const LIMIT_SECONDS = 120;

const ADMINISTRATOR = { name: "ana@studio.example", password: "tide tables at dawn" };
const JSON_HEADERS = { "content-type": "application/json" };

export class Studio {
  /** @type {string[]} */
  steps = [];
  /** @type {import("./work.mjs").Card[]} */
  cards = [];
  archives = ["nas", "vault"];
  backupSection = "";
  /** @type {TestNode[]} */
  clones = [];
  #token = "";
  #names = 0;
  #began = performance.now();

  /**
   * @param {Options} options
   * @param {number} seed
   * @param {number} size the number of nodes
   */
  static async create(options, seed, size) {
    const names = ["a", "b", "c"].slice(0, size).map((letter) => `seed${seed}${letter}`);
    return new Studio(options, seed, await TestCluster.create(options.program, names));
  }

  /**
   * @param {Options} options
   * @param {number} seed
   * @param {TestCluster} cluster
   */
  constructor(options, seed, cluster) {
    this.options = options;
    this.seed = seed;
    this.cluster = cluster;
    /** @type {TestNode[]} */
    this.nodes = cluster.nodes;
    this.chance = seeded(seed);
    this.clock = new Clock(cluster.folder, options.skipLibrary);
    this.ledger = new Ledger(this.clock);

    for (const node of this.nodes) Object.assign(node, this.nodeFields(node.name));
  }

  /** @param {string} machine */
  nodeFields(machine) {
    const env = { ...this.clock.addMachine(machine), REELMESH_TEST_SHARED_MACHINE: "1" };
    return { env, section: "slots = 0", scansPlugins: false };
  }

  /** @param {string[]} parts */
  path(...parts) {
    return join(this.cluster.folder, ...parts);
  }

  /** @param {string} prefix */
  newName(prefix) {
    this.#names += 1;
    return `${prefix}${this.#names}`;
  }

  /**
   * @template T
   * @param {T[]} items
   */
  pick(items) {
    return items[this.chance.below(items.length)];
  }

  /** @param {string} text */
  log(text) {
    const seconds = ((performance.now() - this.#began) / 1000).toFixed(0);
    const line = `${seconds.padStart(4)} s  ${text.replaceAll(`${this.path()}/`, "")}`;
    this.steps.push(line);
    if (this.options.isVerbose) console.log(`seed ${this.seed} ${line}`);
  }

  /**
   * Runs a command that is allowed to fail, but not to hang or crash.
   * @param {string[]} words
   * @returns {Promise<{ code: number, stdout: string, stderr: string }>}
   */
  async attempt(words, node = this.nodes[0]) {
    if (!words.includes("--json")) this.log(`  reelmesh ${words.join(" ")}`);
    const env = { ...this.clock.environment, HOME: this.path(), REELMESH_URL: node.url };
    // The other commands use the node's Unix socket, as an administrator.
    if (words[0] === "upload") env.REELMESH_TOKEN = this.#token;

    try {
      const options = { env, timeout: LIMIT_SECONDS * 1000, killSignal: "SIGKILL" };
      return { code: 0, ...(await run(node.program, words, options)) };
    } catch ({ code, signal, stdout, stderr }) {
      this.log(`    ended with ${code ?? signal}: ${stderr.trim()}`);
      if (signal || code === 101) throw new Error(`reelmesh ${words.join(" ")} hung or crashed\n${stdout}`);
      return { code, stdout, stderr };
    }
  }

  /** @param {string[]} words */
  async cli(...words) {
    const { code, stdout, stderr } = await this.attempt(words);
    // With one node, `upload --wait-safe` fails although the files have every copy that they can get.
    const isStored = /^error: .*every uploaded file is stored, but with/im.test(stderr);
    assert.ok(code === 0 || isStored, `reelmesh ${words.join(" ")} failed\n${stdout}${stderr}`);
    return stdout.trim();
  }

  /** @param {string[]} words */
  async json(...words) {
    return jsonLines(await this.cli(...words, "--json"));
  }

  /** The names of the current alerts. It signs in each time, because skipped days make a session expire. */
  async alerts() {
    const request = async (path, options) => {
      const response = await fetch(`${this.nodes[0].url}/api/v1${path}`, options);
      const text = await response.text();
      assert.ok(response.ok, `${path} responds with ${text}`);
      return JSON.parse(text);
    };

    const body = JSON.stringify({ ...ADMINISTRATOR, token_name: this.newName("alerts") });
    const { token } = await request("/session", { method: "POST", headers: JSON_HEADERS, body });
    const { items } = await request("/alerts", { headers: { authorization: `Bearer ${token}` } });
    return items.map(({ name }) => name);
  }

  /** The settings without the origin and the backups, which a clone must not share. */
  get settings() {
    const limits = `[limits]\ndisk_reserve = "16MiB"\ntrash = "${TRASH_DAYS}d"\n[render]\nhardware = "never"`;
    const archives = this.archives.map((name) => folderSection(name, this.path(name)));
    return [ONE_ARCHIVE, limits, ...archives].join("\n");
  }

  configure() {
    const origin = this.nodes.length > 1 ? `[origin]\nurl = "file://${this.path("origin")}"\nshared = true` : "";
    this.cluster.settings = [this.settings, this.backupSection, origin].join("\n");
    this.cluster.configure();
  }

  async open() {
    this.configure();
    await this.cluster.form();
    await choosePassword(await this.cli("users", "create", ADMINISTRATOR.name, "--admin"), ADMINISTRATOR.password);
    for (const project of PROJECTS) await this.cli("projects", "create", project);
    this.#token = await this.cli("tokens", "create", "--api", "--name", "uploads");
    await this.waitForArchives();
  }

  async start() {
    this.log("  start the nodes");
    await Promise.all(this.nodes.map((node) => node.start()));
    await this.waitForNodes();
  }

  async stop() {
    this.log("  stop the nodes");
    await Promise.all(this.nodes.map((node) => node.stop()));
  }

  async restart() {
    await this.stop();
    await this.start();
  }

  async close() {
    await Promise.all([...this.nodes, ...this.clones].map(killNode));
  }

  async waitForNodes() {
    for (const node of this.nodes) await node.ready();
    if (this.nodes.length === 1) return;

    await this.retry(async () => {
      const nodes = await this.json("nodes", "ls");
      assert.ok(nodes.every(({ state }) => state === "up") && nodes.some(({ leader }) => leader), "a node is down");
    });
  }

  waitForArchives() {
    return this.retry(async () => {
      const available = (await this.json("originals", "archives")).filter((archive) => archive.is_available);
      for (const name of this.archives)
        assert.ok(
          available.some((archive) => archive.name === name),
          `${name} is unavailable`,
        );
    });
  }

  /** @param {() => Promise<unknown>} assertions */
  retry(assertions) {
    return untilPasses(assertions, LIMIT_SECONDS, 1000);
  }

  /**
   * Lets days pass while the nodes are stopped.
   * @param {number} days
   */
  skipDays(days) {
    this.log(`  ${days} days pass`);
    this.clock.skip((days * DAY_MS) / 1000);
  }

  /**
   * Gives the nodes time to empty the trash, sweep their originals and poll their archives, and then checks the disks.
   * Each step is too short to count as downtime. On a busy machine, a loss may only show at a later check.
   */
  async settle() {
    this.log("  13 minutes pass");
    this.clock.skip(6 * 60);
    await pause(1000);

    // A skip interrupts the leadership, so the trash can miss its turn. Stop just short of the next, a minute later.
    const electionSeconds = this.nodes.length > 1 ? 3 : 1;
    this.clock.skip(59 - electionSeconds);
    await pause((electionSeconds + 1) * 1000);
    await this.waitForNodes();

    this.clock.skip(6 * 60);
    await pause(1500);
    await this.waitForNodes();
    this.checkDisks();
  }

  /** The folders in which originals are stored. */
  get stores() {
    const onNodes = this.nodes.flatMap((node) => [join(node.data, "blobs"), join(node.data, "found")]);
    return [...onNodes, ...this.archives.map((name) => this.path(name)), this.path("unmounted")];
  }

  /** Fails if a required file has no intact copy. A single scan can miss a file that is being moved. */
  checkDisks() {
    let lost = this.ledger.required;
    for (let scans = 0; scans < 3 && lost.length > 0; scans += 1) lost = missingFrom(lost, this.stores);
    assert.ok(lost.length === 0, `no intact copy is left of ${describe(lost)}`);
  }
}

/**
 * The options of a command that works on a node's data folder.
 * @param {TestNode} node
 */
export const onMachine = (node) => ["--config", node.config, "--node", node.name];
