// Runs nodes on the stand-in GPU drivers in tests/support/gpu, and reads their jobs' logs.

import { writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { fetchJson } from "./api.mjs";
import { run, temporaryFolder } from "./process.mjs";
import { until } from "./wait.mjs";

/** A private copy of the stand-in driver `kind`, which is `nvidia` or `va`. */
export const createDriver = async (kind, settings = {}) => {
  await run("tests/support/gpu/build.sh", ["target/gpu"]);
  const folder = join(temporaryFolder("driver"), kind);
  await run("cp", ["-a", join("target/gpu", kind), folder]);
  const configure = (changes) => {
    const lines = Object.entries({ ...settings, ...changes }).map(([name, value]) => `${name}=${value}\n`);
    writeFileSync(join(folder, "standin.conf"), lines.join(""));
  };
  configure({});
  return { folder, configure, through: [resolve("tests/support/gpu/with-gpu.sh"), folder] };
};

/** Waits until `observer` sees the first GPU of `node` in `state`, and returns that GPU. */
export const gpuInState = (node, state, observer = node) => {
  const check = async () => {
    const [gpu] = (await fetchJson(`${observer.url}/api/v1/nodes/${node.name}`)).gpus ?? [];
    return gpu?.state === state && gpu;
  };
  return until(`the GPU of ${node.name} is ${state}`, check, 120);
};

/** Uploads a file and waits for its jobs. Returns its playlist's URL, and its jobs with their logs. */
export const render = async (node, file) => {
  const api = (path) => fetchJson(`${node.url}/api/v1/${path}`);
  await run(node.program, ["upload", "--wait", file, "--server", node.url]);
  const video = (await api("videos")).items.find(({ filename }) => file.endsWith(`/${filename}`));
  const finished = async () => {
    const { items } = await api(`jobs?video=${video.id}&limit=200`);
    return items.every(({ state }) => state !== "waiting" && state !== "running") && items;
  };
  const jobs = await until(`the jobs of ${file} have finished`, finished, 120);
  for (const job of jobs) job.log = (await api(`jobs/${job.id}/log`)).lines.map(({ text }) => text).join("\n");
  return { playlist: node.url + video.hls_url, jobs, pieces: jobs.filter(({ kind }) => kind.startsWith("piece-")) };
};
