// Hover scrubbing: shows the thumbnail at the position of the pointer.

import { useEffect, useLayoutEffect, useRef, useState } from "react";
import { useEndpoint } from "../../api/endpoint";
import { cellAt, cellNear, type Sprites } from "../../playback/sprites/sprites";
import { useSprites } from "../../playback/sprites/useSprites";
import type { Part } from "../../editing/luts/stills";
import type { Clip } from "../../api/types";

interface ScrubProps {
  url: string;
  /** The id of a private video, otherwise `null`. */
  privateId: string | null;
  /** As everybody sees the video: a curve, the hash of a LUT, or "off". */
  look: string;
  /** Of the pointer, from 0 (left) to 1 (right). */
  position: number;
  /** Limits the thumbnails to those of a subclip. */
  range?: Pick<Clip, "in_frame" | "out_frame">;
}

export default function Scrub({ url, privateId, ...place }: ScrubProps) {
  const { data } = useSprites(url, privateId);
  return data ? <Cell sprites={data} {...place} /> : null;
}

interface CellProps extends Pick<ScrubProps, "look" | "position" | "range"> {
  sprites: Sprites;
}

function Cell({ sprites, look, position, range }: CellProps) {
  const { node } = useEndpoint();
  const cells = range
    ? sprites.cells.filter(({ frame }) => frame >= range.in_frame && frame < range.out_frame)
    : sprites.cells;
  const cell = cellAt({ cells }, position) ?? cellNear(sprites, range?.in_frame ?? 0);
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
      <svg aria-hidden="true" viewBox={`0 0 ${width} ${height}`}>
        {/* Clips the neighbouring thumbnails if the video isn't 16:9. */}
        <svg
          aria-hidden="true"
          width={width}
          height={height}
          viewBox={`${cell.x} ${cell.y} ${width} ${height}`}
        >
          <image href={sheet.url} width={sheet.width} height={sheet.height} />
        </svg>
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
