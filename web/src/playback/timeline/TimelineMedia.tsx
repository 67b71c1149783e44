// The filmstrip and the waveform of the timeline, and the picture at the pointer.

import type { FrameRate } from "../../api/types";
import { useSprites } from "../sprites/useSprites";
import { SpritePicture } from "../sprites/SpritePicture";
import { hasFrame } from "../sprites/sprites";
import type { View } from "./zoom";
import { Waveform } from "./Waveform";

/** Must match `.timeline-strip` in `timeline.css`. */
const FILMSTRIP_PX = 46;
const WAVEFORM_PX = 36;
const PREVIEW_PX = 90;

interface TimelineMediaProps {
  view: View;
  width: number;
  rate: FrameRate;
  spritesUrl: string | null;
  peaksUrl: string | null;
  /** The id of a private video, otherwise `null`. */
  privateId: string | null;
  /** The frame at the pointer. */
  hovered: number | null;
}

export default function TimelineMedia({ spritesUrl, peaksUrl, ...props }: TimelineMediaProps) {
  return (
    <>
      {spritesUrl && <Filmstrip url={spritesUrl} {...props} />}
      {peaksUrl && <Waveform url={peaksUrl} height={WAVEFORM_PX} {...props} />}
    </>
  );
}

interface PartProps extends Pick<TimelineMediaProps, "view" | "width" | "rate" | "hovered" | "privateId"> {
  url: string;
}

function Filmstrip({ url, privateId, view, width, rate, hovered }: PartProps) {
  const { data } = useSprites(url, privateId);
  if (!data) return <div className="timeline-pictures" />;
  const pictureWidth = (FILMSTRIP_PX * data.width) / data.height;
  const count = Math.max(1, Math.ceil(width / pictureWidth));
  const length = view.to - view.from;
  const middleOf = (index: number) =>
    Math.min(view.to - 1, Math.floor(view.from + ((index + 0.5) * pictureWidth * length) / width));
  const frames = Array.from({ length: count }, (_, index) => middleOf(index));
  const rendered = frames.filter((frame) => hasFrame(data, frame, rate));
  return (
    <>
      <div className="timeline-pictures">
        {rendered.map((frame, index) => (
          // biome-ignore lint/suspicious/noArrayIndexKey: a picture is its place.
          <SpritePicture key={index} sprites={data} frame={frame} height={FILMSTRIP_PX} />
        ))}
      </div>
      {hovered !== null && hasFrame(data, hovered, rate) && (
        <span
          className="timeline-preview"
          style={{ left: `clamp(84px, ${((hovered - view.from) / length) * 100}%, 100% - 84px)` }}
        >
          <SpritePicture sprites={data} frame={hovered} height={PREVIEW_PX} />
        </span>
      )}
    </>
  );
}
