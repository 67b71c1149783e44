// Lets secondary work wait for the first poster of a visit, so that it doesn't delay the poster on a slow phone.

import { useLayoutEffect, useState, type ReactNode } from "react";
import { firstInteraction } from "./input/firstInteraction";

/** Applies if the poster loads slowly or not at all. */
const TIMEOUT_MS = 500;

let isPainted = false;
let painted: Promise<void> | undefined;

/** Resolves once the browser has painted the poster, or the user interacts. Call it after the first render. */
export function posterPainted(): Promise<void> {
  painted ??= new Promise<void>((resolve) => {
    const type = "largest-contentful-paint";
    const hasPoster = document.querySelector("img[fetchpriority=high]") !== null;
    if (!hasPoster || !PerformanceObserver.supportedEntryTypes.includes(type)) return resolve();
    setTimeout(resolve, TIMEOUT_MS);
    void firstInteraction().then(resolve);
    new PerformanceObserver((list) => {
      if (list.getEntries().some((entry) => "url" in entry && entry.url)) resolve();
    }).observe({ type, buffered: true });
  }).then(() => {
    isPainted = true;
  });
  return painted;
}

/** Renders its children after the poster, in a task of their own. On later pages of the visit, it renders them at once. */
export function AfterPoster({
  children,
  fallback,
}: {
  children: ReactNode;
  fallback?: ReactNode;
}): ReactNode {
  const [isShown, setShown] = useState(isPainted);
  useLayoutEffect(() => {
    if (!isShown) void posterPainted().then(() => setTimeout(() => setShown(true)));
  }, [isShown]);
  return isShown || isPainted ? children : fallback;
}
