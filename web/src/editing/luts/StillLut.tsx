// The canvas with the look of an image. It comes after the image, lies over it, and is empty until it is painted.

import { useEffect, useRef } from "react";
import type { ShowStill } from "./stills";

interface StillLookProps {
  /** As everybody sees it: a curve, or the hash of a LUT. */
  look: string;
  load: () => Promise<ShowStill>;
}

export function StillLook({ look, load }: StillLookProps) {
  const canvas = useRef<HTMLCanvasElement>(null);
  // biome-ignore lint/correctness/useExhaustiveDependencies: it loads the same each time.
  useEffect(() => {
    const stopped = new AbortController();
    load().then(
      (show) => canvas.current && show(canvas.current, look, stopped.signal),
      // The plain image stays.
      () => undefined,
    );
    return () => stopped.abort();
  }, [look]);
  return <canvas ref={canvas} className="poster" aria-hidden="true" />;
}
