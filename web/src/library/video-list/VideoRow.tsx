// One video in the list view.

import { shotOn } from "../search/filter";
import type { Video } from "../../api/types";
import { Poster } from "./Poster";
import { VerdictChip } from "../../ui/StateChip";
import { preload } from "./VideoCard";
import { ago, bytes, codec, frameRate, grouped } from "../../lib/format";
import { Link } from "../../lib/router";
import { LIBRARY } from "../strings";
import { fieldOf } from "../fields/fieldOf";
import { fieldName, isField, type BuiltInColumn, type Column } from "./columns";
import { safetyMark } from "../originals/safety";
import { ORIGINALS } from "../originals/strings";
import { totalBytes } from "../parts";
import { WarningMark } from "./WarningMark";
import { framesAndFolder } from "../sequence/summary";
import type { ItemProps } from "./Browser";
import { Counts, Tags } from "./Marks";
import { StatusChip } from "./StatusChip";
import { bestMatch, durationOf, resultUrl, shownMatches } from "./summary";

export function VideoRow({
  video,
  options: columns,
  q,
  project,
  nowMs,
  tabIndex,
}: ItemProps<readonly Column[]>) {
  const [match] = shownMatches(video, q);
  return (
    <Link
      className={match ? "row row-found" : "row"}
      to={resultUrl(video, bestMatch(video, q))}
      tabIndex={tabIndex}
      onPointerEnter={preload}
      onFocus={preload}
    >
      <span className="row-picture">
        <Poster video={video} sizes="80px" />
      </span>
      <span className="row-name">
        <span className="row-title" title={video.description || undefined}>
          <WarningMark video={video} />
          {video.filename}
        </span>
        {!match && <SecondLine video={video} project={project} />}
      </span>
      {columns.map((column) =>
        column === "state" ? (
          video.status === "ready" && video.review ? (
            <VerdictChip key={column} video={video} />
          ) : (
            <StatusChip key={column} video={video} nowMs={nowMs} />
          )
        ) : column === "added" ? (
          <time key={column} className="row-fact" dateTime={video.created_at}>
            {ago(video.created_at, nowMs)}
          </time>
        ) : isField(column) ? (
          <span key={column} className="row-fact" title={fieldOf(video, fieldName(column))}>
            {fieldOf(video, fieldName(column))}
          </span>
        ) : (
          <span key={column} className={`row-fact row-${column} numeric`}>
            {TEXTS[column](video)}
          </span>
        ),
      )}
      {match && (
        <span className="marks">
          <Counts video={video} />
          <Tags video={video} q={q} />
        </span>
      )}
    </Link>
  );
}

const TEXTS: Record<Exclude<BuiltInColumn, "state" | "added">, (video: Video) => string | null> = {
  timecode: ({ start_timecode }) => start_timecode,
  duration: durationOf,
  format: formatOf,
  size: (video) => bytes(totalBytes(video)),
  camera: ({ camera }) => camera,
  reel: ({ reel }) => reel,
  shot: shotOn,
  hdr: ({ hdr, bit_depth }) => (hdr === null ? "" : `${hdr ? "HDR" : "SDR"} ${bit_depth || ""}`),
};

export function formatOf({ width, height, frame_rate, is_still, video_codec, container }: Video): string {
  if (width === null) return "";
  const type = (container ?? "").toUpperCase();
  // The size of an audio file is that of its placeholder image.
  if (video_codec === "none") return type;
  const parts = [
    `${width}×${height}`,
    frame_rate && !is_still && `${frameRate(frame_rate)} fps`,
    video_codec === "image" ? type : video_codec && codec(video_codec),
  ];
  return parts.filter(Boolean).join(" · ");
}

interface SecondLineProps {
  video: Video;
  project: string | undefined;
}

/** The most important of: an error, an unsafe original, the nodes at work, and the state of the work. */
function SecondLine({ video, project }: SecondLineProps) {
  const { status, error, at_work } = video;
  if (status === "failed" && error) {
    return (
      <span className="card-error" title={`${error.message}\n${LIBRARY.errorCode(error.code)}`}>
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
  if (status !== "uploading" && at_work.length > 0)
    return <span className="row-node">{LIBRARY.activeNodes(at_work)}</span>;
  const archive = video.archive && ORIGINALS.archiveStates[video.archive.state];
  const facts = [archive, video.versions > 1 && `v${video.version}`, framesAndFolder(video), project];
  const text = facts.filter(Boolean).join(" · ");
  return (
    <span className="marks">
      {text && <span className="mark-text">{text}</span>}
      <Counts video={video} />
      <Tags video={video} q="" />
    </span>
  );
}

export function RowSkeleton({ place }: { place: number }) {
  return (
    <div className="row row-skeleton" aria-hidden="true">
      <span className="row-picture hint numeric">{grouped(place)}</span>
      <span className="row-name" />
    </div>
  );
}
