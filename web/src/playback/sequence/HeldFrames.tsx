// The video page's marks and notice for the held frames of a sequence.

import "./held.css";
import { useFrameStatus } from "../../library/sequence/api";
import { SEQUENCE } from "../../library/sequence/strings";
import type { View } from "../timeline/zoom";
import { heldNotice } from "./held";
import { HeldMarks } from "./HeldMarks";

interface HeldProps {
  video: string;
  /** The number of the frame at index 0. */
  first: number;
}

export function Marks({ video, first, view }: HeldProps & { view: View }) {
  const status = useFrameStatus(video);
  return status ? <HeldMarks status={status} first={first} {...view} /> : null;
}

export function Notice({ video, first, frame, paused }: HeldProps & { frame: number; paused: boolean }) {
  const status = useFrameStatus(video);
  const number = first + frame;
  const notice = status && heldNotice(status, number, SEQUENCE);
  const reason = status?.bad.find((bad) => bad.number === number)?.reason;
  return (
    // During playback, a screen reader would announce every held frame.
    <div className="held-notice" aria-live={paused ? "polite" : "off"}>
      {notice && (
        <p>
          {notice} {reason}
        </p>
      )}
    </div>
  );
}
