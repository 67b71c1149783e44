// What users do during an upgrade, beside editing: they upload, watch a video, and keep a page open.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFile, rm, writeFile } from "node:fs/promises";
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { freeBox, sha256 } from "../files.mjs";
import { atExit, isRunning } from "../process.mjs";
import { pause } from "../wait.mjs";

const UPLOADS = { count: Infinity, size: 32 << 20, stoppedMs: 200 };
const SHORT_UPLOADS = { count: 2, size: 12 << 20, stoppedMs: 500 };

/** Uploads one file after another by command, so slowly that each meets restarts. */
export class Uploads {
  /** Finished uploads: video and hash of the file. */
  done = [];
  failed = [];
  /** How often a command lost its node and went on. */
  resumed = 0;
  #isUploading = true;
  #isSlow = true;
  /** A command that is stopped while it connects would time out. */
  #isConnected = false;
  #running;

  /**
   * With `isShort`, there are only two uploads: on a busy machine, every further one would add renders that slow the
   * test down even more.
   */
  constructor(cluster, program, clip, isShort) {
    Object.assign(this, { cluster, program, clip }, isShort ? SHORT_UPLOADS : UPLOADS);
  }

  begin() {
    this.#running = this.#upload();
    this.#running.catch(() => {});
  }

  /** Lets the upload under way end, and waits for it. */
  async end() {
    this.#isUploading = false;
    this.#isSlow = false;
    await this.#running;
  }

  async #upload() {
    for (let number = 1; this.#isUploading && number <= this.count; number += 1) {
      const file = join(this.cluster.folder, `upload-${number}.mp4`);
      const bytes = Buffer.concat([await readFile(this.clip), freeBox(randomBytes(this.size))]);
      await writeFile(file, bytes);
      const child = spawn(this.program, ["upload", "--json", "--config", this.cluster.config, file]);
      const forget = atExit(() => child.kill("SIGKILL"));
      const [ended, said] = [once(child, "exit"), []];
      child.stderr.on("data", (text) => said.push(String(text)));
      createInterface({ input: child.stdout }).on("line", (line) => {
        const event = JSON.parse(line);
        if (event.event === "opened") this.#isConnected = true;
        if (event.event === "retry" || event.event === "elsewhere") {
          this.resumed += 1;
          this.#isConnected = false;
        }
        if (event.event === "uploaded")
          this.done.push({ name: `upload-${number}.mp4`, video: event.video, hash: sha256(bytes) });
        if (event.error) said.push(line);
      });
      const slow = this.#slow(child);
      const [code] = await ended;
      await slow;
      this.#isConnected = false;
      forget();
      if (code !== 0) this.failed.push(`exit code ${code}: ${said.join("").slice(-600)}`);
      await rm(file);
    }
  }

  /** Stops the command most of the time: over loopback it would otherwise end at once. */
  async #slow(child) {
    while (isRunning(child)) {
      child.kill("SIGCONT");
      await pause(20);
      if (!this.#isSlow || !this.#isConnected) continue;
      child.kill("SIGSTOP");
      await pause(this.stoppedMs);
    }
  }
}

/** Fetches the playlists and segments of a video again and again, from any node that answers. */
export class Player {
  segments = 0;
  /** The longest time between two segments in milliseconds, and when it ended. */
  longest = 0;
  /** Responses other than success. */
  odd = new Map();
  #isPlaying = true;
  #running;
  #node = 0;
  #last = performance.now();

  constructor(cluster, path, pauseMs, complain) {
    Object.assign(this, { cluster, path, pauseMs, complain });
  }

  begin() {
    this.#last = performance.now();
    this.#running = this.#play();
    this.#running.catch((error) => this.complain(`the player: ${error.message}`));
  }

  async end() {
    this.#isPlaying = false;
    await this.#running;
  }

  async #fetch(path) {
    const { nodes } = this.cluster;
    for (const began = performance.now(); ; this.#node += 1) {
      const node = nodes[this.#node % nodes.length];
      const answer = await fetch(node.url + path, { signal: AbortSignal.timeout(5000) }).catch(() => null);
      const bytes = answer?.ok && (await answer.arrayBuffer().catch(() => null));
      if (bytes) return Buffer.from(bytes);
      if (answer && !answer.ok) {
        const what = `the player got ${answer.status}`;
        this.odd.set(what, (this.odd.get(what) ?? 0) + 1);
      }
      if (performance.now() - began > 60_000) throw new Error(`no node serves ${path}`);
      await pause(10);
    }
  }

  async #play() {
    const files = (text) =>
      text
        .toString()
        .split("\n")
        .filter((line) => line && !line.startsWith("#"));
    const hashes = new Map();
    while (this.#isPlaying) {
      for (const list of files(await this.#fetch(this.path))) {
        const { pathname } = new URL(list, `http://node${this.path}`);
        for (const name of files(await this.#fetch(pathname))) {
          if (!this.#isPlaying) return;
          const segment = new URL(name, `http://node${pathname}`).pathname;
          const hash = sha256(await this.#fetch(segment));
          if ((hashes.get(segment) ?? hash) !== hash) this.complain(`${segment} has become another file`);
          hashes.set(segment, hash);
          const now = performance.now();
          this.longest = Math.max(this.longest, now - this.#last);
          this.#last = now;
          this.segments += 1;
          await pause(this.pauseMs);
        }
      }
    }
  }
}

/** Follows the events of any node, as the web page does, and keeps the names of `videos` up to date by them. */
export class Events {
  names = new Map();
  count = 0;
  connections = 0;
  /** The longest time without a stream in milliseconds. */
  longest = 0;
  #isFollowing = true;
  #stop = new AbortController();
  #running;

  constructor(cluster, videos) {
    Object.assign(this, { cluster, videos });
  }

  begin() {
    this.#running = this.#follow();
  }

  async end() {
    this.#isFollowing = false;
    this.#stop.abort();
    await this.#running;
  }

  async #follow() {
    let last = performance.now();
    for (let turn = 0; this.#isFollowing; turn += 1) {
      const { url } = this.cluster.nodes[turn % this.cluster.nodes.length];
      try {
        const answer = await fetch(`${url}/api/v1/events`, { signal: this.#stop.signal });
        if (!answer.ok) continue;
        this.connections += 1;
        await this.#read(url);
        this.longest = Math.max(this.longest, performance.now() - last);
        let text = "";
        for await (const part of answer.body.pipeThrough(new TextDecoderStream())) {
          const events = (text + part).split("\n\n");
          text = events.pop();
          for (const event of events) await this.#take(event, url);
        }
      } catch {
        // The node has ended; the next one has what was missed.
      }
      last = performance.now();
      await pause(20);
    }
  }

  /** What happened between two streams is not sent again. */
  async #read(url) {
    for (const id of this.videos) {
      const { filename } = await (await fetch(`${url}/api/v1/videos/${id}`, { signal: this.#stop.signal })).json();
      this.names.set(id, filename);
    }
  }

  async #take(event, url) {
    this.count += 1;
    const field = (name) => new RegExp(`^${name}: ?(.*)$`, "m").exec(event)?.[1];
    if (field("event") === "reset") return this.#read(url);
    if (field("event") !== "video") return undefined;
    const { id, filename } = JSON.parse(field("data"));
    if (this.names.has(id)) this.names.set(id, filename);
    return undefined;
  }
}
