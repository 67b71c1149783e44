// The tools for drawing: shape, colour, undo. The one who uses them gives the words.

import type { ReactNode } from "react";
import type { Shape } from "./strokes";

export interface DrawingWords<Colour extends string> {
  tools: string;
  shapes: Readonly<Record<Shape, string>>;
  colour: string;
  colours: Readonly<Record<Colour, string>>;
  undo: string;
}

interface DrawingToolsProps<Colour extends string> {
  words: DrawingWords<Colour>;
  shape: Shape;
  colour: Colour;
  onShape: (shape: Shape) => void;
  onColour: (colour: Colour) => void;
  /** `null` if there is nothing to undo. */
  onUndo: (() => void) | null;
  /** Further buttons, such as one that closes the tools. */
  children?: ReactNode;
}

/** Paths on a canvas of 20 by 20. */
const ICONS: Readonly<Record<Shape, string>> = {
  pen: "M3 14c3-9 5-9 5-4s2 5 4 1 3-4 5-1",
  arrow: "M4 16 16 4M8 4h8v8",
  box: "M3.5 5h13v10h-13z",
};
const UNDO = "M7 4 3.5 7.5 7 11M3.5 7.5H12a4.2 4.2 0 0 1 0 8.5H8";
const SHAPES = Object.keys(ICONS) as Shape[];

export function DrawingTools<Colour extends string>({
  words,
  shape,
  colour,
  onShape,
  onColour,
  onUndo,
  children,
}: DrawingToolsProps<Colour>) {
  return (
    // biome-ignore lint/a11y/useSemanticElements: a fieldset does not lay out as a row.
    <div className="drawing-tools" role="group" aria-label={words.tools}>
      {SHAPES.map((each) => (
        <button
          key={each}
          type="button"
          className="drawing-tool"
          aria-label={words.shapes[each]}
          title={words.shapes[each]}
          aria-pressed={each === shape}
          onClick={() => onShape(each)}
        >
          <Icon path={ICONS[each]} />
        </button>
      ))}
      <label className="drawing-tool drawing-colour" data-drawing={colour} title={words.colour}>
        <select
          aria-label={words.colour}
          value={colour}
          onChange={(event) => onColour(event.currentTarget.value as Colour)}
        >
          {(Object.keys(words.colours) as Colour[]).map((each) => (
            <option key={each} value={each}>
              {words.colours[each]}
            </option>
          ))}
        </select>
      </label>
      <button
        type="button"
        className="drawing-tool"
        aria-label={words.undo}
        title={words.undo}
        disabled={!onUndo}
        onClick={() => onUndo?.()}
      >
        <Icon path={UNDO} />
      </button>
      {children}
    </div>
  );
}

function Icon({ path }: { path: string }) {
  return (
    <svg viewBox="0 0 20 20" aria-hidden="true" focusable="false">
      <path d={path} />
    </svg>
  );
}
