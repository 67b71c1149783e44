// Places the LUT menu above its button, and handles its keys.

import { useLayoutEffect, type CSSProperties, type KeyboardEvent, type RefObject } from "react";
import { LookMenu } from "./LutMenu";
import type { Footage } from "./selection";
import type { Look } from "./useLook";

interface LutPopupProps {
  id: string;
  look: Look;
  footage: Footage;
  button: RefObject<HTMLButtonElement | null>;
  onClose: () => void;
}

/** The top bar and a margin. */
const ABOVE_PX = 58;

export default function LutPopup({ button, onClose, ...menu }: LutPopupProps) {
  useLayoutEffect(() => {
    const onPointerDown = ({ target }: PointerEvent) => {
      if (!button.current?.parentElement?.contains(target as Node)) onClose();
    };
    addEventListener("pointerdown", onPointerDown);
    return () => removeEventListener("pointerdown", onPointerDown);
  });
  const close = () => {
    onClose();
    button.current?.focus();
  };
  const onKeyDown = (event: KeyboardEvent) => {
    const items = [...event.currentTarget.querySelectorAll<HTMLElement>("[role^=menuitem]")];
    const at = items.indexOf(event.target as HTMLElement);
    const next = { ArrowDown: (at + 1) % items.length, ArrowUp: at - 1, Home: 0, End: -1 }[event.key];
    if (event.key === "Escape" || event.key === "Tab") close();
    if (next === undefined) return;
    event.preventDefault();
    items.at(next)?.focus();
  };
  const top = button.current?.getBoundingClientRect().top ?? 0;
  return (
    <div
      className="menu-list menu-choices"
      style={{ "--room": `${Math.max(150, top - ABOVE_PX)}px` } as CSSProperties}
    >
      <LookMenu {...menu} close={close} onKeyDown={onKeyDown} />
    </div>
  );
}
