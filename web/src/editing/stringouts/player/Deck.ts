// A hidden video element that cues and plays one item, and holds its last verified frame.

import type { QueryClient } from "@tanstack/react-query";
import type { FrameRate, StringoutSource } from "../../../api/types";
import { leadIn } from "../../../playback/player/seekPlan";
import { bufferedRanges, isBuffered } from "../../../playback/player/useSeek";
import { PROBLEMS } from "../../../playback/strings";
import { capture, framesIn, release, secondsOf, type Capture } from "./capture";
import { Feed } from "./Feed";

/** Forward buffer. It never extends far beyond the item. */
const BUFFER_CUED_S = 3;
const BUFFER_PLAYING_S = 20;
/** Without timestamps or a frame callback, a frame counts as shown this long after its seek. */
const SETTLE_MS = 150;
/** A seek that shows another frame for this long is repeated. */
const RETRY_MS = 400;
const RETRIES_MAX = 8;
/** Browsers release the decoder of an element that has been paused for a little longer than this. */
const IDLE_MS = 6000;
/** A browser selects frames up to two display refreshes ahead of the media clock. */
const MARGIN_S = 0.04;
/** How long a reading of the media clock is extrapolated. */
const READING_MS = 2000;

interface Seek {
  frame: number;
  startedAt: number;
  finishedAt?: number;
  isVerified?: boolean;
}

export class Deck {
  readonly element = document.createElement("video");
  feed: Feed | null = null;
  /** The ID of the item that it is assigned to. */
  item: number | null = null;
  held: Capture | null = null;
  /** The time in seconds between `play` and the start of the media clock, once it is known. */
  latency: number | null = null;
  private started: { at: number; position: number } | null = null;
  private readings: { at: number; position: number }[] = [];
  private seek: Seek | null = null;
  private retries = 0;
  private attachment: object | null = null;
  /** The media time that the frame callback reported after the last seek. */
  private presented = Number.NaN;

  constructor(
    private readonly client: QueryClient,
    private readonly onChange: () => void,
  ) {
    this.element.playsInline = true;
    this.element.preload = "auto";
  }

  get isPlaying(): boolean {
    return this.started !== null && this.attachment === this.feed?.attachment;
  }

  assign(item: number, source: StringoutSource): void {
    this.pause();
    this.item = item;
    // A frame of the previous item could also be inside this one, and would flash at the cut.
    this.hold(null);
    this.seek = null;
    this.retries = 0;
    if (this.feed?.plays(source) && !this.feed.problem) return;
    this.feed?.close();
    this.feed = new Feed(
      source.video_id,
      source.audio_rendition ?? 0,
      this.element,
      this.client,
      this.onChange,
    );
  }

  eject(): void {
    this.pause();
    this.hold(null);
    this.feed?.close();
    this.feed = null;
    this.item = null;
  }

  /** Takes the next step towards resting on `frame`, and returns whether it does. Call it until then. */
  cue(source: StringoutSource, frame: number, isScrubbing = false): boolean {
    const { element, feed } = this;
    const rate = source.frame_rate;
    this.pause();
    if (!feed) return false;
    if (source.hold_frames) return feed.still !== null && feed.lut !== "loading";
    const seconds = timeOf(frame, rate);
    feed.position = seconds;
    feed.limitBuffer(Math.min(BUFFER_CUED_S, secondsOf(Math.max(0, source.out_frame - frame), rate) + 1));
    if (this.attachment !== feed.attachment) this.seek = null;
    this.attachment = feed.attachment;
    // A growing playlist may not reach the frame yet.
    if (!feed.attachment || (feed.stream?.isRendering && seconds > element.duration)) return false;
    this.verify(feed, rate);
    const { seek } = this;
    if (seek?.frame === frame) return seek.isVerified === true && feed.lut !== "loading";
    // Interrupting every seek would show no frames during a drag.
    const isBusy = seek && !seek.isVerified && performance.now() - seek.startedAt < RETRY_MS;
    const wouldRender = isScrubbing && feed.stream?.isOnDemand && !isBuffered(element, seconds);
    if (isBusy || wouldRender) return false;
    const detour = leadIn(bufferedRanges(element), seconds);
    const target = detour === null ? frame : Math.floor(framesIn(detour, rate));
    if (target !== seek?.frame) this.seekTo(target, rate);
    return false;
  }

  /** Makes the next `cue` restart a decoder that may have been released. */
  wake(): void {
    if (this.seek?.isVerified && performance.now() - (this.seek.finishedAt ?? 0) > IDLE_MS) this.seek = null;
  }

  /** Starts at the cued frame. A still has nothing to start. */
  play(speed: number): void {
    const { element } = this;
    if (element.playbackRate !== speed) element.playbackRate = speed;
    if (this.started || this.feed?.still) return;
    this.started = { at: performance.now(), position: element.currentTime };
    this.readings = [this.started];
    this.latency = null;
    this.seek = null;
    // An element that has ended would start again from its first frame. The engine notices a refusal as a pause.
    if (!element.ended) element.play().catch(() => undefined);
  }

  pause(): void {
    if (this.started || !this.element.paused) this.element.pause();
    this.started = null;
  }

  /** Holds the playing frame if it is between the in point and `last`. Returns the seconds until the out point. */
  advance({ in_frame, out_frame, frame_rate }: StringoutSource, last: number): number {
    const { element, started } = this;
    const captured = capture(element, frame_rate);
    const latest = captured?.isExact ? captured.frame : Math.floor(framesIn(this.latestTime(), frame_rate));
    const isInside = captured && captured.frame >= in_frame && latest <= last;
    if (isInside && (!captured.isExact || captured.frame !== this.held?.frame)) this.hold(captured);
    else release(captured);
    const played = (element.currentTime - (started?.position ?? 0)) / element.playbackRate;
    if (started && played > 0.1) this.latency ??= (performance.now() - started.at) / 1000 - played;
    const left = element.ended ? 0 : secondsOf(out_frame, frame_rate) - element.currentTime;
    this.feed?.limitBuffer(Math.min(BUFFER_PLAYING_S, Math.max(0, left) + 1));
    return left / element.playbackRate;
  }

  /**
   * The latest media time that the element can be showing. Under load, the media clock stalls while the frames follow
   * the wall clock, and a browser that is asked less often selects frames further ahead.
   */
  private latestTime(): number {
    const { currentTime, playbackRate } = this.element;
    const now = performance.now();
    const interval = (now - (this.readings.at(-1)?.at ?? now)) / 1000;
    this.readings = [
      ...this.readings.filter(({ at }) => now - at < READING_MS),
      { at: now, position: currentTime },
    ];
    const times = this.readings.map(({ at, position }) => position + ((now - at) / 1000) * playbackRate);
    return Math.max(...times) + (MARGIN_S + interval) * playbackRate;
  }

  private seekTo(frame: number, rate: FrameRate): void {
    const { element } = this;
    this.seek = { frame, startedAt: performance.now() };
    this.presented = Number.NaN;
    element.requestVideoFrameCallback?.((_now, { mediaTime }) => {
      this.presented = mediaTime;
    });
    element.currentTime = timeOf(frame, rate);
    // Browsers don't report a seek before the first segment, so hls.js would keep waiting for the old position.
    if (element.readyState === element.HAVE_NOTHING) element.dispatchEvent(new Event("seeking"));
  }

  private verify(feed: Feed, rate: FrameRate): void {
    const { seek } = this;
    const captured = seek && !seek.isVerified && capture(this.element, rate);
    if (!captured) return;
    seek.finishedAt ??= performance.now();
    const waited = performance.now() - seek.finishedAt;
    const isPresented = Math.round(framesIn(this.presented, rate)) === seek.frame;
    if (captured.frame === seek.frame && (captured.isExact || isPresented || waited > SETTLE_MS)) {
      seek.isVerified = true;
      this.retries = 0;
      this.hold(captured);
      return;
    }
    release(captured);
    if (waited < RETRY_MS) return;
    if (this.retries++ < RETRIES_MAX) this.seek = null;
    else feed.problem = PROBLEMS.decode;
  }

  private hold(captured: Capture | null): void {
    release(this.held);
    this.held = captured;
  }
}

/** Late enough in the frame to be safe from rounding, and early enough to keep most of its audio. */
const timeOf = (frame: number, rate: FrameRate): number => secondsOf(frame + 0.25, rate);
