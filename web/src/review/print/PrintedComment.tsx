// One note as it is printed: its frame with the drawings, its text, and the replies.

import type { Marker, Video } from "../../api/types";
import { Drawings } from "../drawings/Drawings";
import { dayAndTime } from "../../lib/format";
import { COMMENTS } from "../comments/strings";
import { PRINT } from "./strings";
import { Icon } from "../../ui/Icon";

interface NoteProps {
  note: Marker;
  number: number;
  video: Video;
  /** `null` if there is none, `undefined` if it is not taken yet. */
  picture: string | null | undefined;
}

export function Note({ note, number, video, picture }: NoteProps) {
  const place = note.in_frame_number?.toString() ?? note.in ?? COMMENTS.frame(note.in_frame);
  // During an upgrade, a node may not know drawings yet.
  const { strokes = [] } = note;
  const length = note.out_frame - note.in_frame;
  const aspect = { width: video.width ?? 16, height: video.height ?? 9 };
  return (
    <li className="note" data-resolved={note.resolved_at !== null}>
      <figure className="note-picture" style={{ aspectRatio: `${aspect.width} / ${aspect.height}` }}>
        {picture && (
          <>
            <img src={picture} alt={video.is_still ? video.filename : PRINT.frame(place)} />
            {strokes.length > 0 && <Drawings strokes={strokes} aspect={aspect} />}
          </>
        )}
        {picture === null && <span className="hint">{PRINT.noFrame}</span>}
      </figure>
      <div className="note-words">
        <h2 className="numeric">
          <span className="thread-dot" data-colour={note.colour} />
          {number}. {video.is_still ? COMMENTS.untitled : place}
          {length > 1 && <span className="hint"> {COMMENTS.frames(length)}</span>}
          {note.carried_from && (
            <span className="hint"> · {COMMENTS.fromVersion(note.carried_from_version)}</span>
          )}
        </h2>
        <Byline by={note.author} at={note.created_at} />
        {note.text && <p className="note-text">{note.text}</p>}
        {note.resolved_at !== null && (
          <p className="note-resolved">
            <Icon name="check" />
            {COMMENTS.resolvedBy(note.resolved_by ?? "")}
          </p>
        )}
        {note.comments.length > 0 && (
          <ul className="note-replies" aria-label={COMMENTS.replies(note.comments.length)}>
            {note.comments.map((reply) => (
              <li key={reply.id}>
                <Byline by={reply.author} at={reply.created_at} isInternal={note.shared && !reply.shared} />
                <p className="note-text">{reply.text}</p>
              </li>
            ))}
          </ul>
        )}
      </div>
    </li>
  );
}

function Byline({ by, at, isInternal = false }: { by: string; at: string; isInternal?: boolean }) {
  return (
    <p className="note-by">
      <strong>{by || COMMENTS.anonymous}</strong> <span className="hint numeric">{dayAndTime(at)}</span>{" "}
      {isInternal && <span className="thread-badge">{COMMENTS.internal}</span>}
    </p>
  );
}
