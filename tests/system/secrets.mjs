// A new administrator lets three users into three projects. Then every secret of that is searched for in the data folder, a
// backup, the log at its most detailed level, metrics, `doctor`, and lists on the command line and of the API.
//
//     node tests/system/secrets.mjs target/debug/reelmesh
//
// @setup test

import assert from "node:assert/strict";
import { readFileSync, readdirSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { readArguments } from "../support/arguments.mjs";
import { TestNode } from "../support/node.mjs";
import { choosePassword, cookieOf } from "../support/people.mjs";
import { run } from "../support/process.mjs";

const [, program = "target/debug/reelmesh"] = readArguments("secrets.mjs [PROGRAM]", {});
const say = (text) => console.log(`secrets: ${text}`);

const node = await TestNode.create(program, "studio", {
  env: { REELMESH_LOG: "trace" },
});
await node.start();
const secrets = new Map();
const keep = (name, secret) => {
  assert(secret?.length >= 20, `${name} is a secret`);
  secrets.set(name, secret);
  return secret;
};
let token;
// Not blocking: `fetch` would miss that the node closes its idle connection meanwhile.
const cli = async (...words) =>
  (await run(node.program, [...words, "--server", node.url, ...(token ? ["--api-token", token] : [])])).stdout.trim();

/** Chooses a password by the link of an invitation, and signs in anew with it. */
const enter = async (name, link) => {
  keep(`invitation of ${name}`, new URL(link).searchParams.get("code"));
  const password = keep(`password of ${name}`, `long enough for ${name}`);
  keep(`first cookie of ${name}`, await choosePassword(link, password));
  const headers = { "content-type": "application/json" };
  const session = {
    method: "POST",
    headers,
    body: JSON.stringify({ name, password }),
  };
  const signedIn = await fetch(`${node.url}/api/v1/session`, session);
  assert(signedIn.ok, await signedIn.text());
  return keep(`cookie of ${name}`, cookieOf(signedIn));
};

token = await enter("person-0", await cli("users", "add", "person-0", "--admin"));
const projects = ["Coast", "Harbour", "Archive"];
for (const project of projects) await cli("projects", "add", project);
for (let number = 1; number <= projects.length; number += 1) {
  const name = `person-${number}`;
  await enter(name, await cli("users", "add", name));
  await cli("projects", "member", projects[number % 3], name, "editor");
}
keep("API token", await cli("token", "create", "--api", "--name", "edit bay", "--project", "Coast"));

await cli("backup", join(node.folder, "backup"));
const lists = [["users", "ls"], ["projects", "ls"], ["token", "ls"], ["audit"]];
const answers = await Promise.all(lists.map((words) => cli(...words, "--json")));
const doctor = run(node.program, ["doctor", "--config", node.config, "--node", node.name]);
answers.push((await doctor.catch((error) => error)).stdout);
for (const path of ["metrics", "readyz", "api/v1/people", "api/v1/me/sessions", "api/v1/api-tokens"]) {
  const answer = await fetch(`${node.url}/${path}`, {
    headers: { authorization: `Bearer ${token}` },
  });
  answers.push(await answer.text());
}
assert(
  answers.every((text) => text.length > 10),
  "each tells something",
);
writeFileSync(join(node.folder, "answers.txt"), answers.join("\n"));
assert.equal(await node.stop(), 0);

const files = readdirSync(node.folder, { recursive: true })
  .map((name) => join(node.folder, name))
  .filter((file) => statSync(file).isFile());
const contents = files.map((file) => [file, readFileSync(file)]);
const holding = (bytes) => contents.filter(([, content]) => content.includes(bytes)).map(([file]) => file);
assert(holding("person-3").length > 1, "what is stored can be searched for");
for (const [name, secret] of secrets) {
  for (const bytes of [secret, Buffer.from(secret, "hex"), Buffer.from(secret, "base64url")]) {
    if (bytes.length >= 16) assert.deepEqual(holding(bytes), [], `${name} is in a file`);
  }
}
say(`none of ${secrets.size} secrets is in ${files.length} files`);
