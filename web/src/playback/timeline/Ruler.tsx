// The ruler at the top of the timeline.

import { memo } from "react";
import { ticks, type Scale } from "./ticks";
import type { View } from "./zoom";

/** The approximate width of a digit. A label that would be cut off at the right edge is left out. */
const DIGIT_PX = 7;

/** Memoised, because the timeline is rendered for every frame during playback. */
export const Ruler = memo(function Ruler({ view, width, ...scale }: Scale & { view: View; width: number }) {
  return (
    <div className="timeline-ruler numeric">
      {ticks(view, width, scale).map(({ frame, label }) => {
        const left = Math.round(((frame - view.from) * width) / (view.to - view.from));
        return (
          <span key={frame} data-major={label !== null} style={{ left }}>
            {label !== null && left + label.length * DIGIT_PX < width && label}
          </span>
        );
      })}
    </div>
  );
});
