// The poster of a video in the size that the layout needs, or a placeholder.

import { at, useEndpoint } from "../../api/endpoint";
import type { Video } from "../../api/types";
import { useScrollSettled } from "./fastScroll";
import { sharedLook } from "../../editing/luts/graded";
import { StillLook } from "../../editing/luts/StillLut";
import { Icon } from "../../ui/Icon";
import { posters } from "../../playback/still/image";

interface PosterProps {
  video: Video;
  sizes: string;
  /** Load with high priority: for images on the first screen. */
  eager?: boolean;
}

export function Poster({ video, sizes, eager = false }: PosterProps) {
  const isSettled = useScrollSettled();
  const { node } = useEndpoint();
  const thumbnails = posters(video.thumbnails);
  const largest = thumbnails.at(-1);
  if (!isSettled) return null;
  const isAudio = video.video_codec === "none";
  if (video.kind === "document") {
    return (
      <span className="poster-empty poster-document">
        <Icon name="file" />
        {/\.(\w{1,7})$/.exec(video.filename)?.[1]}
      </span>
    );
  }
  if (!largest || isAudio) {
    return (
      <span className={isAudio ? "poster-empty poster-audio" : "poster-empty"}>
        <Icon name={video.status === "failed" ? "alert" : isAudio ? "waveform" : "film"} />
      </span>
    );
  }
  const look = sharedLook(video.look);
  return (
    <>
      <img
        className="poster"
        // Smaller than JPEG, and supported by every browser that can play the video.
        src={at((thumbnails[0] ?? largest).webp_url)}
        srcSet={thumbnails.map(({ webp_url, width }) => `${at(webp_url)} ${width}w`).join(", ")}
        sizes={sizes}
        width={largest.width}
        height={largest.height}
        alt=""
        // Another node shows its images only to pages that it knows by this request.
        crossOrigin={node === null ? undefined : "anonymous"}
        loading={eager ? "eager" : "lazy"}
        fetchPriority={eager ? "high" : "auto"}
        decoding={eager ? "sync" : "async"}
      />
      {look !== "off" && <StillLook look={look} load={loadStills} />}
    </>
  );
}

export const loadStills = () => import("./stills").then(({ showStill }) => showStill);
