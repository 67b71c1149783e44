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
// The inbox needs this on every page. It would otherwise be bundled with the video page.
import "../review/comments/author";
import { StrictMode } from "react";
import { createRoot } from "react-dom/client";
import { QueryClient, QueryClientProvider } from "@tanstack/react-query";
import { loadInitialData } from "../api/initialData";
import { shouldRefetch, shouldRetry } from "../api/queries";
import { firstInteraction } from "../lib/input/firstInteraction";
import { posterPainted } from "../lib/posterPainted";
import { restoreScroll } from "../lib/router";
import { loadChunk, onChunkError } from "./chunks";
import { loadPage, Site } from "./routes";
import { loadLanguage } from "../i18n/language";
import { routePath } from "../lib/basePath";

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

addEventListener("vite:preloadError", onChunkError);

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
  const { followEvents } = await loadChunk(() => import("../api/stream"));
  // The stream also delivers the events since `eventPosition`.
  followEvents(client, eventPosition);
}

const root = document.getElementById("root");
if (root) void start(root);
