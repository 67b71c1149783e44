// Writes continuously during all faults, and searches for acknowledged writes that are lost.

import { readdirSync } from "node:fs";
import { join } from "node:path";
import { uploadRequest } from "../api.mjs";
import { eventually, pause } from "../wait.mjs";

// Each write is an unfinished upload, and a cluster refuses more than 10,000 of those.
/** The oldest uploads stay until the end. Later ones are cancelled once a check has found them on every node. */
const KEPT = 1000;
/** With this many uploads, the writers slow down until the next check. */
const SLOW_FROM = 7000;

/** Whether `node` has uploads that it accepted without a majority. It stores them before it acknowledges them. */
const hasPendingUploads = (node) => {
  try {
    return readdirSync(join(node.data, "offline")).some((name) => name.endsWith(".item"));
  } catch {
    // The folder doesn't exist yet, or the test has cut the power of its disk.
    return false;
  }
};

export class Writers {
  /** Writes that a majority has acknowledged: name, node, and the times of request and response. */
  acks = [];
  /** Node and path of each upload by its name, including those that a disconnected node may have accepted alone. */
  #open = new Map();
  #isWriting = true;
  #written = 0;
  #running = [];

  /** `prefix` begins every name; `complain` is called with losses. */
  constructor(cluster, prefix, pauseMs, complain) {
    Object.assign(this, { cluster, prefix, pauseMs, complain });
  }

  begin() {
    this.#running = this.cluster.nodes.map((node) => this.#write(node));
  }

  async end() {
    this.#isWriting = false;
    await Promise.all(this.#running);
  }

  async #write(node) {
    while (this.#isWriting) {
      await this.once(node).catch(() => pause(10));
      await pause(this.pauseMs);
      if (this.#open.size >= SLOW_FROM) await pause(500);
    }
  }

  async once(node) {
    this.#written += 1;
    const name = `${this.prefix}-${this.#written}.mp4`;
    const began = performance.now();
    const answer = await this.cluster.ask(node, "/api/v1/uploads", uploadRequest(name, 1000));
    if (answer.status !== 201) throw new Error(`${answer.status}`);
    const ended = performance.now();
    this.#open.set(name, { node, path: answer.headers.get("location") });
    // An offline upload doesn't show that Raft is available.
    if (!hasPendingUploads(node)) this.acks.push({ name, node, began, ended });
  }

  /** Milliseconds until a write completes that started after `since` on a node other than `not`. */
  async next(since, not) {
    for (;;) {
      const isNext = (ack) => ack.began > since && ack.node !== not;
      // Search from the end: the list is long, and the entry is near its end.
      if (this.acks.findLast(isNext)) return this.acks.find(isNext).ended - since;
      if (performance.now() - since > 30_000) {
        this.complain("no write for 30 s");
        return 30_000;
      }
      await pause(5);
    }
  }

  /** The longest time without an acknowledgement by the nodes other than `not`. */
  longestGap(since, until, not) {
    const times = this.acks.filter((a) => a.node !== not && a.ended >= since - 300 && a.ended <= until);
    const ends = [...times.map((ack) => ack.ended), until].sort((a, b) => a - b);
    return Math.max(...ends.slice(1).map((end, at) => end - ends[at]));
  }

  /**
   * Everything acknowledged by any node before the request: without the header, a follower may lag slightly.
   */
  async #listed(node) {
    const names = new Set();
    const headers = { "Reelmesh-Consistency": "linearizable" };
    let cursor = "";
    for (;;) {
      const answer = await this.cluster.ask(node, `/api/v1/videos?limit=200${cursor}`, { headers });
      const page = await answer.json();
      if (!answer.ok) throw new Error(`${node.name} lists no videos: ${JSON.stringify(page)}`);
      for (const video of page.items) if (!video.waiting_to_sync) names.add(video.filename);
      if (!page.next_cursor) return names;
      cursor = `&cursor=${encodeURIComponent(page.next_cursor)}`;
    }
  }

  async checkAll(when) {
    const expected = [...this.#open.keys()];
    if (!(await eventually(() => !this.cluster.nodes.some(hasPendingUploads), 60)))
      this.complain(`${when}: uploads are still waiting to sync after a minute`);
    for (const node of this.cluster.nodes) {
      const names = await this.#listed(node);
      const lost = expected.filter((name) => !names.has(name));
      if (lost.length > 0)
        this.complain(`${when}: ${node.name} lacks ${lost.length} of ${expected.length} acknowledged writes, such as ${lost[0]}`);
    }
    const surplus = expected.slice(KEPT);
    while (surplus.length > 0) await Promise.all(surplus.splice(0, 30).map((name) => this.#cancel(name)));
  }

  async #cancel(name) {
    const { node, path } = this.#open.get(name);
    this.#open.delete(name);
    // If this fails, the upload only stays open.
    await this.cluster.ask(node, path, { method: "DELETE", headers: { "tus-resumable": "1.0.0" } }).catch(() => {});
  }
}
