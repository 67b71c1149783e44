// The five stars with which editors rate a video. Other users see only the result.

import "./rating.css";
import { useQueryClient } from "@tanstack/react-query";
import { useHasLevel } from "../../access/projectRole";
import type { Video } from "../../api/types";
import { Icon } from "../../ui/Icon";
import { LIBRARY } from "../strings";
import { rate, STARS } from "./rate";
import { RATING } from "./strings";

export default function Stars({ video }: { video: Video }) {
  const client = useQueryClient();
  const canEdit = useHasLevel(video.project, "editor") && !video.waiting_to_sync;
  if (!canEdit && !video.rating) return null;
  return (
    <fieldset className="stars" aria-label={RATING.title} disabled={!canEdit}>
      {STARS.map((stars) => {
        const isCurrent = stars === video.rating;
        return (
          <button
            key={stars}
            type="button"
            aria-label={LIBRARY.stars(stars)}
            aria-pressed={isCurrent}
            data-filled={stars <= video.rating || undefined}
            title={
              canEdit
                ? isCurrent
                  ? `${RATING.remove} (0)`
                  : `${LIBRARY.stars(stars)} (${stars})`
                : undefined
            }
            onClick={() => void rate(client, [video], isCurrent ? 0 : stars)}
          >
            <Icon name="star" />
          </button>
        );
      })}
    </fieldset>
  );
}
