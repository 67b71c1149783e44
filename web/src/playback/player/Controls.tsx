// The row of controls below the timeline.

import type { ReactNode } from "react";
import type { FrameRate } from "../../api/types";
import { grouped } from "../../lib/format";
import { hasKeyboard } from "../../lib/keyboard";
import { LutControls } from "../../editing/luts/LutControls";
import { MARKS, PLAYER, TIMELINE, TRACKS } from "../strings";
import { Icon, type IconName } from "../../ui/Icon";
import { Menu } from "../../ui/menus/Menu";
import { durationTimecode } from "../timecode";
import { TimecodeField } from "./TimecodeField";
import type { Playback } from "./usePlayback";
import { VolumeControl } from "../audio/VolumeControl";

export const SPEEDS = [0.25, 0.5, 1, 1.5, 2, 4] as const;

interface ControlsProps {
  playback: Playback;
  frames: number;
  rate: FrameRate;
  hasAudio: boolean;
  /** The id of the list of audio tracks. */
  trackList: string;
  subtitleMenu: ReactNode;
  refocus: () => void;
}

export function Controls({
  playback,
  frames,
  rate,
  hasAudio,
  trackList,
  subtitleMenu,
  refocus,
}: ControlsProps) {
  const { state, act, label, look, range, marks, fullscreen } = playback;
  const { frame } = state;
  const isNumbered = playback.first !== undefined;
  const position = isNumbered ? PLAYER.byNumber : PLAYER;
  const markIn = marks.in === null ? null : label(marks.in);
  const markOut = marks.out === null ? null : label(marks.out - 1);
  const isPlaying = !state.paused || playback.shuttleSpeed !== 0;
  return (
    <div className="player-row">
      <div className="player-group">
        <button
          className="control control-play"
          type="button"
          onClick={playback.toggle}
          aria-label={state.paused ? PLAYER.play : PLAYER.pause}
        >
          <Icon name={isPlaying ? "pause" : "play"} />
        </button>
        <Button
          icon="frameBack"
          label={PLAYER.previousFrame}
          keys=","
          onPress={() => act({ kind: "frames", by: -1 })}
        />
        <Button
          icon="frameForward"
          label={PLAYER.nextFrame}
          keys="."
          onPress={() => act({ kind: "frames", by: 1 })}
        />
      </div>
      <div className="player-time numeric">
        <TimecodeField
          timecode={label(frame)}
          open={playback.timecodeOpen}
          onOpen={(open) => {
            playback.setTimecodeOpen(open);
            if (!open) refocus();
          }}
          title={position.goTo}
          label={position.goToLabel}
          limits={position.limits(label(0), label(frames - 1))}
          onGo={playback.goTo}
        />
        {!isNumbered && (
          <span className="player-duration hint" title={PLAYER.duration}>
            / {durationTimecode(frames, rate, playback.timecode(0))}
          </span>
        )}
        <span className="player-frames hint">
          <span>
            {isNumbered ? `${label(0)}–${label(frames - 1)}` : PLAYER.frame(grouped(frame), grouped(frames))}
          </span>
          {isNumbered && <span className="player-source-timecode">{playback.timecode(frame)}</span>}
        </span>
      </div>
      <div className="player-group player-marks numeric">
        <Button
          icon="markIn"
          label={MARKS.markIn}
          keys="I"
          time={markIn}
          onPress={() => act({ kind: "mark", what: "in" })}
        />
        <Button
          icon="markOut"
          label={MARKS.markOut}
          keys="O"
          time={markOut}
          onPress={() => act({ kind: "mark", what: "out" })}
        />
        <span className="mark-times" aria-hidden="true">
          <span>{MARKS.in}</span>
          <span data-testid="mark-in">{markIn ?? "–"}</span>
          <span>{MARKS.out}</span>
          <span data-testid="mark-out">{markOut ?? "–"}</span>
        </span>
        <button
          className="control"
          type="button"
          aria-pressed={playback.isLooping}
          aria-label={MARKS.loop}
          title={`${MARKS.loop} (P)`}
          onClick={() => act({ kind: "range", mode: "loop" })}
        >
          <Icon name="loop" />
        </button>
        {/* Always there, so that nothing moves when a point is marked. */}
        <button
          className="control"
          type="button"
          disabled={!range}
          aria-label={MARKS.clear}
          title={`${MARKS.clear} (Alt X)`}
          onClick={() => act({ kind: "unmark", what: "both" })}
        >
          <Icon name="cancel" />
        </button>
        {playback.canAddToStringout && (
          <span className="player-stringout">
            <Button
              icon="stringout"
              label={MARKS.stringout}
              keys="R"
              onPress={() => act({ kind: "stringout", choose: true })}
            />
          </span>
        )}
      </div>
      <div className="player-group player-group-end">
        {hasAudio && (
          <VolumeControl
            volume={state.muted ? 0 : state.volume}
            muted={state.muted}
            onMute={() => act({ kind: "mute" })}
            onVolume={playback.setVolume}
            onStep={(by) => act({ kind: "volume", by })}
          />
        )}
        {playback.tracks.all.length > 1 && (
          <button
            className="control control-text control-tracks"
            type="button"
            aria-expanded={playback.tracksOpen}
            aria-controls={playback.tracksOpen ? trackList : undefined}
            aria-label={`${TRACKS.label}: ${heardName(playback)}`}
            title={`${TRACKS.label} (A)`}
            onClick={() => act({ kind: "tracks" })}
          >
            <Icon name="queue" />
            <span>{heardName(playback)}</span>
          </button>
        )}
        <LutControls look={look} />
        {subtitleMenu}
        <StreamMenus playback={playback} />
        <span className="player-zoom">
          <Button
            icon="minus"
            label={TIMELINE.zoomOut}
            keys="−"
            onPress={() => act({ kind: "zoom", by: -1 })}
          />
          <Button icon="plus" label={TIMELINE.zoomIn} keys="+" onPress={() => act({ kind: "zoom", by: 1 })} />
        </span>
        {hasKeyboard() && (
          <span className="player-help">
            <Button icon="keyboard" label={PLAYER.shortcuts} keys="?" onPress={() => act({ kind: "help" })} />
          </span>
        )}
        <Button
          icon={fullscreen.on ? "fullscreenExit" : "fullscreen"}
          label={fullscreen.on ? PLAYER.exitFullscreen : PLAYER.fullscreen}
          keys="F"
          onPress={fullscreen.toggle}
        />
      </div>
    </div>
  );
}

interface ButtonProps {
  icon: IconName;
  label: string;
  /** The shortcut. */
  keys: string;
  /** The marked timecode; `null` if none is marked. */
  time?: string | null;
  onPress: () => void;
}

export function Button({ icon, label, keys, time, onPress }: ButtonProps) {
  return (
    <button
      className="control"
      type="button"
      aria-label={time ? `${label}: ${time}` : label}
      title={`${label} (${keys})`}
      onClick={onPress}
    >
      <Icon name={icon} />
    </button>
  );
}

/** The audio tracks that are heard, in a few words. */
function heardName({ tracks: { all, heard } }: Playback): string {
  const [first] = heard;
  if (first === undefined) return TRACKS.none;
  return heard.length === 1 ? (all[first]?.name ?? "") : TRACKS.several(heard.length);
}

/** Speed and quality. */
function StreamMenus({ playback: { stream, speed, changeSpeed } }: { playback: Playback }) {
  const levelName = (index: number | null) => stream.levels.find((level) => level.index === index)?.name;
  const activeName = levelName(stream.active);
  return (
    <>
      <Menu
        icon="speed"
        label={PLAYER.speed}
        value={`${speed}×`}
        chosen={speed}
        options={SPEEDS.map((value) => ({ value: value as number, name: `${value}×` }))}
        onChoose={changeSpeed}
      />
      {/* Any use of the menu loads the levels. Native HLS has none. */}
      {("MediaSource" in window || "ManagedMediaSource" in window) && (
        <Menu
          icon="gear"
          label={PLAYER.quality}
          value={
            stream.chosen === null ? PLAYER.auto : (activeName ?? levelName(stream.chosen) ?? PLAYER.auto)
          }
          chosen={stream.chosen}
          options={[
            {
              value: null,
              name: PLAYER.auto,
              ...(stream.chosen === null && activeName ? { note: activeName } : {}),
            },
            ...[...stream.levels]
              .sort((a, b) => b.height - a.height)
              .map(({ index, name }) => ({ value: index as number | null, name })),
          ]}
          onChoose={stream.choose}
        />
      )}
    </>
  );
}
