// Connects components to the playback engine.

import { useEffect, useLayoutEffect, useState, useSyncExternalStore } from "react";
import { useQueryClient } from "@tanstack/react-query";
import { routePath } from "../../../lib/basePath";
import { replaceAddress } from "../../../lib/router";
import type { Timeline } from "../timeline";
import { Engine } from "./Engine";
import { linkedFrame } from "./linkedFrame";

/** Browsers limit how often the URL can change. */
const URL_DELAY_MS = 400;

/** Creates the engine. The URL has the paused frame, for links and for the way back from a source video. */
export function useEngine(timeline: Timeline): Engine {
  const client = useQueryClient();
  const [engine] = useState(() => new Engine(client, timeline, linkedFrame(location.search)));
  useLayoutEffect(() => engine.setTimeline(timeline), [engine, timeline]);
  useEffect(() => {
    const path = routePath();
    const timer = setInterval(
      () => engine.state.speed === 0 && routePath() === path && saveFrame(engine),
      URL_DELAY_MS,
    );
    return () => clearInterval(timer);
  }, [engine]);
  return engine;
}

export function saveFrame({ state }: Engine): void {
  const search = state.frame > 0 ? `?frame=${state.frame}` : "";
  if (search !== location.search) replaceAddress(routePath() + search);
}

/** Renders the component again when the selected value changes. */
export function useEngineValue<T>(engine: Engine, select: (engine: Engine) => T): T {
  return useSyncExternalStore(engine.subscribe, () => select(engine));
}
