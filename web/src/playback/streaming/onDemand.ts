// Adapts an hls.js player to on-demand rendering. The team UI and the guest page share it.

import { Events, type default as Hls, type Level } from "hls.js";
import { createSegmentLoader, type PendingSegment } from "./segmentLoader";

/** Forward buffer in seconds. Each buffered segment is a render, and nodes prefetch beyond it. */
const BUFFER_PAUSED_S = 2;
const BUFFER_PLAYING_S = 20;
/** Shorter waits are not reported. */
const WAIT_MS = 500;
const POLL_MS = 100;
/** A node tries a failed render again after a minute. */
const FALLBACK_MS = 60_000;

export interface OnDemandListener {
  /** Called when playback starts or stops waiting for a segment that is being rendered. */
  onRendering: (isRendering: boolean) => void;
  /** The node's reason while playback waits for a segment that can't be rendered; otherwise `null`. */
  onFailure: (reason: string | null) => void;
  /** Called when a media playlist is loaded, with whether its segments are rendered on demand. */
  onPlaylist?: (isOnDemand: boolean) => void;
}

/** Must be created before `hls` loads its source. It stops when `hls` is destroyed. */
export class OnDemand {
  private readonly pending = new Set<PendingSegment>();
  private isOnDemand = false;
  private waitedMs = 0;
  private poll: ReturnType<typeof setInterval> | undefined;
  private fallback: ReturnType<typeof setTimeout> | undefined;

  constructor(
    private readonly hls: Hls,
    private readonly element: HTMLVideoElement,
    private readonly listener: OnDemandListener,
  ) {
    hls.config.fLoader = createSegmentLoader(this.pending, () => this.onPendingChange());
    preventStallAfterUnderrun(hls, element);
    const usualBuffer = hls.config.maxMaxBufferLength;
    const limitBuffer = () => {
      if (!this.isOnDemand) return;
      hls.config.maxMaxBufferLength = element.paused ? BUFFER_PAUSED_S : BUFFER_PLAYING_S;
    };
    const stopped = new AbortController();
    const { signal } = stopped;
    for (const name of ["play", "pause"]) element.addEventListener(name, limitBuffer, { signal });
    // hls.js applies `startPosition` when the playlist arrives, which would undo an earlier seek.
    const onSeeking = () => {
      if (element.readyState === element.HAVE_NOTHING) hls.config.startPosition = element.currentTime;
    };
    element.addEventListener("seeking", onSeeking, { signal });
    hls.on(Events.LEVEL_LOADED, (_event, { details }) => {
      const isOnDemand = details.url.includes("/full.m3u8");
      if (this.isOnDemand && !isOnDemand) hls.config.maxMaxBufferLength = usualBuffer;
      this.isOnDemand = isOnDemand;
      limitBuffer();
      listener.onPlaylist?.(isOnDemand);
    });
    hls.on(Events.DESTROYING, () => {
      stopped.abort();
      this.cancelFallback();
      this.pending.clear();
      this.onPendingChange();
    });
  }

  /** Keeps the selected level, instead of returning to the one from before a failure. */
  cancelFallback() {
    clearTimeout(this.fallback);
  }

  private onPendingChange() {
    if (this.pending.size > 0) {
      this.poll ??= setInterval(() => this.report(), POLL_MS);
    } else if (this.poll !== undefined) {
      clearInterval(this.poll);
      this.poll = undefined;
      this.report();
    }
  }

  private report() {
    const { element, listener } = this;
    const needed = element.paused ? element.HAVE_CURRENT_DATA : element.HAVE_FUTURE_DATA;
    // A segment that is only being buffered ahead is not worth a message.
    const isWaiting = this.pending.size > 0 && (element.seeking || element.readyState < needed);
    this.waitedMs = isWaiting ? this.waitedMs + POLL_MS : 0;
    const failed = isWaiting ? [...this.pending].find(({ failure }) => failure !== null) : undefined;
    if (failed && this.fallBack(failed)) return;
    listener.onFailure(failed?.failure ?? null);
    listener.onRendering(this.waitedMs >= WAIT_MS && !failed);
  }

  /** Switches to the rendition that is rendered in advance, for a while. Returns false if that can't help. */
  private fallBack({ fragment }: PendingSegment): boolean {
    const { hls } = this;
    const level = fallbackLevel(hls.levels);
    if (fragment.type !== "main" || fragment.level === level) return false;
    const { manualLevel } = hls;
    this.cancelFallback();
    this.fallback = setTimeout(() => {
      hls.loadLevel = manualLevel;
    }, FALLBACK_MS);
    hls.currentLevel = level;
    return true;
  }
}

/**
 * While a video segment is late, Chromium plays on with the audio, and often stops just before a segment boundary. The
 * lookup tolerance of hls.js would then skip the segment at the playhead, and playback would never resume.
 */
function preventStallAfterUnderrun({ config }: Hls, element: HTMLVideoElement) {
  const usual = config.maxFragLookUpTolerance;
  // A getter, because no event fires when the playhead leaves the buffer.
  Object.defineProperty(config, "maxFragLookUpTolerance", {
    get: () => (hasUnderrun(element) ? 0 : usual),
  });
}

function hasUnderrun({ buffered, currentTime, seeking }: HTMLVideoElement): boolean {
  if (seeking) return false;
  for (let index = 0; index < buffered.length; index++)
    if (buffered.start(index) <= currentTime && currentTime <= buffered.end(index)) return false;
  return buffered.length > 0;
}

/** The smallest H.264 level, which even a lazy video has. hls.js sorts levels in ascending order. */
function fallbackLevel(levels: readonly Level[]): number {
  const index = levels.findIndex(({ videoCodec }) => videoCodec?.startsWith("avc"));
  return Math.max(0, index);
}
