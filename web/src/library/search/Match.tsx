// The comment, subclip or description that a search found, with the search terms highlighted.

import { searched } from "../../lib/folded";
import { Icon } from "../../ui/Icon";
import type { SearchMatch } from "../video-list/summary";

export default function Match({ match: { kind, timecode, text }, q }: { match: SearchMatch; q: string }) {
  const words = searched(q)
    .split(/\s+/)
    .filter((word) => word.length > 1);
  return (
    <span className="mark mark-match" title={text}>
      <Icon name={kind === "description" ? "queue" : kind} />
      {timecode}{" "}
      <span>
        {[...text.matchAll(/ |[^ ]+/g)].map(({ 0: part, index: offset }) =>
          words.some((word) => searched(part).includes(word)) ? <mark key={offset}>{part}</mark> : part,
        )}
      </span>
    </span>
  );
}
