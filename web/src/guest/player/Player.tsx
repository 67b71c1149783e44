// The film: the picture with what is drawn on it, a line to scrub, and the buttons.

import { useEffect, useMemo, useRef, useState, type ReactNode } from "react";
import { Drawings } from "../../review/drawings/Drawings";
import { Overlay } from "../../transcript/subtitles/Overlay";
import { Icon } from "../../ui/Icon";
import { isOnWhole, itemAt, notesAt, placeOf } from "../video";
import { Scrubber } from "./Scrubber";
import type { ReviewNote } from "../types";
import { usePlayer, type PlayerOptions } from "./usePlayer";
import { W } from "../i18n";
import { POSTER_SIZES } from "../../ui/imageSizes";
import { useSubtitles } from "./subtitles";
import { useHeldFrames } from "./useHeldFrames";
import { Watermark } from "./Watermark";

interface PlayerProps extends Omit<PlayerOptions, "root"> {
  /** The path of the link. */
  link: string;
  notes: readonly ReviewNote[];
  /** What lies over the picture while somebody draws, and the tools for it. */
  board: { layer: ReactNode; tools: ReactNode } | null;
  /** Called with the element each time that it has played a while, and at the end. */
  onPlayed: (element: HTMLVideoElement) => void;
}

const SPEEDS = [0.25, 0.5, 1, 1.5, 2] as const;

export function Player({ link, notes, board, onPlayed, ...options }: PlayerProps) {
  const { film } = options;
  const root = useRef<HTMLDivElement>(null);
  const look = useLook(film, link);
  const player = usePlayer({
    ...options,
    root,
    onAction: (action, frame) => (action.kind === "look" ? look?.toggle() : options.onAction(action, frame)),
  });
  const { video, state, frame, problem, act, fullscreen } = player;
  const isStill = state.paused && player.speed === 0;
  const subtitles = useSubtitles(film, link);
  const held = useHeldFrames(film, link);
  const first = film.numbering?.first ?? 0;
  const heldNotice = held?.heldNotice(held.status, first + frame, W);
  const shown = notesAt(notes, frame).filter(({ strokes }) => strokes.length > 0);

  const latestPlayed = useRef(onPlayed);
  latestPlayed.current = onPlayed;
  useEffect(() => {
    const element = video.current;
    if (!element) return;
    const report = () => latestPlayed.current(element);
    for (const event of ["timeupdate", "pause", "ended"]) element.addEventListener(event, report);
    return () => {
      for (const event of ["timeupdate", "pause", "ended"]) element.removeEventListener(event, report);
    };
  }, [video]);

  return (
    <section
      ref={root}
      className={`player surround${fullscreen.on ? " player-full" : ""}`}
      aria-label={film.title}
      tabIndex={-1}
    >
      <div className="picture" style={{ "--aspect": `${film.aspect.width / film.aspect.height}` } as object}>
        <video
          ref={video}
          playsInline
          preload="auto"
          // The browser's own players would show the video without its watermark.
          {...(film.watermark && {
            disablePictureInPicture: true,
            disableRemotePlayback: true,
            onContextMenu: (event) => event.preventDefault(),
          })}
          aria-label={film.title}
          onClick={(event) => {
            // The second click also takes back what the first one did.
            if (event.detail === 2) fullscreen.toggle();
            player.toggle();
          }}
        />
        {!state.started && <Poster film={film} />}
        {film.isAudio && <Icon name="waveform" className="audio" />}
        {look && (
          <look.Layer
            video={video}
            look={look.isOn ? look.name : null}
            fetchLut={look.fetchLut}
            covered={!state.started && film.thumbnails.length > 0}
            onProblem={look.report}
          />
        )}
        {subtitles.shown && state.started && (
          <Overlay subtitles={subtitles.shown} frame={frame} rate={film.rate} video={video} />
        )}
        <Watermark {...film} />
        {board
          ? board.layer
          : shown.map((note) => (
              <Drawings
                key={note.id}
                strokes={note.strokes}
                aspect={film.aspect}
                label={note.is_mine ? W.ownDrawing : W.drawingBy(note.author)}
              />
            ))}
        {held && (
          <div className="held-notice" aria-live={isStill ? "polite" : "off"}>
            {heldNotice && <p>{heldNotice}</p>}
          </div>
        )}
        {isStill && !state.started && !problem && !board && (
          <button className="start" type="button" aria-label={W.play} onClick={player.toggle}>
            <Icon name="play" />
          </button>
        )}
        {state.waiting && !problem && <span className="waiting" role="status" aria-label={W.buffering} />}
        {player.isRenderingSegment && !problem && (
          <span className="rendering" role="status">
            {W.renderingSegment}
          </span>
        )}
        {player.speed !== 0 && (
          <span className="shuttle numeric" role="status">
            {`${player.speed < 0 ? "−" : ""}${Math.abs(player.speed)}×`}
          </span>
        )}
        {problem && (
          <div className="problem" role="alert">
            <p>{problem}</p>
            <button className="button" type="button" onClick={player.retry}>
              {W.tryAgain}
            </button>
          </div>
        )}
      </div>
      <Scrubber
        film={film}
        frame={frame}
        buffered={state.buffered}
        marks={notes.filter((note) => !isOnWhole(film, note))}
        onSeek={player.seek}
        onHold={player.hold}
      >
        {/* The line runs from the middle of the first frame to the middle of the last. */}
        {held && film.end - film.first > 1 && (
          <held.HeldMarks status={held.status} first={first} from={film.first + 0.5} to={film.end - 0.5} />
        )}
      </Scrubber>
      {board ? (
        board.tools
      ) : (
        <div className="controls">
          <Control
            icon={isStill ? "play" : "pause"}
            label={isStill ? W.play : W.pause}
            onPress={player.toggle}
          />
          <Control icon="frameBack" label={W.previousFrame} onPress={() => act({ kind: "frames", by: -1 })} />
          <Control icon="frameForward" label={W.nextFrame} onPress={() => act({ kind: "frames", by: 1 })} />
          {/* The poster is a later frame, so it has no timecode. */}
          <span className="time numeric" data-poster={!state.started || undefined}>
            {placeOf(film, frame)}
          </span>
          {film.items.length > 0 && <ItemPicker items={film.items} frame={frame} onSeek={player.seek} />}
          <select
            className="speed"
            aria-label={W.speed}
            value={String(video.current?.defaultPlaybackRate ?? 1)}
            onChange={({ currentTarget }) => {
              const element = video.current;
              if (element) element.playbackRate = element.defaultPlaybackRate = Number(currentTarget.value);
            }}
          >
            {SPEEDS.map((speed) => (
              <option key={speed} value={String(speed)}>{`${speed}×`}</option>
            ))}
          </select>
          {film.hasSound && (
            <Control
              icon={state.muted ? "muted" : "volume"}
              label={state.muted ? W.unmute : W.mute}
              onPress={() => act({ kind: "mute" })}
            />
          )}
          {subtitles.control}
          {look?.works && <Control icon="look" label={W.lut} isPressed={look.isOn} onPress={look.toggle} />}
          <Control
            icon={fullscreen.on ? "fullscreenExit" : "fullscreen"}
            label={fullscreen.on ? W.exitFullscreen : W.fullscreen}
            onPress={fullscreen.toggle}
          />
        </div>
      )}
    </section>
  );
}

/** The look that the team has chosen; `null` for other films, and until it is loaded. */
function useLook({ id, look }: PlayerOptions["film"], link: string) {
  const [loaded, setLoaded] = useState<typeof import("./lut") | null>(null);
  const [isOn, setOn] = useState(true);
  const [works, setWorks] = useState(true);
  const name = look?.look;
  // biome-ignore lint/correctness/useExhaustiveDependencies: each answer of the node has another object.
  useEffect(() => {
    if (!name) return;
    import("./lut").then(
      (module) => {
        setOn(module.recall(id, look) === null);
        setLoaded(module);
      },
      // Without it, the film is seen as it was recorded.
      () => undefined,
    );
  }, [id, name]);
  if (!loaded?.isLook(name)) return null;
  return {
    Layer: loaded.LookLayer,
    fetchLut: loaded.lutOf(link, id),
    name,
    isOn,
    works,
    toggle: () => {
      loaded.remember(id, look, isOn ? "off" : null);
      setOn(!isOn);
    },
    report: (problem: unknown) => setWorks(problem === null),
  };
}

interface ItemPickerProps extends Pick<PlayerOptions["film"], "items"> {
  frame: number;
  onSeek: (frame: number) => void;
}

/** Names the current item of a string-out, and jumps to another. */
function ItemPicker({ items, frame, onSeek }: ItemPickerProps) {
  const start = itemAt({ items }, frame)?.start_frame;
  const seek = useRef(onSeek);
  seek.current = onSeek;
  // The player renders on every frame, and there can be thousands of items.
  return useMemo(
    () => (
      <select
        className="item"
        aria-label={W.item}
        value={start}
        onChange={({ currentTarget }) => seek.current(Number(currentTarget.value))}
      >
        {items.map(({ name, start_frame }, index) => (
          <option
            key={start_frame}
            value={start_frame}
          >{`${index + 1}/${items.length} · ${name ?? W.gap}`}</option>
        ))}
      </select>
    ),
    [items, start],
  );
}

interface ControlProps {
  icon: Parameters<typeof Icon>[0]["name"];
  label: string;
  isPressed?: boolean;
  onPress: () => void;
}

function Control({ icon, label, isPressed, onPress }: ControlProps) {
  return (
    <button
      className="control"
      type="button"
      aria-label={label}
      aria-pressed={isPressed}
      title={label}
      onClick={onPress}
    >
      <Icon name={icon} />
    </button>
  );
}

/** Covers the video until its first frame is there. */
export function Poster({ film: { thumbnails } }: Pick<PlayerOptions, "film">) {
  const first = thumbnails[0];
  if (!first) return null;
  return (
    <img
      className="poster"
      srcSet={thumbnails.map(({ webp_url, width }) => `${webp_url} ${width}w`).join(", ")}
      sizes={POSTER_SIZES}
      src={first.webp_url}
      width={first.width}
      height={first.height}
      alt=""
      fetchPriority="high"
      decoding="sync"
    />
  );
}
