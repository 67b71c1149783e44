// One video in the grid.

import { lazy, Suspense, useState, type PointerEvent } from "react";
import { sharedLook } from "../../editing/luts/graded";
import { ago, bytes, grouped } from "../../lib/format";
import { Link } from "../../lib/router";
import { loadVideoPage } from "../../playback/video-page/load";
import { totalBytes } from "../parts";
import { LIBRARY } from "../strings";
import { STATUS_WORDS } from "../../ui/statusStrings";
import { Poster } from "./Poster";
import { ProgressBar } from "../../ui/ProgressBar";
import { SafetyChip, VerdictChip } from "../../ui/StateChip";
import { CARD_SIZES } from "../../ui/imageSizes";
import { WarningMark } from "./WarningMark";
import { framesAndFolder } from "../sequence/summary";
import type { ItemProps } from "./Browser";
import { Counts, Tags } from "./Marks";
import { isQueued } from "./status";
import { StatusChip } from "./StatusChip";
import { bestMatch, durationOf, resultUrl } from "./summary";

const Scrub = lazy(() => import("./Scrub"));

type CardProps = ItemProps<{ minimumPx: number; showsBytes: boolean }>;

export function VideoCard({ video, options, index, q, project, nowMs, tabIndex }: CardProps) {
  const { minimumPx, showsBytes } = options;
  // Hover scrubbing, only with a mouse: a finger scrolls the page.
  const [position, setPosition] = useState<number | null>(null);
  const scrub = (event: PointerEvent<HTMLElement>) => {
    if (event.pointerType !== "mouse" || !video.sprites_url || video.is_still || video.video_codec === "none")
      return;
    const { left, width } = event.currentTarget.getBoundingClientRect();
    if (matchMedia("(prefers-reduced-motion: reduce)").matches || width === 0) return;
    setPosition(Math.max(0, Math.min(1, (event.clientX - left) / width)));
  };
  const { status, error, at_work, progress_permille } = video;
  const hasProgress = (status === "uploading" || status === "rendering") && progress_permille > 0;
  const duration = durationOf(video);
  const note = status !== "uploading" && at_work.length > 0 ? LIBRARY.activeNodes(at_work) : "";
  const facts = [
    showsBytes && bytes(totalBytes(video)),
    framesAndFolder(video),
    project,
    ago(video.created_at, nowMs),
  ];
  return (
    <Link
      className="card"
      to={resultUrl(video, bestMatch(video, q))}
      tabIndex={tabIndex}
      onPointerEnter={preload}
      onFocus={preload}
    >
      <span className="card-picture" onPointerMove={scrub} onPointerLeave={() => setPosition(null)}>
        {status === "failed" && error ? (
          <span className="card-failure" title={`${error.message}\n${LIBRARY.errorCode(error.code)}`}>
            <span>{error.message}</span>
          </span>
        ) : (
          <Poster
            video={video}
            sizes={minimumPx > 250 ? `${minimumPx * 1.3}px` : CARD_SIZES}
            eager={index < 2}
          />
        )}
        {position !== null && video.status === "ready" && video.sprites_url && (
          <Suspense fallback={null}>
            <Scrub
              url={video.sprites_url}
              privateId={video.private ? video.id : null}
              look={sharedLook(video.look)}
              position={position}
            />
          </Suspense>
        )}
        {video.status === "ready" ? (
          <>
            <span className="sr-only">{STATUS_WORDS.ready}</span>
            <VerdictChip video={video} />
          </>
        ) : (
          <StatusChip video={video} nowMs={nowMs} />
        )}
        <SafetyChip video={video} />
        {video.versions > 1 && <span className="badge badge-version numeric">v{video.version}</span>}
        {duration && <span className="badge numeric">{duration}</span>}
        {hasProgress && !isQueued(video) && (
          <ProgressBar permille={progress_permille} label={LIBRARY.progress} />
        )}
      </span>
      <span className="card-name" title={[video.filename, video.description].join("\n").trim()}>
        <WarningMark video={video} />
        {video.filename}
      </span>
      <span className="card-facts">
        <span title={note}>{note || facts.filter(Boolean).join(" · ")}</span>
        <Counts video={video} />
      </span>
      <span className="marks">
        <Tags video={video} q={q} />
      </span>
    </Link>
  );
}

/** A placeholder of the same size. `place`: of the video in the list, which is known before the video is. */
export function CardSkeleton({ place }: { place?: number }) {
  return (
    <div className="card card-skeleton" aria-hidden="true">
      <span className="card-picture">{place && <span className="badge numeric">{grouped(place)}</span>}</span>
      <span className="card-name" />
      <span className="card-facts" />
    </div>
  );
}

export function preload() {
  void loadVideoPage().catch(() => undefined);
}
