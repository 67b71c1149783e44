// The row of controls below the string-out's timeline.

import { VolumeControl } from "../../../playback/audio/VolumeControl";
import { Button, SPEEDS } from "../../../playback/player/Controls";
import { TimecodeField } from "../../../playback/player/TimecodeField";
import { COMMAND_NAMES, PLAYER, TIMELINE } from "../../../playback/strings";
import { typedFrame } from "../../../playback/timecode";
import { SubtitleMenu } from "../../../transcript/subtitles/Subtitles";
import { hasKeyboard } from "../../../lib/keyboard";
import { Icon, type IconName } from "../../../ui/Icon";
import { Menu } from "../../../ui/menus/Menu";
import type { StringoutAction } from "../keys";
import { STRINGOUTS as S } from "../strings";
import { clamp, durationLabel } from "../timeline";
import type { Workspace } from "../useWorkspace";
import type { Transport } from "./useTransport";

export function Controls({ workspace, transport }: { workspace: Workspace; transport: Transport }) {
  const { engine, stringout, label, source } = workspace;
  const { act, fullscreen } = transport;
  const { frame, speed, volume, muted, lut, isLutOn } = engine.state;
  const frames = stringout.duration_frames;
  const button = (icon: IconName, name: string, keys: string, action: StringoutAction) => (
    <Button icon={icon} label={name} keys={keys} onPress={() => act(action)} />
  );
  const setVolume = (percent: number) =>
    engine.configure({ volume: clamp(percent, 0, 100), muted: percent <= 0 });
  return (
    <div className="player-row">
      <div className="player-group">
        <button
          className="control control-play"
          type="button"
          aria-label={speed === 0 ? PLAYER.play : PLAYER.pause}
          onClick={() => act({ kind: "toggle" })}
        >
          <Icon name={speed === 0 ? "play" : "pause"} />
        </button>
        {button("frameBack", PLAYER.previousFrame, ",", { kind: "frames", by: -1 })}
        {button("frameForward", PLAYER.nextFrame, ".", { kind: "frames", by: 1 })}
      </div>
      <div className="player-time numeric">
        <TimecodeField
          timecode={label(frame)}
          title={PLAYER.goTo}
          label={PLAYER.goToLabel}
          limits={PLAYER.limits(label(0), label(frames - 1))}
          open={transport.isTimecodeOpen}
          onOpen={(open) => {
            transport.setTimecodeOpen(open);
            if (!open) workspace.focusPlayer();
          }}
          onGo={(text) => {
            const to = typedFrame(text, frame, stringout.frame_rate, stringout.start_timecode, frames);
            if (to !== null) engine.seek(to);
            return to !== null;
          }}
        />
        <span className="player-duration hint" title={PLAYER.duration}>
          / {durationLabel(stringout, frames)}
        </span>
        <span className="player-frames hint">
          {source ? !source.hold_frames && S.sourceAt(workspace.sourceLabel(engine.sourceFrame)) : S.gap}
        </span>
      </div>
      <div className="player-group">
        {button("chevronLeft", S.previous, "↑", { kind: "edit-point", by: -1 })}
        {button("chevronRight", S.next, "↓", { kind: "edit-point", by: 1 })}
        {workspace.can.edit && button("markIn", S.trimIn, "Q", { kind: "trim", what: "in" })}
        {workspace.can.edit && button("markOut", S.trimOut, "W", { kind: "trim", what: "out" })}
      </div>
      <div className="player-group player-group-end">
        {lut === "available" && (
          <button
            className="control"
            type="button"
            aria-pressed={isLutOn}
            title={`${COMMAND_NAMES.lut} (D)`}
            onClick={() => act({ kind: "look" })}
          >
            {S.lut}
          </button>
        )}
        <VolumeControl
          volume={muted ? 0 : volume}
          muted={muted}
          onMute={() => act({ kind: "mute" })}
          onVolume={setVolume}
          onStep={(by) => setVolume(volume + by)}
        />
        <SubtitleMenu of="stringouts" id={stringout.id} revision={stringout.revision} />
        <Menu
          icon="speed"
          label={PLAYER.speed}
          value={`${transport.speed}×`}
          chosen={transport.speed}
          options={SPEEDS.map((value: number) => ({ value, name: `${value}×` }))}
          onChoose={transport.changeSpeed}
        />
        <span className="player-help">
          {button("minus", TIMELINE.zoomOut, "−", { kind: "zoom", by: -1 })}
          {button("plus", TIMELINE.zoomIn, "+", { kind: "zoom", by: 1 })}
          {hasKeyboard() && button("keyboard", PLAYER.shortcuts, "?", { kind: "help" })}
        </span>
        {/* An iPhone can show only a video element in full screen. */}
        {document.fullscreenEnabled &&
          button(
            fullscreen.on ? "fullscreenExit" : "fullscreen",
            fullscreen.on ? PLAYER.exitFullscreen : PLAYER.fullscreen,
            "F",
            { kind: "fullscreen" },
          )}
      </div>
    </div>
  );
}
