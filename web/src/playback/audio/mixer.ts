// Plays several sound tracks together, in step with a silent video.
//
// A video element plays one sound track, and several elements drift apart by milliseconds, which colours the sound of
// microphones that hear the same voice. Here, all tracks are decoded and scheduled on one clock, exact to the sample, and
// that clock follows the picture.

import { aacConfig, codedFrames, parsePlaylist, withHeaders, type Playlist } from "./segments";

/** Of all published sound. */
const SAMPLE_RATE = 48_000;
const CHANNELS = 2;
/** Samples of an AAC frame. */
const FRAME = 1024;
/** Frames that are decoded before a segment; a decoder may leave out two and a bit. */
const LEAD = 3;

const TICK_MS = 100;
/** Sound is scheduled so many seconds in advance. */
const AHEAD = 1.5;
/** Time that the first sound needs to reach the device. */
const START_AHEAD = 0.03;
/** Sound that is off by more is scheduled again: a third of a frame at 25 fps. */
const OFF_MAX = 0.013;
/** The video's clock is read in steps, so the median of several readings counts. */
const READINGS = 7;
/** Avoids clicks. */
const FADE = 0.004;
/** How often a playlist is loaded again that does not reach this far yet. */
const RELOAD_MS = 3000;
/** Delay after a segment has failed to load, for example because it can't be rendered yet. */
const RETRY_MS = 2000;
/** Decoded segments of each track. */
const SEGMENTS_MAX = 4;

interface Decoded {
  sound: AudioBuffer;
  /** The last coded frames: the next segment is decoded after them, since frames overlap. */
  last: readonly Uint8Array[];
}

/** A track with its decoded segments. */
class Track {
  private playlist: Playlist | null = null;
  private loadedAt = -Infinity;
  private failedAt = -Infinity;
  private header: Promise<Uint8Array> | null = null;
  private readonly decoded = new Map<number, Promise<Decoded>>();
  private readonly ready = new Map<number, Decoded>();
  /** In seconds of the video; `null` until something is scheduled. */
  scheduledTo: number | null = null;

  constructor(
    private readonly url: string,
    private readonly load: (url: string) => Promise<Response>,
    private readonly context: AudioContext,
    /** Where the track begins on the timeline of the video. */
    private readonly begin: number,
  ) {}

  /** The sound at a time of the video, and when it begins; `null` until it is loaded. */
  at(videoTime: number): { sound: AudioBuffer; start: number } | null {
    const time = videoTime - this.begin;
    const segments = this.playlist?.segments ?? [];
    const index = segments.findIndex(({ end }) => time < exact(end) - 0.5 / SAMPLE_RATE);
    const segment = segments[index];
    if (!this.playlist || !segment) {
      void this.loadPlaylist();
      return null;
    }
    this.prepare(this.playlist, index);
    if (segment.end - time < AHEAD) this.prepare(this.playlist, index + 1);
    const found = this.ready.get(index);
    return found ? { sound: found.sound, start: exact(segment.start) + this.begin } : null;
  }

  /** Also again, for a video that is still being rendered. */
  private async loadPlaylist() {
    if (performance.now() - this.loadedAt < RELOAD_MS) return;
    this.loadedAt = performance.now();
    const response = await this.load(this.url).catch(() => null);
    if (response) this.playlist = parsePlaylist(await response.text(), this.url);
  }

  private prepare(playlist: Playlist, index: number) {
    if (this.decoded.has(index) || !playlist.segments[index]) return;
    if (performance.now() - this.failedAt < RETRY_MS) return;
    const decoding = this.decode(playlist, index);
    this.decoded.set(index, decoding);
    decoding.then(
      (decoded) => this.ready.set(index, decoded),
      () => {
        this.decoded.delete(index);
        // It may be the header that has failed.
        this.header = null;
        this.failedAt = performance.now();
      },
    );
    for (const old of this.decoded.keys()) {
      if (this.decoded.size <= SEGMENTS_MAX) break;
      this.decoded.delete(old);
      this.ready.delete(old);
    }
  }

  private async decode({ header, segments }: Playlist, index: number): Promise<Decoded> {
    const bytes = async (url: string) => new Uint8Array(await (await this.load(url)).arrayBuffer());
    this.header ??= bytes(header);
    const [start, segment, before] = await Promise.all([
      this.header,
      bytes(segments[index]?.url ?? ""),
      this.decoded.get(index - 1),
    ]);
    const frames = codedFrames(segment);
    const lead = before?.last ?? [];
    const file = withHeaders(aacConfig(start), [...lead, ...frames]);
    const decoded = await this.context.decodeAudioData(file.buffer);
    const sound = this.context.createBuffer(CHANNELS, Math.max(1, frames.length) * FRAME, SAMPLE_RATE);
    // Some browsers leave out what the encoder put before the sound, so the ends are aligned.
    const skipped = decoded.length - sound.length;
    for (let channel = 0; channel < CHANNELS; channel += 1) {
      const samples = decoded.getChannelData(Math.min(channel, decoded.numberOfChannels - 1));
      sound.copyToChannel(samples.subarray(Math.max(0, skipped)), channel, Math.max(0, -skipped));
    }
    return { sound, last: frames.slice(-LEAD) };
  }
}

/** Playlists round times, but every segment is made of whole frames. */
const exact = (time: number) => (Math.round((time * SAMPLE_RATE) / FRAME) * FRAME) / SAMPLE_RATE;

/** On a sample, so that sound which follows on other sound joins without a click. */
const onSample = (time: number) => Math.ceil(time * SAMPLE_RATE) / SAMPLE_RATE;

/** When which sound is heard. */
interface Anchor {
  /** Seconds on the clock of the sound. */
  context: number;
  /** Seconds of the video. */
  video: number;
  rate: number;
}

export class Mixer {
  private readonly context = new AudioContext({ sampleRate: SAMPLE_RATE });
  private readonly volume = this.context.createGain();
  /** Of what is scheduled now; another one follows when it is scheduled again. */
  private output = this.context.createGain();
  private tracks = new Map<string, Track>();
  private anchor: Anchor | null = null;
  private readings: number[] = [];
  /** Effects can still call a mixer that an earlier effect of the same render has closed. */
  private isClosed = false;
  private readonly timer = setInterval(() => this.tick(), TICK_MS);
  private readonly onChange = () => {
    this.silence();
    this.tick();
  };
  private static readonly EVENTS = [
    "playing",
    "pause",
    "seeking",
    "seeked",
    "ratechange",
    "waiting",
    "ended",
  ];

  /** `load` fetches a URL of the stream. `begin`: where the tracks begin on the timeline of the video. */
  constructor(
    private readonly video: HTMLVideoElement,
    private readonly load: (url: string) => Promise<Response>,
    private readonly begin = 0,
  ) {
    this.volume.connect(this.context.destination);
    for (const event of Mixer.EVENTS) video.addEventListener(event, this.onChange);
  }

  /** `urls`: the playlists of the tracks that are heard. */
  setTracks(urls: readonly string[]) {
    if (this.isClosed) return;
    const known = this.tracks;
    this.tracks = new Map(
      urls.map((url) => [url, known.get(url) ?? new Track(url, this.load, this.context, this.begin)]),
    );
    this.onChange();
  }

  /** Plays one channel on both speakers, or stereo again if `channel` is `undefined`. */
  setChannel(channel: number | undefined) {
    if (this.isClosed) return;
    const { context, volume } = this;
    volume.disconnect();
    const source = channel === undefined ? volume : volume.connect(context.createChannelSplitter(CHANNELS));
    source.connect(context.destination, channel ?? 0);
  }

  /** From 0 to 1. */
  setVolume(volume: number) {
    this.volume.gain.setTargetAtTime(volume, this.context.currentTime, FADE);
  }

  close() {
    this.isClosed = true;
    clearInterval(this.timer);
    for (const event of Mixer.EVENTS) this.video.removeEventListener(event, this.onChange);
    void this.context.close();
  }

  /** The time on the clock of the sound that is heard now, which is later than it was scheduled. */
  private heard(): number {
    const { contextTime = 0, performanceTime = 0 } = this.context.getOutputTimestamp();
    if (performanceTime > 0) return contextTime + (performance.now() - performanceTime) / 1000;
    return this.context.currentTime - (this.context.outputLatency || this.context.baseLatency);
  }

  private silence() {
    this.anchor = null;
    this.readings = [];
    for (const track of this.tracks.values()) track.scheduledTo = null;
    const old = this.output;
    const end = this.context.currentTime + FADE;
    old.gain.setValueAtTime(1, this.context.currentTime);
    old.gain.linearRampToValueAtTime(0, end);
    setTimeout(() => old.disconnect(), 100);
    this.output = this.context.createGain();
    this.output.connect(this.volume);
  }

  private tick() {
    const { video, context } = this;
    const isPlaying = !video.paused && !video.seeking && !video.ended;
    if (!isPlaying || video.readyState < HTMLMediaElement.HAVE_FUTURE_DATA) return;
    // Closing the context rejects a pending `resume`.
    if (context.state !== "running") return void context.resume().catch(() => undefined);
    const heard = this.heard();
    const time = video.currentTime;
    const rate = video.playbackRate;
    if (this.anchor && this.isOff(time - (this.anchor.video + (heard - this.anchor.context) * rate)))
      this.silence();
    this.anchor ??= { context: onSample(heard), video: onSample(time), rate };
    const soonest = time + (context.currentTime - heard + START_AHEAD) * rate;
    for (const track of this.tracks.values()) this.schedule(track, soonest, time + AHEAD * rate);
  }

  /** Whether the sound has to be scheduled again. */
  private isOff(seconds: number): boolean {
    this.readings.push(seconds);
    if (this.readings.length < READINGS) return false;
    const middle = this.readings.toSorted((a, b) => a - b)[READINGS >> 1] ?? 0;
    this.readings.shift();
    return Math.abs(middle) > OFF_MAX;
  }

  private schedule(track: Track, soonest: number, until: number) {
    const { anchor, context } = this;
    if (!anchor) return;
    let from = Math.max(track.scheduledTo ?? this.begin, onSample(soonest));
    while (from < until) {
      const found = track.at(from);
      if (!found) return;
      const offset = Math.max(0, from - found.start);
      const left = found.sound.duration - offset;
      if (left <= 0) return;
      const source = context.createBufferSource();
      source.buffer = found.sound;
      source.playbackRate.value = anchor.rate;
      source.connect(this.output);
      source.start(anchor.context + (from - anchor.video) / anchor.rate, offset);
      from += left;
      track.scheduledTo = from;
    }
  }
}
