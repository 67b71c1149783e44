// The audio sync, the grade and the first frame number in the Info tab. They start folded unless the video has one.

import { useState } from "react";
import { useHasLevel } from "../../access/projectRole";
import type { Video } from "../../api/types";
import { useSyncedSound } from "../../editing/audio-sync/api";
import { Section as AudioSync } from "../../editing/audio-sync/Section";
import { Section as Grade } from "../../editing/grades/Section";
import { FACTS } from "./factStrings";
import { FirstFrame } from "./FirstFrame";

export function Dailies({ video }: { video: Video }) {
  const canEdit = useHasLevel(video.project, "editor") && !video.waiting_to_sync;
  const pairs = useSyncedSound(video.id).data?.items ?? [];
  const isUsed = pairs.length > 0 || Boolean(video.grade || (canEdit && video.first_frame_number));
  const [isOpen, setOpen] = useState<boolean>();
  const hasImage = video.kind !== "document" && video.video_codec !== "none";
  if (!isUsed && !(canEdit && hasImage)) return null;

  return (
    <details
      className="info-more"
      open={isOpen ?? isUsed}
      onToggle={(event) => setOpen(event.currentTarget.open)}
    >
      <summary>{FACTS.dailies}</summary>
      <div className="info">
        {video.video_codec !== "image" && <AudioSync video={video} />}
        <Grade video={video} />
        <FirstFrame video={video} />
      </div>
    </details>
  );
}
