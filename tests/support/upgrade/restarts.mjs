// Replaces the program of running nodes, with kills at random moments if a test asks for them.

import { fetchJson } from "../api.mjs";
import { pause } from "../wait.mjs";

/** Milliseconds after a start in which another kill comes. */
const KILL_WITHIN_MS = 2500;

export class Restarts {
  kills = 0;

  /** `chance` decides about kills; see `common/chance.mjs`. */
  constructor(cluster, chance) {
    Object.assign(this, { cluster, chance });
  }

  /** The leader, as any node names it. */
  async leader() {
    for (;;) {
      for (const node of this.cluster.nodes) {
        const list = await fetchJson(`${node.url}/api/v1/nodes`, { signal: AbortSignal.timeout(5000) }).catch(() => null);
        const leader = list?.items?.find((item) => item.leader && item.state === "up");
        if (leader) return this.cluster.node(leader.name);
      }
      await pause(50);
    }
  }

  /** All nodes, the leader last. */
  async order() {
    const leader = await this.leader();
    return [...this.cluster.nodes.filter((node) => node !== leader), leader];
  }

  /** Stops a node and starts it with `program`. */
  async replace(node, program) {
    const code = await node.stop();
    if (code !== 0) throw new Error(`${node.name} ended with code ${code}`);
    node.program = program;
    await node.start();
  }

  /** Like `replace`, but a random node, perhaps this one, is killed at a random moment of the start. */
  async replaceAndKill(node, program) {
    const victim = this.cluster.nodes[this.chance.below(this.cluster.nodes.length)];
    const wait = this.chance.below(KILL_WITHIN_MS);
    await node.stop();
    node.program = program;
    if (victim === node) {
      node.launch();
      await this.killAndStart(victim, wait);
    } else {
      await Promise.all([node.start(), this.killAndStart(victim, wait)]);
    }
    return victim;
  }

  async killAndStart(victim, wait) {
    await pause(wait);
    this.kills += 1;
    await victim.kill();
    await victim.start();
  }
}
