// The buttons and keys for the previous and next video.

import { useLayoutEffect, useRef } from "react";
import { keysEverywhere } from "../../lib/input/singleKeys";
import { useCommands } from "../../app/command-palette/commands";
import { NEIGHBOURS } from "./strings";
import { Icon } from "../../ui/Icon";
import { useNeighbours } from "./useNeighbours";

export function Neighbours({ video }: { video: string }) {
  const { previous, next, position, total, go } = useNeighbours(video);
  const latest = useRef({ previous, next, go });
  useLayoutEffect(() => {
    latest.current = { previous, next, go };
  });
  // Not after the next paint: the key may be pressed again at once.
  useLayoutEffect(() => {
    const onKeyDown = (event: KeyboardEvent) => {
      const field = (event.target as HTMLElement).closest(
        "input:not([type=range]), textarea, select, dialog[open]",
      );
      if (field || !event.shiftKey || event.ctrlKey || event.metaKey || event.altKey || !keysEverywhere())
        return;
      const key = event.key.toLowerCase();
      if (key !== "b" && key !== "n") return;
      event.preventDefault();
      const { previous, next, go } = latest.current;
      go(key === "b" ? previous : next);
    };
    addEventListener("keydown", onKeyDown);
    return () => removeEventListener("keydown", onKeyDown);
  }, []);
  useCommands([
    { name: NEIGHBOURS.previous, key: "Shift B", run: () => go(previous) },
    { name: NEIGHBOURS.next, key: "Shift N", run: () => go(next) },
  ]);
  return (
    <div className="walk">
      <button
        className="icon-button"
        type="button"
        disabled={!previous}
        aria-label={NEIGHBOURS.previous}
        title={previous ? `${NEIGHBOURS.previous} (Shift B): ${previous.filename}` : NEIGHBOURS.previous}
        onClick={() => go(previous)}
      >
        <Icon name="chevronLeft" />
      </button>
      <span className="walk-position hint numeric">
        {position !== null && NEIGHBOURS.position(position, total)}
      </span>
      <button
        className="icon-button"
        type="button"
        disabled={!next}
        aria-label={NEIGHBOURS.next}
        title={next ? `${NEIGHBOURS.next} (Shift N): ${next.filename}` : NEIGHBOURS.next}
        onClick={() => go(next)}
      >
        <Icon name="chevronRight" />
      </button>
    </div>
  );
}
