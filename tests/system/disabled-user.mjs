// Somebody who is disabled at one of three nodes is out at all of them, with every session and token.
//
//     node tests/system/disabled-user.mjs target/debug/reelmesh
//
// @setup test

import assert from "node:assert/strict";
import { readArguments } from "../support/arguments.mjs";
import { TestCluster } from "../support/node.mjs";
import { choosePassword } from "../support/people.mjs";
import { until } from "../support/wait.mjs";

const [, program = "target/debug/reelmesh"] = readArguments("disabled-user.mjs [PROGRAM]", {});

const cluster = await TestCluster.start(program, ["a", "b", "c"]);
const [{ url }] = cluster.nodes;
let token;
const cli = (...words) => cluster.run(...words, "--server", url, ...(token ? ["--api-token", token] : []));

const enter = async (...words) => choosePassword(await cli("users", "add", ...words), "correct horse battery");

token = await enter("ana", "--admin");
const ben = await enter("ben");
const statuses = () =>
  Promise.all(
    cluster.nodes.flatMap((node) =>
      [{ cookie: `reelmesh_token=${ben}` }, { authorization: `Bearer ${ben}` }].map(
        async (headers) => (await fetch(`${node.url}/api/v1/me`, { headers })).status,
      ),
    ),
  );
const all = (status) => async () => (await statuses()).every((one) => one === status);

await until("ben is known to all nodes", all(200));
await cli("users", "disable", "ben");
const began = performance.now();
await until("ben is out at all nodes", all(401));
console.log(`shut out: at three nodes, ${Math.ceil(performance.now() - began)} ms after the command`);
await cli("users", "enable", "ben");
assert(await all(401)(), "what was ended stays so");
await cluster.remove();
