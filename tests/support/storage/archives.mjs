// Stores for archives: a SeaweedFS server with one bucket, rclone as a second client, and their configuration.

import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdirSync } from "node:fs";
import { createServer, request as httpRequest } from "node:http";
import { join } from "node:path";
import { pipeline } from "node:stream";
import { fetchJson } from "../api.mjs";
import { randomFile } from "../files.mjs";
import { freePort, run, start, temporaryFolder } from "../process.mjs";
import { until } from "../wait.mjs";

const SKIPPED = 3;
const BUCKET = "archive";
const REGION = "us-east-1";

process.env.PATH = `${join(import.meta.dirname, "../../../target/tools/bin")}:${process.env.PATH}`;
// The server, rclone and the nodes all read these keys. The shell's own settings must not reach them.
for (const name of Object.keys(process.env)) if (/^(AWS|RCLONE|WEED)_/.test(name)) delete process.env[name];
Object.assign(process.env, { AWS_ACCESS_KEY_ID: "test", AWS_SECRET_ACCESS_KEY: "test-secret" });

/**
 * Starts SeaweedFS, or skips the script if it isn't installed. In `rclone`, its bucket is `store:archive`. Its first
 * write of a large file can stall for 15 s; `isWritable` resolves after it.
 */
export async function startSeaweed() {
  for (const program of ["weed", "rclone"]) {
    if (!spawnSync(program, ["version"]).error) continue;
    console.log(`SKIPPED: ${program} is missing; install micromamba, and run scripts/setup.sh seaweedfs rclone`);
    process.exit(SKIPPED);
  }
  const folder = temporaryFolder("seaweedfs");
  const flags = { dir: folder, ip: "127.0.0.1", "ip.bind": "127.0.0.1", "master.telemetry": false };
  for (const part of ["master", "volume", "filer", "s3"])
    for (const port of ["port", "port.grpc"]) flags[`${part}.${port}`] = await freePort();
  for (const part of ["filer", "s3"]) flags[`${part}.localSocket`] = join(folder, `${part}.sock`);
  Object.assign(flags, { s3: true, "s3.port.iceberg": 0, "volume.max": 100, "volume.minFreeSpace": "100MiB" });
  const words = Object.entries(flags).map(([name, value]) => `-${name}=${value}`);
  start("weed", ["server", ...words], { cwd: folder });

  const endpoint = `http://127.0.0.1:${flags["s3.port"]}`;
  const remote = { TYPE: "s3", PROVIDER: "SeaweedFS", ENV_AUTH: "true", ENDPOINT: endpoint, REGION };
  const env = { ...process.env, RCLONE_CONFIG: "/dev/null" };
  for (const [name, value] of Object.entries(remote)) env[`RCLONE_CONFIG_STORE_${name}`] = value;
  const rclone = (...args) => run("rclone", args, { env });
  const responds = () => fetch(endpoint).catch(() => null);
  await until("SeaweedFS responds", responds, 60, 100);
  await rclone("mkdir", `store:${BUCKET}`);
  const isWritable = rclone("copy", randomFile(folder, "first-write", 5 << 20).path, `store:${BUCKET}`);
  return { endpoint, rclone, isWritable };
}

/**
 * Starts a proxy for `endpoint`. `received` has the bytes of the responses by path. A request for which `hold` returns
 * true gets no response.
 */
export async function startCountingProxy(endpoint) {
  const proxy = { received: new Map(), hold: () => false };
  const server = createServer((request, response) => {
    if (proxy.hold(request)) return;
    const { method, headers, url } = request;
    const forwarded = httpRequest(endpoint + url, { method, headers, agent: false }, (answer) => {
      response.writeHead(answer.statusCode, answer.headers);
      const [path] = url.split("?");
      answer.on("data", (data) => proxy.received.set(path, (proxy.received.get(path) ?? 0) + data.length));
      pipeline(answer, response, () => {});
    });
    forwarded.on("error", () => response.destroy());
    response.on("close", () => forwarded.destroy());
    request.pipe(forwarded);
  });
  // The nodes decide when an idle connection is closed.
  server.keepAliveTimeout = 0;
  await once(server.listen(0, "127.0.0.1"), "listening");
  return Object.assign(proxy, { endpoint: `http://127.0.0.1:${server.address().port}` });
}

/** The setting with which originals leave the nodes once one archive has them. */
export const ONE_ARCHIVE = "[cluster]\narchive_copies = 1";

/** The section of an archive at `prefix` in the bucket. */
export const bucketSection = (name, endpoint, prefix) =>
  `[[archive]]\nname = "${name}"\nurl = "s3://${BUCKET}/${prefix}"\nendpoint = "${endpoint}"\nregion = "${REGION}"\n`;

/** Creates a folder, and returns the section of an archive in it. */
export function folderSection(name, folder) {
  mkdirSync(folder, { recursive: true });
  return `[[archive]]\nname = "${name}"\nurl = "${folder}"\n`;
}

/** Waits until a node can read each of the archives with these names. */
export function waitForArchives(node, names) {
  let items;
  const areAvailable = async () => {
    ({ items } = await fetchJson(`${node.url}/api/v1/originals/archives`));
    return names.every((name) => items?.some((archive) => archive.name === name && archive.is_available));
  };
  return until(() => `the archives ${names} are available: ${JSON.stringify(items)}`, areAvailable);
}
