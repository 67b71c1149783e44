// One upload: its progress, what went wrong, and its buttons.

import type { Video } from "../api/types";
import { useVideo } from "../library/useVideo";
import { ProgressBar } from "../ui/ProgressBar";
import { StatusChip } from "../library/video-list/StatusChip";
import { byteRate, bytes, percent, span } from "../lib/format";
import { useNow } from "../lib/hooks";
import { Link } from "../lib/router";
import { UPLOAD } from "./strings";
import { Icon } from "../ui/Icon";
import NextVersion from "../review/versions/NextVersion";
import { jobOf, pause, remove, resume } from "./queue/queue";
import { isSent, permille, rate, secondsLeft, type Session } from "./session";
import { guarantee } from "../library/originals/guarantee";
import { rangeText } from "../playback/sequence/numbers";
import type { Shot } from "./sequence/shot";
import { UploadNote } from "../transcript/UploadNote";
import { isSubtitleFile } from "./project";

interface SessionRowProps {
  session: Session;
  /** The upload as the cluster reports it. */
  upload: NonNullable<Video["upload"]> | undefined;
}

export function SessionRow({ session, upload }: SessionRowProps) {
  const { key, phase, filename, sizeBytes } = session;
  const shot = jobOf(key)?.shot;
  const tone = phase === "done" ? "good" : phase === "failed" ? "bad" : phase === "sending" ? "busy" : "idle";
  return (
    <li className="upload-row" data-phase={phase} data-video={session.videoId ?? undefined}>
      <div className="upload-name">
        {session.videoId && !isSubtitleFile(filename) ? (
          <Link to={`/videos/${session.videoId}`}>{filename}</Link>
        ) : (
          <span title={filename}>{filename}</span>
        )}
        <span className="hint numeric">{bytes(sizeBytes)}</span>
      </div>
      {shot && <FrameRange shot={shot} />}
      <ProgressBar permille={permille(session)} tone={tone} label={UPLOAD.progress(filename)} />
      <div className="upload-foot">
        {phase === "done" ? (
          <DoneLine session={session} />
        ) : phase === "known" && session.duplicate ? (
          <span role="status">
            {UPLOAD.framesExist}{" "}
            <Link to={`/videos/${session.duplicate.id}`}>{session.duplicate.filename}</Link>.
          </span>
        ) : (
          <StateLine session={session} safety={safetyOf(upload)} />
        )}
        <span className="upload-actions">
          {phase === "known" && (
            <button
              className="button button-small"
              type="button"
              aria-label={`${UPLOAD.replaceFrames}: ${filename}`}
              onClick={() => resume(key)}
            >
              {UPLOAD.replaceFrames}
            </button>
          )}
          {(phase === "sending" || phase === "queued" || phase === "waiting") && (
            <button
              className="icon-button"
              type="button"
              onClick={() => pause(key)}
              aria-label={UPLOAD.pause(filename)}
            >
              <Icon name="pause" />
            </button>
          )}
          {(phase === "paused" || phase === "failed" || phase === "waiting") && (
            <button
              className="icon-button"
              type="button"
              onClick={() => resume(key)}
              aria-label={phase === "paused" ? UPLOAD.resume(filename) : UPLOAD.retry(filename)}
            >
              <Icon name={phase === "paused" ? "play" : "retry"} />
            </button>
          )}
          <button
            className="icon-button"
            type="button"
            onClick={() => remove(key)}
            aria-label={phase === "done" ? UPLOAD.remove(filename) : UPLOAD.cancel(filename)}
          >
            <Icon name="cancel" />
          </button>
        </span>
      </div>
      {session.isDuplicate && <p className="hint upload-stored">{UPLOAD.duplicate}</p>}
      {phase === "done" && session.videoId && <Uploaded id={session.videoId} />}
    </li>
  );
}

function FrameRange({ shot: { folder, frames } }: { shot: Shot }) {
  const range = rangeText({ first: frames[0]?.frame_number ?? 0, last: frames.at(-1)?.frame_number ?? 0 });
  return (
    <p className="hint numeric upload-frames">
      {UPLOAD.frames(range, frames.length)}
      {folder && ` · ${folder}`}
    </p>
  );
}

/** The video of an uploaded file, or the spanned recording that the file has become a part of. */
function useUploadedVideo(id: string) {
  const whole = useVideo(id).data?.part_of;
  return useVideo(whole ?? id).data;
}

function Uploaded({ id }: { id: string }) {
  const video = useUploadedVideo(id);
  if (!video) return null;
  return (
    <>
      <p
        className={
          video.original?.state === "safe" &&
          !video.original.shortfall &&
          !video.original.is_single_copy &&
          !video.waiting_to_sync
            ? "hint upload-stored"
            : "warn upload-stored"
        }
      >
        {guarantee(video)}
      </p>
      {video.id === id && video.status !== "kept" && <NextVersion video={video} />}
    </>
  );
}

function StateLine({ session, safety }: { session: Session; safety: string | null }) {
  const now = useNow(1000);
  const { phase } = session;
  const sent = UPLOAD.of(bytes(session.sentBytes), bytes(session.sizeBytes));
  if (phase === "failed") {
    return (
      <span className="bad" role="alert">
        {session.problem}
      </span>
    );
  }
  if (phase === "waiting") {
    const seconds = Math.max(0, Math.ceil(((session.retryAtMs ?? now) - now) / 1000));
    return (
      <span className="warn numeric" role="status">
        {session.problem} {seconds > 0 ? UPLOAD.retryIn(seconds) : UPLOAD.retrying}
      </span>
    );
  }
  if (phase === "queued") return <span className="hint">{UPLOAD.queued}</span>;
  if (phase === "paused") return <span className="hint numeric">{UPLOAD.pausedAt(sent)}</span>;
  if (isSent(session)) return <span className="hint">{UPLOAD.checking}</span>;
  const perSecond = rate(session);
  const left = secondsLeft(session);
  return (
    <span className="hint numeric">
      {percent(permille(session))} · {sent}
      {perSecond !== null && ` · ${byteRate(perSecond)}`}
      {left !== null && ` · ${UPLOAD.left(span(left))}`}
      {session.node !== null && ` · ${UPLOAD.toNode(session.node)}`}
      {safety && <span className="upload-promise">{safety}</span>}
    </span>
  );
}

function DoneLine({ session }: { session: Session }) {
  return session.videoId ? (
    <VideoLine id={session.videoId} />
  ) : (
    <span className="hint">
      {UPLOAD.done} <Link to="/">{UPLOAD.toLibrary}</Link>
    </span>
  );
}

/** The current status of the uploaded video. */
function VideoLine({ id }: { id: string }) {
  const video = useUploadedVideo(id);
  if (video?.status === "kept" && isSubtitleFile(video.filename)) return <UploadNote id={id} />;
  return (
    <span className="upload-done">
      {video && <StatusChip video={video} />}
      {video && video.id !== id && <span className="hint">{UPLOAD.partOf(video.filename)}</span>}
      <Link to={`/videos/${video?.id ?? id}`} data-testid="open-video">
        {video?.status === "failed"
          ? UPLOAD.showError
          : video?.hls_url && !video.is_still
            ? UPLOAD.play
            : UPLOAD.open}
      </Link>
    </span>
  );
}

/** What happens to the upload if a node fails. */
function safetyOf(upload: NonNullable<Video["upload"]> | undefined): string | null {
  if (!upload) return null;
  if (upload.second_node !== null && !upload.sent_again_if_lost)
    return UPLOAD.twoCopies(upload.node, upload.second_node);
  return UPLOAD.oneCopy(upload.node);
}
