// The drawing that belongs to the comment that is being written: its frames, and what was drawn so far.

import { useState } from "react";
import type { Colour } from "../../api/types";
import type { Stroke } from "./strokes";
import type { Range } from "../../playback/timeline/marks";
import { shifted } from "../../playback/sequence/numbers";

export type NoteStroke = Stroke & { colour: Colour };

export interface Drawing {
  /** The frames on which one draws; `null` if one does not. */
  range: Range | null;
  strokes: readonly NoteStroke[];
  begin: (range: Range) => void;
  add: (stroke: NoteStroke) => void;
  undo: () => void;
  /** Ends it and forgets what was drawn. */
  clear: () => void;
}

/** `first`: the number of the frame at index 0. */
export function useDrawing(first: number): Drawing {
  const [range, setRange] = useState<Range | null>(null);
  const [strokes, setStrokes] = useState<readonly NoteStroke[]>([]);
  return {
    range: range && shifted(range, -first),
    strokes,
    begin: (frames) => setRange(shifted(frames, first)),
    add: (stroke) => setStrokes((all) => [...all, stroke]),
    undo: () => setStrokes((all) => all.slice(0, -1)),
    clear: () => {
      setRange(null);
      setStrokes([]);
    },
  };
}
