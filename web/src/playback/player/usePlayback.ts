// Everything that the player does: playback, seeking, marks, and the action of each key and button.

import { useCallback, useEffect, useLayoutEffect, useRef, useState, type RefObject } from "react";
import type { FrameRate } from "../../api/types";
import { prioritiseFrame } from "../../library/api";
import { notify } from "../../ui/notify";
import type { Footage } from "../../editing/luts/selection";
import { useLook } from "../../editing/luts/useLook";
import { LUTS } from "../../editing/luts/strings";
import { MARKS } from "../strings";
import { copyLink } from "../video-page/copyLink";
import { useFullscreen, useIdle, useKeys } from "./hooks";
import { takeKeepPlaying } from "./keepPlaying";
import type { Action } from "../shortcuts/keys";
import {
  editPoint,
  isAtEnd,
  markedAround,
  marksAround,
  neighbour,
  rangeOf,
  UNMARKED,
  withIn,
  withOut,
  type Range,
} from "../timeline/marks";
import { parsePlace, type Place } from "../video-page/deepLink";
import type { TimelineHandle } from "../timeline/Timeline";
import { framesPerSecond, middleOf, timecodeAt, typedFrame } from "../timecode";
import { useAddress } from "../video-page/useAddress";
import type { Editor } from "../video-page/useEditor";
import type { StreamSource } from "../streaming/source";
import { useHls } from "../streaming/useHls";
import { pause, play, useShuttle } from "./useShuttle";
import { useTracks } from "../audio/useTracks";
import { useVideoState } from "./useVideoState";
import { typedNumber } from "../sequence/numbers";

export interface Source {
  id: string;
  stream: StreamSource;
  title: string;
  frames: number;
  rate: FrameRate;
  startTimecode: string | null;
  /** What decides about the look; `null` if the video can have none. */
  footage: Footage | null;
  editor: Editor;
  /** Shows what the address names. Returns its frame, or `null` if that was deleted. */
  onOpen: (place: Place) => number | null;
}

export type Playback = ReturnType<typeof usePlayback>;

export function usePlayback(source: Source, root: RefObject<HTMLDivElement | null>) {
  const { id, frames, rate, startTimecode, editor } = source;
  const { isOnDemand, isRendering, privateId } = source.stream;
  const first = source.stream.firstNumber;
  // The indexes of a sequence shift when its first frame changes. Those of other videos stay.
  const origin = source.stream.numbering?.first;
  const growing = isRendering && !isOnDemand;
  const video = useRef<HTMLVideoElement>(null);
  const timeline = useRef<TimelineHandle>(null);
  /** A place that the address names is shown at once, without waiting for an interaction. */
  const [place] = useState(() => parsePlace(location.search, frames, first));
  // The stream would start at position 0 while the frame of a comment is unknown.
  const isStartKnown = place?.kind !== "comment" || editor.isLoaded;
  const stream = useHls(video, isStartKnown ? source.stream : null, place !== null);
  const [state, { seek: seekWithin, ...seeker }] = useVideoState(video, rate, frames, {
    isOnDemand,
    first: origin,
    onUnbuffered: (frame) => prioritiseFrame(id, frame),
  });
  const jump = useCallback(
    (frame: number) => {
      // Beyond the rendered part, ask for that piece next, and seek as far as possible.
      const end = video.current?.duration ?? 0;
      if (growing && middleOf(frame, rate) / 1_000_000 > end) prioritiseFrame(id, frame);
      seekWithin(frame);
    },
    [seekWithin, growing, rate, id],
  );
  const look = useLook(source.footage);
  const tracks = useTracks(video, stream, id, privateId, state);
  const { frame, paused } = state;
  // The element still has the duration of the upload preview until the first segment arrives.
  const playable = isOnDemand ? frames : state.playable;
  const { compared, isLoaded: hasComments } = editor;
  useAddress({ video: id, frames, first, frame, paused, open: source.onOpen, compared, hasComments });
  const { rest } = editor.playhead;
  const { livePlayhead } = editor;
  useLayoutEffect(() => {
    livePlayhead.rest(frame);
    if (paused) rest(frame);
  }, [paused, frame, rest, livePlayhead]);

  const [shortcutsOpen, setShortcutsOpen] = useState(false);
  const [timecodeOpen, setTimecodeOpen] = useState(false);
  const [tracksOpen, setTracksOpen] = useState(false);
  const [speed, setSpeed] = useState(1);
  const [rangeMode, setRangeMode] = useState<"once" | "loop" | null>(null);
  const shuttle = useShuttle(video, (direction) => act({ kind: "frames", by: direction }), seeker.release);
  const fullscreen = useFullscreen(root);
  const idle = useIdle(root, fullscreen.on && !paused);
  const { marks, setMarks } = editor;
  const range = rangeOf(marks, frames);

  /** A seek by the user: it ends the playback of a range that it leaves. */
  const seek = (to: number) => {
    if (range && (to < range.in || to >= range.out)) setRangeMode(null);
    jump(to);
  };

  // Loops or pauses at the last frame of the range.
  // biome-ignore lint/correctness/useExhaustiveDependencies: pressing play at the end restarts the loop.
  useEffect(() => {
    const element = video.current;
    const playing = range ?? { in: 0, out: frames };
    if (!element || rangeMode === null || shuttle.speed < 0 || !isAtEnd(frame, playing)) return;
    if (element.paused && !element.ended) return;
    if (rangeMode === "loop") {
      jump(playing.in);
      void play(element);
    } else {
      element.pause();
      jump(playing.out - 1);
      setRangeMode(null);
    }
  }, [frame, paused, rangeMode, range, frames, shuttle.speed, jump]);

  const start = (mode: "once" | "loop", from: number) => {
    shuttle.stop();
    setRangeMode(mode);
    jump(from);
    if (video.current) void play(video.current);
  };
  /** Pauses, and ends whatever else moves the picture. */
  const halt = () => {
    shuttle.stop();
    pause(video.current);
  };
  /** Pauses at a frame. */
  const show = (at: number) => {
    setRangeMode(null);
    halt();
    jump(at);
  };

  const resumeAfterHold = useRef(false);
  /** Pauses while the playhead is dragged. */
  const hold = (held: boolean) => {
    const element = video.current;
    if (!element) return;
    if (held) {
      resumeAfterHold.current = !element.paused;
      element.pause();
    } else if (resumeAfterHold.current) {
      void play(element);
    }
  };

  useEffect(() => {
    if (takeKeepPlaying() && video.current) void play(video.current);
  }, []);

  const toggle = useCallback(() => {
    const element = video.current;
    if (!element) return;
    const wasShuttling = shuttle.speed !== 0;
    shuttle.stop();
    if (wasShuttling || !element.paused) pause(element);
    else {
      if (element.ended) element.currentTime = 0;
      void play(element);
    }
  }, [shuttle]);

  const setVolume = (percent: number) => {
    const element = video.current;
    if (!element) return;
    element.volume = Math.max(0, Math.min(100, percent)) / 100;
    tracks.mute(percent <= 0);
  };
  const changeSpeed = (value: number) => {
    setSpeed(value);
    shuttle.stop();
    if (video.current) video.current.playbackRate = video.current.defaultPlaybackRate = value;
  };
  /** Opens a form beside the player, which full screen would hide. */
  const write = (tab: "comments" | "subclips") => {
    halt();
    if (fullscreen.on) fullscreen.toggle();
    editor.write(tab);
  };

  const act = (action: Action) => {
    const element = video.current;
    if (!element) return;
    const here = seeker.target() ?? frame;
    switch (action.kind) {
      case "toggle":
        return toggle();
      case "stop":
        return shuttle.handle({ kind: "stop" });
      case "shuttle": {
        // During normal playback, the first L already doubles the speed.
        if (shuttle.speed === 0 && !element.paused && action.direction > 0 && !action.repeat) {
          shuttle.handle({ ...action, kind: "press" });
        }
        return shuttle.handle({ ...action, kind: "press" });
      }
      case "frames":
        halt();
        return seek(here + action.by);
      case "seconds":
        return seek(here + action.by * framesPerSecond(rate));
      case "edge":
        return seek(action.end ? playable - 1 : 0);
      case "tenth":
        return seek(Math.floor((frames * action.of) / 10));
      case "edit-point": {
        const to = editPoint(editor.clips, marks, frames, here, action.by);
        return to === null ? undefined : seek(to);
      }
      case "mark":
        // A new out point must not stop the playback that looks for it.
        if (rangeMode === "once") setRangeMode(null);
        // The poster is a later frame. A seek replaces it with the marked one.
        if (!state.started) jump(frame);
        if (action.what === "clip") return setMarks(marksAround(editor.clips, frame, frames));
        return setMarks(action.what === "in" ? withIn(marks, frame) : withOut(marks, frame));
      case "trim":
        return editor.can.edit ? editor.trim(action.what, frame) : undefined;
      case "unmark":
        return setMarks(action.what === "both" ? UNMARKED : { ...marks, [action.what]: null });
      case "goto": {
        const to = action.what === "in" ? marks.in : marks.out && marks.out - 1;
        return to === null ? undefined : seek(to);
      }
      case "range":
        if (action.mode === "loop" && rangeMode === "loop") return setRangeMode(null);
        return start(action.mode, range?.in ?? 0);
      case "save":
        if (!editor.can.edit) return;
        return range ? write("subclips") : notify(MARKS.unmarked);
      case "stringout":
        return editor.addToStringout?.(range, action.choose);
      case "clip": {
        const next = neighbour(editor.clips, editor.chosen, here, action.by);
        if (!next) return;
        editor.choose(next);
        return seek(next.in_frame);
      }
      case "marker":
        return editor.can.comment ? write("comments") : undefined;
      case "to-marker": {
        const next =
          action.by > 0
            ? editor.markers.find(({ in_frame }) => in_frame > here)
            : editor.markers.findLast(({ in_frame }) => in_frame < here);
        return next && seek(next.in_frame);
      }
      case "zoom":
        return timeline.current?.zoom(action.by);
      case "link": {
        const around = markedAround(marks, frame);
        return void copyLink(id, around ? { kind: "range", ...around } : { kind: "frame", frame }, first);
      }
      case "export":
        return editor.exportButton.current?.click();
      case "timecode":
        pause(element);
        return setTimecodeOpen(true);
      case "fullscreen":
        return fullscreen.toggle();
      case "mute":
        return tracks.mute(!tracks.muted);
      case "look":
        return look.look === null ? notify(look.footage ? LUTS.none : LUTS.hdr) : look.toggle();
      case "tracks":
        return setTracksOpen((open) => !open);
      case "volume":
        return setVolume(Math.round(element.volume * 100) + action.by);
      case "help":
        return setShortcutsOpen((open) => !open);
    }
  };
  useKeys(act, (stop) => shuttle.handle({ kind: stop ? "unstop" : "release" }));
  const timecode = (at: number) => timecodeAt(at, rate, startTimecode);

  return {
    video,
    timeline,
    stream,
    look,
    tracks,
    tracksOpen: tracksOpen && stream.audioTracks.length > 0,
    state: { ...state, playable, muted: tracks.muted },
    marks,
    setMarks,
    range,
    canAddToStringout: editor.addToStringout !== null,
    isLooping: rangeMode === "loop",
    act,
    seek,
    show,
    hold,
    toggle,
    pause: () => {
      halt();
      // The poster is a later frame. A seek replaces it with the frame that the number names.
      if (!state.started) jump(seeker.target() ?? frame);
    },
    play: (to: Range) => start("once", to.in),
    shuttleSpeed: shuttle.speed,
    speed,
    changeSpeed,
    setVolume,
    fullscreen,
    idle,
    timecodeOpen,
    setTimecodeOpen,
    shortcutsOpen,
    setShortcutsOpen,
    /** The number of frame 0, if the video has frame numbers. */
    first,
    timecode,
    /** The source timecode of a frame, or its number if it has one. */
    label: (at: number) => (first === undefined ? timecode(at) : String(first + at)),
    /** Goes to a typed position. Returns false if it is not in the video. */
    goTo: (text: string): boolean => {
      const numbered = first === undefined ? undefined : typedNumber(text, first, frames);
      const to = numbered === undefined ? typedFrame(text, frame, rate, startTimecode, frames) : numbered;
      if (to !== null) seek(to);
      return to !== null;
    },
  };
}
