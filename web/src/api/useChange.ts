// Runs a change and refetches the lists that it affects. A rejected change is shown as a notification.

import { useLayoutEffect, useRef, useState } from "react";
import { useQueryClient } from "@tanstack/react-query";
import { messageOf } from "../lib/errors";
import { notify } from "../ui/notify";

export function useChange(...keys: string[]) {
  const client = useQueryClient();
  const [busy, setBusy] = useState(false);
  /** What had the focus before the change, and loses it while it is disabled. */
  const focused = useRef<Element | null>(null);
  useLayoutEffect(() => {
    if (busy) return;
    if (document.activeElement === document.body && focused.current instanceof HTMLElement)
      focused.current.focus({ preventScroll: true });
    focused.current = null;
  }, [busy]);
  /** Returns `undefined` if the change was rejected. */
  const run = async <T>(change: () => Promise<T>): Promise<T | undefined> => {
    focused.current = document.activeElement;
    setBusy(true);
    try {
      return await change();
    } catch (error) {
      notify(messageOf(error), { tone: "bad" });
      return undefined;
    } finally {
      setBusy(false);
      for (const key of keys) void client.invalidateQueries({ queryKey: [key] });
    }
  };
  return { busy, run };
}
