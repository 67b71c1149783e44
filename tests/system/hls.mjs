// Checks a video with subtitles against the HLS rules, and checks that the linter detects a violation of each rule.
//
// @setup test

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { fetchJson } from "../support/api.mjs";
import { TestNode } from "../support/node.mjs";
import { run, step } from "../support/process.mjs";

const node = await TestNode.create(process.argv[2], "hls");
const video = join(node.folder, "reel.mp4");
// Three segments in two renditions of the default ladder.
const inputs = "-f lavfi -i testsrc2=s=854x480:r=24000/1001 -f lavfi -i sine=r=48000";
await run("ffmpeg", [...`-v error ${inputs} -t 13 -c:v mpeg2video -q:v 4 -ac 2`.split(" "), video]);
const subtitles = join(node.folder, "reel.en.srt");
await writeFile(subtitles, "1\n00:00:01,000 --> 00:00:02,500\nGood morning.\n");
await node.start();
await run(node.program, ["upload", "--wait", video, subtitles, "--server", node.url]);
const { items } = await fetchJson(`${node.url}/api/v1/videos`);
const playlist = node.url + items[0].hls_url;
await step(process.execPath, ["scripts/lint-hls.mjs", playlist]);
await step(process.execPath, ["tests/support/hls-rules.check.mjs", playlist]);
await node.remove();
