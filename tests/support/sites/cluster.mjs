// A cluster at two sites: the voters berlin-1 and berlin-2, the voter lyon-1 and the learner lyon-2. By default, its
// origin is an S3 server (moto) in berlin, so lyon also loses the origin when the link is cut. See network.mjs for the
// network, and manual.mjs to use the cluster by hand.

import assert from "node:assert/strict";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { isOk } from "../api.mjs";
import { FarmCluster } from "../farm/cluster.mjs";
import { TestCluster } from "../node.mjs";
import { choosePassword } from "../people.mjs";
import { run, start } from "../process.mjs";
import { until, untilPasses } from "../wait.mjs";
import { addressAt, createNetwork, onDesk, onServer } from "./network.mjs";

export const PASSWORD = "correct horse battery";
export const BUCKET_URL = `http://${addressAt("berlin", 3)}:9000/origin`;
/** The credentials for the origin. Every command that reads the configuration file needs them. */
export const ORIGIN_KEYS = { AWS_ACCESS_KEY_ID: "test", AWS_SECRET_ACCESS_KEY: "test" };

const MOTO = fileURLToPath(new URL("../../../target/tools/moto/bin/moto_server", import.meta.url));
const ORIGIN = `[origin]
url = "s3://origin"
endpoint = "${new URL(BUCKET_URL).origin}"
conditional_put = "etag"
request_timeout = "5s"
retries = 1`;

export const SITE_SETTINGS = `[auth]
offline_sign_in = "7d"
[[site]]
name = "berlin"
has_origin = true`;

async function startOrigin() {
  const { hostname, port } = new URL(BUCKET_URL);
  const [command, ...words] = [...onServer("berlin"), process.env.REELMESH_TEST_MOTO ?? MOTO];
  start(command, [...words, "-H", hostname, "-p", port]);
  const createBucket = () => fetch(BUCKET_URL, { method: "PUT" }).catch(() => null);
  await until("the origin's bucket exists", async () => (await createBucket())?.ok, 60);
}

function runThrough([command, ...words], ...rest) {
  return run(command, [...words, ...rest], { env: { ...process.env, ...ORIGIN_KEYS } });
}

export class SiteCluster extends FarmCluster {
  /** Creates the network and prepares the nodes, whose names are like `lyon-1`. Set `settings` before `form`. */
  static async create(program, names) {
    createNetwork(3);
    const cluster = await TestCluster.create.call(SiteCluster, program, names);
    for (const node of cluster.nodes) {
      const [site, number] = node.name.split("-");
      const [http, quic] = [8080, 7443].map((port) => `${addressAt(site, number)}:${port}`);
      Object.assign(node, { site, http, quic, through: onServer(site), env: ORIGIN_KEYS });
    }
    return cluster;
  }

  /**
   * Creates the network and starts the cluster, with the administrator `ana`. `settings` is TOML. lyon-1 uploads the
   * files in `watchedFolder` to `project`, which is created here. Without `hasBucket`, the origin is a shared folder.
   */
  static async start(program, { settings, project = "Feature", hasBucket = true }) {
    const cluster = await SiteCluster.create(program, ["berlin-1", "berlin-2", "lyon-1", "lyon-2"]);
    cluster.node("lyon-2").role = "learner";
    cluster.watchedFolder = join(cluster.folder, "watched");
    mkdirSync(cluster.watchedFolder);
    const watch = `node = "lyon-1"\npath = "${cluster.watchedFolder}"\nproject = "${project}"`;
    const origin = hasBucket ? ORIGIN : `[origin]\nurl = "file://${cluster.folder}/origin"\nshared = true`;
    cluster.settings = `${settings}\n${origin}\n[[watch]]\n${watch}\nstable = "1s"\nrescan = "1s"`;

    if (hasBucket) await startOrigin();
    await cluster.form();
    await untilPasses(async () => {
      const members = (await cluster.api("nodes")).items.map(({ name, member }) => `${name} ${member}`);
      assert.deepEqual(members.sort(), ["berlin-1 voter", "berlin-2 voter", "lyon-1 voter", "lyon-2 learner"]);
    });
    for (const node of cluster.nodes) await node.encoders();
    cluster.session = await cluster.addUser("ana", "--admin");
    await cluster.cli("projects", "create", project);
    return cluster;
  }

  /** Runs the CLI on a server in berlin, and returns its output. */
  async run(...words) {
    return (await this.runOn(this.nodes[0], ...words)).stdout.trim();
  }

  /** Runs the CLI on the machine of `node`, and returns its `stdout` and `stderr`. */
  runOn(node, ...words) {
    return runThrough(node.through, this.program, ...words);
  }

  /** Runs any program on a workstation at `site`, and returns its `stdout` and `stderr`. */
  runAt(site, ...command) {
    return runThrough(onDesk(site), ...command);
  }

  /** Creates a user with `PASSWORD`, and returns the token of their session. */
  async addUser(name, ...options) {
    return choosePassword(await this.cli("users", "create", name, ...options), PASSWORD);
  }

  /** A user who works at the site of `node`, and uses only that node. */
  client(node, token = this.session) {
    return new Client(this, node, token);
  }

  /** Starts a stopped node while its site is disconnected, and waits until it serves users. */
  async startDisconnected(node) {
    node.launch();
    await until(`${node.name} serves users`, () => isOk(`${node.url}/readyz?allow=disconnected`), 60);
  }
}

class Client {
  constructor(cluster, node, token) {
    Object.assign(this, { cluster, node, token });
  }

  /** Sends a request, and returns the response. `json` is its body. A relative `path` starts at `/api/v1/`. */
  request(path, { json, headers, ...options } = {}) {
    return fetch(new URL(path, `${this.node.url}/api/v1/`), {
      ...(json && { method: "POST", body: JSON.stringify(json) }),
      ...options,
      headers: {
        ...(this.token && { authorization: `Bearer ${this.token}` }),
        ...(json && { "content-type": "application/json" }),
        ...headers,
      },
      signal: AbortSignal.timeout(20_000),
    });
  }

  /** Sends a request that must succeed, and returns its JSON. */
  async api(path, options) {
    const response = await this.request(path, options);
    const text = await response.text();
    assert.ok(response.ok, `${path} at ${this.node.name}: ${response.status} ${text}`);
    return JSON.parse(text);
  }

  /** The complete command that runs the CLI on the user's workstation. */
  command(...words) {
    return [
      ...onDesk(this.node.site),
      this.cluster.program,
      ...words,
      "--server",
      this.node.url,
      "--api-token",
      this.token,
    ];
  }

  /** Runs the CLI, and returns its output. */
  async cli(...words) {
    return (await runThrough(this.command(...words))).stdout;
  }
}
