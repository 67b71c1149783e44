// Checks a rendered video against the HLS rules, and checks that the linter detects a violation of each rule.

import { join } from "node:path";
import { fetchJson } from "../support/api.mjs";
import { makeReel } from "../support/files.mjs";
import { TestNode } from "../support/node.mjs";
import { step } from "../support/process.mjs";

const node = await TestNode.create(process.argv[2], "hls");
const video = await makeReel(node.program, join(node.folder, "reel.mp4"), 20);
await node.start();
node.command(["upload", "--wait", video]);
const { items } = await fetchJson(`${node.url}/api/v1/videos`);
const playlist = node.url + items[0].hls_url;
await step(process.execPath, ["scripts/lint-hls.mjs", playlist]);
await step(process.execPath, ["tests/support/hls-rules.check.mjs", playlist]);
await node.remove();
