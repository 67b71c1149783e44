// Waits for the first interaction with the page, to load large code only when it may be needed.

const EVENTS = ["pointermove", "pointerdown", "keydown", "touchstart", "wheel"] as const;

let interaction: Promise<void> | undefined;

/** Resolves at the first interaction, and immediately after it. */
export function firstInteraction(): Promise<void> {
  interaction ??= new Promise((resolve) => {
    const onEvent = () => {
      for (const name of EVENTS) removeEventListener(name, onEvent, true);
      resolve();
    };
    for (const name of EVENTS) addEventListener(name, onEvent, { capture: true, passive: true });
  });
  return interaction;
}
