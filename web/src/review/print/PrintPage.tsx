// All notes and verdicts on a video with pictures, made to be printed or saved as PDF by the browser.

import "../comments/comments.css";
import "./print.css";
import { useState, type RefObject } from "react";
import type { Marker, Video } from "../../api/types";
import { useMarkers } from "../comments/queries";
import { useVideo } from "../../library/useVideo";
import { dayAndTime, frameRate } from "../../lib/format";
import { usePageTitle } from "../../lib/hooks";
import { Link } from "../../lib/router";
import { COMMENTS } from "../comments/strings";
import { PRINT } from "./strings";
import { Icon } from "../../ui/Icon";
import { Failed, Notice } from "../../ui/states";
import { Camera } from "./FrameGrabber";
import { Note } from "./PrintedComment";
import { printedComments } from "./printed";
import { usePictures } from "./usePictures";
import { posters } from "../../playback/still/image";

export default function NotesPage({ id }: { id: string }) {
  const video = useVideo(id);
  const notes = useMarkers(id);
  const heading = usePageTitle(PRINT.title(video.data?.filename ?? "…"));
  const error = video.error ?? notes.error;
  if (video.data && notes.data) {
    return <Sheet video={video.data} notes={notes.data.items} heading={heading} />;
  }
  if (!error) return null;
  const retry = () => void Promise.all([video.refetch(), notes.refetch()]);
  return <Failed what={PRINT.loadFailed} error={error} onRetry={retry} />;
}

interface SheetProps {
  video: Video;
  notes: readonly Marker[];
  heading: RefObject<HTMLHeadingElement | null>;
}

function Sheet({ video, notes, heading }: SheetProps) {
  const [withResolved, setWithResolved] = useState(true);
  const [sharedOnly, setSharedOnly] = useState(false);
  const shown = printedComments(notes, { withResolved, sharedOnly });
  const pictures = usePictures(shown.map((note) => note.in_frame));
  // During an upgrade, a node may not know verdicts yet.
  const { hls_url, duration_frames, frame_rate, verdicts = [] } = video;
  const film = hls_url !== null && duration_frames !== null && frame_rate !== null;
  const still = video.is_still ? posters(video.thumbnails).at(-1) : undefined;
  const isTaking = film && !still && pictures.next !== null;
  return (
    <article className="notes">
      <div className="notes-tools">
        <Link className="button" to={`/videos/${video.id}`}>
          <Icon name="arrowLeft" />
          {PRINT.back}
        </Link>
        {notes.some((note) => note.resolved_at !== null) && (
          <label className="notes-choice">
            <input
              type="checkbox"
              checked={withResolved}
              onChange={(event) => setWithResolved(event.currentTarget.checked)}
            />
            {PRINT.resolved}
          </label>
        )}
        {notes.length > 0 && (
          <label className="notes-choice">
            <input
              type="checkbox"
              checked={sharedOnly}
              onChange={(event) => setSharedOnly(event.currentTarget.checked)}
            />
            {PRINT.sharedOnly}
          </label>
        )}
        <span className="notes-state hint numeric" role="status">
          {isTaking && PRINT.collecting(pictures.done, pictures.all)}
        </span>
        {isTaking && pictures.next !== null && (
          <Camera
            video={video}
            rate={frame_rate}
            frames={duration_frames}
            wanted={pictures.next}
            onPicture={pictures.add}
          />
        )}
        <button className="button button-primary" type="button" disabled={isTaking} onClick={() => print()}>
          {PRINT.print}
        </button>
      </div>
      <header className="notes-head">
        <h1 ref={heading} tabIndex={-1}>
          {video.filename}
        </h1>
        <p className="hint numeric">
          {PRINT.count(shown.length)}
          {frame_rate && !video.is_still && ` · ${frameRate(frame_rate)} fps`}
          {` · ${PRINT.state(dayAndTime(new Date().toISOString()))}`}
        </p>
        {verdicts.length > 0 && (
          <ul className="notes-verdicts" aria-label={PRINT.approvals}>
            {verdicts.map(({ name, decision, at }) => (
              <li key={`${name} ${at}`} data-decision={decision}>
                <Icon name={decision === "approved" ? "check" : "alert"} />
                {(decision === "approved" ? PRINT.approved : PRINT.needsChanges)(name, dayAndTime(at))}
              </li>
            ))}
          </ul>
        )}
      </header>
      {shown.length === 0 ? (
        <Notice icon="film" title={notes.length === 0 ? PRINT.none : COMMENTS.noneOfThese} />
      ) : (
        <ol className="notes-list">
          {shown.map((note, index) => (
            <Note
              key={note.id}
              note={note}
              number={index + 1}
              video={video}
              picture={still?.webp_url ?? (film ? pictures.of(note.in_frame) : null)}
            />
          ))}
        </ol>
      )}
    </article>
  );
}
