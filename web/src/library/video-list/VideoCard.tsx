// One video in the grid.

import { lazy, Suspense, useState, type PointerEvent } from "react";
import type { Video } from "../../api/types";
import { ago, bytes, clock, codec, durationSeconds, frameRate, grouped } from "../../lib/format";
import { Link } from "../../lib/router";
import { loadVideoPage } from "../../playback/video-page/load";
import { waitingText } from "../../render/waiting";
import { LIBRARY } from "../strings";
import { STATUS_WORDS } from "../../ui/statusStrings";
import { Poster } from "./Poster";
import { ProgressBar } from "../../ui/ProgressBar";
import { SafetyChip, VerdictChip, VideoChip } from "../../ui/StateChip";
import { CARD_SIZES } from "../../ui/imageSizes";
import { WarningMark } from "./WarningMark";
import { sequenceSummary } from "../sequence/summary";

interface VideoCardProps {
  video: Video;
  nowMs: number;
  eager: boolean;
  tabIndex: number;
}

const Scrub = lazy(() => import("./Scrub"));

export function VideoCard({ video, nowMs, eager, tabIndex }: VideoCardProps) {
  // Hover scrubbing, only with a mouse: a finger scrolls the page.
  const [position, setPosition] = useState<number | null>(null);
  const scrub = (event: PointerEvent<HTMLElement>) => {
    if (event.pointerType !== "mouse" || !video.sprites_url || video.is_still) return;
    const { left, width } = event.currentTarget.getBoundingClientRect();
    if (matchMedia("(prefers-reduced-motion: reduce)").matches || width === 0) return;
    setPosition(Math.max(0, Math.min(1, (event.clientX - left) / width)));
  };
  const hasProgress = video.status === "uploading" || video.status === "rendering";
  const waiting = waitingText(video, nowMs);
  const summary = sequenceSummary(video) || facts(video);
  return (
    <Link
      className="card"
      to={`/videos/${video.id}`}
      tabIndex={tabIndex}
      onPointerEnter={preload}
      onFocus={preload}
    >
      <span className="card-picture" onPointerMove={scrub} onPointerLeave={() => setPosition(null)}>
        <Poster video={video} sizes={CARD_SIZES} eager={eager} />
        {position !== null && video.status === "ready" && video.sprites_url && (
          <Suspense fallback={null}>
            <Scrub
              url={video.sprites_url}
              privateId={video.private ? video.id : null}
              look={video.look?.look ?? "off"}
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
          <VideoChip video={video} />
        )}
        <SafetyChip video={video} />
        {video.duration_frames !== null && !video.is_still && (
          <span className="badge numeric">{durationOf(video)}</span>
        )}
        {hasProgress && <ProgressBar permille={video.progress_permille} label={LIBRARY.progress} />}
      </span>
      <span className="card-name" title={video.filename}>
        <WarningMark video={video} />
        {video.filename}
      </span>
      <span className="card-facts">
        {video.status === "failed" && video.error ? (
          <span className="card-error" title={LIBRARY.errorCode(video.error.code)}>
            {video.error.message}
          </span>
        ) : waiting ? (
          <span title={waiting}>{waiting}</span>
        ) : (
          <span>{video.at_work.length > 0 ? LIBRARY.activeNodes(video.at_work) : summary}</span>
        )}
        <time dateTime={video.created_at}>{ago(video.created_at, nowMs)}</time>
      </span>
    </Link>
  );
}

export function durationOf({ duration_frames, frame_rate, is_still }: Video): string {
  return is_still || duration_frames === null || frame_rate === null
    ? ""
    : clock(durationSeconds(duration_frames, frame_rate));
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

export function facts(video: Video): string {
  if (video.width === null || video.height === null) return bytes(video.size_bytes);
  // Sound is shown with a plain picture.
  if (video.video_codec === "none") return (video.container ?? "").toUpperCase();
  const parts = [`${video.width}×${video.height}`];
  if (video.frame_rate && !video.is_still) parts.push(`${frameRate(video.frame_rate)} fps`);
  if (video.video_codec === "image") parts.push((video.container ?? "").toUpperCase());
  else if (video.video_codec) parts.push(codec(video.video_codec));
  return parts.join(" · ");
}
