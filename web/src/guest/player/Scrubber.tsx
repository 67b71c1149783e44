// The line below the picture: where the film is, and where the notes are. A finger takes it anywhere.

import { useMemo, useRef, type PointerEvent, type ReactNode } from "react";
import { placeOf, type Film } from "../video";
import type { ReviewNote } from "../types";
import { W } from "../i18n";

interface ScrubberProps {
  film: Film;
  frame: number;
  /** Loaded parts, in frames. */
  buffered: readonly (readonly [from: number, to: number])[];
  marks: readonly ReviewNote[];
  onSeek: (frame: number) => void;
  onHold: (isHeld: boolean) => void;
  /** Drawn on the line. */
  children: ReactNode;
}

/** More marks would hide the line on a phone. */
const CUT_MARKS_MAX = 150;

export function Scrubber({ film, frame, marks, onSeek, onHold, children }: ScrubberProps) {
  const { first, end, items } = film;
  const cuts = useMemo(
    () =>
      items.length > CUT_MARKS_MAX
        ? ""
        : items
            .slice(1)
            .map(({ start_frame }) => `M${start_frame} 0v1`)
            .join(""),
    [items],
  );
  const line = useRef<HTMLDivElement>(null);
  const isHeld = useRef(false);
  const share = (at: number) => `${(100 * (at - first)) / Math.max(1, end - 1 - first)}%`;
  const seek = ({ clientX }: PointerEvent) => {
    const box = line.current?.getBoundingClientRect();
    if (!box) return;
    const position = Math.max(0, Math.min(1, (clientX - box.left) / box.width));
    onSeek(first + Math.round(position * (end - 1 - first)));
  };
  const release = () => {
    if (isHeld.current) onHold(false);
    isHeld.current = false;
  };
  return (
    <div
      className="scrubber"
      onPointerDown={(event) => {
        if (event.button !== 0) return;
        event.currentTarget.setPointerCapture(event.pointerId);
        isHeld.current = true;
        onHold(true);
        seek(event);
      }}
      onPointerMove={(event) => {
        if (isHeld.current) seek(event);
      }}
      onPointerUp={release}
      onPointerCancel={release}
    >
      <div className="line" ref={line}>
        <span className="passed" style={{ width: share(frame) }} />
        {cuts && (
          <svg className="cuts" viewBox={`0 0 ${end - 1} 1`} preserveAspectRatio="none" aria-hidden="true">
            <path d={cuts} />
          </svg>
        )}
        {children}
        {marks.map(({ id, in_frame, out_frame, colour }) => (
          <span
            key={id}
            className="mark"
            data-drawing={colour}
            data-range={out_frame > in_frame + 1 || undefined}
            style={{
              left: share(Math.max(first, in_frame)),
              right: `calc(100% - ${share(Math.min(end, out_frame) - 1)})`,
            }}
          />
        ))}
        <span className="head" style={{ left: share(frame) }} />
      </div>
      {/* For the keyboard and screen readers. */}
      <input
        type="range"
        min={first}
        max={end - 1}
        value={frame}
        aria-label={W.position}
        aria-valuetext={placeOf(film, frame)}
        onInput={({ currentTarget }) => onSeek(Number(currentTarget.value))}
      />
    </div>
  );
}
