// Loads the component for a saved comment, which the first paint of the video page doesn't need.

import { useLayoutEffect, useState } from "react";
import { loadChunk } from "../../app/chunks";
import { SHELL } from "../../app/strings";
import { notify } from "../../ui/notify";

let cached: typeof import("./Thread") | undefined;

/** Unlike `lazy`, it also loads for a video without comments, so that the first one appears at once. */
export function useThread() {
  const [loaded, setLoaded] = useState(cached);
  useLayoutEffect(() => {
    loadChunk(() => import("./Thread")).then(
      (module) => {
        cached = module;
        setLoaded(module);
      },
      () => notify(SHELL.reloadHint, { tone: "bad" }),
    );
  }, []);
  return loaded?.Thread;
}
