// Shows a dialog in its own root, so that it outlives the component that opened it.

import type { ReactNode } from "react";
import { createRoot } from "react-dom/client";
import { QueryClientProvider, type QueryClient } from "@tanstack/react-query";
import { onNavigate } from "../../lib/router";

/** Resolves when the dialog closes. Leaving the page closes it too. */
export function showDialog(client: QueryClient, render: (close: () => void) => ReactNode): Promise<void> {
  const host = document.body.appendChild(document.createElement("div"));
  const root = createRoot(host);
  return new Promise((resolve) => {
    const close = () => {
      unsubscribe();
      root.unmount();
      host.remove();
      resolve();
    };
    const { pathname } = location;
    const unsubscribe = onNavigate(() => location.pathname !== pathname && close());
    root.render(<QueryClientProvider client={client}>{render(close)}</QueryClientProvider>);
  });
}
