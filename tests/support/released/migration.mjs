// Checks the migration of old data: a node that is killed during it, its backup, and a missing voter.

import assert from "node:assert/strict";
import { join } from "node:path";
import { TestNode } from "../node.mjs";
import { run } from "../process.mjs";
import { until } from "../wait.mjs";

/** Log lines after which a node is killed, one for each start. */
const STEPS = ["catalogue open", "backed up the catalogue", "migrating", "migrating", "snapshot written"];

/** Kills a node after each step of its migration. A start that doesn't need its step is killed when it serves. */
export async function killDuringMigration(node) {
  for (const step of STEPS) {
    node.launch();
    const hasLogged = () => [step, "HTTP server listening"].some((line) => node.log.includes(line));
    await until(`${node.name} logs "${step}"`, hasLogged, 60, 1);
    await node.kill();
  }
}

/** The backup that `node` saved before its migration must restore with all its videos. */
export async function checkSavedBackup(node, recorded) {
  const count = async (backup) => {
    const other = await TestNode.create(node.program, "restored");
    const { stdout } = await run(node.program, ["restore", backup, "--json", "--config", other.config]);
    await other.remove();
    return JSON.parse(stdout).videos;
  };
  const videos = await count(join(node.data, "snap/before-upgrade.backup"));
  assert.ok(videos > 0);
  assert.equal(videos, await count(recorded));
}

/** Starts a node with old data and no majority. It must serve nothing, and say that it needs `voters`. */
export async function checkWaitsFor(node, voters) {
  node.launch();
  const reason = `needs a majority of the voters (${voters.join(", ")})`;
  await until(`${node.name} says what it waits for`, () => node.log.includes(reason), 60);

  for (const path of ["readyz", "api/v1/videos"]) {
    const response = await fetch(`${node.url}/${path}`);
    assert.equal(response.status, 503, path);
    assert.match(await response.text(), /upgrading the data of an earlier release/, path);
  }
  await assert.rejects(run(node.program, ["status", "--server", node.url]), ({ stdout, stderr }) =>
    /upgrading the data of an earlier release/.test(stdout + stderr),
  );
}
