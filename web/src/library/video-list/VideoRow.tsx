// One video in the list view.

import { shotOn } from "../search/filter";
import type { Video } from "../../api/types";
import { Poster } from "./Poster";
import { VideoChip } from "../../ui/StateChip";
import { durationOf, facts, preload } from "./VideoCard";
import { ago, bytes, grouped } from "../../lib/format";
import { Link } from "../../lib/router";
import { waitingText } from "../../render/waiting";
import { LIBRARY } from "../strings";
import { reviewText } from "../../review/approvals/reviewText";
import type { Column } from "./columns";
import { safetyMark } from "../originals/safety";
import { totalBytes } from "../parts";
import { WarningMark } from "./WarningMark";
import { sequenceSummary } from "../sequence/summary";

interface VideoRowProps {
  video: Video;
  columns: readonly Column[];
  nowMs: number;
  tabIndex: number;
}

export function VideoRow({ video, columns, nowMs, tabIndex }: VideoRowProps) {
  return (
    <Link
      className="row"
      to={`/videos/${video.id}`}
      tabIndex={tabIndex}
      onPointerEnter={preload}
      onFocus={preload}
    >
      <span className="row-picture">
        <Poster video={video} sizes="80px" />
      </span>
      <span className="row-name">
        <span className="row-title">
          <WarningMark video={video} />
          {video.filename}
        </span>
        <SecondLine video={video} nowMs={nowMs} />
      </span>
      {columns.map((column) =>
        column === "state" ? (
          <VideoChip key={column} video={video} />
        ) : column === "added" ? (
          <time key={column} className="row-fact" dateTime={video.created_at}>
            {ago(video.created_at, nowMs)}
          </time>
        ) : (
          <span key={column} className={`row-fact row-${column} numeric`}>
            {TEXTS[column](video)}
          </span>
        ),
      )}
    </Link>
  );
}

const TEXTS: Record<Exclude<Column, "state" | "added">, (video: Video) => string | null> = {
  timecode: ({ start_timecode }) => start_timecode,
  duration: durationOf,
  format: (video) => (video.width === null ? "" : facts(video)),
  size: (video) => bytes(totalBytes(video)),
  camera: ({ camera }) => camera,
  reel: ({ reel }) => reel,
  shot: shotOn,
  hdr: ({ hdr, bit_depth }) => (hdr === null ? "" : `${hdr ? "HDR" : "SDR"} ${bit_depth || ""}`),
};

/** What matters most below the name: an error, an unsafe original, why it is waiting, the nodes at work, or tags and open comments. */
function SecondLine({ video, nowMs }: { video: Video; nowMs: number }) {
  const { status, error, at_work, tags, open_markers } = video;
  if (status === "failed" && error) {
    return (
      <span className="card-error" title={LIBRARY.errorCode(error.code)}>
        {error.message}
      </span>
    );
  }
  const mark = safetyMark(video);
  if (mark)
    return (
      <span className="row-waiting" data-tone={mark.tone}>
        {mark.text}
      </span>
    );
  const waiting = waitingText(video, nowMs);
  if (waiting) {
    return (
      <span className="row-waiting" title={waiting}>
        {waiting}
      </span>
    );
  }
  const facts = [
    sequenceSummary(video),
    reviewText(video),
    ...tags,
    open_markers > 0 && LIBRARY.openComments(open_markers),
  ].filter(Boolean);
  const text = at_work.length > 0 ? LIBRARY.activeNodes(at_work) : facts.join(", ");
  return text ? <span className="row-node">{text}</span> : null;
}

export function RowSkeleton({ place }: { place: number }) {
  return (
    <div className="row row-skeleton" aria-hidden="true">
      <span className="row-picture hint numeric">{grouped(place)}</span>
      <span className="row-name" />
    </div>
  );
}
