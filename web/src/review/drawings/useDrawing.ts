// The drawing that belongs to the comment that is being written: its frames, and what was drawn so far.

import { useState } from "react";
import type { Colour } from "../../api/types";
import type { Stroke } from "./strokes";
import type { Range } from "../../playback/timeline/marks";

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

export function useDrawing(): Drawing {
  const [range, setRange] = useState<Range | null>(null);
  const [strokes, setStrokes] = useState<readonly NoteStroke[]>([]);
  return {
    range,
    strokes,
    begin: setRange,
    add: (stroke) => setStrokes((all) => [...all, stroke]),
    undo: () => setStrokes((all) => all.slice(0, -1)),
    clear: () => {
      setRange(null);
      setStrokes([]);
    },
  };
}
