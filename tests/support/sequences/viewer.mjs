// Watches a shot while its frames are written, and fails as soon as it doesn't play.

import assert from "node:assert/strict";
import { renditionsOf } from "../playlists.mjs";
import { pause } from "../wait.mjs";
import { readFrames } from "./frames.mjs";
import { fetchRendition, saveMp4 } from "./playback.mjs";

const POLL_MS = 500;

export class Viewer {
  /** The video at the last poll. */
  video = null;
  /** `[number, revision]` for each frame of `video`. */
  frames = [];
  polls = 0;
  generations = 0;
  #isStopped = false;
  #running;

  /**
   * Starts polling a video that is ready and has one comment, on the frame `commentNumber`. `revisions` maps the number
   * of each complete frame to its latest revision. A failed check ends the script as an unhandled rejection.
   */
  constructor(cluster, id, revisions, commentNumber) {
    Object.assign(this, { cluster, id, revisions, commentNumber });
    this.#running = this.#run();
  }

  stop() {
    this.#isStopped = true;
    return this.#running;
  }

  async #run() {
    while (!this.#isStopped) {
      await this.#poll();
      this.polls += 1;
      await pause(POLL_MS);
    }
  }

  async #poll() {
    const video = await this.cluster.api(`videos/${this.id}`);
    assert.deepEqual([video.status, video.error], ["ready", null]);
    const { videos } = await renditionsOf(new URL(video.hls_url, this.cluster.entry.url));
    const [smallest] = await Promise.all(videos.map(fetchRendition));
    if (video.generation !== this.video?.generation) {
      const frames = await readFrames(saveMp4(smallest));
      this.#checkFrames(video, frames);
      this.frames = frames;
      this.generations += 1;
    }
    this.video = video;
    const { items } = await this.cluster.api(`videos/${this.id}/markers`);
    const commented = items.map(({ in_frame_number }) => in_frame_number);
    assert.deepEqual(commented, [this.commentNumber], `the comment on ${video.filename} stays on its frame`);
  }

  /** While frames arrive, each position shows its own frame or holds an earlier one, in any revision so far. */
  #checkFrames({ filename, sequence }, frames) {
    const { first, last } = sequence.frames;
    assert.equal(frames.length, last - first + 1, `frames of ${filename}`);
    for (const [index, [number, revision]] of frames.entries()) {
      const wasWritten = revision >= 1 && revision <= this.revisions.get(number);
      const found = `${filename} shows revision ${revision} of frame ${number} at ${first + index}`;
      assert.ok(wasWritten && number <= first + index, found);
    }
  }
}
