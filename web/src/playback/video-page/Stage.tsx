// The player, or a poster with the status until the video is playable.

import { lazy, Suspense, useEffect, type RefObject } from "react";
import type { Video } from "../../api/types";
import { waitingText } from "../../render/waiting";
import { Poster } from "../../library/video-list/Poster";
import { ProgressBar } from "../../ui/ProgressBar";
import { VideoChip } from "../../ui/StateChip";
import { firstInteraction } from "../../lib/input/firstInteraction";
import { isListed } from "../../library/inPlace";
import { footageOf } from "../../editing/luts/selection";
import type { Place } from "./deepLink";
import { Player, type PlayerHandle } from "../player/Player";
import { sourceOf } from "../streaming/source";
import type { Editor } from "./useEditor";
import { VIDEO } from "./strings";
import { receiverOf } from "./useEarlyRender";
import { largeImage } from "../still/image";

const Still = lazy(() => import("../still/Still"));
const FailureNote = lazy(() => import("./FailureNote"));

interface StageProps {
  video: Video;
  editor: Editor;
  player: RefObject<PlayerHandle | null>;
  onOpen: (place: Place) => number | null;
}

export const isPlayable = ({ hls_url, duration_frames }: Video) =>
  hls_url !== null && duration_frames !== null;

export function Stage({ video, editor, player, onOpen }: StageProps) {
  const { duration_frames, frame_rate, width, height } = video;
  const stream = sourceOf(video);
  const image = largeImage(video.thumbnails);
  if (image) {
    return (
      <Suspense fallback={<div className="stage-wait surround" />}>
        <Still handle={player} video={video} image={image} editor={editor} onOpen={onOpen} />
      </Suspense>
    );
  }
  // A still is played only if its thumbnails could not be rendered.
  const awaitsImage = video.is_still && video.status !== "ready";
  if (!awaitsImage && stream !== null && duration_frames !== null && frame_rate !== null) {
    return (
      <Player
        ref={player}
        id={video.id}
        footage={footageOf(video)}
        editor={editor}
        stream={stream}
        title={video.filename}
        frames={duration_frames}
        rate={frame_rate}
        startTimecode={video.start_timecode}
        width={width ?? 16}
        height={height ?? 9}
        thumbnails={video.thumbnails}
        hasAudio={video.audio_tracks.length > 0}
        spritesUrl={editor.isAudio ? null : video.sprites_url}
        peaksUrl={video.peaks_url}
        transcriptsRevision={video.transcripts_revision}
        onOpen={onOpen}
      />
    );
  }
  return (
    <div className="stage-wait surround">
      <div className="stage-wait-picture">
        <Poster video={video} sizes="(max-width: 1200px) 100vw, 1160px" eager />
      </div>
      <Suspense fallback={null}>
        {video.status === "failed" ? <FailureNote video={video} /> : <PendingNote video={video} />}
      </Suspense>
    </div>
  );
}

function PendingNote({ video }: { video: Video }) {
  // Preloads hls.js, so that the player can start at once later.
  useEffect(() => {
    firstInteraction()
      .then(() => import("../streaming/onDemand"))
      .catch(() => undefined);
  }, []);
  const { uploading, probing, rendering } = VIDEO.pending;
  const receiver = receiverOf(video);
  const analysis = isListed(video) ? VIDEO.fileListed : probing;
  const isEmpty = video.sequence?.files === 0;
  const text = video.status === "uploading" ? uploading : video.status === "probing" ? analysis : rendering;
  return (
    <div className="stage-note" role="status">
      <VideoChip video={video} />
      <p>{waitingText(video, Date.now()) || (isEmpty ? VIDEO.noFrames : text)}</p>
      {receiver?.node && <a href={`${receiver.origin}/videos/${video.id}`}>{VIDEO.openAt(receiver.node)}</a>}
      {video.status !== "probing" && !isEmpty && (
        <ProgressBar permille={video.progress_permille} label={VIDEO.progress} />
      )}
    </div>
  );
}
