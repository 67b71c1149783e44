// The status of a video in a list.

import { useMemo } from "react";
import type { Video } from "../../api/types";
import { Chip, VideoChip } from "../../ui/StateChip";
import { LIBRARY } from "../strings";
import { isIncomplete } from "./status";

export function StatusChip({ video, nowMs = 0 }: { video: Video; nowMs?: number }) {
  // biome-ignore lint/correctness/useExhaustiveDependencies: the time at which the progress last changed.
  const seenMs = useMemo(() => Date.now(), [video.progress_permille]);
  if (isIncomplete(video, seenMs, nowMs)) {
    return (
      <Chip tone="idle" icon="upload">
        {LIBRARY.incomplete}
      </Chip>
    );
  }
  return <VideoChip video={video} />;
}
