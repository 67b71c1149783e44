// The buttons below a still, on the video page and the guest page.

import type { ReactNode } from "react";
import { Icon } from "../../ui/Icon";
import type { Size } from "./image";
import type { Zoom } from "./useZoom";

/** The guest page has its own translations. */
interface Words {
  actualSize: string;
  actualSizeLabel: string;
  reduced: (width: number, height: number) => string;
  drawings: string;
  lut: string;
  fullscreen: string;
}

interface Switch {
  on: boolean;
  toggle: () => void;
}

interface StillControlsProps {
  words: Words;
  zoom: Zoom;
  image: Size;
  original: Size;
  /** `null` hides the button. */
  drawings: Switch | null;
  lut: Switch | null;
  fullscreen: Switch;
  children?: ReactNode;
}

export function StillControls({
  words,
  zoom,
  image,
  original,
  drawings,
  lut,
  fullscreen,
  children,
}: StillControlsProps) {
  const isZoomed = zoom.size !== null;
  // Thumbnails have even sizes, so one missing pixel isn't a reduction.
  const isReduced = original.width - image.width > 1;
  return (
    <div className="still-controls">
      <Toggle label={words.actualSizeLabel} on={isZoomed} toggle={() => zoom.set(!isZoomed)}>
        <span>{words.actualSize}</span>
      </Toggle>
      <span className="hint" role="status">
        {isZoomed && isReduced && words.reduced(image.width, image.height)}
      </span>
      {children}
      {drawings && (
        <Toggle label={words.drawings} {...drawings}>
          <Icon name="eye" />
        </Toggle>
      )}
      {lut && (
        <Toggle label={words.lut} {...lut}>
          <Icon name="look" />
        </Toggle>
      )}
      {/* An iPhone shows only videos in full screen. */}
      {document.fullscreenEnabled && (
        <Toggle label={words.fullscreen} {...fullscreen}>
          <Icon name={fullscreen.on ? "fullscreenExit" : "fullscreen"} />
        </Toggle>
      )}
    </div>
  );
}

function Toggle({ label, on, toggle, children }: Switch & { label: string; children: ReactNode }) {
  return (
    <button
      className="control"
      type="button"
      aria-label={label}
      aria-pressed={on}
      title={label}
      onClick={toggle}
    >
      {children}
    </button>
  );
}
