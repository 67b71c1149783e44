// The small picture of a sprite sheet that is nearest to a frame.

import { cellNear, type Sprites } from "./sprites";

export function SpritePicture({
  sprites,
  frame,
  height,
}: {
  sprites: Sprites;
  frame: number;
  height: number;
}) {
  const cell = cellNear(sprites, frame);
  const sheet = cell && sprites.sheets[cell.sheet];
  if (!cell || !sheet) return null;
  return (
    <svg
      width={(height * sprites.width) / sprites.height}
      height={height}
      viewBox={`${cell.x} ${cell.y} ${sprites.width} ${sprites.height}`}
      preserveAspectRatio="none"
      aria-hidden="true"
    >
      <image href={sheet.url} width={sheet.width} height={sheet.height} />
    </svg>
  );
}
