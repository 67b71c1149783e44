// Measures signing in: whether the time of a refusal tells that a name exists, and how lists are served while a hundred
// people sign in at once.
//
//     node bench/scripts/library/sign-in.mjs PROGRAM
//
// @build release

import { readFileSync } from "node:fs";
import { readArguments } from "../../../tests/support/arguments.mjs";
import { TestNode } from "../../../tests/support/node.mjs";
import { choosePassword } from "../../../tests/support/people.mjs";
import { pause } from "../../../tests/support/wait.mjs";

const [, program] = readArguments("sign-in.mjs PROGRAM");
const PASSWORD = "correct horse battery";
const AT_ONCE = 100;
const NAMES = 30;

const node = await TestNode.create(program, "bench");
await node.start();
let token;
const cli = (...words) => node.command(words, token);
token = await choosePassword(cli("users", "add", "admin", "--admin").trim(), PASSWORD);
for (let number = 0; number < NAMES; number += 1) {
  await choosePassword(cli("users", "add", `known-${number}`).trim(), PASSWORD);
}

const signIn = async (name, password) => {
  const headers = { "content-type": "application/json" };
  const began = performance.now();
  const answer = await fetch(`${node.url}/api/v1/session`, {
    method: "POST",
    headers,
    body: JSON.stringify({ name, password }),
  });
  await answer.text();
  return { status: answer.status, ms: performance.now() - began };
};
/** The value that `share` of the sorted times are below. */
const at = (times, share) =>
  times.toSorted((a, b) => a - b)[Math.min(times.length - 1, Math.floor(times.length * share))].toFixed(1);

const times = { known: [], unknown: [] };
for (let number = 0; number < NAMES; number += 1) {
  // In turns, so that both meet the same load.
  for (const kind of number % 2 ? ["known", "unknown"] : ["unknown", "known"]) {
    const { status, ms } = await signIn(`${kind}-${number}`, "wrong password");
    if (status !== 401) throw new Error(`status ${status} for a wrong password`);
    times[kind].push(ms);
  }
}
for (const [kind, all] of Object.entries(times)) {
  console.log(
    `  wrong password, ${kind.padEnd(7)} name   p10 ${at(all, 0.1)} ms   median ${at(all, 0.5)} ms   p90 ${at(all, 0.9)} ms`,
  );
}

const lists = async (until) => {
  const taken = [];
  while (!until()) {
    const began = performance.now();
    const answer = await fetch(`${node.url}/api/v1/videos`, {
      headers: { authorization: `Bearer ${token}` },
    });
    await answer.text();
    if (!answer.ok) throw new Error(`status ${answer.status} for a list`);
    taken.push(performance.now() - began);
    await pause(10);
  }
  return taken;
};
const idle = performance.now() + 2000;
const before = await lists(() => performance.now() > idle);
let isOver = false;
const meanwhile = lists(() => isOver);
const all = await Promise.all(
  Array.from({ length: AT_ONCE }, (_, number) => signIn(`known-${number % NAMES}`, PASSWORD)),
);
isOver = true;
const during = await meanwhile;
const count = (status) => all.filter((one) => one.status === status).length;
console.log(
  `  ${AT_ONCE} people at once            ${count(200)} signed in, ${count(503)} asked to try again`,
);
console.log(`  lists before              median ${at(before, 0.5)} ms   p99 ${at(before, 0.99)} ms`);
console.log(`  lists meanwhile           median ${at(during, 0.5)} ms   p99 ${at(during, 0.99)} ms`);
const [, peak] = /VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${node.child.pid}/status`, "utf8"));
console.log(`  most memory               ${Math.round(peak / 1024)} MiB`);
await node.remove();
