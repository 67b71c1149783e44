// A cluster that renders tiny numbered videos, for the tests of pools and origin faults.

import assert from "node:assert/strict";
import { chmodSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { TestCluster } from "../node.mjs";
import { choosePassword } from "../people.mjs";
import { temporaryFolder } from "../process.mjs";
import { until } from "../wait.mjs";
import { assertExactFrames, makeNumberedVideo } from "./frames.mjs";

/** Short segments split even a tiny video into several pieces. */
export const TINY_VIDEOS = `[limits]
disk_reserve = "16MiB"
[render]
ladder = [{ height = 180, video_kbps = 300 }, { height = 108, video_kbps = 150 }]
segment = "2s"
gop = "1s"
keep_top = "never"
hardware = "never"`;
export const ONE_RENDITION = TINY_VIDEOS.replace(/^ladder = .*/m, "ladder = [{ height = 108, video_kbps = 150 }]");

export const isPiece = (job) => job.kind.startsWith("piece");

export class FarmCluster extends TestCluster {
  #uploads = new Map();

  static create(program, names, settings = TINY_VIDEOS) {
    return TestCluster.create.call(FarmCluster, program, names, settings, "shared = true");
  }

  /** Starts voters that leave all rendering to pool workers. */
  static async startWithoutSlots(program, names, settings) {
    const cluster = await FarmCluster.create(program, names, settings);
    for (const node of cluster.nodes) node.section = "slots = 0";
    await cluster.form();
    return cluster;
  }

  async form() {
    /** The node that gets the requests of the test. */
    this.entry = this.nodes[0];
    await super.form();
  }

  /** Creates an administrator, which projects need, and uses that account from now on. */
  async signIn() {
    this.session = await choosePassword(await this.cli("users", "create", "ana", "--admin"), "correct horse battery");
  }

  async api(path, node = this.entry, request = {}) {
    const headers = { ...request.headers, ...(this.session && { authorization: `Bearer ${this.session}` }) };
    const signal = AbortSignal.timeout(20_000);
    const response = await fetch(`${node.url}/api/v1/${path}`, { ...request, headers, signal });
    const body = await response.json();
    assert.ok(response.ok, `${request.method ?? "GET"} ${path}: ${JSON.stringify(body)}`);
    return body;
  }

  post(path, body = {}) {
    const headers = { "content-type": "application/json" };
    return this.api(path, this.entry, { method: "POST", headers, body: JSON.stringify(body) });
  }

  cli(...words) {
    return this.run(...words, "--server", this.entry.url, ...(this.session ? ["--api-token", this.session] : []));
  }

  /** The value of a metric, given with its labels. */
  async metric(name, node = this.entry) {
    const lines = (await (await fetch(`${node.url}/metrics`)).text()).split("\n");
    return Number(lines.find((line) => line.startsWith(`${name} `))?.slice(name.length));
  }

  /** Creates a pool token, and a file with it that every user can read. */
  async createPoolToken(pool, ...options) {
    const token = await this.cli("tokens", "create", "--pool", pool, ...options);
    const folder = temporaryFolder("token");
    chmodSync(folder, 0o755);
    const file = join(folder, "token");
    writeFileSync(file, `${token}\n`);
    chmodSync(file, 0o644);
    return { pool, token, file };
  }

  async workers(pool) {
    return (await this.api(`pools/${pool}/workers`)).items;
  }

  async jobs(video) {
    return (await this.api(`jobs?limit=200&video=${video}`)).items;
  }

  async runningOn(name) {
    const { items } = await this.api("jobs?limit=200&state=running");
    return items.filter((job) => job.node === name || job.duplicate_node === name);
  }

  /** Uploads a file, and returns the ID of its video. */
  async send(file, ...options) {
    return JSON.parse((await this.cli("upload", "--json", file, ...options)).split("\n").at(-1)).video;
  }

  /** Uploads a new numbered video, and returns its ID. */
  async upload(seconds, ...options) {
    const number = this.#uploads.size + 1;
    const file = join(this.folder, `video-${number}.mp4`);
    await makeNumberedVideo(file, number, seconds);
    const video = await this.send(file, ...options);
    this.#uploads.set(video, { number, seconds });
    return video;
  }

  async waitUntilReady(id, limitSeconds = 120) {
    let video;
    const isReady = async () => {
      video = await this.api(`videos/${id}`);
      assert.equal(video.error, null);
      return video.status === "ready" && video;
    };
    const what = () => `${video.filename} is ready (it is ${video.status}: ${video.waiting_because})`;
    return until(what, isReady, limitSeconds, 100);
  }

  /** Waits until a video from `upload` is ready, and checks every frame. */
  async assertRendered(id, limitSeconds) {
    const { number, seconds } = this.#uploads.get(id);
    await assertExactFrames(this.entry.url, await this.waitUntilReady(id, limitSeconds), number, seconds);
  }

  /** Waits until the pool has no workers, and checks that only the permanent nodes are left. */
  async assertNoWorkers(pool) {
    await until(`pool ${pool} has no workers`, async () => (await this.workers(pool)).length === 0, 60, 100);
    const names = (nodes) => nodes.map(({ name }) => name).sort();
    assert.deepEqual(names((await this.api("nodes")).items), names(this.nodes));
  }
}
