// A cluster whose folder outlives the script, so that a later run can resume with the same or a newer binary.

import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { isOk } from "../../../tests/support/api.mjs";
import { TestCluster, TestNode } from "../../../tests/support/node.mjs";
import { isRunning } from "../../../tests/support/process.mjs";
import { until } from "../../../tests/support/wait.mjs";

/** Only ends a hung run: a large library can take many minutes to load. */
export const PATIENCE_S = 3600;

// One copy of each original saves disk space.
const settings = (folder) => `[cluster]
copies = 1
[origin]
url = "file://${folder}/origin"
[backup]
every = "0s"
[[archive]]
name = "vault"
url = "${folder}/vault"
[[archive]]
name = "spare"
url = "${folder}/spare"
`;

export class KeptCluster extends TestCluster {
  nodes = [];
  /** What `save` stores for the next run. */
  state = { addresses: {}, cards: 0, serial: 0 };

  /** Prepares the nodes. A folder in which `save` was never called is from an interrupted setup, and is emptied. */
  static async open(program, path, names) {
    const folder = resolve(path);
    const cluster = Object.assign(new KeptCluster(), { program: resolve(program), folder, settings: settings(folder) });
    if (existsSync(cluster.#stateFile)) cluster.state = JSON.parse(readFileSync(cluster.#stateFile, "utf8"));
    else rmSync(folder, { recursive: true, force: true });

    for (const archive of ["vault", "spare"]) mkdirSync(join(folder, archive), { recursive: true });
    for (const name of names) await cluster.addNode(name);
    return cluster;
  }

  get #stateFile() {
    return join(this.folder, "state.json");
  }

  logFile(node) {
    return join(this.folder, `${node.name}.log`);
  }

  socketOf(node) {
    return /local socket","path":"([^"]+)"/.exec(readFileSync(this.logFile(node), "utf8"))[1];
  }

  /** Prepares a node that renders nothing, at the addresses that it had before. */
  async addNode(name, fields = {}) {
    const defaults = { section: "slots = 0", scansPlugins: false, ...this.state.addresses[name] };
    const node = await TestNode.in(this.folder, this.program, name, { ...defaults, ...fields });
    rmSync(this.logFile(node), { force: true });
    this.state.addresses[name] = { http: node.http, quic: node.quic };
    this.nodes.push(node);
    return node;
  }

  save() {
    writeFileSync(`${this.#stateFile}.new`, JSON.stringify(this.state), { flush: true });
    renameSync(`${this.#stateFile}.new`, this.#stateFile);
  }

  /** A number that no earlier run has used in a name. */
  nextSerial() {
    this.state.serial += 1;
    this.save();
    return this.state.serial;
  }

  /** Starts nodes together, because a voter isn't ready without a majority. */
  async startNodes(nodes = this.nodes, env = {}) {
    this.configure();
    for (const node of nodes) node.launch(env);
    for (const node of nodes) {
      const isReady = () => {
        if (!isRunning(node.child)) throw new Error(`${node.name} ended by itself`);
        return isOk(`${node.url}/readyz`);
      };
      await until(`${node.name} is ready`, isReady, PATIENCE_S, 20);
    }
  }

  async stopNodes() {
    await Promise.all(this.nodes.map((node) => node.stop()));
  }
}

/** A node's `resident` and `peak` memory in bytes. */
export function memoryOf(node) {
  const status = readFileSync(`/proc/${node.child.pid}/status`, "latin1");
  const bytes = (field) => 1024 * Number(new RegExp(`${field}:\\s+(\\d+)`).exec(status)[1]);
  return { resident: bytes("VmRSS"), peak: bytes("VmHWM") };
}
