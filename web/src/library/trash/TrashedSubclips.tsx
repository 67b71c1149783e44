// The subclips on the Trash page.

import type { TrashedClip } from "../../api/types";
import { SUBCLIPS } from "../../editing/subclips/strings";
import { Link } from "../../lib/router";
import { COMMENTS } from "../../review/comments/strings";
import { Section } from "../../ui/PageHeader";
import { purgeSubclip, restoreSubclip } from "./api";
import { TRASH as T } from "./strings";
import { TrashRow } from "./TrashRow";

interface TrashedSubclipsProps {
  subclips: readonly TrashedClip[];
  selectionOf: (id: string) => { isSelected: boolean; onToggle: () => void };
}

export function TrashedSubclips({ subclips, selectionOf }: TrashedSubclipsProps) {
  if (subclips.length === 0) return null;
  return (
    <Section title={SUBCLIPS.title}>
      <ul className="settings-card">
        {subclips.map((subclip) => (
          <TrashRow
            key={subclip.id}
            {...selectionOf(subclip.id)}
            item={subclip}
            name={subclip.name}
            detail={<Link to={`/videos/${subclip.video_id}`}>{subclip.filename}</Link>}
            amount={COMMENTS.frames(subclip.duration_frames)}
            restoredText={T.restored(subclip.name)}
            purgeHint={T.purgeOthersHint}
            restore={restoreSubclip}
            purge={purgeSubclip}
          />
        ))}
      </ul>
    </Section>
  );
}
