// Pure: videos as the events of a pull.

import type { PullEvent, Video } from "../../api/types";
import type { Range } from "../../playback/timeline/marks";

type PulledVideo = Pick<Video, "id" | "duration_frames">;

/** One event for each video, with all its frames unless there is a `range`. Without `media`, the node takes exactly these videos. */
export function videoEvents(videos: readonly PulledVideo[], range: Range | null): PullEvent[] {
  return videos.map(({ id, duration_frames }, index) => ({
    event: String(index + 1).padStart(3, "0"),
    video_id: id,
    in_frame: range?.in ?? 0,
    out_frame: range?.out ?? duration_frames ?? 0,
  }));
}
