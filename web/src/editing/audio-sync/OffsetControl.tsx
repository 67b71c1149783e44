// Moves the sound of a video by single frames.

import { useEffect, useRef, useState } from "react";
import { useQueryClient } from "@tanstack/react-query";
import { useChange } from "../../api/useChange";
import { confirmSound, putSyncedSound } from "./api";
import type { FrameRate, SyncedSound } from "../../api/types";
import { AUDIO_SYNC as S } from "./strings";
import { foundText } from "./foundText";
import { movedBy } from "./start";

/** Several steps are sent as one, since the player loads the new sound after each change. */
const STEPS_MS = 500;

export function Mover({ item, rate }: { item: SyncedSound; rate: FrameRate }) {
  const { id: video } = item.video;
  const { id: recording } = item.recording;
  const client = useQueryClient();
  const { run } = useChange("synced-sound", "video");
  /** Where the sound begins after all steps, until the node has answered. */
  const [wanted, setWanted] = useState<number | null>(null);
  const unsent = useRef<number | null>(null);
  const timer = useRef<ReturnType<typeof setTimeout>>(undefined);
  const shown = wanted ?? item.start_ns;
  const send = async () => {
    const start = unsent.current;
    if (start === null) return;
    unsent.current = null;
    const moved = await run(() => confirmSound(video, recording, start));
    if (moved) putSyncedSound(client, moved);
    setWanted((now) => (now === start ? null : now));
  };
  const step = (frames: number) => {
    unsent.current = movedBy(shown, frames, rate);
    setWanted(unsent.current);
    clearTimeout(timer.current);
    timer.current = setTimeout(() => void send(), STEPS_MS);
  };
  useEffect(
    () => () => {
      clearTimeout(timer.current);
      const start = unsent.current;
      if (start !== null) void confirmSound(video, recording, start).catch(() => undefined);
    },
    [video, recording],
  );
  return (
    <>
      <span className="hint numeric" role="status">
        {foundText(item, shown)}
      </span>
      <span className="synced-move">
        {(["earlier", "later"] as const).map((way) => (
          <button
            key={way}
            className="button button-small"
            type="button"
            onClick={() => step(way === "earlier" ? -1 : 1)}
          >
            {S[way]}
          </button>
        ))}
      </span>
    </>
  );
}
