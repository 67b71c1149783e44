// Lets background requests wait for the first poster, so that they don't compete with it on a slow phone.

/** Applies if the poster fails to load or is not the largest content. */
const TIMEOUT_MS = 1000;

/** Resolves once the browser has painted an image as the page's largest content. */
export function posterPainted(): Promise<void> {
  return new Promise((resolve) => {
    const type = "largest-contentful-paint";
    const hasPoster = document.querySelector("img[fetchpriority=high]") !== null;
    if (!hasPoster || !PerformanceObserver.supportedEntryTypes.includes(type)) return resolve();
    setTimeout(resolve, TIMEOUT_MS);
    new PerformanceObserver((list) => {
      if (list.getEntries().some((entry) => "url" in entry && entry.url)) resolve();
    }).observe({ type, buffered: true });
  });
}
