// The row above the videos: search, order, filters and layout.

import { lazy, Suspense, useEffect, useLayoutEffect, useRef, useState } from "react";
import { VIDEO_SORTS, type VideoSort } from "./filter";
import { keysEverywhere } from "../../lib/input/singleKeys";
import { useMedia } from "../../lib/hooks";
import { LIBRARY } from "../strings";
import { Icon } from "../../ui/Icon";
import type { View } from "./viewUrl";
import type { Anchor } from "../actions/position";
import { TILE_SIZES_PX } from "../video-list/Grid";

/** Shorter than the time between two keys, so that each word is searched while it is typed. */
const TYPING_MS = 30;

const Suggestions = lazy(() => import("./Suggestions"));
const FilterMenu = lazy(() => import("./FilterMenu"));

interface FiltersProps {
  view: View;
  onChange: (part: Partial<View>) => void;
  tileSize: number;
  onTileSize: (size: number) => void;
  /** Whether the videos shown are those of the view. */
  isLoaded: boolean;
}

export function Filters({ view, onChange, isLoaded, tileSize, onTileSize }: FiltersProps) {
  // `undefined` until the menu is first opened.
  const [anchor, setAnchor] = useState<Anchor | null>();
  return (
    <search className="filters">
      <SearchField view={view} onChange={onChange} isLoaded={isLoaded} />
      <label className="select">
        <span className="sr-only">{LIBRARY.order}</span>
        <select value={view.sort} onChange={(event) => onChange({ sort: event.target.value as VideoSort })}>
          {VIDEO_SORTS.map((sort) => (
            <option key={sort} value={sort}>
              {LIBRARY.orders[sort]}
            </option>
          ))}
        </select>
        <Icon name="chevronDown" />
      </label>
      <button
        className="button filters-button"
        type="button"
        aria-haspopup="menu"
        aria-expanded={Boolean(anchor)}
        onClick={({ currentTarget: opener }) => {
          const { left, bottom } = opener.getBoundingClientRect();
          setAnchor(anchor ? null : { x: left, y: bottom + 6, opener, isToggle: true });
        }}
      >
        <Icon name="filter" />
        {LIBRARY.filters}
      </button>
      {anchor !== undefined && (
        <Suspense fallback={null}>
          <FilterMenu view={view} anchor={anchor} onChange={onChange} onClose={() => setAnchor(null)} />
        </Suspense>
      )}
      <input
        className="tile-size"
        type="range"
        max={TILE_SIZES_PX.length - 1}
        value={tileSize}
        disabled={view.layout === "list"}
        aria-label={LIBRARY.tileSize}
        title={LIBRARY.tileSize}
        onChange={(event) => onTileSize(Number(event.target.value))}
      />
      <fieldset className="segments segments-icons" aria-label={LIBRARY.layout}>
        {(["grid", "list"] as const).map((layout) => (
          <button
            key={layout}
            type="button"
            aria-label={LIBRARY[layout]}
            title={LIBRARY[layout]}
            aria-pressed={view.layout === layout}
            onClick={() => onChange({ layout })}
          >
            <Icon name={layout} />
          </button>
        ))}
      </fieldset>
    </search>
  );
}

const goToResults = (isOpening: boolean) => {
  const first = document.querySelector<HTMLElement>(".library [data-index] a[tabindex='0']");
  first?.focus();
  if (isOpening) first?.click();
};

function SearchField({ view, onChange, isLoaded }: Pick<FiltersProps, "view" | "onChange" | "isLoaded">) {
  const value = view.q;
  const [text, setText] = useState(value);
  const [isTyping, setTyping] = useState(false);
  const field = useRef<HTMLInputElement>(null);
  const latest = useRef({ value, onChange });
  useLayoutEffect(() => {
    latest.current = { value, onChange };
  });
  /** The search that the URL has, or gets from here. */
  const sent = useRef(value);
  const timer = useRef<ReturnType<typeof setTimeout>>(undefined);
  useEffect(() => () => clearTimeout(timer.current), []);
  // Not by an effect, which would wait for the next paint.
  const write = (next: string) => {
    setText(next);
    clearTimeout(timer.current);
    timer.current = setTimeout(() => {
      const q = next.trim();
      if (q === latest.current.value) return;
      sent.current = q;
      latest.current.onChange({ q });
    }, TYPING_MS);
  };
  // The URL changed without typing, for example with the back button. After typing, the field may already have more.
  useEffect(() => {
    if (value !== sent.current) setText(value);
    sent.current = value;
  }, [value]);
  /** Presses of Enter before the results are there: the first one leads to them, and the next one opens a video. */
  const early = useRef(0);
  const isCurrent = isLoaded && text.trim() === value;
  useEffect(() => {
    if (!isCurrent) return;
    if (early.current > 0) goToResults(early.current > 1);
    early.current = 0;
  }, [isCurrent]);
  // A layout effect, so that keys pressed right after navigation are not lost.
  useLayoutEffect(() => {
    const onKeyDown = (event: KeyboardEvent) => {
      const isTyping = (event.target as HTMLElement).closest("input, textarea, select, [contenteditable]");
      if (
        event.key !== "/" ||
        !keysEverywhere() ||
        isTyping ||
        event.ctrlKey ||
        event.metaKey ||
        event.altKey
      )
        return;
      event.preventDefault();
      field.current?.focus();
    };
    addEventListener("keydown", onKeyDown);
    return () => removeEventListener("keydown", onKeyDown);
  }, []);
  const isNarrow = useMedia("(max-width: 560px)");
  return (
    // biome-ignore lint/a11y/noStaticElementInteractions: only watches where the focus is.
    <div
      className="search"
      onFocus={() => setTyping(true)}
      onBlur={(event) => {
        if (!event.currentTarget.contains(event.relatedTarget)) setTyping(false);
      }}
    >
      <Icon name="search" />
      <input
        ref={field}
        type="search"
        aria-label={LIBRARY.search}
        aria-describedby={isTyping && text === "" ? "search-help" : undefined}
        placeholder={isNarrow ? LIBRARY.searchShort : LIBRARY.searchable}
        value={text}
        spellCheck="false"
        autoComplete="off"
        onChange={(event) => {
          write(event.target.value);
          early.current = 0;
        }}
        onBlur={() => {
          early.current = 0;
        }}
        onKeyDown={(event) => {
          if (event.key === "Escape") write("");
          // Moves the focus from the search to its results.
          if (event.key === "ArrowDown" || event.key === "Enter") {
            if (isCurrent) goToResults(false);
            else early.current += 1;
            event.preventDefault();
          }
        }}
      />
      {isTyping && text.trim().length !== 1 && (
        <Suspense fallback={null}>
          <Suggestions
            text={text.trim()}
            view={view}
            onChoose={(part) => {
              write("");
              onChange(part);
              field.current?.focus();
            }}
          />
        </Suspense>
      )}
    </div>
  );
}
