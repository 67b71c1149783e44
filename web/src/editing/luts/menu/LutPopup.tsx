// Places the LUT menu above its button, and handles its keys.

import { useLayoutEffect, type RefObject } from "react";
import { roomAbove } from "../../../ui/menus/Menu";
import { onMenuKey, onPressOutside } from "../../../ui/menus/menuKeys";
import { LookMenu } from "./LutMenu";
import type { Footage } from "../selection";
import type { Look } from "../useLook";

interface LutPopupProps {
  id: string;
  look: Look;
  footage: Footage;
  button: RefObject<HTMLButtonElement | null>;
  onClose: () => void;
}

export default function LutPopup({ button, onClose, ...menu }: LutPopupProps) {
  useLayoutEffect(() => onPressOutside(button.current?.parentElement, onClose));
  const close = () => {
    onClose();
    button.current?.focus();
  };
  return (
    <div className="menu-list menu-choices" style={roomAbove(button.current)}>
      <LookMenu {...menu} close={close} onKeyDown={(event) => onMenuKey(event, close)} />
    </div>
  );
}
