// Lazy-loaded pages. A page that is already loaded renders without a fallback in between.

import { lazy, useState, type ComponentType } from "react";
import { notify } from "../ui/notify";
import { loadChunk } from "./chunks";
import { SHELL } from "./strings";

export interface LazyPage<Props> {
  Page: ComponentType<Props>;
  /** Preloads the page. */
  load: () => Promise<void>;
}

export function lazyPage<Props extends object>(
  fetch: () => Promise<{ default: ComponentType<Props> }>,
): LazyPage<Props> {
  const Lazy = lazy(() => loadChunk(fetch)) as unknown as ComponentType<Props>;
  let loaded: ComponentType<Props> | undefined;
  // biome-ignore lint/correctness/noComponentHookFactories: called once for each page, when a module is loaded.
  function Page(props: Props) {
    // Fixed on mount: replacing the component would reset its state.
    const [Component] = useState(() => loaded ?? Lazy);
    return <Component {...props} />;
  }
  return {
    Page,
    load: async () => {
      loaded = (await loadChunk(fetch)).default;
    },
  };
}

/** A lazy-loaded part of the shell. No error boundary surrounds it, so a failure becomes a notification. */
export function lazyOverlay<Props>(fetch: () => Promise<{ default: ComponentType<Props> }>) {
  return lazy(() =>
    loadChunk(fetch).catch(() => {
      notify(SHELL.reloadHint, { tone: "bad" });
      return { default: (() => null) as ComponentType<Props> };
    }),
  );
}
