// A still's large image, over its poster, which loads faster.

import type { Thumbnail } from "../../api/types";
import { StillLook } from "../../editing/luts/StillLut";
import type { ShowStill } from "../../editing/luts/stills";
import { POSTER_SIZES } from "../../ui/imageSizes";

interface StillImageProps {
  name: string;
  /** In ascending size. */
  thumbnails: readonly Thumbnail[];
  /** Whether the images come from another node than the page. */
  isRemote?: boolean;
  lut: { look: string; load: () => Promise<ShowStill> } | null;
  onLoad?: () => void;
}

export function StillImage({ name, thumbnails, isRemote, lut, onLoad }: StillImageProps) {
  const largest = thumbnails.at(-1);
  if (!largest) return null;
  const crossOrigin = isRemote ? "anonymous" : undefined;
  return (
    <>
      <img
        // The same candidates as in the page's preload link.
        srcSet={thumbnails.map(({ webp_url, width }) => `${webp_url} ${width}w`).join(", ")}
        sizes={POSTER_SIZES}
        alt=""
        crossOrigin={crossOrigin}
        fetchPriority="high"
      />
      <img
        // With the density, the LUT's canvas gets exactly the pixels of the image.
        srcSet={`${largest.webp_url} ${devicePixelRatio}x`}
        alt={name}
        crossOrigin={crossOrigin}
        onLoad={onLoad}
      />
      {lut && <StillLook {...lut} />}
    </>
  );
}
