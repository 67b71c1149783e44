// Tells the style sheets what is on the page, by a class of the root element.
//
// `.shell:has(.video) .toasts` would do so too, but then browsers compute all styles anew whenever an element appears.

import { useLayoutEffect } from "react";

export type Shown = "cut-bar" | "selection" | "uploads" | "video";

const counts = new Map<Shown, number>();

function count(part: Shown, by: number) {
  const now = (counts.get(part) ?? 0) + by;
  counts.set(part, now);
  document.documentElement.classList.toggle(`has-${part}`, now > 0);
}

/** The root element has the class `has-PART` while this component is mounted. */
export function useShown(part: Shown, isShown = true) {
  useLayoutEffect(() => {
    if (!isShown) return;
    count(part, 1);
    return () => count(part, -1);
  }, [part, isShown]);
}
