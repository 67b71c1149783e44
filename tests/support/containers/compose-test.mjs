// Follows docs/reference/containers.md without a container engine: each service of the Compose file runs in a chroot of
// the image, with its user, environment, command and volumes.
//
//   node compose-test.mjs PROGRAM IMAGE_ROOT IMAGE_JSON COMPOSE_JSON
//
// The JSON files are the output of `buildah inspect` and `docker-compose config`.

import assert from "node:assert/strict";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { isOk } from "../api.mjs";
import { readArguments } from "../arguments.mjs";
import { FarmCluster } from "../farm/cluster.mjs";
import { assertExactFrames } from "../farm/frames.mjs";
import { enterNamespaces } from "../farm/namespaces.mjs";
import { Root } from "../farm/root.mjs";
import { choosePassword } from "../people.mjs";
import { failsWith, isRunning, run, start, stop, temporaryFolder } from "../process.mjs";
import { until, untilPasses } from "../wait.mjs";

const SECONDS = 2;

const usage = "compose-test.mjs PROGRAM IMAGE_ROOT IMAGE_JSON COMPOSE_JSON";
const [, binary, imageRoot, imageJson, composeJson] = readArguments(usage);
const program = await enterNamespaces(binary, { keepsTmp: true });
const image = JSON.parse(readFileSync(imageJson)).OCIv1.config;
const { services } = JSON.parse(readFileSync(composeJson));
const volumes = temporaryFolder("volumes");

const createContainer = async (name) => {
  const { entrypoint, command, environment = {}, ...service } = services[name];
  assert.deepEqual([service.image, service.network_mode], ["localhost/reelmesh", "host"]);

  const root = await Root.create(name, imageRoot);
  for (const { type, source, target, read_only } of service.volumes) {
    const path = type === "volume" ? join(volumes, source) : source;
    // As in an engine, a new volume gets the owner and the contents of its mount point.
    if (type === "volume" && !existsSync(path)) await run("cp", ["--archive", join(imageRoot, target), path]);
    await root.bind(path, target, { isReadOnly: read_only });
  }

  const variables = [...image.Env, ...Object.entries(environment).map((pair) => pair.join("="))];
  const inside = (words) => root.command(words, { user: image.User, variables, folder: image.WorkingDir });
  return {
    name,
    url: environment.REELMESH_URL,
    main: inside([...(entrypoint ?? image.Entrypoint), ...(command ?? image.Cmd)]),
    cli: async (...words) => (await run(...inside(["reelmesh", ...words]))).stdout.trim(),
  };
};

const up = async (nodes) => {
  for (const node of nodes) node.child = start(...node.main, { stdio: ["ignore", "inherit", "inherit"] });
  for (const { name, child, url } of nodes) {
    const isReady = () => {
      assert.ok(isRunning(child), `${name} exited`);
      return isOk(`${url}/readyz`);
    };
    await until(`${name} is ready`, isReady, 120);
  }
};

assert.equal(image.User, "996", "existing volumes have this owner");
assert.equal(resolve(services.init.build.context, services.init.build.dockerfile), resolve("packaging/Containerfile"));
const init = await createContainer("init");
const nodes = [];
for (const [name, { profiles }] of Object.entries(services)) if (!profiles) nodes.push(await createContainer(name));
const [first, second] = nodes;

console.log("`init` and `up` form a cluster of three voters, which requires sign-in.");
await run(...init.main);
await up(nodes);
await first.cli("apply", "/etc/reelmesh/cluster.toml");
assert.equal((await fetch(`${first.url}/api/v1/videos`)).status, 401);

const link = await first.cli("users", "create", "ana@studio.example", "--admin");
const session = await choosePassword(link, "correct horse battery");
const webUi = await fetch(first.url, { headers: { accept: "text/html", cookie: `reelmesh_token=${session}` } });
assert.match(await webUi.text(), /<script/);

const folder = temporaryFolder("videos");
const cluster = Object.assign(new FarmCluster(), { program, folder, session, entry: second });
await untilPasses(async () => {
  const found = (await cluster.api("nodes")).items.map((node) => [node.member, node.state, node.missing_elements]);
  assert.deepEqual(found, Array(3).fill(["voter", "up", []]));
});

console.log("It renders while the first node is stopped.");
assert.equal(await stop(first.child), 0);
await until("the other nodes have a leader", async () => {
  const { items } = await cluster.api("nodes");
  return items.some(({ name, leader }) => leader && name !== first.name);
});
const id = await cluster.upload(SECONDS);
const assertPlays = async () => {
  const video = await cluster.waitUntilReady(id);
  const { hls_url } = await cluster.post(`videos/${id}/grant`);
  await assertExactFrames(second.url, { ...video, hls_url }, 1, SECONDS);
};
await assertPlays();

console.log("The video survives a restart of all nodes.");
await Promise.all(nodes.map(({ child }) => stop(child)));
await up(nodes);
await assertPlays();
await Promise.all(nodes.map(({ child }) => stop(child)));

console.log("`init` creates no second cluster after the first node has lost its data.");
await run("find", [join(volumes, first.name), "-mindepth", "1", "-delete"]);
assert.match((await failsWith(1, run(...init.main))).stderr, /already exists/);
assert.deepEqual(readdirSync(join(volumes, first.name)), []);
