// Faults of the links between nodes: blocked in one or both directions, or unreliable.

import { pause } from "../wait.mjs";

export const partitions = async ({ cluster, writers, rounds, random }) => {
  // Each of the four kinds happens at least once.
  for (let round = 0; round < Math.max(4, Math.ceil(rounds / 4)); round += 1) {
    const head = await cluster.leader();
    const other = cluster.nodes.find((node) => node !== head);
    const since = performance.now();
    const kind = round % 4;
    for (const node of cluster.nodes) {
      if (kind < 2) cluster.net.block(head, node);
      if (kind === 0 || kind === 2) cluster.net.block(node, head);
    }
    if (kind === 3) cluster.net.block(other, head);
    await writers.next(since, kind === 3 ? null : head);
    await pause(2000 + random() * 2000);
    cluster.net.heal();
    for (const node of cluster.nodes) await node.ready();
  }
};

export const badNetwork = async ({ cluster, writers, rounds, complain, figures }) => {
  Object.assign(cluster.net, { loss: 0.05, delayMs: 5, jitterMs: 30 });
  const before = writers.acks.length;
  await pause(1000 * Math.min(15, Math.max(5, rounds)));
  cluster.net.heal();
  const count = writers.acks.length - before;
  if (count < 10) complain(`only ${count} writes over a bad network`);
  figures.push(`writes over a network that loses 5 % and takes 5 to 35 ms: ${count}`);
};
