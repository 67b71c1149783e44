// Pure: the keyboard shortcuts of the player.
//
// A key counts by the character that it produces, as in edit software: J is where the keyboard has its J. Where a layout
// has no such key, its place on a US keyboard counts.

export type Action =
  | { kind: "toggle" }
  | { kind: "stop" }
  | { kind: "shuttle"; direction: 1 | -1; repeat: boolean }
  | { kind: "frames"; by: number }
  | { kind: "seconds"; by: number }
  | { kind: "edge"; end: boolean }
  | { kind: "edit-point"; by: 1 | -1 }
  | { kind: "tenth"; of: number }
  | { kind: "mark"; what: "in" | "out" | "clip" }
  | { kind: "unmark"; what: "in" | "out" | "both" }
  | { kind: "goto"; what: "in" | "out" }
  | { kind: "range"; mode: "once" | "loop" }
  | { kind: "save" }
  | { kind: "stringout"; choose: boolean }
  | { kind: "trim"; what: "in" | "out" }
  | { kind: "clip"; by: 1 | -1 }
  | { kind: "marker" }
  | { kind: "to-marker"; by: 1 | -1 }
  | { kind: "zoom"; by: 1 | -1 }
  | { kind: "export" }
  | { kind: "link" }
  | { kind: "timecode" }
  | { kind: "fullscreen" }
  | { kind: "mute" }
  | { kind: "tracks" }
  | { kind: "look" }
  | { kind: "volume"; by: number }
  | { kind: "help" };

export interface Key {
  key: string;
  /** The physical key, named after a US keyboard. */
  code?: string;
  shift: boolean;
  alt?: boolean;
  /** AltGr, which types characters such as [ on many keyboards. */
  altGraph?: boolean;
  repeat?: boolean;
}

export function actionFor(pressed: Key): Action | null {
  const { key, code = "", shift, alt = false, altGraph = false, repeat = false } = pressed;
  if (alt) {
    // By place, since Alt changes the letter on some systems.
    if (code === "KeyI") return { kind: "unmark", what: "in" };
    if (code === "KeyO") return { kind: "unmark", what: "out" };
    if (code === "KeyX") return { kind: "unmark", what: "both" };
    // Many keyboards of Macs have these with Option only.
    return key === "[" || key === "]" ? actionOf(key, false, false) : null;
  }
  if (altGraph) return actionOf(key, shift, repeat);
  const digit = /^Digit(\d)$/.exec(code)?.[1];
  // French and Czech keyboards have digits only with Shift.
  if (digit && !shift && !/^\d$/.test(key)) return { kind: "tenth", of: Number(digit) };
  const letter = /^Key([A-Z])$/.exec(code)?.[1];
  // Greek, Cyrillic and other letters.
  if (letter && !isAscii(key)) return actionOf(letter, shift, repeat);
  // A digit with Shift jumps too, because 0 to 5 alone rate the video on its page.
  const place = shift ? digit : PLACES[code];
  return actionOf(key, shift, repeat) ?? (place ? actionOf(place, shift, repeat) : null);
}

/** Keys of punctuation that other layouts use for something else. */
const PLACES: Record<string, string> = {
  Comma: ",",
  Period: ".",
  Minus: "-",
  Equal: "=",
  BracketLeft: "[",
  BracketRight: "]",
};

const isAscii = (key: string) => key.length > 1 || key.charCodeAt(0) < 128;

function actionOf(key: string, shift: boolean, repeat: boolean): Action | null {
  const step = shift ? "seconds" : "frames";
  switch (key.length === 1 ? key.toLowerCase() : key) {
    case " ":
      return shift ? { kind: "range", mode: "once" } : { kind: "toggle" };
    case "k":
      return { kind: "stop" };
    case "j":
      return { kind: "shuttle", direction: -1, repeat };
    case "l":
      return { kind: "shuttle", direction: 1, repeat };
    case "ArrowLeft":
      return { kind: step, by: -1 };
    case "ArrowRight":
      return { kind: step, by: 1 };
    case ",":
      return { kind: "frames", by: -1 };
    case ".":
      return { kind: "frames", by: 1 };
    case "ArrowUp":
      return { kind: shift ? "to-marker" : "edit-point", by: -1 };
    case "ArrowDown":
      return { kind: shift ? "to-marker" : "edit-point", by: 1 };
    case "Home":
      return { kind: "edge", end: false };
    case "End":
      return { kind: "edge", end: true };
    case "i":
      return { kind: shift ? "goto" : "mark", what: "in" };
    case "o":
      return { kind: shift ? "goto" : "mark", what: "out" };
    case "x":
      return { kind: "mark", what: "clip" };
    case "q":
      return { kind: "trim", what: "in" };
    case "w":
      return { kind: "trim", what: "out" };
    case "p":
      return { kind: "range", mode: "loop" };
    case "Enter":
    case "s":
      return { kind: "save" };
    // With Shift, the page goes to another video.
    case "b":
      return shift ? null : { kind: "clip", by: -1 };
    case "n":
      return shift ? null : { kind: "clip", by: 1 };
    case "r":
      return { kind: "stringout", choose: shift };
    case "e":
      return { kind: "export" };
    case "c":
      return { kind: "link" };
    case "t":
      return { kind: "timecode" };
    case "f":
      return { kind: "fullscreen" };
    case "m":
      return shift ? { kind: "to-marker", by: 1 } : { kind: "marker" };
    case "[":
      return { kind: "to-marker", by: -1 };
    case "]":
      return { kind: "to-marker", by: 1 };
    case "+":
    case "=":
      return { kind: "zoom", by: 1 };
    case "-":
    case "−":
      return { kind: "zoom", by: -1 };
    case "a":
      return shift ? null : { kind: "tracks" };
    case "v":
      return { kind: "mute" };
    case "d":
      return { kind: "look" };
    case "?":
      return { kind: "help" };
    default:
      return /^[0-9]$/.test(key) ? { kind: "tenth", of: Number(key) } : null;
  }
}

/** Whether a held key repeats the action. Holding Space must not play and pause in turn. */
export function repeats({ kind }: Action | { kind: string }): boolean {
  return [
    "shuttle",
    "frames",
    "seconds",
    "edit-point",
    "clip",
    "to-marker",
    "zoom",
    "volume",
    "move",
  ].includes(kind);
}
