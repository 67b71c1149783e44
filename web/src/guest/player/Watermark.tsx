// Overlays the guest's name on the image. This is a deterrent: the stream itself is not marked.

import { useState, type RefObject } from "react";
import { dayText } from "../../lib/format";
import { useFullscreen } from "../../playback/player/hooks";
import type { Film } from "../video";

export function Watermark({ watermark, aspect: { width, height } }: Pick<Film, "watermark" | "aspect">) {
  if (!watermark) return null;
  const size = width / Math.max(18, watermark.length);
  return (
    <svg
      className="watermark"
      viewBox={`0 0 ${width} ${height}`}
      style={{ fontSize: `${size}px` }}
      aria-hidden="true"
    >
      <text x="50%" y="50%">
        {watermark}
      </text>
      <text x="50%" y="50%" dy="1.6em">
        {dayText(new Date().toISOString())}
      </text>
    </svg>
  );
}

/** An iPhone's full screen has no overlays, so a player with a watermark fills the window there instead. */
export function useMarkedFullscreen(
  root: RefObject<HTMLDivElement | null>,
  { watermark }: Pick<Film, "watermark">,
) {
  const native = useFullscreen(root);
  const [on, setOn] = useState(false);
  return watermark && !document.fullscreenEnabled ? { on, toggle: () => setOn(!on) } : native;
}
