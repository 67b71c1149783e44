// The state of the work on a video: its rating, comments, subclips, proxies and tags, or the text that a search found.

import { lazy, Suspense } from "react";
import type { Video } from "../../api/types";
import { Icon } from "../../ui/Icon";
import { LIBRARY } from "../strings";
import { shownMatches } from "./summary";

const Matches = lazy(() => import("../search/Match"));

const TAGS_MAX = 3;
const PROXY_ICONS = { queued: "clock", rendering: "progress", ready: "check", failed: "alert" } as const;

export function Counts({ video: { rating, open_markers, clips } }: { video: Video }) {
  const counts = [
    ["star", rating, LIBRARY.stars],
    ["comment", open_markers, LIBRARY.openComments],
    ["subclip", clips.length, LIBRARY.subclips],
  ] as const;
  return counts.map(
    ([icon, number, text]) =>
      number > 0 && (
        <span
          key={icon}
          className={icon === "star" ? "mark mark-star" : "mark"}
          role="img"
          aria-label={text(number)}
          title={text(number)}
        >
          <Icon name={icon} />
          {number}
        </span>
      ),
  );
}

export function Tags({ video, q }: { video: Video; q: string }) {
  const matches = shownMatches(video, q);
  if (matches.length > 0)
    return (
      <Suspense fallback={null}>
        <Matches video={video} matches={matches} q={q} />
      </Suspense>
    );
  const { tags, proxy_status: status } = video;
  const shown = tags.length > TAGS_MAX ? tags.slice(0, 2) : tags;
  return (
    <>
      {status && status !== "virtual" && (
        <span
          className="mark-tag mark-proxy"
          data-status={status}
          role="img"
          aria-label={LIBRARY.proxy[status] ?? status}
          title={LIBRARY.proxy[status] ?? status}
        >
          <Icon name={PROXY_ICONS[status] ?? "clock"} />
          Proxy
        </span>
      )}
      {shown.map((tag) => (
        <span key={tag} className="mark-tag" title={tags.join(", ")}>
          {tag}
        </span>
      ))}
      {shown.length < tags.length && (
        <span className="mark-tag mark-more" title={tags.join(", ")}>
          +{tags.length - shown.length}
        </span>
      )}
    </>
  );
}
