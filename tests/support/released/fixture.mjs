// Unpacks the data of a release, and prepares nodes for it and for its backup.

import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { mkdir, readFile, readdir, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { blake3 } from "../../../web/node_modules/@noble/hashes/blake3.js";
import { TestNode } from "../node.mjs";
import { run, temporaryFolder } from "../process.mjs";

export const bearer = (token) => ({ authorization: `Bearer ${token}` });

/** A node names its records of a watch folder by the hash of the folder's path, which is now `folder`. */
async function renameRecords(records, folder) {
  if (!existsSync(records)) return;
  const hash = Buffer.from(blake3(Buffer.from(folder))).toString("hex");
  for (const name of await readdir(records)) {
    await rename(join(records, name), join(records, name.replace(/^[0-9a-f]{64}/, hash)));
  }
}

/** Unpacks an archive of `release`. Returns the folder, and a function that reads a JSON file in it. */
export async function unpack(release, archive = "data.tar.xz") {
  const work = temporaryFolder("release");
  await run("tar", ["-xJf", join(release, archive), "-C", work]);
  await renameRecords(join(work, "data/watch"), join(work, "watched"));
  return { work, json: async (name) => JSON.parse(await readFile(join(work, name), "utf8")) };
}

/** Prepares a node on free ports, with the configuration of `release`. The node takes over the folder `work`/data. */
export async function nodeOver(program, release, work) {
  const released = (await readFile(join(release, "data.toml"), "utf8")).replaceAll("/HERE", work);
  // The upgrade step of 0.5.0 for a cluster whose originals are in only one archive.
  const upgraded = released.replace("[cluster]\n", "[cluster]\narchive_copies = 1\n");
  const config = released.includes("[[archive]]") ? upgraded : released;
  const [settings, section] = config.split("[[node]]\n");
  const name = /^name = "(.*)"$/m.exec(section)[1];
  const rest = section.replace(/^(name|http|quic) = .*$/gm, "");
  const node = await TestNode.create(program, name, { settings, section: rest });
  if (existsSync(join(work, "data"))) await rename(join(work, "data"), node.data);
  return node;
}

/** Returns a new folder like `work` whose catalogue is lost: it has only the media and the delivered files. */
export async function withoutCatalogue(work) {
  const copy = temporaryFolder("restored");
  const parts = ["data/blobs", "data/origin", "storage", "delivered", "archives", "catalogue.backup"];
  const present = parts.filter((part) => existsSync(join(work, part)));
  // Node's `cp` rounds modification times, and in-place frames would then count as changed.
  await run("cp", ["--archive", "--parents", ...present, copy], { cwd: work });
  await mkdir(join(copy, "watched"));
  await rm(join(copy, "delivered/.reelmesh/cluster"), { force: true });
  return copy;
}

/** Returns a new folder like `work` in which only the archives have files. */
export async function onlyArchives(work) {
  const copy = temporaryFolder("archives");
  await run("cp", ["--archive", join(work, "archives"), copy]);
  for (const folder of ["watched", "storage", "delivered"]) await mkdir(join(copy, folder));
  return copy;
}

/** Restores the backup in a folder from `withoutCatalogue`, and returns the running node. */
export async function restoredNode(program, release, work) {
  const node = await nodeOver(program, release, work);
  await run(node.program, ["restore", join(work, "catalogue.backup"), "--keep-access", "--config", node.config]);
  await node.start();
  return node;
}

/** Sends a JSON request; `path` is relative to the API. */
export const send = (node, headers, method, path, body) =>
  fetch(new URL(path, `${node.url}/api/v1/`), {
    method,
    headers: { ...headers, ...(body && { "content-type": "application/json" }) },
    body: body && JSON.stringify(body),
  });

/** Signs a user of the fixture in, and returns the headers for their requests. */
export async function signIn(node, notes, user) {
  const name = `${user}@studio.example`;
  const answer = await send(node, {}, "POST", "session", { name, password: notes.passwords[name] });
  assert.equal(answer.status, 200, `${name} signs in`);
  return { cookie: answer.headers.getSetCookie()[0].split(";")[0], origin: node.url };
}
