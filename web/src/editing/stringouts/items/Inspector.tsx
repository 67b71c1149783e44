// The selected item's name, in and out points or duration, audio, version setting and actions.

import { useState } from "react";
import type { StringoutSource } from "../../../api/types";
import { firstNumberOf, typedNumber } from "../../../playback/sequence/numbers";
import { MARKS, PLAYER } from "../../../playback/strings";
import { framesPerSecond, typedFrame } from "../../../playback/timecode";
import { Icon, type IconName } from "../../../ui/Icon";
import { NameField } from "../../../ui/NameField";
import { trimLimits } from "../edits";
import { framesIn, secondsOf } from "../player/capture";
import { STRINGOUTS as S } from "../strings";
import { clamp } from "../timeline";
import type { Edge, Workspace } from "../useWorkspace";
import { AudioField } from "./AudioField";
import { SourceWaveform } from "./SourceWaveform";

/** The waveform of an in or out point shows this much on each side of the cut. */
const CUT_SECONDS = 2;
/** It is stretched to the width of its field. */
const CUT_WIDTH_PX = 180;
/** The API's limit. */
const STILL_MAX_SECONDS = 3600;

export function Inspector({ workspace }: { workspace: Workspace }) {
  const { selection, can, engine, item } = workspace;
  const count = selection.last - selection.first + 1;
  const source = count === 1 ? workspace.source : null;
  const tool = (icon: IconName, label: string, key: string, run: () => void) => (
    <button
      className="icon-button"
      type="button"
      aria-label={label}
      title={`${label} (${key})`}
      onClick={run}
    >
      <Icon name={icon} />
    </button>
  );
  return (
    // Playback would change the item while it is being edited.
    <section className="stringout-inspector" aria-label={S.selection} onFocus={() => engine.play(0)}>
      <div className="stringout-tools">
        {source && workspace.field === "name" ? (
          <NameField
            key={item?.id}
            className="text-field"
            label={S.name}
            name={source.name}
            onDone={(name) => {
              workspace.setField(null);
              workspace.focusPlayer();
              if (name !== source.name) workspace.change({ name });
            }}
          />
        ) : (
          <h2 className="stringout-name" title={source?.name}>
            {count > 1 ? S.selected(count) : (source?.name ?? S.gap)}
          </h2>
        )}
        {can.edit && (
          <>
            {source && tool("pencil", S.renameItem, "F2", () => workspace.setField("name"))}
            <span className="stringout-move">
              {tool("chevronLeft", S.moveUp, "Alt ↑", () => workspace.move(-1))}
              {tool("chevronRight", S.moveDown, "Alt ↓", () => workspace.move(1))}
            </span>
            {tool("trash", S.remove, "Delete", workspace.remove)}
          </>
        )}
      </div>
      {source && (
        <>
          <div className="stringout-points" key={item?.id}>
            {source.hold_frames ? (
              <DurationField key={source.hold_frames} workspace={workspace} frames={source.hold_frames} />
            ) : (
              <>
                <PointField workspace={workspace} source={source} edge="in" />
                <PointField workspace={workspace} source={source} edge="out" />
              </>
            )}
          </div>
          <AudioField workspace={workspace} source={source} />
          <div className="composer-foot">
            <label className="check">
              <input
                type="checkbox"
                checked={source.follow_newest}
                disabled={!can.edit}
                onChange={({ currentTarget }) => workspace.change({ follow_newest: currentTarget.checked })}
              />
              {S.follow}
            </label>
            <button
              className="link"
              type="button"
              title={`${source.filename} (G)`}
              onClick={workspace.openSource}
            >
              {S.openSource}
            </button>
          </div>
        </>
      )}
      {count === 1 && !source && <p className="hint">{S.gapHint}</p>}
    </section>
  );
}

/** Shows how long a still is held. */
function DurationField({ workspace, frames }: { workspace: Workspace; frames: number }) {
  const rate = workspace.stringout.frame_rate;
  const seconds = String(Number(secondsOf(frames, rate).toFixed(3)));
  const commit = (input: HTMLInputElement) => {
    const held = Math.max(1, Math.round(framesIn(input.valueAsNumber, rate)));
    if (input.validity.valid && held !== frames) workspace.trim("out", held - 1);
    else input.value = seconds;
  };
  return (
    <label className="stringout-duration">
      {S.stillSeconds}
      <input
        className="text-field numeric"
        type="number"
        min={0.001}
        max={STILL_MAX_SECONDS}
        step="any"
        required
        defaultValue={seconds}
        readOnly={!workspace.can.edit}
        onFocus={({ currentTarget }) => currentTarget.select()}
        onBlur={({ currentTarget }) => commit(currentTarget)}
        onKeyDown={(event) => {
          if (event.key === "Escape") event.currentTarget.value = seconds;
          else if (event.key !== "Enter") return;
          event.preventDefault();
          if (event.currentTarget.reportValidity()) workspace.focusPlayer();
        }}
      />
    </label>
  );
}

interface PointFieldProps {
  workspace: Workspace;
  source: StringoutSource;
  edge: Edge;
}

/** Shows the item's first or last source frame, and the audio around the cut. */
function PointField({ workspace, source, edge }: PointFieldProps) {
  const { video, sourceLabel, can } = workspace;
  const [typed, setTyped] = useState<string | null>(null);
  const [isInvalid, setInvalid] = useState(false);
  const { frame, min, max } = trimLimits(source, edge);
  const first = firstNumberOf(video);
  const cut = edge === "in" ? source.in_frame : source.out_frame;
  const margin = CUT_SECONDS * framesPerSecond(source.frame_rate);
  const type = (text: string | null) => {
    setTyped(text);
    setInvalid(false);
  };
  const commit = () => {
    if (typed === null || !video) return;
    const numbered = first === undefined ? undefined : typedNumber(typed, first, source.video_frames);
    const to =
      numbered === undefined
        ? typedFrame(typed, frame, source.frame_rate, video.start_timecode, source.video_frames)
        : numbered;
    if (to === null || to < min || to > max) return setInvalid(true);
    type(null);
    workspace.trim(edge, to);
  };
  return (
    <div>
      <label>
        {MARKS[edge]}
        <input
          className="text-field numeric"
          value={typed ?? sourceLabel(frame)}
          title={can.edit ? S.pointHint : undefined}
          readOnly={!can.edit || !video}
          aria-invalid={isInvalid}
          spellCheck="false"
          autoComplete="off"
          onFocus={({ currentTarget }) => currentTarget.select()}
          onChange={({ currentTarget }) => type(currentTarget.value)}
          onBlur={commit}
          onKeyDown={(event) => {
            const by = { ArrowUp: 1, ArrowDown: -1 }[event.key];
            if (by) {
              type(null);
              workspace.trim(edge, clamp(frame + by, min, max));
            } else if (event.key === "Enter") commit();
            else if (event.key !== "Escape") return;
            else if (typed === null) workspace.focusPlayer();
            else type(null);
            event.preventDefault();
          }}
        />
      </label>
      <div className="stringout-cut" data-edge={source.peaks_url ? edge : undefined}>
        <SourceWaveform
          source={source}
          isPrivate={workspace.stringout.private}
          view={{ from: cut - margin, to: cut + margin }}
          width={CUT_WIDTH_PX}
        />
      </div>
      {isInvalid && (
        <p className="bad" role="alert">
          {(first === undefined ? PLAYER : PLAYER.byNumber).limits(sourceLabel(min), sourceLabel(max))}
        </p>
      )}
    </div>
  );
}
