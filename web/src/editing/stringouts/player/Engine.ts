// Plays a string-out from the streams of its sources.
//
// One deck plays the current item while the others wait on the first frames of the next items. No deck is visible: the
// screen gets only frames that are verified to be inside the item. If a deck is late, the previous frame stays.

import type { QueryClient } from "@tanstack/react-query";
import type { StringoutItem } from "../../../api/types";
import { SCRUB_PAUSE_MS } from "../../../playback/player/seekPlan";
import { carriedFrame, clamp, endOf, indexAt, offsetOf, sourceFrame, type Timeline } from "../timeline";
import { framesIn, secondsOf } from "./capture";
import { Deck } from "./Deck";
import { Screen } from "./Screen";

/** The items that get a deck, relative to the current one. */
const WHILE_PLAYING = [0, 1, 2, 3, 4];
const WHILE_PAUSED = [0, 1, -1, 2, 3];
/** Half a display refresh: a cut happens at the nearest one. */
const CUT_S = 0.008;
/** The next deck is started early by its expected latency, up to this. */
const LEAD_MAX_S = 0.08;
const WAKE_S = 2;
/** Hidden tabs get no animation frames. */
const TIMER_MS = 30;

export interface PlayerState {
  frame: number;
  /** 0 when paused, and negative in reverse. */
  speed: number;
  /** `rendering` waits for an on-demand segment. A source that is `unplayable` is treated as a gap. */
  status: "ready" | "waiting" | "rendering" | "gap" | "unplayable";
  problem: string | null;
  lut: "none" | "available" | "failed";
  isLutOn: boolean;
  /** In percent. */
  volume: number;
  muted: boolean;
}

export class Engine {
  /** Changes in place, so subscribers select values from it. */
  readonly state: PlayerState;
  private readonly screen = new Screen();
  private readonly decks: Deck[];
  private readonly listeners = new Set<() => void>();
  /** A source frame of the current item that is shown instead, while its edge is dragged. */
  private previewed: number | null = null;
  /** The fraction of a frame that is left over when the wall clock moves the playhead. */
  private fraction = 0;
  private latency = 0.02;
  private tickedAt = 0;
  private soughtAt = -Infinity;
  private loadedAt = -Infinity;
  private scrubsUntil = 0;
  private isMounted = false;
  private isUnlocked = false;
  private cancelTick: (() => void) | null = null;

  constructor(
    client: QueryClient,
    private timeline: Timeline,
    frame: number,
  ) {
    this.decks = WHILE_PLAYING.map(() => new Deck(client, () => this.schedule()));
    this.state = {
      frame: this.inside(frame),
      speed: 0,
      status: "waiting",
      problem: null,
      lut: "none",
      isLutOn: true,
      volume: 100,
      muted: false,
    };
  }

  readonly subscribe = (listener: () => void): (() => void) => {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  };

  /** Plays inside `host` until the returned function is called. */
  mount(host: HTMLElement): () => void {
    host.replaceChildren(...this.decks.map(({ element }) => element), this.screen.canvas);
    this.isMounted = true;
    this.schedule();
    return () => {
      this.isMounted = false;
      this.state.speed = 0;
      this.cancelTick?.();
      for (const deck of this.decks) deck.eject();
      this.screen.clear();
      this.screen.close();
    };
  }

  /** The item under the playhead. */
  get item(): StringoutItem | undefined {
    return this.neighbour(0);
  }

  /** The source frame under the playhead; 0 in a gap. */
  get sourceFrame(): number {
    const { item, timeline, state } = this;
    if (!item?.source) return 0;
    return this.previewed ?? sourceFrame(item.source, timeline.frame_rate, state.frame - item.start_frame);
  }

  setTimeline(timeline: Timeline): void {
    const before = this.item?.source?.in_frame;
    const frame = carriedFrame(this.timeline, timeline, this.state.frame);
    this.timeline = timeline;
    this.update({ frame });
    if (this.item?.source?.in_frame !== before) this.pauseDecks();
  }

  seek(frame: number): void {
    this.preview(null);
    this.fraction = 0;
    this.update({ frame: this.inside(frame) });
  }

  /** Pauses at a frame. */
  show(frame: number): void {
    this.play(0);
    this.seek(frame);
  }

  /** Shows any frame of the current item's source, until it is called with `null`. */
  preview(frame: number | null): void {
    const now = performance.now();
    if (now - this.soughtAt < SCRUB_PAUSE_MS) this.scrubsUntil = now + SCRUB_PAUSE_MS;
    this.soughtAt = now;
    this.previewed = frame;
    this.pauseDecks();
    this.update({ status: this.state.status === "ready" ? "waiting" : this.state.status });
  }

  /** A `speed` of 0 pauses. */
  play(speed: number): void {
    if (speed <= 0) this.pauseDecks();
    else this.unlock();
    this.tickedAt = performance.now();
    this.update({ speed });
  }

  configure(settings: Partial<Pick<PlayerState, "volume" | "muted" | "isLutOn">>): void {
    this.update(settings);
    for (const { element } of this.decks) {
      element.volume = this.state.volume / 100;
      element.muted = this.state.muted;
    }
  }

  retry(): void {
    for (const deck of this.decks) if (deck.feed?.problem) deck.eject();
    this.schedule();
  }

  private tick(): void {
    const now = performance.now();
    const elapsed = (now - this.tickedAt) / 1000;
    this.tickedAt = now;
    const left = this.advance(elapsed);
    const isScrubbing = now < this.scrubsUntil;
    this.present(isScrubbing);
    const { status, speed, problem } = this.state;
    const isWaiting = status === "waiting" || status === "rendering";
    const next = this.neighbour(1);
    if (isWaiting && next) this.deckOf(next)?.pause();
    // The current item gets the network first.
    const isSettled = !isWaiting && !isScrubbing && this.cueNeighbours(left);
    if (!problem && (speed !== 0 || !isSettled)) this.schedule();
    for (const listener of this.listeners) listener();
  }

  /** Moves the playhead. Returns the seconds until the next cut, if they are known. */
  private advance(elapsed: number): number {
    const { item, state } = this;
    const rate = this.timeline.frame_rate;
    if (!item || state.speed === 0) return Infinity;
    const deck = this.deckOf(item);
    // Without a playing element, the wall clock moves the playhead.
    if (state.speed < 0 || !item.source || deck?.feed?.stream === null || deck?.feed?.still) {
      this.fraction += framesIn(elapsed * state.speed, rate);
      const frame = state.frame + Math.trunc(this.fraction);
      this.fraction %= 1;
      if (frame >= endOf(item)) return this.cut(item);
      state.frame = Math.max(0, frame);
      if (frame < 0) state.speed = 0;
      return state.speed > 0 ? secondsOf(endOf(item) - frame - this.fraction, rate) / state.speed : Infinity;
    }
    if (!deck?.isPlaying) return Infinity;
    const left = deck.advance(item.source, sourceFrame(item.source, rate, item.duration_frames - 1));
    if (deck.held)
      state.frame = Math.max(state.frame, item.start_frame + offsetOf(item.source, rate, deck.held.frame));
    if (left > CUT_S) {
      // A media key or the browser's autoplay policy has paused the element.
      if (deck.element.paused) this.play(0);
      return left;
    }
    if (deck.latency !== null) this.latency = (this.latency + clamp(deck.latency, 0, LEAD_MAX_S)) / 2;
    deck.pause();
    return this.cut(item);
  }

  private cut(from: StringoutItem): number {
    if (endOf(from) >= this.timeline.duration_frames) this.state.speed = 0;
    this.state.frame = this.inside(endOf(from));
    this.fraction = 0;
    return Infinity;
  }

  /** Shows the current item, and starts its deck when that is cued. */
  private present(isScrubbing: boolean): void {
    const { item, state, screen } = this;
    const canLoad = !isScrubbing || this.tickedAt - this.loadedAt > SCRUB_PAUSE_MS;
    const deck = item && (canLoad ? this.load(item) : this.deckOf(item));
    const feed = deck?.feed;
    const next = this.neighbour(1);
    for (const each of this.decks) if (each !== deck && each.item !== next?.id) each.pause();
    state.problem = feed?.problem ?? null;
    state.status = feed?.isRendering ? "rendering" : "waiting";
    if (!item?.source || feed?.stream === null) {
      state.status = item?.source ? "unplayable" : "gap";
      state.lut = "none";
      screen.clear();
      return;
    }
    // Without ticks, a deck would play beyond its item.
    if (state.problem) this.pauseDecks();
    if (!deck || !feed || state.problem) return;
    const isCued = deck.isPlaying || deck.cue(item.source, this.sourceFrame, isScrubbing);
    if (isCued && state.speed > 0) deck.play(state.speed);
    const { held, element } = deck;
    if (isCued && (!deck.isPlaying || element.readyState >= element.HAVE_FUTURE_DATA)) state.status = "ready";
    // During a drag, the deck lags behind the playhead.
    const isCurrent = isCued || state.speed < 0 || (isScrubbing && state.speed === 0);
    const shown = feed.still ? { image: feed.still, frame: 0 } : held;
    if (!shown || !isCurrent || feed.lut === "loading") return;
    if (
      this.previewed === null &&
      (shown.frame < item.source.in_frame || shown.frame >= item.source.out_frame)
    )
      return;
    // The stream of an audio file has only a placeholder image.
    if (item.source.is_audio) screen.clear();
    else screen.show(shown.image, state.isLutOn && feed.lut !== "failed" ? feed.lut : null);
    state.lut = feed.lut === "failed" || screen.hasLutFailed ? "failed" : feed.lut ? "available" : "none";
  }

  /** Cues the items around the playhead, and starts the next one just in time. Returns whether all are cued. */
  private cueNeighbours(left: number): boolean {
    const { speed } = this.state;
    const rate = this.timeline.frame_rate;
    let isSettled = true;
    let startsIn = left;
    for (const by of this.window().slice(1)) {
      const item = this.neighbour(by);
      if (!item) continue;
      const duration = secondsOf(item.duration_frames, rate) / Math.max(1, speed);
      const isSoon = startsIn < WAKE_S;
      startsIn += duration;
      // One new stream per tick, so that setting them up doesn't drop frames.
      if (item.source && !this.deckOf(item) && this.loadedAt === this.tickedAt) return false;
      const deck = this.load(item);
      if (!item.source || !deck || deck.feed?.problem || deck.feed?.stream === null) continue;
      if (deck.isPlaying && left < 2 * LEAD_MAX_S) continue;
      if (isSoon) deck.wake();
      const isCued = deck.cue(
        item.source,
        sourceFrame(item.source, rate, by < 0 ? item.duration_frames - 1 : 0),
      );
      if (isCued && by === 1 && left < Math.min(this.latency, duration / 2)) deck.play(speed);
      isSettled &&= isCued;
    }
    return isSettled;
  }

  private deckOf({ id, source }: StringoutItem): Deck | undefined {
    return this.decks.find(({ item, feed }) => item === id && feed?.plays(source));
  }

  /** Returns an item's deck. A newly assigned one preferably has the same video already. */
  private load(item: StringoutItem): Deck | undefined {
    const assigned = this.deckOf(item);
    if (assigned || !item.source) return assigned;
    const { source } = item;
    const needed = this.window()
      .flatMap((by) => this.neighbour(by) ?? [])
      .map((each) => this.deckOf(each));
    const free = this.decks.filter((deck) => !needed.includes(deck));
    const deck = free.find(({ feed }) => feed?.plays(source)) ?? free.find(({ feed }) => !feed) ?? free[0];
    deck?.assign(item.id, source);
    this.loadedAt = this.tickedAt;
    return deck;
  }

  private window(): number[] {
    return this.state.speed > 0 ? WHILE_PLAYING : WHILE_PAUSED;
  }

  private neighbour(by: number): StringoutItem | undefined {
    const { items } = this.timeline;
    return items[indexAt(items, this.state.frame) + by];
  }

  private inside(frame: number): number {
    return clamp(frame, 0, this.timeline.duration_frames - 1);
  }

  private pauseDecks(): void {
    for (const deck of this.decks) deck.pause();
  }

  /** Safari lets an element play audio only after a user gesture has started it once. */
  private unlock(): void {
    if (this.isUnlocked) return;
    this.isUnlocked = true;
    for (const { element } of this.decks) {
      element.play().catch(() => undefined);
      element.pause();
    }
  }

  private update(change: Partial<PlayerState>): void {
    Object.assign(this.state, change);
    for (const listener of this.listeners) listener();
    this.schedule();
  }

  private schedule(): void {
    if (this.cancelTick || !this.isMounted) return;
    const run = () => {
      this.cancelTick?.();
      this.tick();
    };
    const request = requestAnimationFrame(run);
    const timer = setTimeout(run, TIMER_MS);
    this.cancelTick = () => {
      cancelAnimationFrame(request);
      clearTimeout(timer);
      this.cancelTick = null;
    };
  }
}
