// The pull dialog for whole videos, or for the marked range of one.

import type { Video } from "../../api/types";
import type { Range } from "../../playback/timeline/marks";
import { LazyPullDialog } from "./LazyPullDialog";
import { PULL } from "./strings";
import { videoEvents } from "./videoEvents";

interface VideoPullDialogProps {
  name: string;
  videos: readonly Video[];
  range?: Range | null;
  onClose: () => void;
}

export default function VideoPullDialog({ name, videos, range = null, onClose }: VideoPullDialogProps) {
  // An audio-only file has no presets.
  const withPresets = videos.find(({ video_codec }) => video_codec !== "none") ?? videos[0];
  if (!withPresets) return null;
  return (
    <LazyPullDialog
      name={name}
      video={withPresets.id}
      handles={range ? 0 : null}
      videos={videos.map(({ filename }) => filename)}
      remarks={[range ? PULL.markedRange : PULL.wholeVideos]}
      loadSource={async () => ({ events: videoEvents(videos, range) })}
      onClose={onClose}
    />
  );
}
