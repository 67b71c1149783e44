// A power cut while a card of small files is uploaded in batches.

import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { randomFile, sha256 } from "../files.mjs";
import { start } from "../process.mjs";
import { until } from "../wait.mjs";

/** More than the batches that a client sends at a time. */
const FILES = 1000;

export const powerCutOfCard = async ({ cluster, rounds, random }) => {
  for (let round = 0; round < Math.ceil(rounds / 5); round += 1) {
    const [node, folder] = [cluster.nodes[round % 3], join(cluster.folder, `card-${round}`)];
    mkdirSync(folder);
    const files = Array.from({ length: FILES }, (_, number) => randomFile(folder, `${number}.bin`, 1 + number));
    const hashes = new Map(files.map((file) => [file.path, file.sha256]));
    const words = ["upload", "--json", "--server", node.url, folder];

    const [client, acknowledged] = [start(cluster.program, words), []];
    const cutAfter = 1 + Math.floor((random() * FILES) / 2);
    await new Promise((resolve, reject) => {
      client.on("close", () => reject(new Error("the upload has ended early")));
      createInterface({ input: client.stdout }).on("line", (line) => {
        const event = JSON.parse(line);
        if (event.event === "uploaded" && acknowledged.push(event) === cutAfter) resolve();
      });
    });
    const ended = once(client, "close");
    await cluster.losePower(node);
    await node.start();
    assert.deepEqual(await ended, [0, null], "the client continues after the restart");

    for (const { path, video } of acknowledged) {
      const download = async () => {
        const response = await cluster.ask(node, `/api/v1/videos/${video}/original`);
        return response.ok && sha256(Buffer.from(await response.arrayBuffer()));
      };
      assert.equal(await until(`${path} is served`, download), hashes.get(path), path);
    }
    const card = await cluster.json(node, `/api/v1/cards/${acknowledged[0].card}`);
    assert.equal(card.other_files, FILES);
  }
};
