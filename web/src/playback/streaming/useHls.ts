// Attaches HLS to a video element: with hls.js if the browser has Media Source Extensions, otherwise natively.

import { useCallback, useEffect, useLayoutEffect, useRef, useState, type RefObject } from "react";
import type Hls from "hls.js";
import type { Level as HlsLevel } from "hls.js";
import { at } from "../../api/endpoint";
import type { Rendition } from "../../api/types";
import { firstInteraction } from "../../lib/input/firstInteraction";
import { PLAYER, PROBLEMS } from "../strings";
import { play } from "../player/useShuttle";
import { requestGrant, GrantRenewal } from "./grant";
import type { OnDemand } from "./onDemand";
import { needsReload, type StreamSource } from "./source";
import type { Numbering } from "../sequence/numbers";

export interface Level {
  index: number;
  /** Such as `720p`. */
  name: string;
  height: number;
}

export interface AudioTrack {
  index: number;
  name: string;
  /** Of its playlist. */
  url: string;
  /** The folder of its files, which names its waveform. */
  folder: string;
  /** Sound of the camera, beside that of a recorder. */
  isCamera: boolean;
}

export interface Stream {
  levels: readonly Level[];
  /** The visible level. */
  active: number | null;
  /** The level that the user chose; `null` for automatic. */
  chosen: number | null;
  choose: (level: number | null) => void;
  audioTracks: readonly AudioTrack[];
  chooseAudioTrack: (index: number) => void;
  /** Whether playback has been waiting a while for a segment that is being rendered. */
  isRenderingSegment: boolean;
  /** An error message if the video does not play. */
  problem: string | null;
  retry: () => void;
}

/** The state of a stream that was replaced. */
interface Left {
  position: number;
  isPlaying: boolean;
  numbering: Numbering | null;
  level: number;
  isLevelChosen: boolean;
}

export function useHls(
  video: RefObject<HTMLVideoElement | null>,
  /** Nothing is loaded while this is `null`. */
  source: StreamSource | null,
  /** Loads the video at once instead of at the first interaction. */
  isWanted: boolean,
): Stream {
  const [levels, setLevels] = useState<readonly Level[]>([]);
  const [active, setActive] = useState<number | null>(null);
  const [chosen, setChosen] = useState<number | null>(null);
  const [audioTracks, setAudioTracks] = useState<readonly AudioTrack[]>([]);
  const [problem, setProblem] = useState<string | null>(null);
  const [isRenderingSegment, setRenderingSegment] = useState(false);
  const [segmentFailure, setSegmentFailure] = useState<string | null>(null);
  const [attempt, setAttempt] = useState(0);
  const engine = useRef<Hls | null>(null);
  const onDemand = useRef<OnDemand | null>(null);
  /** Where the last stream was left: without one, the element starts over and pauses. */
  const left = useRef<Left | null>(null);
  const latest = useRef(source);
  useLayoutEffect(() => {
    latest.current = source;
  });
  const loaded = useRef(source);
  /** Differs from `loaded` after a retry, which uses the latest URL. */
  const attached = useRef(source);
  if (needsReload(attached.current, source)) {
    loaded.current = source;
    attached.current = source;
  }
  const loadedSource = loaded.current;

  // biome-ignore lint/correctness/useExhaustiveDependencies: another attempt or source starts over.
  useEffect(() => {
    const element = video.current;
    if (!element || !latest.current) return;
    attached.current = latest.current;
    const { url, privateId, isPortable, numbering } = latest.current;
    const stopped = new AbortController();
    let hls: Hls | null = null;
    let isPlayPending = false;
    let update: typeof import("../sequence/update") | null = null;
    let renewal: GrantRenewal | null = null;
    // hls.js is the largest script of the page, so it is loaded only after the first interaction.
    const wish = isWanted ? Promise.resolve() : firstInteraction();
    // An earlier grant could expire while the page waits.
    const grantRequest = privateId === null ? null : wish.then(() => requestGrant(privateId));
    const scripts = wish.then(() =>
      Promise.all([import("./createHls"), import("./onDemand"), numbering && import("../sequence/update")]),
    );
    void Promise.all([scripts, grantRequest]).then(
      ([[{ Hls: Engine, createHls, followUrl }, { OnDemand }, loadedUpdate], grant]) => {
        if (stopped.signal.aborted) return;
        update = loadedUpdate;
        if (privateId !== null && grant) renewal = new GrantRenewal(privateId, grant);
        const signed = (plain: string) => renewal?.url(plain) ?? plain;
        // Keeps the position when the URL changes, and applies a seek from before the first one. Otherwise, an open
        // playlist would start at its live edge.
        const old = left.current;
        const carried =
          old && (update?.carriedPosition(old.position, old.numbering, numbering) ?? old.position);
        const position = element.currentTime || (carried ?? 0);
        const resumes = !element.paused || left.current?.isPlaying;
        if (!Engine.isSupported()) {
          if (!element.canPlayType("application/vnd.apple.mpegurl")) return setProblem(PROBLEMS.noHls);
          element.src = at(signed(url));
          if (renewal) renewal.onRenew = followUrl(element, () => at(signed(url)), stopped.signal);
          if (position > 0) element.currentTime = position;
          if (resumes) void play(element);
          return;
        }
        hls = createHls(
          element,
          { url, isPortable, signed, onProblem: setProblem },
          { startPosition: Math.max(position, 0), backBufferLength: 60 },
        );
        engine.current = hls;
        onDemand.current = new OnDemand(hls, element, {
          onRendering: setRenderingSegment,
          onFailure: setSegmentFailure,
        });
        hls.on(Engine.Events.MANIFEST_PARSED, (_event, data) => {
          setProblem(null);
          // A sequence can be updated every few seconds, and must not start at the lowest quality each time.
          if (hls && old?.numbering && data.levels[old.level]) {
            hls.startLevel = old.level;
            if (old.isLevelChosen) choose(old.level);
          }
          setLevels(
            data.levels.map((level, index) => ({
              index,
              height: level.height,
              name: nameOf(level, latest.current?.renditions ?? []),
            })),
          );
        });
        hls.on(Engine.Events.AUDIO_TRACKS_UPDATED, (_event, data) => {
          const isSynced = data.audioTracks.some((track) => isOfRecorder(track.url));
          setAudioTracks(
            data.audioTracks.map(({ name, lang, url }, index) => {
              const folder = url.split("/").at(-2) ?? "";
              const isCamera = isSynced && !isOfRecorder(url);
              return {
                index,
                name: name || lang || PLAYER.track(index + 1),
                url,
                // As the list of waveforms names it.
                folder: isCamera ? `camera/${folder}` : folder,
                isCamera,
              };
            }),
          );
        });
        hls.on(Engine.Events.LEVEL_SWITCHED, (_event, data) => {
          setActive(data.level);
          // While paused, the old level would stay visible: a seek to the same position renders the new one.
          if (element.paused && element.currentTime > 0 && !element.seeking) element.currentTime += 0;
        });
        // Play may have been pressed before the stream was ready.
        isPlayPending = resumes === true;
        hls.once(Engine.Events.MANIFEST_PARSED, () => {
          if (isPlayPending) void play(element);
          isPlayPending = false;
        });
        hls.loadSource(signed(url));
        hls.attachMedia(element);
        // The first segment can take seconds. Until then, the element would report position 0.
        if (position > 0) element.currentTime = position;
      },
      () => setProblem(PROBLEMS.player),
    );

    return () => {
      stopped.abort();
      renewal?.stop();
      if (element.readyState > HTMLMediaElement.HAVE_NOTHING)
        left.current = {
          position: element.currentTime,
          isPlaying: !element.paused && !element.ended,
          numbering,
          level: hls?.loadLevel ?? -1,
          isLevelChosen: hls?.autoLevelEnabled === false,
        };
      // The stream hasn't begun, but the user may already have pressed play or chosen a position.
      else if (hls)
        left.current = {
          position: element.currentTime || hls.config.startPosition,
          isPlaying: isPlayPending || !element.paused,
          numbering,
          level: left.current?.level ?? -1,
          isLevelChosen: left.current?.isLevelChosen ?? false,
        };
      if (loaded.current !== loadedSource) update?.holdImage(element);
      hls?.destroy();
      engine.current = null;
      onDemand.current = null;
      setLevels([]);
      setActive(null);
      setChosen(null);
      setAudioTracks([]);
    };
  }, [video, loadedSource, attempt, isWanted]);

  const choose = useCallback((level: number | null) => {
    setChosen(level);
    onDemand.current?.cancelFallback();
    if (!engine.current) return;
    // A chosen level is shown at once, also while paused. Back to automatic, the next segment is soon enough.
    if (level === null) engine.current.nextLevel = -1;
    else engine.current.currentLevel = level;
  }, []);

  const chooseAudioTrack = useCallback((index: number) => {
    if (engine.current && engine.current.audioTrack !== index) engine.current.audioTrack = index;
  }, []);

  const retry = useCallback(() => {
    setProblem(null);
    setAttempt((count) => count + 1);
  }, []);

  return {
    levels,
    active,
    chosen,
    choose,
    audioTracks,
    chooseAudioTrack,
    isRenderingSegment,
    problem: problem ?? segmentFailure,
    retry,
  };
}

/** Sound that was recorded apart is in a folder of its own. */
export const isOfRecorder = (url: string) => url.includes("/sound/");

/** The name of the rendition. The height alone would be wrong for wide formats: 1920×804 is also `1080p`. */
function nameOf({ width, height, bitrate, videoCodec }: HlsLevel, renditions: readonly Rendition[]): string {
  // The first one of a size is that in H.264.
  const rendition = renditions.find(
    ({ resolution }) => resolution.width === width && resolution.height === height,
  );
  const name = rendition?.name ?? (height ? `${height}p` : `${Math.round(bitrate / 1000)} kbit/s`);
  return videoCodec?.startsWith("av01") ? `${name} AV1` : name;
}
