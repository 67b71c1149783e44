// The board on the picture, with its tools, while one draws for a comment.

import { useState } from "react";
import type { Colour } from "../../api/types";
import { DrawingBoard } from "./DrawingBoard";
import { DrawingTools } from "./DrawingTools";
import type { Aspect, Shape } from "./strokes";
import { COMMENTS as M } from "../comments/strings";
import { Icon } from "../../ui/Icon";
import type { Drawing } from "./useDrawing";

export default function NoteBoard({ drawing, aspect }: { drawing: Drawing; aspect: Aspect }) {
  const [shape, setShape] = useState<Shape>("pen");
  const [colour, setColour] = useState<Colour>("red");
  const { colours, drawing: words } = M;
  return (
    <div className="stage-layer stage-board">
      <DrawingBoard
        strokes={drawing.strokes}
        aspect={aspect}
        shape={shape}
        colour={colour}
        label={words.board}
        onDraw={drawing.add}
      />
      <div className="stage-tools surround">
        <DrawingTools
          words={{ ...words, colour: M.colour, colours }}
          shape={shape}
          colour={colour}
          onShape={setShape}
          onColour={setColour}
          onUndo={drawing.strokes.length > 0 ? drawing.undo : null}
        >
          <button
            type="button"
            className="drawing-tool"
            aria-label={words.discard}
            title={words.discard}
            onClick={drawing.clear}
          >
            <Icon name="cancel" />
          </button>
        </DrawingTools>
      </div>
    </div>
  );
}
