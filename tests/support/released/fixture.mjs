// Unpacks the data of a release, and prepares a node for it.

import assert from "node:assert/strict";
import { cp, readFile } from "node:fs/promises";
import { join } from "node:path";
import { TestNode } from "../node.mjs";
import { run, temporaryFolder } from "../process.mjs";

export const bearer = (token) => ({ authorization: `Bearer ${token}` });

/** Unpacks `data.tar.xz` of `release`. Returns the folder, and a function that reads a JSON file in it. */
export async function unpack(release) {
  const work = temporaryFolder("release");
  await run("tar", ["-xJf", join(release, "data.tar.xz"), "-C", work]);
  return { work, json: async (name) => JSON.parse(await readFile(join(work, name), "utf8")) };
}

/** Prepares a node on free ports, with the configuration of `release` and a copy of `data`. */
export async function nodeOver(program, release, work, data) {
  const config = (await readFile(join(release, "data.toml"), "utf8")).replaceAll("/HERE", work);
  const [settings, section] = config.split("[[node]]\n");
  const name = /^name = "(.*)"$/m.exec(section)[1];
  const rest = section.replace(/^(name|http|quic) = .*$/gm, "");
  const node = await TestNode.create(program, name, { settings, section: rest });
  await cp(data, node.data, { recursive: true });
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
