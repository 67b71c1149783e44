// The items on the timeline. Dragging an item moves it, and dragging an edge of the selected item trims it.

import { memo, useRef, useState, type PointerEvent } from "react";
import type { StringoutItem } from "../../../api/types";
import { frameUnder, type View } from "../../../playback/timeline/zoom";
import { framesIn, secondsOf } from "../player/capture";
import { trimLimits } from "../edits";
import { clamp, endOf, indexAt, sourceView } from "../timeline";
import type { Edge, Workspace } from "../useWorkspace";
import { startDrag } from "./drag";
import { SourceWaveform } from "./SourceWaveform";
import { Thumbnail } from "./Thumbnail";

/** Narrower items are merged into one block. */
const BLOCK_MIN_PX = 4;
/** Narrower items have no thumbnail, name or trim handles. */
const DETAIL_MIN_PX = 28;
/** Narrower items have no waveform, so the width of the timeline limits the number of requests. */
const WAVEFORM_MIN_PX = 12;

interface TrackProps {
  workspace: Workspace;
  view: View;
  width: number;
}

/** Memoised, because the timeline is rendered for every frame during playback. */
export const Track = memo(function Track({ workspace, view, width }: TrackProps) {
  const { stringout, engine, selection, item, source, can } = workspace;
  const { items, frame_rate: rate } = stringout;
  const root = useRef<HTMLDivElement>(null);
  // The items can change during a drag.
  const latest = useRef(workspace);
  latest.current = workspace;
  const [slot, setSlot] = useState<number | null>(null);
  const [trim, setTrim] = useState<{ edge: Edge; by: number } | null>(null);
  const trimRate = source && !source.hold_frames ? source.frame_rate : rate;
  const scale = width / (view.to - view.from);
  const left = (frame: number) => clamp((frame - view.from) * scale, -20, width + 20);
  const place = (from: number, to: number) => ({ left: left(from), width: left(to) - left(from) });
  const frameAt = (x: number) =>
    frameUnder(view, x - (root.current?.getBoundingClientRect().left ?? 0), width);

  const waveform = ({ source, start_frame }: StringoutItem, box: { left: number; width: number }) => {
    if (!source || box.width < WAVEFORM_MIN_PX) return null;
    const from = view.from + box.left / scale - start_frame;
    const shown = sourceView(source, rate, { from, to: from + box.width / scale });
    return <SourceWaveform source={source} isPrivate={stringout.private} view={shown} width={box.width} />;
  };

  const startMove = (event: PointerEvent) => {
    // A finger scrubs here, and reorders in the list.
    if (!can.edit || event.button !== 0 || event.pointerType === "touch") return;
    event.stopPropagation();
    const frame = frameAt(event.clientX);
    const index = indexAt(items, frame);
    const slotAt = (x: number) => {
      const over = indexAt(latest.current.stringout.items, frameAt(x));
      const target = latest.current.stringout.items[over];
      return target && frameAt(x) >= target.start_frame + (target.duration_frames - 1) / 2 ? over + 1 : over;
    };
    startDrag(event, {
      onMove: ({ clientX }) => setSlot(slotAt(clientX)),
      onDrop: ({ clientX }) => latest.current.moveTo(items[index]?.id, slotAt(clientX)),
      onClick: () => {
        latest.current.select(index, event.shiftKey);
        engine.seek(frame);
      },
      onEnd: () => setSlot(null),
    });
  };
  const startTrim = (event: PointerEvent, edge: Edge) => {
    if (!source || event.button !== 0) return;
    event.stopPropagation();
    engine.play(0);
    const { frame: from, min, max } = trimLimits(source, edge);
    const sourceFrameAt = (x: number) =>
      clamp(from + Math.round(framesIn(secondsOf((x - event.clientX) / scale, rate), trimRate)), min, max);
    let shown: number | null = null;
    startDrag(event, {
      onMove: ({ clientX }) => {
        if (shown === sourceFrameAt(clientX)) return;
        shown = sourceFrameAt(clientX);
        if (!source.hold_frames) engine.preview(shown);
        setTrim({ edge, by: shown - from });
      },
      onDrop: ({ clientX }) =>
        latest.current.item?.id === item?.id && latest.current.trim(edge, sourceFrameAt(clientX)),
      onClick: () => item && engine.seek(edge === "in" ? item.start_frame : endOf(item) - 1),
      onEnd: () => {
        engine.preview(null);
        setTrim(null);
      },
    });
  };

  const blocks = [];
  for (let index = indexAt(items, view.from); width > 0;) {
    const each = items[index];
    if (!each || each.start_frame >= view.to) break;
    index = Math.max(index + 1, indexAt(items, each.start_frame + BLOCK_MIN_PX / scale));
    const style = place(each.start_frame, items[index]?.start_frame ?? stringout.duration_frames);
    blocks.push(
      <div key={each.id} className="stringout-block" data-gap={!each.source} style={style}>
        {style.width >= DETAIL_MIN_PX && (
          <>
            <span className="stringout-block-name">{workspace.titleOf(each)}</span>
            {each.source && <Thumbnail source={each.source} />}
          </>
        )}
        {waveform(each, style)}
      </div>,
    );
  }

  const [first, last] = [items[selection.first], items[selection.last]];
  const shift = (edge: Edge) => (trim?.edge === edge ? framesIn(secondsOf(trim.by, trimRate), rate) : 0);
  const hasHandles =
    can.edit && source && item && first === last && item.duration_frames * scale >= DETAIL_MIN_PX;
  const selected = first && last && place(first.start_frame + shift("in"), endOf(last) + shift("out"));
  return (
    <div className="stringout-track" ref={root} data-dragging={slot !== null} onPointerDown={startMove}>
      {blocks}
      {selected && (
        <div className="stringout-selection" style={selected}>
          {trim && item && waveform(item, selected)}
          {hasHandles &&
            (["in", "out"] as const).map((edge) => (
              <span key={edge} data-trim={edge} onPointerDown={(event) => startTrim(event, edge)} />
            ))}
          {trim && <b className="numeric">{trim.by < 0 ? `−${-trim.by}` : `+${trim.by}`}</b>}
        </div>
      )}
      {slot !== null && (
        <div
          className="stringout-drop"
          style={{ left: left(items[slot]?.start_frame ?? stringout.duration_frames) }}
        />
      )}
    </div>
  );
});
