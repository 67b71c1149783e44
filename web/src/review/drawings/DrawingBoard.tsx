// The layer over a picture on which one draws with a finger, a pen or the mouse.

import { useRef, useState, type PointerEvent } from "react";
import { Drawings } from "./Drawings";
import {
  canvasHeight,
  finished,
  LAST,
  lineWidth,
  pointAt,
  type Aspect,
  type Point,
  type Shape,
  type Stroke,
} from "./strokes";

interface DrawingBoardProps<Colour extends string> {
  /** Drawings that are there already. */
  strokes: readonly Stroke[];
  aspect: Aspect;
  shape: Shape;
  colour: Colour;
  label: string;
  /** Called with each finished drawing. */
  onDraw: (stroke: Stroke & { colour: Colour }) => void;
}

export function DrawingBoard<Colour extends string>({
  strokes,
  aspect,
  shape,
  colour,
  label,
  onDraw,
}: DrawingBoardProps<Colour>) {
  const canvas = useRef<SVGSVGElement>(null);
  /** The pointer that draws, and where it went. Further fingers are ignored. */
  const line = useRef<{ pointer: number; width: number; points: Point[] } | null>(null);
  const [drawn, setDrawn] = useState<Stroke | null>(null);
  const height = canvasHeight(aspect);

  const add = (event: PointerEvent<SVGSVGElement>) => {
    const current = line.current;
    const inverse = canvas.current?.getScreenCTM()?.inverse();
    if (!current || !inverse) return;
    const native = (event as { nativeEvent?: globalThis.PointerEvent }).nativeEvent ?? event;
    // A fast pointer passes several points between two frames of the screen.
    const passed = "getCoalescedEvents" in native ? native.getCoalescedEvents() : [];
    for (const { clientX, clientY } of passed.length > 0 ? passed : [event]) {
      const { x, y } = new DOMPoint(clientX, clientY).matrixTransform(inverse);
      current.points.push(pointAt(x, y, height));
    }
    const { width, points } = current;
    const shown = shape === "pen" ? [...points] : [points[0] ?? [], points.at(-1) ?? []];
    setDrawn({ shape, colour, width, points: shown });
  };
  const stop = () => {
    line.current = null;
    setDrawn(null);
  };

  return (
    <Drawings
      canvas={canvas}
      strokes={drawn ? [...strokes, drawn] : strokes}
      aspect={aspect}
      label={label}
      data-board=""
      onPointerDown={(event) => {
        if (line.current || event.button !== 0) return;
        event.preventDefault();
        event.currentTarget.setPointerCapture(event.pointerId);
        const scale = canvas.current?.getScreenCTM()?.a ?? 0;
        line.current = { pointer: event.pointerId, width: lineWidth(LAST * scale), points: [] };
        add(event);
      }}
      onPointerMove={(event) => {
        if (event.pointerId === line.current?.pointer) add(event);
      }}
      onPointerUp={(event) => {
        const current = line.current;
        if (!current || event.pointerId !== current.pointer) return;
        const points = finished(shape, current.points);
        stop();
        if (points) onDraw({ shape, colour, width: current.width, points });
      }}
      onPointerCancel={(event) => {
        if (event.pointerId === line.current?.pointer) stop();
      }}
    >
      {/* What is empty in an SVG takes no pointer. */}
      <rect className="drawing-ground" width={LAST} height={height} />
    </Drawings>
  );
}
