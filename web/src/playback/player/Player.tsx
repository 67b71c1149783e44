// The player: the picture, one timeline and one row of controls.

import { lazy, Suspense, useCallback, useId, useImperativeHandle, useRef, useState, type Ref } from "react";
import { at, useEndpoint } from "../../api/endpoint";
import { fetchLut } from "../../editing/luts/api";
import type { Thumbnail } from "../../api/types";
import { LookLayer } from "../../editing/luts/LutLayer";
import { useCommands } from "../../app/command-palette/commands";
import { COMMAND_NAMES, PLAYER } from "../strings";
import { Icon } from "../../ui/Icon";
import { Controls } from "./Controls";
import type { Action } from "../shortcuts/keys";
import type { Range } from "../timeline/marks";
import { NoteDrawings } from "../../review/drawings/CommentDrawings";
import { Timeline } from "../timeline/Timeline";
import type { View } from "../timeline/zoom";
import { usePlayback, type Source } from "./usePlayback";
import { AfterPoster } from "../../lib/posterPainted";
import type { SubtitleSource } from "../../transcript/api";
import { POSTER_SIZES } from "../../ui/imageSizes";

const KeySheet = lazy(() => import("../shortcuts/KeySheet"));
const OtherVersion = lazy(() => import("../../review/versions/Compare"));
const loadHeld = () => import("../sequence/HeldFrames");
const HeldMarks = lazy(() => loadHeld().then(({ Marks }) => ({ default: Marks })));
const HeldNotice = lazy(() => loadHeld().then(({ Notice }) => ({ default: Notice })));
const FrameInspector = lazy(() => import("../inspect/FrameInspector"));
const TrackList = lazy(() => import("../audio/TrackList"));
const AudioStage = lazy(() => import("../audio/AudioStage"));
const loadSubtitles = () => import("../../transcript/subtitles/Subtitles");
const SubtitleLayer = lazy(() => loadSubtitles().then(({ SubtitleLayer }) => ({ default: SubtitleLayer })));
const SubtitleMenu = lazy(() => loadSubtitles().then(({ SubtitleMenu }) => ({ default: SubtitleMenu })));

/** Methods for the lists beside the player. */
export interface PlayerHandle {
  /** Plays a range once, and stops at its last frame. */
  play: (range: Range) => void;
  /** Pauses at a frame. */
  show: (frame: number) => void;
  /** Goes to a frame without pausing. */
  seek?: (frame: number) => void;
  pause: () => void;
  /** Gives the keyboard back to the player, after a form or field is closed. */
  focus: () => void;
  /** The curve or LUT that is being applied. */
  lut?: () => string | null;
}

interface PlayerProps extends Source {
  ref: Ref<PlayerHandle>;
  width: number;
  height: number;
  thumbnails: readonly Thumbnail[];
  hasAudio: boolean;
  spritesUrl: string | null;
  peaksUrl: string | null;
  /** `null` if the video has no transcript. */
  transcriptsRevision: string | null;
}

/** Commands for the palette. */
const COMMANDS: readonly { name: keyof typeof COMMAND_NAMES; key: string; action: Action }[] = [
  { name: "in", key: "I", action: { kind: "mark", what: "in" } },
  { name: "out", key: "O", action: { kind: "mark", what: "out" } },
  { name: "save", key: "Enter", action: { kind: "save" } },
  { name: "comment", key: "M", action: { kind: "marker" } },
  { name: "loop", key: "P", action: { kind: "range", mode: "loop" } },
  { name: "clear", key: "Alt X", action: { kind: "unmark", what: "both" } },
  { name: "timecode", key: "T", action: { kind: "timecode" } },
  { name: "link", key: "C", action: { kind: "link" } },
  { name: "export", key: "E", action: { kind: "export" } },
  { name: "lut", key: "D", action: { kind: "look" } },
  { name: "tracks", key: "A", action: { kind: "tracks" } },
  { name: "fullscreen", key: "F", action: { kind: "fullscreen" } },
  { name: "shortcuts", key: "?", action: { kind: "help" } },
];

export function Player(props: PlayerProps) {
  const { title, frames, thumbnails, editor } = props;
  const root = useRef<HTMLDivElement>(null);
  const playback = usePlayback(props, root);
  const { state, stream, look, range, act, toggle, label, fullscreen, shuttleSpeed, first } = playback;
  const trackList = useId();
  const [shown, setShown] = useState<{ view: View; width: number }>({
    view: { from: 0, to: frames },
    width: 0,
  });
  const showView = useCallback((view: View, width: number) => setShown({ view, width }), []);
  const focus = () => root.current?.focus({ preventScroll: true });
  const reveal = () => root.current?.scrollIntoView({ block: "nearest" });
  useImperativeHandle(props.ref, () => ({
    play: (to) => {
      playback.play(to);
      reveal();
    },
    show: (frame) => {
      playback.show(frame);
      reveal();
    },
    seek: playback.seek,
    // The poster is a later frame. A seek replaces it with the frame that a comment would be on.
    pause: () => (state.started ? playback.pause() : playback.show(state.frame)),
    focus,
    lut: () => (look.isOn && !look.problem ? look.look : null),
  }));
  useCommands(
    COMMANDS.filter(
      ({ name }) => (name !== "save" || editor.can.edit) && (name !== "comment" || editor.can.comment),
    ).map(({ name, key, action }) => ({ name: COMMAND_NAMES[name], key, run: () => act(action) })),
  );
  const revision = props.transcriptsRevision;
  const subtitles: SubtitleSource | null = revision ? { of: "videos", id: props.id, revision } : null;
  const waveform = {
    ...shown,
    frame: state.frame,
    rate: props.rate,
    peaksUrl: props.peaksUrl,
    privateId: props.stream.privateId,
    onSeek: playback.seek,
  };
  const quality = stream.levels.find(({ index }) => index === stream.active)?.name;
  return (
    <div
      ref={root}
      className={`player surround ${fullscreen.on ? "player-full" : ""} ${playback.idle ? "player-idle" : ""}`}
      data-quality={quality}
      role="region"
      aria-label={PLAYER.label(title)}
      tabIndex={-1}
    >
      <div
        className="player-stage"
        style={{ "--ratio": `${props.width} / ${props.height}` } as React.CSSProperties}
      >
        {/* biome-ignore lint/a11y/useMediaCaption: `SubtitleLayer` draws the subtitles. */}
        <video
          ref={playback.video}
          playsInline
          preload="auto"
          aria-label={title}
          onClick={toggle}
          onDoubleClick={fullscreen.toggle}
        />
        {!state.started && thumbnails.length > 0 && <Poster thumbnails={thumbnails} />}
        {editor.isAudio && (
          <Suspense fallback={null}>
            <AudioStage {...waveform} />
          </Suspense>
        )}
        {look.look && (
          <LookLayer
            video={playback.video}
            look={look.isOn ? look.look : null}
            fetchLut={fetchLut}
            covered={!state.started && thumbnails.length > 0 && !editor.compared}
            onProblem={look.report}
          />
        )}
        {first !== undefined && !editor.compared && (
          <Suspense fallback={null}>
            <FrameInspector
              id={props.id}
              number={state.paused && shuttleSpeed === 0 ? first + state.frame : null}
              hasLut={look.look !== null && look.isOn}
              refocus={focus}
            />
          </Suspense>
        )}
        <NoteDrawings
          editor={editor}
          frame={state.frame}
          paused={state.paused}
          aspect={{ width: props.width, height: props.height }}
        />
        {editor.compared && (
          <Suspense fallback={null}>
            <OtherVersion
              of={props.id}
              id={editor.compared}
              main={{
                element: playback.video,
                frame: state.frame,
                paused: state.paused,
                rate: props.rate,
                frames,
              }}
              isPlain={look.look !== null && !look.isOn}
              onChoose={editor.compare}
            />
          </Suspense>
        )}
        {subtitles && state.started && (
          <Suspense fallback={null}>
            <SubtitleLayer {...subtitles} frame={state.frame} rate={props.rate} video={playback.video} />
          </Suspense>
        )}
        {first !== undefined && (
          <Suspense fallback={null}>
            <HeldNotice video={props.id} first={first} frame={state.frame} paused={state.paused} />
          </Suspense>
        )}
        {state.paused && !state.started && !stream.problem && (
          <button className="player-start" type="button" onClick={toggle} aria-label={PLAYER.play}>
            <Icon name="play" />
          </button>
        )}
        {state.waiting && !stream.problem && (
          <span className="player-waiting" role="status" aria-label={PLAYER.buffering} />
        )}
        {stream.isRenderingSegment && !stream.problem && (
          <span className="player-rendering" role="status">
            {PLAYER.rendering}
          </span>
        )}
        {shuttleSpeed !== 0 && (
          <span className="player-shuttle numeric" role="status">
            {shuttleSpeed < 0 ? "−" : ""}
            {Math.abs(shuttleSpeed)}×
          </span>
        )}
        {stream.problem && (
          <div className="player-problem" role="alert">
            <Icon name="alert" />
            <p>{stream.problem}</p>
            <button className="button" type="button" onClick={stream.retry}>
              <Icon name="retry" />
              {PLAYER.tryAgain}
            </button>
          </div>
        )}
      </div>
      <div className="player-controls">
        <div
          className="timeline-place"
          data-parts={(props.spritesUrl ? "pictures " : "") + (props.peaksUrl ? "sound" : "")}
        >
          <AfterPoster>
            <Timeline
              ref={playback.timeline}
              frame={state.frame}
              frames={frames}
              playable={state.playable}
              buffered={state.buffered}
              rate={props.rate}
              startTimecode={props.startTimecode}
              first={first}
              spritesUrl={fullscreen.on ? null : props.spritesUrl}
              peaksUrl={fullscreen.on ? null : props.peaksUrl}
              privateId={props.stream.privateId}
              clips={editor.clips}
              chosen={editor.chosen}
              markers={editor.markers}
              marks={playback.marks}
              range={range}
              playing={!state.paused}
              label={label}
              overlay={(view) =>
                first !== undefined && (
                  <Suspense fallback={null}>
                    <HeldMarks video={props.id} first={first} view={view} />
                  </Suspense>
                )
              }
              onSeek={playback.seek}
              onHold={playback.hold}
              onMarks={playback.setMarks}
              onComment={({ id, in_frame }) => {
                editor.showComment(id);
                playback.show(in_frame);
              }}
              onView={playback.tracksOpen || editor.isAudio ? showView : undefined}
            />
          </AfterPoster>
        </div>
        {playback.tracksOpen && (
          <Suspense fallback={null}>
            <TrackList id={trackList} tracks={playback.tracks} {...waveform} />
          </Suspense>
        )}
        <div className="player-rows">
          <AfterPoster>
            <Controls
              playback={playback}
              frames={frames}
              rate={props.rate}
              // Synced audio is in the stream, but not among the tracks of the source.
              hasAudio={props.hasAudio || props.peaksUrl !== null || stream.audioTracks.length > 0}
              trackList={trackList}
              subtitleMenu={
                subtitles && (
                  <Suspense fallback={null}>
                    <SubtitleMenu {...subtitles} />
                  </Suspense>
                )
              }
              refocus={focus}
            />
          </AfterPoster>
        </div>
      </div>
      {playback.shortcutsOpen && (
        <Suspense fallback={null}>
          <KeySheet onClose={() => playback.setShortcutsOpen(false)} />
        </Suspense>
      )}
    </div>
  );
}

/** Covers the video until its first frame is visible. */
function Poster({ thumbnails }: { thumbnails: readonly Thumbnail[] }) {
  const largest = thumbnails.at(-1);
  const { node } = useEndpoint();
  return (
    <img
      className="player-poster"
      src={at(thumbnails[0]?.webp_url ?? "")}
      srcSet={thumbnails.map(({ webp_url, width }) => `${at(webp_url)} ${width}w`).join(", ")}
      sizes={POSTER_SIZES}
      width={largest?.width}
      height={largest?.height}
      alt=""
      crossOrigin={node === null ? undefined : "anonymous"}
      fetchPriority="high"
      decoding="sync"
    />
  );
}
