// Loads the missing and unreadable frames of a sequence, again after each update.

import { useEffect, useState } from "react";
import type { FrameStatus } from "../../api/types";
import type { Film } from "../video";

type Held = typeof import("./held") & { status: FrameStatus };

/** `null` for other videos, and until it is loaded. */
export function useHeldFrames({ id, revision }: Film, link: string): Held | null {
  const [held, setHeld] = useState<Held | null>(null);
  useEffect(() => {
    if (revision === null) return;
    const stopped = new AbortController();
    const load = async () => {
      const response = await fetch(`${link}/videos/${id}/sequence/status`, { signal: stopped.signal });
      if (!response.ok) return;
      const [module, status] = await Promise.all([import("./held"), response.json() as Promise<FrameStatus>]);
      if (!stopped.signal.aborted) setHeld({ ...module, status });
    };
    // The video also plays without the marks.
    load().catch(() => undefined);
    return () => stopped.abort();
  }, [id, link, revision]);
  return held;
}
