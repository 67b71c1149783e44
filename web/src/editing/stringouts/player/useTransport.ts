// The action of each key and button of the string-out player.

import { useRef, useState } from "react";
import { useFullscreen, useKeyMap } from "../../../playback/player/hooks";
import { shuttle, type ShuttleEvent } from "../../../playback/player/shuttle";
import { TAP_MS } from "../../../playback/player/useShuttle";
import { framesPerSecond } from "../../../playback/timecode";
import type { TimelineHandle } from "../../../playback/timeline/Timeline";
import { stringoutActionFor, type StringoutAction } from "../keys";
import { endOf } from "../timeline";
import type { Workspace } from "../useWorkspace";

export type Transport = ReturnType<typeof useTransport>;

export function useTransport(workspace: Workspace) {
  const { engine, stringout, item, index, comments, can } = workspace;
  const { state } = engine;
  const frames = stringout.duration_frames;
  const timeline = useRef<TimelineHandle>(null);
  const fullscreen = useFullscreen(workspace.player);
  const [speed, setSpeed] = useState(1);
  const [isTimecodeOpen, setTimecodeOpen] = useState(false);
  const [isHelpOpen, setHelpOpen] = useState(false);

  const keys = useRef({ speed: 0, held: false });
  const slowMotion = useRef<ReturnType<typeof setTimeout>>(undefined);
  const applyShuttle = (event: ShuttleEvent) => {
    clearTimeout(slowMotion.current);
    keys.current = shuttle({ ...keys.current, speed: state.speed }, event);
    engine.play(keys.current.speed);
  };
  const openField = (field: "name" | "comment") => {
    engine.play(0);
    if (fullscreen.on) fullscreen.toggle();
    workspace.setTab(field === "name" ? "items" : "comments");
    workspace.setField(field);
  };

  const act = (action: StringoutAction): unknown => {
    switch (action.kind) {
      case "toggle":
        if (state.speed === 0 && state.frame === frames - 1) engine.seek(0);
        return engine.play(state.speed === 0 ? speed : 0);
      case "stop":
        return applyShuttle(action);
      case "shuttle":
        if (action.repeat) return;
        if (!keys.current.held) return applyShuttle({ ...action, kind: "press" });
        clearTimeout(slowMotion.current);
        slowMotion.current = setTimeout(() => applyShuttle({ ...action, kind: "press" }), TAP_MS);
        return engine.show(state.frame + action.direction);
      case "frames":
        return engine.show(state.frame + action.by);
      case "seconds":
        return engine.seek(state.frame + action.by * framesPerSecond(stringout.frame_rate));
      case "edge":
        return engine.seek(action.end ? frames - 1 : 0);
      case "tenth":
        return engine.seek(Math.floor((frames * action.of) / 10));
      case "edit-point":
      case "clip":
      case "extend":
        return workspace.select(Math.max(0, index + action.by), action.kind === "extend");
      case "goto":
        return item && engine.show(action.what === "in" ? item.start_frame : endOf(item) - 1);
      case "to-marker": {
        const next =
          action.by > 0
            ? comments.find(({ in_frame }) => in_frame > state.frame)
            : comments.findLast(({ in_frame }) => in_frame < state.frame);
        if (!next) return;
        workspace.setShownComment(next.id);
        return engine.seek(next.in_frame);
      }
      case "trim":
        return workspace.trim(
          action.what,
          item?.source?.hold_frames ? state.frame - item.start_frame : engine.sourceFrame,
        );
      case "move":
        return workspace.move(action.by);
      case "remove":
        return !document.activeElement?.closest(".comments") && workspace.remove();
      case "rename":
        return can.edit && openField("name");
      case "marker":
        return can.comment && openField("comment");
      case "source":
        return workspace.openSource();
      case "export":
        return workspace.setDialog("export");
      case "zoom":
        return timeline.current?.zoom(action.by);
      case "timecode":
        engine.play(0);
        return setTimecodeOpen(true);
      case "fullscreen":
        return fullscreen.toggle();
      case "mute":
        return engine.configure({ muted: !state.muted });
      case "look":
        return engine.configure({ isLutOn: !state.isLutOn });
      case "help":
        return setHelpOpen(!isHelpOpen);
    }
  };
  useKeyMap(stringoutActionFor, act, (isStop) => {
    if (keys.current.held) applyShuttle({ kind: isStop ? "unstop" : "release" });
  });

  const changeSpeed = (value: number) => {
    setSpeed(value);
    if (state.speed !== 0) engine.play(value);
  };
  return { act, timeline, fullscreen, speed, changeSpeed, isTimecodeOpen, setTimecodeOpen, isHelpOpen };
}
