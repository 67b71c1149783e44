// Pure: where a menu opens.

export interface Anchor {
  /** The menu's top left corner, in the window. */
  x: number;
  y: number;
  /** Gets the focus back. */
  opener: HTMLElement | null;
  /** Whether a click on `opener` closes the menu. */
  isToggle?: boolean;
}

interface Size {
  width: number;
  height: number;
}

const MARGIN_PX = 8;

/** At the anchor, or as near to it as the window allows. */
export function menuPosition({ x, y }: Pick<Anchor, "x" | "y">, menu: Size, view: Size) {
  const fit = (start: number, room: number) =>
    Math.round(Math.max(MARGIN_PX, Math.min(start, room - MARGIN_PX)));
  return { x: fit(x, view.width - menu.width), y: fit(y, view.height - menu.height) };
}
