// Shows drawings over a picture. It fills the same box as the picture, which is letterboxed (`object-fit: contain`) in the
// same way, so both agree at every size without measuring.

import "./drawing.css";
import type { ReactNode, Ref, SVGAttributes } from "react";
import { canvasHeight, LAST, pathOf, type Aspect, type Stroke } from "./strokes";

interface DrawingsProps extends SVGAttributes<SVGSVGElement> {
  strokes: readonly Stroke[];
  aspect: Aspect;
  /** Read out by screen readers. Without it, they skip the drawings. */
  label?: string;
  canvas?: Ref<SVGSVGElement>;
  children?: ReactNode;
}

export function Drawings({ strokes, aspect, label, canvas, children, ...more }: DrawingsProps) {
  const height = canvasHeight(aspect);
  return (
    // biome-ignore lint/a11y/noSvgWithoutTitle: a title would appear as a tooltip over the picture.
    <svg
      className="drawings"
      ref={canvas}
      viewBox={`0 0 ${LAST} ${height}`}
      {...(label ? { role: "img", "aria-label": label } : { "aria-hidden": true })}
      {...more}
    >
      {children}
      {strokes.map((stroke, index) => {
        const path = pathOf(stroke, height);
        return (
          // biome-ignore lint/suspicious/noArrayIndexKey: drawings have no state, and are only added and taken away.
          <g key={index} data-drawing={stroke.colour}>
            <path className="drawing-edge" d={path} stroke-width={stroke.width * 1.8} />
            <path d={path} stroke-width={stroke.width} />
          </g>
        );
      })}
    </svg>
  );
}
