// Finds a recording by its name, to make it the sound of a video.

import { useQueryClient } from "@tanstack/react-query";
import { probeQuery } from "../../library/video-info/useProbe";
import type { Video } from "../../api/types";
import { VideoFinder } from "../../library/search/VideoFinder";
import { clock, durationSeconds } from "../../lib/format";
import { AUDIO_SYNC as S } from "./strings";
import { Dialog } from "../../ui/dialogs/Dialog";
import { firstSampleNs, startByTimecode } from "./start";

/** The API cannot list recordings alone. */
const VIDEOS_MAX = 200;

interface RecordingDialogProps {
  video: Video;
  onChoose: (recording: Video, startNs: number) => void;
  onClose: () => void;
}

export default function RecordingDialog({ video, onChoose, onClose }: RecordingDialogProps) {
  const client = useQueryClient();
  const meets = (recording: Video) => startByTimecode(video, recording) !== null;
  const choose = async (recording: Video) => {
    const probe = await client.fetchQuery(probeQuery(recording.id)).catch(() => null);
    onChoose(recording, startByTimecode(video, recording, firstSampleNs(probe)) ?? 0);
  };
  return (
    <Dialog title={S.choose} onClose={onClose}>
      <p className="hint">{S.chooseHint}</p>
      <VideoFinder
        label={S.search}
        limit={VIDEOS_MAX}
        offered={(found) => {
          const recordings = found.filter(({ video_codec }) => video_codec === "none");
          return [...recordings.filter(meets), ...recordings.filter((each) => !meets(each))];
        }}
        onChoose={(recording) => void choose(recording)}
      >
        {(recording) => (
          <span className="synced-found">
            <span>{recording.filename}</span>
            <span className="hint numeric">
              {[recording.start_timecode, lengthOf(recording), meets(recording) && S.overlaps]
                .filter(Boolean)
                .join(" · ")}
            </span>
          </span>
        )}
      </VideoFinder>
    </Dialog>
  );
}

function lengthOf({ duration_frames: frames, frame_rate: rate }: Video): string {
  return frames !== null && rate ? clock(durationSeconds(frames, rate)) : "";
}
