// The note beside the player for a video that is waiting to sync, or whose original is lost.

import type { Video } from "../../api/types";
import { Link } from "../../lib/router";
import { SHELL } from "../../app/strings";
import { Icon } from "../../ui/Icon";
import { ORIGINALS as O } from "./strings";

export function OriginalNote({ video }: { video: Video }) {
  const isLost = video.original?.state === "lost";
  if (!isLost && !video.waiting_to_sync) return null;
  return (
    <p className="panel-waiting">
      <Icon name={isLost ? "alert" : "clock"} />
      {isLost ? (
        <span className="bad">
          {O.uploadAgain} <Link to="/upload">{SHELL.upload}</Link>
        </span>
      ) : (
        O.waitingNote
      )}
    </p>
  );
}
