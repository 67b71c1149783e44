// The layer and the tools for drawing on a comment's frame.

import type { Colour } from "../../api/types";
import { DrawingBoard } from "../../review/drawings/DrawingBoard";
import { DrawingTools } from "../../review/drawings/DrawingTools";
import type { Aspect, Shape } from "../../review/drawings/strokes";
import type { NewStroke } from "../types";
import { W } from "../i18n";

export interface Pen {
  shape: Shape;
  colour: Colour;
}

interface LayerProps {
  pen: Pen;
  aspect: Aspect;
  strokes: readonly NewStroke[];
  onChange: (strokes: readonly NewStroke[]) => void;
}

export function Layer({ pen, aspect, strokes, onChange }: LayerProps) {
  return (
    <DrawingBoard
      {...pen}
      strokes={strokes}
      aspect={aspect}
      label={W.drawHere}
      onDraw={(stroke) =>
        onChange([...strokes, { ...stroke, points: stroke.points.map((point) => [...point]) }])
      }
    />
  );
}

interface ToolsProps extends Omit<LayerProps, "aspect"> {
  onPen: (part: Partial<Pen>) => void;
  onClose: () => void;
}

export function Tools({ pen, strokes, onPen, onChange, onClose }: ToolsProps) {
  return (
    <DrawingTools
      words={W.drawing}
      {...pen}
      onShape={(shape) => onPen({ shape })}
      onColour={(colour) => onPen({ colour })}
      onUndo={strokes.length > 0 ? () => onChange(strokes.slice(0, -1)) : null}
    >
      <button className="button drawn" type="button" onClick={onClose}>
        {W.drawn}
      </button>
    </DrawingTools>
  );
}
