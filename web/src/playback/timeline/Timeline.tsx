// The zoomable timeline. From the top: the ruler, comments, the filmstrip with the waveform, and subclips. The playhead
// and the marked range cross all of them.

import "./timeline.css";
import {
  lazy,
  Suspense,
  useEffect,
  useImperativeHandle,
  useLayoutEffect,
  useRef,
  useState,
  type KeyboardEvent,
  type PointerEvent,
  type ReactNode,
  type Ref,
} from "react";
import type { Clip, Marker } from "../../api/types";
import { PLAYER } from "../strings";
import { withIn, withOut, type Marks, type Range } from "./marks";
import { frameUnder, nearest, pinched, resized, scrolled, withFrame, zoomed, type View } from "./zoom";
import { Ruler } from "./Ruler";
import type { Scale } from "./ticks";

const TimelineMedia = lazy(() => import("./TimelineMedia"));

export interface TimelineHandle {
  zoom: (by: 1 | -1) => void;
}

interface TimelineProps extends Scale {
  ref: Ref<TimelineHandle>;
  frame: number;
  frames: number;
  /** Number of playable frames; fewer than `frames` while the playlist is growing. */
  playable: number;
  /** Buffered ranges in frames. */
  buffered: readonly (readonly [start: number, end: number])[];
  spritesUrl: string | null;
  peaksUrl: string | null;
  /** The id of a private video, otherwise `null`. */
  privateId: string | null;
  clips: readonly Clip[];
  /** The id of the selected subclip. */
  chosen: string | null;
  markers: readonly Marker[];
  marks: Marks;
  range: Range | null;
  playing: boolean;
  label: (frame: number) => string;
  /** Drawn over the filmstrip. */
  overlay: (view: View) => ReactNode;
  onSeek: (frame: number) => void;
  /** Called when dragging starts and ends. */
  onHold: (held: boolean) => void;
  onMarks: (marks: Marks) => void;
  onComment: (comment: Marker) => void;
  /** Called with what is shown, and its width in pixels. */
  onView?: ((view: View, width: number) => void) | undefined;
}

const ZOOM_STEP = 1.6;
/** A comment this close to the pointer is shown. */
const NEAR_PX = 6;

export function Timeline(props: TimelineProps) {
  const { frame, frames, playable, clips, markers, marks, range, playing, label, onSeek, onHold, onMarks } =
    props;
  const [view, setView] = useState<View>({ from: 0, to: frames });
  const box = useRef<HTMLDivElement>(null);
  const [width, setWidth] = useState(0);
  const [hovered, setHovered] = useState<number | null>(null);
  /** What the pointer drags. */
  const dragged = useRef<"playhead" | "in" | "out" | null>(null);
  /** Horizontal positions of the fingers, by pointer. */
  const fingers = useRef(new Map<number, number>());
  const length = view.to - view.from;
  const { onView } = props;
  useLayoutEffect(() => onView?.(view, width), [onView, view, width]);
  useLayoutEffect(() => {
    const element = box.current;
    if (!element) return;
    const observer = new ResizeObserver(() => setWidth(element.clientWidth));
    observer.observe(element);
    return () => observer.disconnect();
  }, []);

  const knownFrames = useRef(frames);
  useLayoutEffect(() => {
    const old = knownFrames.current;
    knownFrames.current = frames;
    if (old !== frames) setView((shown) => resized(shown, old, frames));
  }, [frames]);

  // Keeps the playhead visible.
  // biome-ignore lint/correctness/useExhaustiveDependencies: pausing scrolls back to the playhead.
  useEffect(() => {
    if (dragged.current === null) setView((old) => withFrame(old, frame, frames));
  }, [frame, frames, playing]);

  const share = (at: number) => (at - view.from) / length;
  const zoom = (factor: number, around: number) => setView((old) => zoomed(old, factor, around, frames));
  useImperativeHandle(props.ref, () => ({
    zoom: (by) => {
      const playhead = share(frame);
      zoom(by > 0 ? 1 / ZOOM_STEP : ZOOM_STEP, playhead >= 0 && playhead <= 1 ? playhead : 0.5);
    },
  }));

  // Ctrl and the wheel zoom; the wheel sideways or with Shift scrolls the timeline. Otherwise, it scrolls the page.
  useEffect(() => {
    const element = box.current;
    if (!element) return;
    const onWheel = (event: WheelEvent) => {
      const area = element.getBoundingClientRect();
      const sideways = event.deltaX || (event.shiftKey ? event.deltaY : 0);
      if (event.ctrlKey || event.metaKey) {
        const around = (event.clientX - area.left) / area.width;
        setView((old) => zoomed(old, 2 ** (event.deltaY / 240), around, frames));
      } else if (sideways !== 0) {
        setView((old) => scrolled(old, (sideways / area.width) * (old.to - old.from), frames));
      } else return;
      event.preventDefault();
    };
    element.addEventListener("wheel", onWheel, { passive: false });
    return () => element.removeEventListener("wheel", onWheel);
  }, [frames]);

  const under = (event: PointerEvent) => {
    const area = box.current?.getBoundingClientRect();
    return area ? frameUnder(view, event.clientX - area.left, area.width) : frame;
  };
  const drag = (at: number) => {
    if (dragged.current === "playhead") return onSeek(Math.min(playable - 1, at));
    // The marks must not cross while they are dragged.
    if (dragged.current === "in" && at < (marks.out ?? frames)) onMarks(withIn(marks, at));
    if (dragged.current === "out" && at >= (marks.in ?? 0)) onMarks(withOut(marks, at));
  };
  const onPointerDown = (event: PointerEvent<HTMLDivElement>) => {
    if (event.button !== 0) return;
    event.currentTarget.setPointerCapture(event.pointerId);
    if (event.pointerType === "touch") fingers.current.set(event.pointerId, event.clientX);
    if (fingers.current.size > 1) return;
    const { dataset } = event.target as HTMLElement;
    const pinned = markers.find(({ id }) => id === dataset["comment"]);
    if (pinned) return props.onComment(pinned);
    const edge = dataset["edge"] as "in" | "out" | undefined;
    dragged.current = edge ?? "playhead";
    if (edge) return;
    onHold(true);
    drag(under(event));
  };
  const onPointerMove = (event: PointerEvent<HTMLDivElement>) => {
    const { current: touching } = fingers;
    if (touching.size > 1 && touching.has(event.pointerId)) {
      const before = [...touching.values()];
      touching.set(event.pointerId, event.clientX);
      const area = event.currentTarget.getBoundingClientRect();
      const after = [...touching.values()];
      return setView((old) => pinched(old, before, after, area.left, area.width, frames));
    }
    const at = under(event);
    if (event.pointerType !== "touch") setHovered(at);
    if (dragged.current !== null) drag(at);
  };
  const onPointerUp = (event: PointerEvent) => {
    fingers.current.delete(event.pointerId);
    if (dragged.current === "playhead") onHold(false);
    dragged.current = null;
  };
  // Page Up and Page Down, as on any slider. The player handles the other keys.
  const onKeyDown = (event: KeyboardEvent) => {
    const step = Math.max(1, Math.round(frames / 20));
    if (event.key === "PageUp") onSeek(Math.min(playable - 1, frame + step));
    else if (event.key === "PageDown") onSeek(Math.max(0, frame - step));
    else return;
    event.preventDefault();
  };

  const place = (from: number, to: number) => ({
    left: `${share(from) * 100}%`,
    width: `${((to - from) / length) * 100}%`,
  });
  const visible = <Item extends { in_frame: number; out_frame: number }>(items: readonly Item[]) =>
    items.filter(({ in_frame, out_frame }) => out_frame > view.from && in_frame < view.to);
  const comment =
    hovered === null || width === 0 ? null : nearest(markers, hovered, (NEAR_PX * length) / width);
  return (
    <div
      className="seek timeline"
      ref={box}
      role="slider"
      tabIndex={0}
      aria-label={PLAYER.position}
      aria-valuemin={0}
      aria-valuemax={Math.max(1, frames - 1)}
      aria-valuenow={frame}
      aria-valuetext={label(frame)}
      onPointerDown={onPointerDown}
      onPointerMove={onPointerMove}
      onPointerUp={onPointerUp}
      onPointerCancel={onPointerUp}
      onPointerLeave={() => setHovered(null)}
      onKeyDown={onKeyDown}
    >
      <div className="timeline-lanes">
        <Ruler
          view={view}
          width={width}
          rate={props.rate}
          startTimecode={props.startTimecode}
          first={props.first}
        />
        <div className="timeline-comments">
          {visible(markers).map(({ id, in_frame, out_frame, colour, resolved_at }) => (
            <span
              key={id}
              className="timeline-marker"
              data-colour={colour}
              data-resolved={resolved_at !== null}
              style={place(in_frame + 0.5, Math.max(out_frame - 0.5, in_frame + 0.5))}
            >
              <span data-comment={id} />
            </span>
          ))}
        </div>
        <div className="timeline-strip">
          {width > 0 && (props.spritesUrl || props.peaksUrl) && (
            <Suspense fallback={null}>
              <TimelineMedia
                view={view}
                width={width}
                rate={props.rate}
                spritesUrl={props.spritesUrl}
                peaksUrl={props.peaksUrl}
                privateId={props.privateId}
                hovered={hovered}
              />
            </Suspense>
          )}
          {playable < frames && <span className="timeline-unrendered" style={place(playable, frames)} />}
          <span className="timeline-line">
            {props.buffered.map(([start, end]) => (
              <span key={start} className="timeline-buffered" style={place(start, end)} />
            ))}
          </span>
          {props.overlay(view)}
          {range && (
            <>
              <span className="timeline-outside" style={place(0, range.in)} />
              <span className="timeline-outside" style={place(range.out, frames)} />
            </>
          )}
        </div>
        <div className="timeline-clips">
          {visible(clips).map(({ id, name, in_frame, out_frame }) => (
            <span
              key={id}
              className="timeline-clip"
              data-chosen={id === props.chosen}
              style={place(Math.max(in_frame, view.from), Math.min(out_frame, view.to))}
            >
              {name}
            </span>
          ))}
        </div>
        {range && (
          <span className="timeline-range" style={place(range.in, range.out)}>
            <span className="timeline-edge" data-edge="in" />
            <span className="timeline-edge" data-edge="out" />
          </span>
        )}
        {hovered !== null && (
          <span className="timeline-pointed" style={{ left: `${share(hovered) * 100}%` }} />
        )}
      </div>
      <span className="timeline-now" style={{ left: `${share(frame + 0.5) * 100}%` }} />
      {hovered !== null && (
        <output className="timeline-label numeric" style={{ left: within(share(hovered), 48) }}>
          {label(hovered)}
        </output>
      )}
      {hovered !== null && comment && (
        <span className="timeline-comment" style={{ left: within(share(hovered), 140) }}>
          {comment.text || comment.author}
        </span>
      )}
    </div>
  );
}

/** The horizontal place of something that reaches `halfWidth` pixels to either side, and must not leave the timeline. */
function within(share: number, halfWidth: number): string {
  return `clamp(${halfWidth}px, ${share * 100}%, 100% - ${halfWidth}px)`;
}
