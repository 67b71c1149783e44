// Marks missing and unreadable frames on a timeline. Two paths draw them all, because there can be thousands.

import { useMemo } from "react";
import type { FrameStatus } from "../../api/types";
import { rangesPath } from "./held";

interface HeldMarksProps {
  status: FrameStatus;
  /** The number of the frame at index 0. */
  first: number;
  /** The frame indexes at the left and right edges. */
  from: number;
  to: number;
}

export function HeldMarks({ status, first, from, to }: HeldMarksProps) {
  const [missing, bad] = useMemo(() => {
    const unreadable = status.bad.map(({ number }) => ({ first: number, last: number }));
    return [rangesPath(status.missing, first), rangesPath(unreadable, first)];
  }, [status, first]);
  return (
    <svg
      className="held-marks"
      viewBox={`${from} 0 ${to - from} 1`}
      preserveAspectRatio="none"
      aria-hidden="true"
    >
      {missing && <path data-kind="missing" d={missing} />}
      {bad && <path data-kind="bad" d={bad} />}
    </svg>
  );
}
