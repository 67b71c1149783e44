// The player's LUT buttons: one switches the LUT on and off, and one opens the menu that chooses it.

import { lazy, Suspense, useId, useRef, useState } from "react";
import { Icon } from "../../ui/Icon";
import { LUTS } from "./strings";
import type { Look } from "./useLook";

const LutPopup = lazy(() => import("./menu/LutPopup"));

export function LutControls({ look }: { look: Look }) {
  const [isOpen, setOpen] = useState(false);
  const button = useRef<HTMLButtonElement>(null);
  const id = useId();
  if (!look.footage) return null;
  return (
    <>
      {look.look && (
        <button
          className="control control-look"
          type="button"
          aria-pressed={look.isOn && !look.problem}
          disabled={look.problem !== null}
          aria-label={LUTS.button(look.name)}
          title={`${LUTS.button(look.name)} (D)`}
          onClick={look.toggle}
        >
          <Icon name="look" />
        </button>
      )}
      <div className="menu">
        <button
          ref={button}
          className="control"
          type="button"
          aria-haspopup="menu"
          aria-expanded={isOpen}
          aria-controls={isOpen ? id : undefined}
          aria-label={LUTS.choose}
          title={LUTS.choose}
          onClick={() => setOpen(!isOpen)}
        >
          {LUTS.label}
        </button>
        {isOpen && (
          <Suspense fallback={null}>
            <LutPopup
              id={id}
              look={look}
              footage={look.footage}
              button={button}
              onClose={() => setOpen(false)}
            />
          </Suspense>
        )}
      </div>
    </>
  );
}
