// Runs the cluster of tests/system/sites.mjs for manual testing. Needs root, and `scripts/setup.sh test moto`.
//
//   node tests/support/sites/manual.mjs start PROGRAM [SETTINGS]   runs until Ctrl-C, which removes everything
//   node tests/support/sites/manual.mjs cut
//   node tests/support/sites/manual.mjs restore
//   node tests/support/sites/manual.mjs desk SITE COMMAND...       runs the CLI, curl or a browser on a workstation
//   node tests/support/sites/manual.mjs server SITE COMMAND...     runs `doctor`, `serve` or any command on a server
//
// SITE is berlin or lyon. SETTINGS is a TOML file that replaces the default settings, except for the nodes, the origin
// and the watched folder. REELMESH_URL points to the site's first node unless it is set. Only one cluster can run.

import { readFileSync } from "node:fs";
import { step } from "../process.mjs";
import { BUCKET_URL, ORIGIN_KEYS, PASSWORD, SITE_SETTINGS, SiteCluster } from "./cluster.mjs";
import { addressAt, cutLink, onDesk, onServer, restoreLink, SITES } from "./network.mjs";

const [action, ...words] = process.argv.slice(2);

async function start(program, settingsFile) {
  if (!process.env.REELMESH_SITES_INSIDE) {
    // A new network namespace keeps the cluster's routes off this machine's network.
    return step("unshare", ["--net", process.execPath, ...process.argv.slice(1)], { REELMESH_SITES_INSIDE: "1" });
  }
  const settings = settingsFile ? readFileSync(settingsFile, "utf8") : SITE_SETTINGS;
  const cluster = await SiteCluster.start(program, { settings });
  for (const { name, url, child } of cluster.nodes) console.log(`${name}: ${url}, process ${child.pid}`);
  console.log(`Origin: ${BUCKET_URL}`);
  console.log(`Configuration: ${cluster.config} (the data folders and logs are next to it)`);
  console.log(`Watched folder of lyon-1, for the project Feature: ${cluster.watchedFolder}`);
  console.log(`Administrator: ana, with the password "${PASSWORD}" or REELMESH_TOKEN=${cluster.session}`);
}

function runAt(through, [site, ...command]) {
  const [program, ...args] = [...through(site), ...command];
  const url = process.env.REELMESH_URL ?? `http://${addressAt(site, 1)}:8080`;
  return step(program, args, { ...ORIGIN_KEYS, REELMESH_URL: url });
}

const hasCommand = SITES.includes(words[0]) && words.length > 1;
if (action === "start" && words.length > 0) await start(...words);
else if (action === "cut") cutLink();
else if (action === "restore") restoreLink();
else if (action === "desk" && hasCommand) await runAt(onDesk, words);
else if (action === "server" && hasCommand) await runAt(onServer, words);
else {
  console.error("usage: manual.mjs start PROGRAM [SETTINGS] | cut | restore | desk SITE COMMAND | server SITE COMMAND");
  process.exit(2);
}
