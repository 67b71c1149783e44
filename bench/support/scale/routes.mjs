// Measures every route of a node, and compares the results of two libraries.

import { parseRequest } from "./client.mjs";
import { MUST_GROW, NOT_SENT } from "./declared.mjs";
import { routesOf } from "./generated.mjs";
import { AFTER, before } from "./scenario.mjs";

/** A case grows if its CPU time rises by more than this factor and the noise. Latency varies too much to judge. */
const FACTOR_MAX = 3;
const NOISE_MS = 5;
const DAY_MS = 86_400_000;

/** Sends each route at least once, and returns a sample for each request. `receiver` is the URL for webhooks. */
export async function measureRoutes(library, receiver) {
  const { client, cluster } = library;
  const routes = routesOf(await client.must("GET /openapi.json"));
  const routeOf = (request) => {
    const { method, path } = parseRequest(request);
    const route = routes.find((route) => route.method === method && route.pattern.test(path.split("?")[0]));
    return route?.name ?? `${method} ${path}`;
  };

  const samples = [];
  const send = async (request, overrides) => {
    const response = await client.withCpu(() => client.send(request, overrides));
    const { ok, status, json, ms, cpuMs } = response;
    const { user, path } = parseRequest(request);
    const route = routeOf(request);
    const name = route + path.replace(/^[^?]*/, "");
    const label = user === "editor" ? `${name} (editor)` : name;
    samples.push({ route, name, label, ok, status, detail: json?.detail, ms, cpuMs });
    return response;
  };

  const n = cluster.nextSerial();
  const tomorrow = new Date(Date.now() + DAY_MS).toISOString();
  Object.assign(client.variables, { n, name: `scale-${n}`, node: client.node.name, frame: 1, receiver, tomorrow });
  client.variables.socket ??= cluster.socketOf(client.node);
  await before(library, send);

  const covered = new Set([...samples.map(({ route }) => route), ...AFTER.map(routeOf), ...NOT_SENT.keys()]);
  // Reads come first and deletions last, a record's parts before the record.
  const order = ({ method }) => ({ GET: 0, DELETE: 2 })[method] ?? 1;
  const others = routes
    .filter(({ name }) => !covered.has(name))
    .sort((left, right) => order(left) - order(right) || right.name.split("/").length - left.name.split("/").length);
  for (const { request } of others) await send(request);
  for (const request of AFTER) await send(request);
  return samples;
}

/** Prints each case at both sizes. Returns whether none grows without a declared reason, or fails in the node. */
export function compareRoutes(smallSamples, largeSamples) {
  const labels = [...new Set(largeSamples.map(({ label }) => label))].sort();
  const cases = labels.map((label) => {
    const [small, large] = [smallSamples, largeSamples].map((samples) => fastest(samples, label));
    const grows = large.cpuMs > Math.max(small.cpuMs * FACTOR_MAX, small.cpuMs + NOISE_MS);
    const refusal = [large, small].find(({ ok }) => !ok);
    return { label, small, large, grows, refusal, reason: MUST_GROW.get(large.name) };
  });

  const cell = ({ ms, cpuMs }) => `${ms.toFixed(1)} / ${cpuMs.toFixed(1)}`;
  console.log("\n| Latency / CPU time in ms | Small | Large | Result |\n|---|---|---|---|");
  for (const { label, small, large, grows, refusal, reason } of cases) {
    const results = [refusal && "refused", grows && (reason ? `grows, because ${reason}` : "GROWS")];
    console.log(`| ${label} | ${cell(small)} | ${cell(large)} | ${results.filter(Boolean).join("; ")} |`);
  }

  const countRoutes = (selected) => new Set(selected.map(({ large }) => large.route)).size;
  const accepted = countRoutes(cases.filter(({ refusal }) => !refusal));
  console.log(`\n${accepted} of ${countRoutes(cases) + NOT_SENT.size} routes were accepted at both sizes.`);

  const refusals = cases.map(({ refusal }) => refusal).filter(Boolean);
  const errors = [...smallSamples, ...largeSamples].filter(({ status }) => status === 500);
  const growing = cases.filter(({ grows, reason }) => grows && !reason);
  const describe = ({ label, status, detail }) => `${label}: ${status} ${detail ?? ""}`;
  printList("Only a refusal was measured", refusals, describe);
  printList("Not sent", [...NOT_SENT], ([name, reason]) => `${name}: ${reason}`);
  printList("Internal errors", errors, describe);
  printList("Growing without a reason in bench/support/scale/declared.mjs", growing, ({ label }) => label);
  return growing.length + errors.length === 0;
}

/** The lowest times of a case, because other work on the machine only adds to them. Accepted requests come first. */
function fastest(samples, label) {
  const all = samples.filter((sample) => sample.label === label);
  const counted = all.some(({ ok }) => ok) ? all.filter(({ ok }) => ok) : all;
  const lowest = (key) => Math.min(...counted.map((sample) => sample[key]));
  return { ...counted[0], ms: lowest("ms"), cpuMs: lowest("cpuMs") };
}

function printList(title, items, describe) {
  console.log(`\n${title}: ${items.length}`);
  for (const item of items) console.log(`  ${describe(item)}`);
}
