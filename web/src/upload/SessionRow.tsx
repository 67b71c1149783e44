// One upload: its progress, what went wrong, and its buttons.

import type { Video } from "../api/types";
import { useVideo } from "../library/useVideo";
import { ProgressBar } from "../ui/ProgressBar";
import { VideoChip } from "../ui/StateChip";
import { byteRate, bytes, percent, span } from "../lib/format";
import { useNow } from "../lib/hooks";
import { Link } from "../lib/router";
import { UPLOAD } from "./strings";
import { Icon } from "../ui/Icon";
import { NextVersion } from "../review/versions/NextVersion";
import { pause, remove, resume } from "./queue/queue";
import { isSent, permille, rate, secondsLeft, type Session } from "./session";
import { guarantee } from "../library/originals/safety";

interface SessionRowProps {
  session: Session;
  /** The upload as the cluster reports it. */
  upload: NonNullable<Video["upload"]> | undefined;
}

export function SessionRow({ session, upload }: SessionRowProps) {
  const { key, phase, filename, sizeBytes } = session;
  const tone = phase === "done" ? "good" : phase === "failed" ? "bad" : phase === "sending" ? "busy" : "idle";
  return (
    <li className="upload-row" data-phase={phase} data-video={session.videoId ?? undefined}>
      <div className="upload-name">
        {session.videoId ? (
          <Link to={`/videos/${session.videoId}`}>{filename}</Link>
        ) : (
          <span>{filename}</span>
        )}
        <span className="hint numeric">{bytes(sizeBytes)}</span>
      </div>
      <ProgressBar permille={permille(session)} tone={tone} label={UPLOAD.progress(filename)} />
      <div className="upload-foot">
        {phase === "done" ? (
          <DoneLine session={session} />
        ) : phase === "known" && session.duplicate ? (
          <span role="status">
            {UPLOAD.duplicate}{" "}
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
              aria-label={UPLOAD.uploadAnywayLabel(filename)}
              onClick={() => resume(key)}
            >
              {UPLOAD.uploadAnyway}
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
      {phase === "done" && session.videoId && <Uploaded id={session.videoId} />}
    </li>
  );
}

function Uploaded({ id }: { id: string }) {
  const video = useVideo(id).data;
  if (!video) return null;
  return (
    <>
      <p
        className={
          video.original?.state === "safe" && !video.waiting_to_sync
            ? "hint upload-stored"
            : "warn upload-stored"
        }
      >
        {guarantee(video)}
      </p>
      <NextVersion video={video} />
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
  const { data: video } = useVideo(id);
  return (
    <span className="upload-done">
      {video && <VideoChip video={video} />}
      <Link to={`/videos/${id}`} data-testid="open-video">
        {video?.status === "failed" ? UPLOAD.showError : video?.hls_url ? UPLOAD.play : UPLOAD.open}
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
