// Mounts the page, with the query cache and the event stream.

// Components of several subjects use the classes of these style sheets.
import "../ui/styles/menu.css";
import "../ui/styles/dialog.css";
import "../review/drawings/drawing.css";
import "../library/tags/labels.css";
import "../review/comments/comments.css";
import "../render/work.css";
import "../review/versions/versions.css";
import "../editing/audio-sync/audio-sync.css";
import { StrictMode } from "react";
import { createRoot } from "react-dom/client";
import { QueryClient, QueryClientProvider } from "@tanstack/react-query";
import { at, leave } from "../api/endpoint";
import { followEvents } from "../api/events";
import { loadInitialData } from "../api/initialData";
import { shouldRefetch, shouldRetry } from "../api/queries";
import { firstInteraction } from "../lib/firstInteraction";
import { posterPainted } from "../lib/posterPainted";
import { restoreScroll } from "../lib/router";
import { loadPage, Site } from "./routes";
import { loadLanguage } from "../i18n/language";
import { routePath, withBase } from "../lib/basePath";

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
  fetch(withBase("/healthz")).catch(() =>
    new Promise((resolve) => setTimeout(resolve, 2000)).then(untilAnswered),
  );

// Starts listening now: the interaction may happen before the component that needs it is loaded.
void firstInteraction();

async function start(root: HTMLElement) {
  const eventPosition = loadInitialData(client);
  // If loading fails, the page shows the error.
  await Promise.allSettled([loadLanguage(), loadPage(routePath())]);
  createRoot(root).render(
    <StrictMode>
      <QueryClientProvider client={client}>
        <Site />
      </QueryClientProvider>
    </StrictMode>,
  );
  restoreScroll();
  await posterPainted();
  // The stream also delivers the events since `eventPosition`.
  followEvents(client, eventPosition);
}

const root = document.getElementById("root");
if (root) void start(root);
