// Hooks of the player: full screen, hiding controls, keyboard shortcuts.

import { useCallback, useEffect, useLayoutEffect, useRef, useState, type RefObject } from "react";
import { hasPointerFocus } from "../../lib/input/pointerFocus";
import { keysEverywhere } from "../../lib/input/singleKeys";
import { actionFor, repeats, type Action, type Key } from "../shortcuts/keys";

/** On phones, Safari can fill the screen with a video only, and with its own controls. */
interface PhoneVideo extends HTMLVideoElement {
  webkitEnterFullscreen?: () => void;
}

export function useFullscreen(root: RefObject<HTMLDivElement | null>) {
  const [on, setOn] = useState(false);
  useEffect(() => {
    const read = () => setOn(document.fullscreenElement === root.current);
    document.addEventListener("fullscreenchange", read);
    return () => document.removeEventListener("fullscreenchange", read);
  }, [root]);
  const toggle = useCallback(() => {
    const element = root.current;
    if (document.fullscreenElement) void document.exitFullscreen();
    else if (element?.requestFullscreen) void element.requestFullscreen().catch(() => undefined);
    else element?.querySelector<PhoneVideo>("video")?.webkitEnterFullscreen?.();
  }, [root]);
  return { on, toggle };
}

/** True after a while without input, to hide the controls. */
export function useIdle(root: RefObject<HTMLDivElement | null>, enabled: boolean): boolean {
  const [idle, setIdle] = useState(false);
  useEffect(() => {
    const element = root.current;
    setIdle(false);
    if (!enabled || !element) return;
    let timer = setTimeout(() => setIdle(true), 2500);
    const onInput = () => {
      setIdle(false);
      clearTimeout(timer);
      timer = setTimeout(() => setIdle(true), 2500);
    };
    element.addEventListener("pointermove", onInput);
    addEventListener("keydown", onInput);
    return () => {
      clearTimeout(timer);
      element.removeEventListener("pointermove", onInput);
      removeEventListener("keydown", onInput);
    };
  }, [root, enabled]);
  return idle;
}

/** Keyboard shortcuts on the whole page, except in fields, menus and dialogs. `onRelease` is for J, K and L. */
export function useKeys(act: (action: Action) => void, onRelease: (isStopKey: boolean) => void) {
  useKeyMap(actionFor, act, onRelease);
}

/** Like `useKeys`, for a page with its own shortcuts. */
export function useKeyMap<Mapped extends { kind: string }>(
  keyMap: (key: Key) => Mapped | null,
  act: (action: Mapped) => void,
  onRelease: (isStopKey: boolean) => void,
) {
  const latest = useRef(act);
  const latestRelease = useRef(onRelease);
  useLayoutEffect(() => {
    latest.current = act;
    latestRelease.current = onRelease;
  });
  useLayoutEffect(() => {
    /** Space was pressed for the player, and its release must not press the focused button: Firefox needs this. */
    let isSpaceTaken = false;
    const onKeyDown = (event: KeyboardEvent) => {
      isSpaceTaken = false;
      // Windows reports AltGr as Ctrl with Alt.
      const altGraph = event.getModifierState("AltGraph");
      if ((event.ctrlKey && !altGraph) || event.metaKey || event.defaultPrevented) return;
      const target = event.target as HTMLElement;
      const field = target.closest(
        "input:not([type=range], [type=checkbox]), textarea, select, [contenteditable], [role=menu], .popover",
      );
      const modal = target.closest("dialog[open]") && event.key !== "?";
      if (field || modal) return;
      if (!keysEverywhere() && !target.closest(".player") && event.key.length === 1 && event.key !== " ")
        return;
      // A control that was reached by keyboard keeps its own keys.
      if (!hasPointerFocus() && isOwnKey(event.key, target)) return;
      const { key, code, shiftKey: shift, altKey, repeat } = event;
      const action = keyMap({ key, code, shift, alt: altKey && !altGraph, altGraph, repeat });
      if (!action) return;
      event.preventDefault();
      isSpaceTaken = key === " ";
      if (!repeat || repeats(action)) latest.current(action);
    };
    const onKeyUp = (event: KeyboardEvent) => {
      const letter = /^Key([JKL])$/.exec(event.code)?.[1]?.toLowerCase();
      const key = /^[jkl]$/i.test(event.key) ? event.key.toLowerCase() : letter;
      if (key) latestRelease.current(key === "k");
      if (event.key === " " && isSpaceTaken) event.preventDefault();
    };
    addEventListener("keydown", onKeyDown);
    addEventListener("keyup", onKeyUp);
    return () => {
      removeEventListener("keydown", onKeyDown);
      removeEventListener("keyup", onKeyUp);
    };
  }, [keyMap]);
}

function isOwnKey(key: string, target: HTMLElement): boolean {
  if (key === " " || key === "Enter") return target.closest("button, a, summary, label, input") !== null;
  return /^(Arrow|Home|End|Page)/.test(key) && target.closest("input[type=range]") !== null;
}
