// Changes names, tags, comments and subclips without a pause, each change at any node that takes it. Notes what was
// acknowledged, and searches for what is lost.

import { pause, until } from "../wait.mjs";

/** A write must be taken within this time, or the test fails. */
const PATIENCE_MS = 60_000;
const CLIPS_MAX = 60;
const COMMENTS_PER_MARKER = 150;

const numberIn = (text) => Number(/#(\d+)/.exec(text ?? "")?.[1] ?? 0);

/** One writer: it owns one property of a video, so no other writer changes what it notes. */
class Writer {
  /** Number of the last acknowledged change. */
  acknowledged = 0;

  constructor(writers, video, home) {
    Object.assign(this, { writers, video, home });
  }

  async change(method, path, body) {
    const answer = await this.writers.send(this.home, method, path, body);
    this.acknowledged += 1;
    return answer;
  }
}

class Renames extends Writer {
  next = (number) => this.change("PATCH", `videos/${this.video}`, { filename: `renamed #${number}.mp4` });

  lost = (noted, { video }) => Math.max(0, noted.acknowledged - numberIn(video.filename));

  note = () => ({ acknowledged: this.acknowledged });
}

class Tags extends Writer {
  next = (number) => {
    const body = { videos: [this.video], add_tags: [`tag #${number}`], remove_tags: [`tag #${number - 1}`] };
    return this.change("POST", "labels", body);
  };

  lost = (noted, { video }) => Math.max(0, noted.acknowledged - Math.max(0, ...video.tags.map(numberIn)));

  note = () => ({ acknowledged: this.acknowledged });
}

class Comments extends Writer {
  #marker;
  #texts = [];

  next = async (number) => {
    const text = `comment #${number}`;
    if (number % COMMENTS_PER_MARKER === 1) {
      const marker = await this.change("POST", `videos/${this.video}/markers`, { in_frame: 1, text, author: "Ann" });
      this.#marker = marker.id;
    } else {
      await this.change("POST", `markers/${this.#marker}/comments`, { text, author: "Bob" });
    }
    this.#texts.push(text);
  };

  lost = (noted, { markers }) => {
    const texts = markers.flatMap((marker) => [marker, ...marker.comments].map(({ text }) => text));
    const there = new Set(texts);
    // A request that is repeated must not be carried out twice.
    if (there.size !== texts.length) this.writers.complain(`${texts.length - there.size} comments are there twice`);
    return noted.texts.filter((text) => !there.has(text)).length;
  };

  note = () => ({ texts: [...this.#texts] });
}

/** Creates subclips, and then renames them in turn. */
class Subclips extends Writer {
  #names = new Map();

  next = async (number) => {
    const name = `clip #${number}`;
    let id = [...this.#names.keys()][number % CLIPS_MAX];
    if (id) await this.change("PATCH", `clips/${id}`, { name });
    else ({ id } = await this.change("POST", `videos/${this.video}/clips`, { name, in_frame: 0, out_frame: 5 }));
    this.#names.set(id, number);
  };

  lost = (noted, { video }) => {
    const there = new Map(video.clips.map(({ id, name }) => [id, numberIn(name)]));
    return [...noted.names].filter(([id, number]) => !(there.get(id) >= number)).length;
  };

  note = () => ({ names: new Map(this.#names) });
}

const KINDS = [Renames, Tags, Comments, Subclips];

export class Writers {
  /** Times of all acknowledged writes, with the request and what came of each attempt. */
  acks = [];
  /** Responses that were neither success nor "ask again", by status and code. */
  odd = new Map();
  lostInAll = 0;
  #isWriting = true;
  #held = false;
  #busy = 0;
  #running = [];

  /** Each writer waits `pauseMs` between its changes to `video`. `complain` is called with losses. */
  constructor(cluster, video, pauseMs, complain) {
    Object.assign(this, { cluster, video, pauseMs, complain });
    this.writers = KINDS.map((Kind, at) => new Kind(this, video, at % cluster.nodes.length));
  }

  begin() {
    this.#running = this.writers.map(async (writer) => {
      for (let number = 1; this.#isWriting; number += 1) {
        while (this.#held && this.#isWriting) await pause(10);
        this.#busy += 1;
        try {
          await writer.next(number);
        } finally {
          this.#busy -= 1;
        }
        await pause(this.pauseMs);
      }
    });
    // Awaited in `end`; until then a failure must not end the script.
    for (const running of this.#running) running.catch(() => {});
  }

  async end() {
    this.#isWriting = false;
    await Promise.all(this.#running);
  }

  /** Runs `task` while nobody writes. */
  async quiet(task) {
    this.#held = true;
    while (this.#busy > 0) await pause(5);
    try {
      return await task();
    } finally {
      this.#held = false;
    }
  }

  /** Sends a change to `home`, and to the other nodes until one acknowledges it. */
  async send(home, method, path, body) {
    const { nodes } = this.cluster;
    const began = performance.now();
    const tries = [];
    let key = crypto.randomUUID();
    for (let attempt = 0; ; attempt += 1) {
      const node = nodes[(home + attempt) % nodes.length];
      const request = {
        method,
        headers: { "content-type": "application/json", "idempotency-key": key },
        body: JSON.stringify(body),
        signal: AbortSignal.timeout(10_000),
      };
      const asked = performance.now();
      const answer = await fetch(`${node.url}/api/v1/${path}`, request).catch(() => null);
      const text = await answer?.text().catch(() => null);
      tries.push(`${node.name} ${answer?.status ?? "away"} ${Math.round(performance.now() - asked)} ms`);
      if (answer?.ok && text !== null) {
        this.acks.push({ began, ms: performance.now() - began, tries });
        return text && JSON.parse(text);
      }
      if (answer && answer.status < 500) {
        const what = `${method} ${path.replace(/[0-9a-f-]{36}/g, "…")}: ${answer.status} ${text}`;
        this.odd.set(what, (this.odd.get(what) ?? 0) + 1);
        // The response belongs to the key.
        key = crypto.randomUUID();
      }
      if (performance.now() - began > PATIENCE_MS) {
        throw new Error(`${method} ${path} is not taken for a minute: ${answer?.status} ${text}`);
      }
      await pause(10);
    }
  }

  /** The write that began after `since` and took longest until it was acknowledged. */
  slowest(since = 0) {
    const later = this.acks.filter(({ began }) => began >= since);
    return later.reduce((most, ack) => (ack.ms > most.ms ? ack : most), { ms: 0, tries: [] });
  }

  /** All that was acknowledged until now, for `check`. */
  notes() {
    return this.writers.map((writer) => writer.note());
  }

  /** Searches `node` for everything that was acknowledged before; returns how much is lost. */
  async check(when, node, notes = this.notes()) {
    const headers = { "reelmesh-consistency": "linearizable" };
    const get = async (path) => {
      let said;
      const ask = async () => {
        const answer = await fetch(`${node.url}/api/v1/${path}`, { headers, signal: AbortSignal.timeout(10_000) });
        said = `${answer.status} ${await answer.text()}`;
        return answer.ok;
      };
      const isAnswered = () => ask().catch((error) => void (said = String(error)));
      await until(() => `${when}: ${node.name} answers ${path}: ${said}`, isAnswered, PATIENCE_MS / 1000);
      return JSON.parse(said.slice(4));
    };
    const video = await get(`videos/${this.video}`);
    const markers = await get(`videos/${this.video}/markers`);
    let all = 0;
    for (const [at, writer] of this.writers.entries()) {
      const lost = writer.lost(notes[at], { video, markers: markers.items ?? markers });
      if (lost > 0)
        this.complain(`${when}: ${node.name} lacks ${lost} acknowledged changes of ${writer.constructor.name}`);
      all += lost;
    }
    this.lostInAll += all;
    return all;
  }
}
