// Sets up speech recognition for a test or benchmark.

import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { join, resolve } from "node:path";
import { fetchJson } from "./api.mjs";
import { TestNode } from "./node.mjs";
import { run } from "./process.mjs";
import { until } from "./wait.mjs";

const CACHE = join(process.env.XDG_CACHE_HOME ?? join(homedir(), ".cache"), "reelmesh/whisper");

/** Installs faster-whisper once, where no other node finds it. Returns its folder. */
export const installEngine = async (program) => {
  const folder = join(CACHE, "faster-whisper");
  await run(program, ["transcripts", "setup", "--engine-only", "--engine-dir", folder]);
  return folder;
};

/** Starts a node whose engine is a folder with faster-whisper, or a `whisper-cli`. */
export const startWithEngine = async (program, name, engine) => {
  const settings = `[render]\nwhisper = ${JSON.stringify(resolve(engine))}\n`;
  const node = await TestNode.create(program, name, { settings });
  await node.start();
  return node;
};

/** Gives the node's cluster a Whisper model such as `tiny`, which is downloaded once. Returns its file. */
export const setUpSpeech = async (node, size) => {
  const file = join(CACHE, `whisper-${size}.ggml`);
  if (!existsSync(file)) await run(node.program, ["transcripts", "setup", "--model", size, "--output", file]);
  await run(node.program, ["transcripts", "setup", "--model-only", "--model", file, "--server", node.url]);
  const isReady = async () => (await fetchJson(`${node.url}/api/v1/speech`)).missing.length === 0;
  await until("speech recognition is set up", isReady, 120);
  return file;
};
