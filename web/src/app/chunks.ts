// Recovers from scripts that fail to load, because the node is down or was upgraded, without ending an upload.

import { isLost } from "../api/connection";
import { at, leave } from "../api/endpoint";

const RETRY_MS = 2000;

/** Files that the user has chosen for upload can't be opened again after a reload. */
export const tab = { hasUploads: false };

/** The number of imports that `loadChunk` will repeat if they fail. */
let retryable = 0;

/** Runs a dynamic import. If it fails, waits for the node and runs it again. */
export async function loadChunk<T>(load: () => Promise<T>): Promise<T> {
  // Some browsers never repeat a failed import, so avoid one that is bound to fail.
  if (isLost()) await untilReachable();
  retryable += 1;
  try {
    return await load();
  } catch {
    // Retried below.
  } finally {
    retryable -= 1;
  }
  await untilReachable();
  // Vite requests each style sheet only once. Those that did load come from the cache.
  for (const link of document.querySelectorAll("link[rel=stylesheet]")) {
    const copy = link.cloneNode();
    copy.addEventListener("load", () => link.remove());
    link.after(copy);
  }
  return load();
}

/** Handles an import that won't be repeated: reloads the page once, at another node if this one is down. */
export function onChunkError(event: Event) {
  if (retryable > 0 || tab.hasUploads) return;
  if (sessionStorage.getItem("reloaded-for-chunk") === location.pathname) return;
  sessionStorage.setItem("reloaded-for-chunk", location.pathname);
  event.preventDefault();
  void untilReachable().then((isElsewhere) => {
    if (tab.hasUploads) return;
    if (isElsewhere) location.assign(at(location.pathname + location.search));
    else location.reload();
  });
}

/** Waits until this page's node responds, or another one has taken over. Returns true in the second case. */
async function untilReachable(): Promise<boolean> {
  while (!(await leave(location.origin))) {
    // A reverse proxy responds with 5xx while the node is down. An upgraded node responds with 404.
    const response = await fetch(import.meta.url, { method: "HEAD", cache: "no-store" }).catch(() => null);
    if (response && response.status < 500) return false;
    await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
  }
  return true;
}
