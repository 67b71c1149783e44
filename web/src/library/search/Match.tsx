// The comment, subclip, description or spoken words that a search found, with the search terms highlighted.

import type { MouseEvent } from "react";
import type { Body, Video } from "../../api/types";
import { searched } from "../../lib/text/folded";
import { isPlainClick, navigate } from "../../lib/router";
import { Icon } from "../../ui/Icon";
import { resultUrl, type SearchMatch } from "../video-list/summary";

export default function Matches({ video, matches, q }: { video: Video; matches: SearchMatch[]; q: string }) {
  return matches.map((match) =>
    "transcript" in match ? (
      <SpokenMatch key="spoken" video={video} match={match} />
    ) : (
      <TextMatch key="text" match={match} q={q} />
    ),
  );
}

function SpokenMatch({ video, match }: { video: Video; match: Body<"SpokenMatch"> }) {
  const lines = video.spoken_matches.map(({ timecode, speaker, before, text, after }) =>
    [timecode, speaker && `${speaker}:`, before + text + after].filter(Boolean).join(" "),
  );
  // The link around this line may lead to another match, and links can't be nested.
  const open = (event: MouseEvent<HTMLElement>) => {
    if (event.defaultPrevented || !isPlainClick(event)) return;
    event.preventDefault();
    navigate(resultUrl(video, match));
  };
  return (
    // biome-ignore lint/a11y: the keyboard uses the link around it, and then Find in transcript.
    <span className="mark mark-match" title={lines.join("\n")} onClick={open}>
      <Icon name="captions" />
      <span className="match-time">{match.timecode}</span>{" "}
      <span className="match-spoken" dir="auto">
        <span className="match-before">
          {/* A final space would move to the other end of this line, which has the opposite direction. */}
          <bdi>{match.before.replace(/ $/, "\u00a0")}</bdi>
        </span>
        <mark>{match.text}</mark>
        <span className="match-after">{match.after}</span>
      </span>
    </span>
  );
}

function TextMatch({ match: { kind, timecode, text }, q }: { match: Body<"SearchMatch">; q: string }) {
  const words = searched(q)
    .split(/\s+/)
    .filter((word) => word.length > 1);
  return (
    <span className="mark mark-match" title={text}>
      <Icon name={kind === "description" ? "queue" : kind} />
      {timecode && <span className="match-time">{timecode}</span>}{" "}
      <span>
        {[...text.matchAll(/ |[^ ]+/g)].map(({ 0: part, index: offset }) =>
          words.some((word) => searched(part).includes(word)) ? <mark key={offset}>{part}</mark> : part,
        )}
      </span>
    </span>
  );
}
