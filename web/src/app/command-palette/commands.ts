// Commands that the open page adds to the palette.

import { useLayoutEffect, useId } from "react";

export interface Command {
  name: string;
  /** The keyboard shortcut. */
  key?: string;
  run: () => void;
}

/** Commands of each component, in the order in which the components were mounted. */
const registered = new Map<string, readonly Command[]>();

export function commandsOfPage(): readonly Command[] {
  return [...registered.values()].flat();
}

/** Adds commands to the palette while the component is mounted. */
export function useCommands(commands: readonly Command[]) {
  const id = useId();
  useLayoutEffect(() => {
    registered.set(id, commands);
  });
  useLayoutEffect(() => () => void registered.delete(id), [id]);
}
