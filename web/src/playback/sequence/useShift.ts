// Keeps frame indexes on their frame numbers when a sequence gets a new first frame.

import { useLayoutEffect, useRef } from "react";

/** Calls `onShift` with the amount to add to frame indexes. */
export function useShift(first: number | undefined, onShift: (by: number) => void) {
  const known = useRef(first);
  useLayoutEffect(() => {
    const old = known.current;
    known.current = first;
    if (old !== undefined && first !== undefined && old !== first) onShift(old - first);
  });
}
