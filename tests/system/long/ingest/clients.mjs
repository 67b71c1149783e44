// Uploads to a new node with unmodified releases of tus-js-client, Uppy and tuspy.
//
//   node tests/system/long/ingest/clients.mjs [PROGRAM]
//
// @setup test clients
// @seconds 20
// @covers node/api/src/upload/tus node/api/src/server/cors.rs node/ingest/src/upload

import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { TestNode } from "../../../support/node.mjs";
import { installPackages } from "../../../support/packages.mjs";
import { freePort, run, step } from "../../../support/process.mjs";

process.chdir(join(import.meta.dirname, "../../../.."));
const [program = "target/debug/reelmesh"] = process.argv.slice(2);
const clients = resolve("target/clients");
const python = join(clients, "venv/bin/python");

await installPackages(clients, "@uppy/core@5", "@uppy/tus@5");
const hasTuspy = existsSync(python) && (await run(python, ["-c", "import tusclient"]).catch(() => null));
if (!hasTuspy) {
  console.log(`Installing tuspy from PyPI into ${clients}/venv`);
  await step("python3", ["-m", "venv", join(clients, "venv")]);
  await step(python, ["-m", "pip", "install", "--quiet", "--disable-pip-version-check", "tuspy==1.1.0"]);
}

const page = await freePort();
const settings = `[http]\ncors_origins = ["http://127.0.0.1:${page}"]`;
const node = await TestNode.create(program, "clients", { settings });
await node.start();
const env = { CLIENTS: clients, PAGE_PORT: String(page) };
await step(process.execPath, ["tests/support/tus-clients.mjs", node.url, "tus-js-client", "uppy"], env);
await step(python, ["tests/support/python/tus-clients.py", node.url]);
await node.remove();
