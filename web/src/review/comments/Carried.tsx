// Says that the frame of a comment from an older version is uncertain, and settles it.

import type { Marker } from "../../api/types";
import { COMMENTS as M } from "./strings";
import { Icon } from "../../ui/Icon";
import type { Playhead } from "../../playback/player/playhead";
import { useRestingFrame } from "../../playback/player/playhead";

interface CarriedProps {
  marker: Marker;
  playhead: Playhead;
  /** Puts the comment on this frame for certain. */
  onSettle: (frame: number) => void;
}

export function Carried({ marker, playhead, onSettle }: CarriedProps) {
  const here = useRestingFrame(playhead);
  return (
    <div className="thread-carried">
      <p className="warn">
        <Icon name="info" />
        {M.unconfirmed}
      </p>
      <button className="button button-small" type="button" onClick={() => onSettle(marker.in_frame)}>
        {M.isRight}
      </button>
      {here !== marker.in_frame && (
        <button className="button button-small" type="button" onClick={() => onSettle(here)}>
          {M.moveHere}
        </button>
      )}
    </div>
  );
}
