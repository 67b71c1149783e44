// The grid layout, and the size of its tiles, which is kept in the browser.

import { useCallback, useMemo, useState } from "react";
import { gridLayout } from "../../lib/virtualRows";
import { Browser, type ListingProps } from "./Browser";
import { CardSkeleton, VideoCard } from "./VideoCard";

/** Minimum widths. */
export const TILE_SIZES_PX = [180, 250, 340, 480];
const KEY = "reelmesh-tile-size";

/** An index of `TILE_SIZES_PX`. */
export function useTileSize() {
  const [size, setSize] = useState(() => {
    try {
      return Number(localStorage.getItem(KEY) ?? 1);
    } catch {
      return 1;
    }
  });
  const choose = (next: number) => {
    setSize(next);
    try {
      localStorage.setItem(KEY, String(next));
    } catch {
      // Storage is blocked: the choice lasts until the library is left.
    }
  };
  return [size, choose] as const;
}

export function Grid({ size, showsBytes, ...listing }: ListingProps & { size: number; showsBytes: boolean }) {
  const minimumPx = TILE_SIZES_PX[size] ?? 250;
  const options = useMemo(() => ({ minimumPx, showsBytes }), [minimumPx, showsBytes]);
  // A search result can have three more lines for spoken words.
  const belowPx = listing.q.trim() ? 144 : 80;
  const layoutFor = useCallback(
    (width: number, text: number) =>
      width < 480
        ? gridLayout(width, 240, 16, belowPx * text, 20)
        : gridLayout(width, minimumPx * (width > 1900 ? 1.28 : 1), 24, belowPx * text, 20),
    [minimumPx, belowPx],
  );
  return (
    <Browser
      {...listing}
      kind="grid"
      layoutFor={layoutFor}
      Item={VideoCard}
      Skeleton={CardSkeleton}
      options={options}
    />
  );
}
