// Whether the focused control got its focus from the pointer. Such a control does not keep keys that have a meaning on the
// whole page: after a click on a button, Space still plays.

/** True from the press until the handlers of the click have run, which may move the focus. */
let isPointing = false;
let fromPointer = false;

export function hasPointerFocus(): boolean {
  return fromPointer;
}

if (typeof document !== "undefined") {
  const begin = () => {
    isPointing = true;
    fromPointer = true;
  };
  const end = () => setTimeout(() => (isPointing = false));
  addEventListener("pointerdown", begin, true);
  addEventListener("pointerup", end, true);
  addEventListener("pointercancel", end, true);
  addEventListener(
    "click",
    ({ detail }) => {
      // Clicks by keyboard have no detail. A touch sends its click long after the finger has left.
      if (detail === 0) return;
      begin();
      end();
    },
    true,
  );
  addEventListener("focusin", () => (fromPointer = isPointing), true);
}
