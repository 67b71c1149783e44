// General hooks: timers, page title, focus.

import { useEffect, useLayoutEffect, useRef, useState, useSyncExternalStore } from "react";

/** `value` once it has not changed for `delayMs`. */
export function useDebounced<T>(value: T, delayMs: number): T {
  const [settled, setSettled] = useState(value);
  useEffect(() => {
    const timer = setTimeout(() => setSettled(value), delayMs);
    return () => clearTimeout(timer);
  }, [value, delayMs]);
  return settled;
}

/** True after `delayMs`. Avoids flashing a placeholder when loading is fast. */
export function useDelay(delayMs: number): boolean {
  const [passed, setPassed] = useState(false);
  useEffect(() => {
    const timer = setTimeout(() => setPassed(true), delayMs);
    return () => clearTimeout(timer);
  }, [delayMs]);
  return passed;
}

/** Whether a media query matches. */
export function useMedia(query: string): boolean {
  return useSyncExternalStore(
    (listener) => {
      const list = matchMedia(query);
      list.addEventListener("change", listener);
      return () => list.removeEventListener("change", listener);
    },
    () => matchMedia(query).matches,
  );
}

/** The current time in milliseconds, updated every `everyMs`. */
export function useNow(everyMs: number): number {
  const [now, setNow] = useState(() => Date.now());
  useEffect(() => {
    const timer = setInterval(() => setNow(Date.now()), everyMs);
    return () => clearInterval(timer);
  }, [everyMs]);
  return now;
}

/** Sets the document title, and moves the focus to the heading so that screen readers announce the new page. */
export function usePageTitle(title: string) {
  const heading = useRef<HTMLHeadingElement>(null);
  useEffect(() => {
    document.title = title === "Reelmesh" ? title : `${title} · Reelmesh`;
  }, [title]);
  useLayoutEffect(() => {
    // Not on the first page of a visit, which the browser announces itself.
    if (pagesShown++ > 0) heading.current?.focus({ preventScroll: true });
  }, []);
  return heading;
}
let pagesShown = 0;

/** Calls `callback` only once: a field that Enter removes from the page may also get a `blur` event. */
export function useOnce<T>(callback: (value: T) => void): (value: T) => void {
  const called = useRef(false);
  return (value) => {
    if (called.current) return;
    called.current = true;
    callback(value);
  };
}

/**
 * A `ref` callback that focuses a newly opened field.
 * It scrolls as little as possible: by default, the browser centres the field and may scroll the video out of view.
 */
export function takeFocus(field: HTMLElement | null) {
  field?.focus({ preventScroll: true });
  (field?.closest("form") ?? field)?.scrollIntoView({ block: "nearest" });
}
