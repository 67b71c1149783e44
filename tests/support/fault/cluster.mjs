// The three nodes of the fault test, each with an ext4 file system on a loop device and a relay in front of its QUIC
// port. They run in the namespaces of the test.

import { spawnSync } from "node:child_process";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { TestCluster } from "../node.mjs";
import { atExit, freePort, isRunning, run, stop } from "../process.mjs";
import { until } from "../wait.mjs";
import { Relay } from "./relay.mjs";

export class FaultCluster extends TestCluster {
  /** Creates the disks and relays, and starts the nodes. */
  static async start(program, random, hasClip) {
    const settings = '[limits]\ndisk_reserve = "16MiB"';
    const cluster = await this.create(program, ["n0", "n1", "n2"], settings, "shared = true");
    cluster.net = new Relay(random);
    cluster.origin = join(cluster.folder, "origin");
    cluster.storage = join(cluster.folder, "storage");
    mkdirSync(cluster.origin);
    mkdirSync(cluster.storage);
    atExit(() => {
      for (const place of [...cluster.nodes.map((node) => node.disk), cluster.origin])
        spawnSync("umount", ["-l", place]);
    });
    await cluster.mountOrigin();
    for (const node of cluster.nodes) {
      node.disk = join(cluster.folder, node.name);
      node.data = join(node.disk, "data");
      mkdirSync(node.disk);
      // A node renders only with enough free disk space.
      await run("truncate", ["-s", hasClip ? "2G" : "512M", `${node.disk}.img`]);
      await run("mkfs.ext4", ["-q", "-F", `${node.disk}.img`]);
      await cluster.mountDisk(node);
      await cluster.openRelay(node);
    }
    await cluster.form();
    return cluster;
  }

  mountDisk(node) {
    return run("mount", ["-o", "loop", `${node.disk}.img`, node.disk]);
  }

  /** Mounts the origin separately, so that it can be unmounted by a test. */
  mountOrigin() {
    return run("mount", ["--bind", this.storage, this.origin]);
  }

  unmountOrigin() {
    return run("umount", ["--lazy", this.origin]);
  }

  async openRelay(node) {
    const port = await freePort();
    await this.net.open(node.name, port, Number(node.quic.split(":")[1]));
    node.section = `peer = "127.0.0.1:${port}"`;
  }

  /** Gives a stopped node other ports for its next start. */
  async movePorts(node) {
    node.quic = `127.0.0.1:${await freePort()}`;
    await this.openRelay(node);
    this.configure();
  }

  ask(node, path, init = {}, withinMs = 15_000) {
    return fetch(`${node.url}${path}`, { ...init, signal: AbortSignal.timeout(withinMs) });
  }

  /** JSON of a response; undefined if there is none. */
  json(node, path, withinMs) {
    return this.ask(node, path, {}, withinMs)
      .then((answer) => answer.json())
      .catch(() => undefined);
  }

  /** Response of the node's `/readyz`; undefined if there is none. */
  readiness(node) {
    return this.ask(node, "/readyz", {}, 2000)
      .then(async (answer) => ({ ok: answer.ok, ...(await answer.json()) }))
      .catch(() => undefined);
  }

  /** The leader, as any node that answers names it. */
  leader() {
    return until("there is a leader", async () => {
      for (const node of this.nodes) {
        const list = await this.json(node, "/api/v1/nodes", 1500);
        const found = list?.items?.find((item) => item.leader && item.state === "up");
        const leader = found && this.node(found.name);
        if (leader && isRunning(leader.child)) return leader;
      }
      return undefined;
    });
  }

  /** Kills the node and discards everything that its disk had not synced. */
  async losePower(node) {
    if (!isRunning(node.child)) throw new Error(`${node.name} ended by itself`);
    const code = 'open(F, "<", $ARGV[0]) or die; my $f = pack("L", 2); ioctl(F, 0x8004587d, $f) or die $!';
    await run("perl", ["-e", code, node.disk]);
    // The node exits at its first disk error, so it may have stopped already.
    await stop(node.child, "SIGKILL");
    // A worker can keep files open for a moment after its node has exited.
    await until(`the disk of ${node.name} is unmounted`, () => spawnSync("umount", [node.disk]).status === 0);
    await this.mountDisk(node);
  }
}
