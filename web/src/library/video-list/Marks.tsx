// The state of the work on a video: its comments, subclips and tags, or the subclip that a search found.

import type { Clip, Video } from "../../api/types";
import { Icon } from "../../ui/Icon";
import { LIBRARY } from "../strings";

const TAGS_MAX = 3;

export function Counts({ video: { open_markers, clips } }: { video: Video }) {
  const counts = [
    ["comment", open_markers, LIBRARY.openComments],
    ["subclip", clips.length, LIBRARY.subclips],
  ] as const;
  return counts.map(
    ([icon, number, text]) =>
      number > 0 && (
        <span key={icon} className="mark" role="img" aria-label={text(number)} title={text(number)}>
          <Icon name={icon} />
          {number}
        </span>
      ),
  );
}

export function Tags({ video: { tags }, match }: { video: Video; match: Clip | undefined }) {
  if (match) {
    return (
      <span className="mark mark-match">
        <Icon name="subclip" />
        <span>{match.name}</span> {match.in}
      </span>
    );
  }
  const shown = tags.length > TAGS_MAX ? [...tags.slice(0, 2), `+${tags.length - 2}`] : tags;
  return shown.map((tag) => (
    <span key={tag} className="mark-tag" title={tags.join(", ")}>
      {tag}
    </span>
  ));
}
