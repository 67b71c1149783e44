// Mounts the page, with the query cache and the event stream.

import { StrictMode } from "react";
import { createRoot } from "react-dom/client";
import { QueryClient, QueryClientProvider } from "@tanstack/react-query";
import { at, leave } from "../api/endpoint";
import { loadInitialData } from "../api/initialData";
import { shouldRefetch, shouldRetry } from "../api/queries";
import { firstInteraction } from "../lib/firstInteraction";
import { restoreScroll } from "../lib/router";
import { renderFirst, renderLater, nextTask } from "../lib/stagedRender";
import { loadPage, Site } from "./routes";
import { loadLanguage } from "../i18n/language";

const client = new QueryClient({
  defaultOptions: {
    queries: {
      // Events keep the cache current, so cached data need not be refetched at once.
      staleTime: 15_000,
      refetchOnMount: shouldRefetch,
      refetchOnWindowFocus: shouldRefetch,
      retry: shouldRetry,
      retryDelay: (attempt) => Math.min(5000, 500 * 2 ** attempt),
    },
  },
});

// After an update, the node no longer has the chunks of the old build: reload once to get the new one. If the node does
// not respond at all, the page is opened at another one.
addEventListener("vite:preloadError", (event) => {
  if (sessionStorage.getItem("reloaded-for-chunk") === location.pathname) return;
  sessionStorage.setItem("reloaded-for-chunk", location.pathname);
  event.preventDefault();
  void leave(location.origin).then((isElsewhere) => {
    if (isElsewhere) location.assign(at(location.pathname + location.search));
    // Without a connection, the browser would replace the page by its own error.
    else void untilAnswered().then(() => location.reload());
  });
});

const untilAnswered = (): Promise<unknown> =>
  fetch("/healthz").catch(() => new Promise((resolve) => setTimeout(resolve, 2000)).then(untilAnswered));

/** Longest wait for the image in the prerendered HTML. */
const FIRST_PAINT_MS = 500;

/** Waits until the prerendered HTML has been painted with its first image: replacing it earlier would delay that. */
function firstPaint(root: HTMLElement): Promise<void> {
  return new Promise((resolve) => {
    if (!root.querySelector("img[loading=eager]")) return resolve();
    setTimeout(resolve, FIRST_PAINT_MS);
    new PerformanceObserver((list) => {
      const entries = list.getEntries() as (PerformanceEntry & { url?: string })[];
      if (entries.some(({ url }) => url)) resolve();
    }).observe({ type: "largest-contentful-paint", buffered: true });
  });
}

/** Decodes a cached image in advance, so that it does not appear after the rest of the page. */
function decode(image: HTMLImageElement): Promise<void> | undefined {
  return image.complete ? image.decode().catch(() => undefined) : undefined;
}

// Starts listening now: the interaction may happen before the component that needs it is loaded.
void firstInteraction();

/** Renders the first page in stages, so that phones stay responsive to input. */
async function start(root: HTMLElement) {
  await nextTask();
  const eventPosition = loadInitialData(client);
  // The prerendered HTML stays until the whole page replaces it. If loading fails, the page shows the error.
  await Promise.allSettled([loadLanguage(), loadPage(location.pathname), firstPaint(root)]);
  const page = document.createElement("div");
  page.id = root.id;
  await renderFirst(() =>
    createRoot(page).render(
      <StrictMode>
        <QueryClientProvider client={client}>
          <Site />
        </QueryClientProvider>
      </StrictMode>,
    ),
  );
  await Promise.all(Array.from(page.querySelectorAll("img"), decode));
  root.replaceWith(page);
  restoreScroll();
  // Components that measured themselves before they were attached measure again.
  dispatchEvent(new Event("resize"));
  renderLater();
  // Loaded last, since rendering does not need it. Events since `eventPosition` are delivered later.
  (await import("../api/events")).followEvents(client, eventPosition);
}

const root = document.getElementById("root");
if (root) void start(root);
