// Starts real nodes for a test or benchmark, one or a cluster. They listen on free ports of this machine, and their data
// is in a temporary folder. When the script ends, also after Ctrl-C, the nodes are killed and the folder is removed; if
// the script fails, it shows the end of their logs.

import { execFileSync } from "node:child_process";
import { closeSync, cpSync, existsSync, fstatSync, mkdirSync, openSync, readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { fetchJson, isOk } from "./api.mjs";
import {
  atExit,
  freePort,
  isRunning,
  killNow,
  removeFolder,
  run,
  start,
  stop,
  temporaryFolder,
} from "./process.mjs";
import { pause, until } from "./wait.mjs";

// A shell may have these for another node.
for (const name of ["CONFIG", "DATA_DIR", "NODE", "JOIN_TOKEN"]) delete process.env[`REELMESH_${name}`];

// Renders at the product's idle priority would starve behind other tests.
process.env.REELMESH_TEST_SHARED_MACHINE ??= process.argv[1]?.includes("/bench/") ? "0" : "1";
/** Benchmarks, and long tests of a release build, measure times, so their nodes get no shortcuts. */
export const measuresTimes = process.env.REELMESH_TEST_SHARED_MACHINE === "0";

const REGISTRY = join(import.meta.dirname, "../../target/gstreamer.registry");
/** As the node sets it: GStreamer scans some plug-ins again if these variables differ. */
const workerEnvironment = { GST_REGISTRY: REGISTRY, HOME: "/nonexistent", PATH: "/usr/local/bin:/usr/bin:/bin" };
let isRegistryCurrent = false;

/** The path of a GStreamer plug-in registry. A copy of it saves a new node a scan of more than a second. */
export const pluginRegistry = (program) => {
  if (!isRegistryCurrent) execFileSync(program, ["__worker", "--prepare"], { env: workerEnvironment });
  isRegistryCurrent = true;
  return REGISTRY;
};

const copyRegistry = (node) => {
  mkdirSync(node.data, { recursive: true, mode: 0o700 });
  cpSync(pluginRegistry(node.program), join(node.data, "gstreamer.registry"), { force: false });
};

/** A node that can be stopped, killed and started again with the same data. */
export class TestNode {
  child = null;
  #logStart = 0;

  /** TOML lines of its `[[node]]` section, beside its name, addresses and data folder. */
  section = "";
  /** The role that it joins a cluster with, such as "learner"; a voter if unset. */
  role = null;
  /** Added to its environment. */
  env = {};
  /** Command that runs the program, such as `ip netns exec NAME`. */
  through = [];
  /** Whether it scans GStreamer's plug-ins at its first start, as a new installation does. */
  scansPlugins = measuresTimes;

  /** Prepares a single node. `settings` is TOML that precedes the `[[node]]` section; the rest are fields of this class. */
  static async create(program, name, { settings = "", ...fields } = {}) {
    const node = await TestNode.in(temporaryFolder(name), program, name, fields);
    writeConfig([node], settings);
    return node;
  }

  /** Prepares a node whose data will be in `folder`. */
  static async in(folder, program, name, fields = {}) {
    const [http, quic] = [`127.0.0.1:${await freePort()}`, `127.0.0.1:${await freePort()}`];
    const config = join(folder, "cluster.toml");
    const data = join(folder, name);
    const node = new TestNode();
    Object.assign(node, { folder, program: resolve(program), name, http, quic, config, data }, fields);
    atExit((hasFailed) => hasFailed && existsSync(node.#logFile) && node.printLog());
    return node;
  }

  get url() {
    return `http://${this.http.replace("0.0.0.0", "127.0.0.1")}`;
  }

  get #logFile() {
    return join(this.folder, `${this.name}.log`);
  }

  /** The end of its output since the last start. */
  get log() {
    return readFileSync(this.#logFile).subarray(this.#logStart).toString().slice(-20_000);
  }

  /** Runs a command of the program at this node, as `token` if there is one. Returns what it prints. */
  command(words, token) {
    const all = [...words, "--server", this.url, ...(token ? ["--api-token", token] : [])];
    return execFileSync(this.program, all, { stdio: ["ignore", "pipe", "pipe"] })
      .toString()
      .trim();
  }

  printLog() {
    console.error(`--- log of ${this.name}\n${this.log.split("\n").slice(-30).join("\n")}`);
  }

  /**
   * Starts the node and waits until it is ready. Retries like a service manager, because a worker that was starting
   * when the node was killed may hold the ports for a moment.
   */
  async start(env) {
    const foundsCluster = !existsSync(this.data) && !env?.REELMESH_JOIN_TOKEN;
    for (let attempt = 1; ; attempt += 1) {
      this.launch(env);
      try {
        await this.ready();
        return foundsCluster ? await this.formatLevel() : undefined;
      } catch (error) {
        const isTaken = !isRunning(this.child) && this.log.includes("Address already in use");
        if (!isTaken || attempt === 10) throw error;
      }
      await pause(200);
    }
  }

  /** Starts the node without waiting. */
  launch(env = {}) {
    if (!this.scansPlugins) copyRegistry(this);
    // A file takes the output also while this script is blocked.
    const log = openSync(this.#logFile, "a");
    this.#logStart = fstatSync(log).size;
    const words = [...this.through, this.program, "serve", "--config", this.config, "--node", this.name];
    this.child = start(words[0], words.slice(1), {
      stdio: ["ignore", log, log],
      env: { ...process.env, ...this.env, ...env },
    });
    closeSync(log);
  }

  /** Waits until the node is ready; fails if it ends, or after a minute. */
  async ready() {
    for (const end = Date.now() + 60_000; Date.now() < end; await pause(20)) {
      if (!isRunning(this.child)) throw new Error(`${this.name} ended by itself`);
      if (await isOk(`${this.url}/readyz`)) return;
    }
    throw new Error(`${this.name} is not ready after a minute`);
  }

  /** Waits until a new cluster has the newest format level. Released binaries are ready before that. */
  async formatLevel() {
    const finalise = () => run(this.program, ["cluster", "finalise", "--json", "--server", this.url]);
    await until("the format level is raised", async () => {
      const answer = await fetch(`${this.url}/api/v1/cluster/level`);
      // The first release has no format levels.
      if (answer.status === 404) return true;
      // The CLI needs no token, because it uses the node's Unix socket.
      if (answer.status === 401) return finalise().then(({ stdout }) => JSON.parse(stdout).next === null, () => false);
      return answer.ok && (await answer.json()).next === null;
    });
  }

  /** Waits until the node has tested its encoders, which it does once, at its first start. A worker can't be `asked`. */
  async encoders(asked = this) {
    const haveEncoders = async () => {
      const { items } = await fetchJson(`${asked.url}/api/v1/nodes`);
      return items.find(({ name }) => name === this.name)?.encoders?.length > 0;
    };
    await until(`${this.name} has encoders`, haveEncoders, 120);
  }

  async kill() {
    if (!isRunning(this.child)) throw new Error(`${this.name} ended by itself`);
    await stop(this.child, "SIGKILL");
  }

  /** Stops the node and returns its exit code. */
  stop() {
    return stop(this.child);
  }

  /** Kills the node and removes its data. */
  async remove() {
    await killNow(this.child);
    removeFolder(this.folder);
  }
}

/** Nodes that form one cluster. The name of a node may begin with its site, as in `north-1`. */
export class TestCluster {
  /** Prepares the nodes. `settings` is TOML that precedes their sections, and `origin` belongs to the section `[origin]`. */
  static async create(program, names, settings = "", origin = "") {
    const cluster = new this();
    cluster.program = resolve(program);
    cluster.folder = temporaryFolder("cluster");
    cluster.settings = `${settings}\n[origin]\nurl = "file://${cluster.folder}/origin"\n${origin}`;
    cluster.nodes = [];
    for (const name of names) {
      const [site, number] = name.split("-");
      const fields = number ? { section: `site = "${site}"` } : {};
      cluster.nodes.push(await TestNode.in(cluster.folder, program, name, fields));
    }
    return cluster;
  }

  /** Like `create`, and starts the nodes. */
  static async start(...words) {
    const cluster = await this.create(...words);
    await cluster.form();
    return cluster;
  }

  node(name) {
    return this.nodes.find((node) => node.name === name);
  }

  get config() {
    return this.nodes[0].config;
  }

  /** Founds the cluster on the first node, and joins the others. */
  async form() {
    this.configure();
    const [first, ...others] = this.nodes;
    await this.run("cluster", "init", "--config", this.config, "--node", first.name);
    await first.start();
    await first.formatLevel();
    for (const node of others) {
      const role = ["--role", node.role ?? "voter"];
      await node.start({ REELMESH_JOIN_TOKEN: await this.run("token", "create", ...role, "--server", first.url) });
    }
    // On a busy machine, a new voter can cause an election.
    await first.ready();
    await this.apply();
  }

  /** Writes the configuration file. */
  configure() {
    writeConfig(this.nodes, this.settings);
  }

  /** Applies the configuration file to the cluster. */
  apply() {
    return this.run("apply", "--server", this.nodes[0].url, this.config);
  }

  /** Runs the program and returns its output. */
  async run(...words) {
    return (await run(this.program, words)).stdout.trim();
  }

  /** Kills all nodes and removes their data. */
  async remove() {
    await Promise.all(this.nodes.map((node) => killNow(node.child)));
    removeFolder(this.folder);
  }
}

const isOnNetwork = (address) => !address.startsWith("127.");

/** Nodes on a network or behind a proxy need neither sign-in nor TLS, unless the test sets those keys. */
const writeConfig = (nodes, settings) => {
  const sections = nodes.map(({ name, http, quic, data, role, section }) => {
    const isPlain = isOnNetwork(http) && !/^certificate =/m.test(section);
    return (
      `[[node]]\nname = "${name}"\nhttp = "${http}"\nquic = "${quic}"\ndata_dir = "${data}"\n` +
      `${role ? `role = "${role}"\n` : ""}${isPlain ? 'certificate = ""\n' : ""}${section}`
    );
  });

  const addresses = nodes.flatMap(({ http, quic }) => [http, quic]);
  let head = settings;
  if ((head.includes("public_url") || addresses.some(isOnNetwork)) && !head.includes("require_token")) {
    if (!head.includes("[auth]")) head += "\n[auth]";
    head = head.replace("[auth]", "[auth]\nrequire_token = false");
  }
  writeFileSync(nodes[0].config, [head, ...sections].join("\n"));
};
