// The columns that the user has chosen for the list, kept in the browser.

import { useEffect, useMemo, useState, useSyncExternalStore } from "react";
import { useMedia } from "../../lib/hooks";
import { pageWidth, textScale } from "../../lib/virtualRows";
import { fitting, parseColumns, templateOf, toggledColumn, type Column } from "./columns";

const KEY = "reelmesh-columns";

let chosen = read();
const listeners = new Set<() => void>();

function read(): readonly Column[] {
  try {
    return parseColumns(localStorage.getItem(KEY));
  } catch {
    // Storage is blocked: use the default.
    return parseColumns(null);
  }
}

export function toggleColumn(column: Column) {
  chosen = toggledColumn(chosen, column);
  try {
    localStorage.setItem(KEY, chosen.join(","));
  } catch {
    // Storage is blocked: the choice lasts until the page is loaded again.
  }
  for (const listener of listeners) listener();
}

export function useChosenColumns(): readonly Column[] {
  return useSyncExternalStore(
    (listener) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    () => chosen,
  );
}

/** The columns that are shown, and their `grid-template-columns`. */
export function useColumns(isBySize: boolean) {
  const all = useChosenColumns();
  // Must match `list.css`: each video has two lines there, with its status and length or size in the second one.
  const isPhone = useMedia("(max-width: 560px)");
  const [width, setWidth] = useState(pageWidth);
  const [text, setText] = useState(1);
  useEffect(() => {
    const measure = () => {
      setWidth(pageWidth());
      setText(textScale());
    };
    measure();
    addEventListener("resize", measure);
    return () => removeEventListener("resize", measure);
  }, []);
  return useMemo(() => {
    const wanted: readonly Column[] = isBySize ? [...all.filter((it) => it !== "size"), "size"] : all;
    const columns: Column[] = isPhone
      ? ["state", isBySize ? "size" : "duration"]
      : fitting(wanted, width, text);
    return { columns, template: templateOf(columns, width, text) };
  }, [all, isBySize, isPhone, width, text]);
}
