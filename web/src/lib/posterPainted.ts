// Lets secondary work wait for the first poster of a visit, so that it doesn't delay the poster on a slow phone.

import { useEffect, useState } from "react";

/** Applies if the poster fails to load or is not the largest content. */
const TIMEOUT_MS = 1000;

let isPainted = false;

/** Resolves once the browser has painted an image as the page's largest content. */
export async function posterPainted(): Promise<void> {
  await new Promise<void>((resolve) => {
    const type = "largest-contentful-paint";
    const hasPoster = document.querySelector("img[fetchpriority=high]") !== null;
    if (!hasPoster || !PerformanceObserver.supportedEntryTypes.includes(type)) return resolve();
    setTimeout(resolve, TIMEOUT_MS);
    new PerformanceObserver((list) => {
      if (list.getEntries().some((entry) => "url" in entry && entry.url)) resolve();
    }).observe({ type, buffered: true });
  });
  isPainted = true;
}

/** Whether the first poster has been painted. True from the start on later pages of the visit. */
export function usePosterPainted(): boolean {
  const [isDone, setDone] = useState(isPainted);
  useEffect(() => {
    if (!isDone) void posterPainted().then(() => setDone(true));
  }, [isDone]);
  return isDone;
}
