// Hover scrubbing: shows the thumbnail at the position of the pointer.

import { useEffect, useLayoutEffect, useRef, useState } from "react";
import { useEndpoint } from "../../api/endpoint";
import { cellAt, type Sprites } from "../../playback/sprites/sprites";
import { useSprites } from "../../playback/sprites/useSprites";
import type { Part } from "../../editing/luts/stills";

interface ScrubProps {
  url: string;
  /** The id of a private video, otherwise `null`. */
  privateId: string | null;
  /** As everybody sees the video: a curve, the hash of a LUT, or "off". */
  look: string;
  /** Of the pointer, from 0 (left) to 1 (right). */
  position: number;
}

export default function Scrub({ url, privateId, ...place }: ScrubProps) {
  const { data } = useSprites(url, privateId);
  return data ? <Cell sprites={data} {...place} /> : null;
}

interface CellProps extends Pick<ScrubProps, "look" | "position"> {
  sprites: Sprites;
}

function Cell({ sprites, look, position }: CellProps) {
  const { node } = useEndpoint();
  const cell = cellAt(sprites, position);
  const sheet = cell && sprites.sheets[cell.sheet];
  const [loaded, setLoaded] = useState<{ url: string; image: HTMLImageElement } | null>(null);
  useEffect(() => {
    if (!sheet) return;
    const image = new Image();
    let stopped = false;
    image.onload = () => !stopped && setLoaded({ url: sheet.url, image });
    if (node !== null) image.crossOrigin = "anonymous";
    image.src = sheet.url;
    return () => {
      stopped = true;
    };
  }, [sheet, node]);
  // The poster stays visible until the sprite sheet is loaded.
  if (!cell || !sheet || loaded?.url !== sheet.url) return null;
  const { width, height } = sprites;
  return (
    <span className="scrub" aria-hidden="true">
      <svg aria-hidden="true" viewBox={`${cell.x} ${cell.y} ${width} ${height}`}>
        <image href={sheet.url} width={sheet.width} height={sheet.height} />
      </svg>
      {look !== "off" && (
        <CellLook image={loaded.image} look={look} part={{ x: cell.x, y: cell.y, width, height }} />
      )}
      <span className="scrub-at" style={{ left: `${position * 100}%` }} />
    </span>
  );
}

/** The same thumbnail with the look of the video. It keeps the last one until it is painted. */
function CellLook({ image, look, part }: { image: HTMLImageElement; look: string; part: Part }) {
  const canvas = useRef<HTMLCanvasElement>(null);
  // biome-ignore lint/correctness/useExhaustiveDependencies: each movement of the pointer brings another object.
  useLayoutEffect(() => {
    const stopped = new AbortController();
    void import("./stills").then(
      ({ showPart }) => canvas.current && showPart(canvas.current, image, look, stopped.signal, part),
      // The plain thumbnail stays.
      () => undefined,
    );
    return () => stopped.abort();
  }, [image, look, part.x, part.y]);
  return <canvas ref={canvas} />;
}
