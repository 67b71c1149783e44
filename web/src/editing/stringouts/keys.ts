// Pure: the shortcuts of the string-out page, which extend those of the player.

import { actionFor, type Action, type Key } from "../../playback/shortcuts/keys";
import type { KEYS } from "../../playback/shortcuts/strings";

export type StringoutAction =
  Action | { kind: "move" | "extend"; by: 1 | -1 } | { kind: "remove" | "rename" | "source" };

export function stringoutActionFor(pressed: Key): StringoutAction | null {
  const { key, code, alt, shift } = pressed;
  if ((key === "ArrowUp" || key === "ArrowDown") && (alt || shift))
    return { kind: alt ? "move" : "extend", by: key === "ArrowUp" ? -1 : 1 };
  if (key === "Delete" || key === "Backspace") return { kind: "remove" };
  if (key === "F2") return { kind: "rename" };
  const action = actionFor(pressed);
  if (action?.kind === "mark" && action.what !== "clip") return { kind: "trim", what: action.what };
  return action ?? (!alt && (key.toLowerCase() === "g" || code === "KeyG") ? { kind: "source" } : null);
}

export const STRINGOUT_KEYS: typeof KEYS = [
  {
    title: "playing",
    keys: [
      [["Space"], "toggle"],
      [["J", "K", "L"], "shuttle"],
    ],
  },
  {
    title: "moving",
    keys: [
      [["←", "→"], "frames"],
      [["Shift ←", "Shift →"], "seconds"],
      [["↑", "↓"], "items"],
      [["Shift I", "Shift O"], "goto"],
      [["[", "]"], "nextComment"],
      [["Home", "End"], "edges"],
      [["1", "9"], "tenths"],
      [["T"], "timecode"],
      [["G"], "source"],
    ],
  },
  {
    title: "editing",
    keys: [
      [["Alt ↑", "Alt ↓"], "moveItem"],
      [["Q", "W"], "trimItem"],
      [["F2"], "renameItem"],
      [["Delete"], "removeItem"],
      [["Ctrl Z"], "undo"],
      [["Ctrl Shift Z"], "redo"],
      [["M"], "commentFrame"],
      [["E"], "exportStringout"],
    ],
  },
  {
    title: "viewing",
    keys: [
      [["V"], "mute"],
      [["D"], "lut"],
      [["+", "-"], "zoom"],
      [["F"], "fullscreen"],
      [["?"], "help"],
    ],
  },
];
