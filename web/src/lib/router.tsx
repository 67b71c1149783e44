// A minimal router on the History API.

import { useSyncExternalStore, type AnchorHTMLAttributes, type MouseEvent, type ReactNode } from "react";
import { routePath, withBase } from "./basePath";

const listeners = new Set<() => void>();

function subscribe(listener: () => void) {
  listeners.add(listener);
  addEventListener("popstate", listener);
  return () => {
    listeners.delete(listener);
    removeEventListener("popstate", listener);
  };
}

export function usePath(): string {
  return useSyncExternalStore(subscribe, () => routePath());
}

export function useSearch(): string {
  return useSyncExternalStore(subscribe, () => location.search);
}

/** What an entry of the history remembers, also over a reload. */
interface Entry {
  /** The address from which the page was opened by a link. */
  from?: string | undefined;
  /** Set when the page is left. */
  scrollY?: number;
}

const entry = () => (history.state ?? {}) as Entry;

export function navigate(to: string, options: { replace?: boolean } = {}) {
  const samePage = routePath(new URL(withBase(to), location.href).pathname) === routePath();
  if (options.replace) {
    history.replaceState({ from: entry().from } satisfies Entry, "", withBase(to));
  } else {
    // For the back button.
    history.replaceState({ ...entry(), scrollY }, "");
    const from = samePage ? entry().from : routePath() + location.search;
    history.pushState({ from } satisfies Entry, "", withBase(to));
  }
  if (!samePage) scrollTo(0, 0);
  for (const listener of listeners) listener();
}

/** The address from which this page was opened by a link; `null` if it was opened by itself. */
export function openedFrom(): string | null {
  return entry().from ?? null;
}

/** Changes the address without telling the page, which already shows what it says. */
export function replaceAddress(to: string) {
  history.replaceState(history.state, "", withBase(to));
}

/** Calls `listener` after each navigation, until the returned function is called. */
export const onNavigate = subscribe;

/** Call this once the page has its full height. */
export function restoreScroll() {
  const { scrollY } = entry();
  if (scrollY) scrollTo(0, scrollY);
}

interface LinkProps extends AnchorHTMLAttributes<HTMLAnchorElement> {
  to: string;
  children: ReactNode;
}

/** Whether a click means this window, and not a new one. */
export function isPlainClick({ button, metaKey, ctrlKey, shiftKey, altKey }: MouseEvent): boolean {
  return button === 0 && !metaKey && !ctrlKey && !shiftKey && !altKey;
}

/** A link that navigates without reloading, unless it is opened in a new tab or window. */
export function Link({ to, onClick, ...rest }: LinkProps) {
  const follow = (event: MouseEvent<HTMLAnchorElement>) => {
    onClick?.(event);
    if (event.defaultPrevented || !isPlainClick(event) || rest.target) return;
    event.preventDefault();
    navigate(to);
  };
  return <a href={withBase(to)} onClick={follow} {...rest} />;
}
