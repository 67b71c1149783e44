// The notes of a film with their replies.

import { useState, type ReactNode } from "react";
import { ago, dayAndTime } from "../../lib/format";
import { Icon } from "../../ui/Icon";
import { useValue, type Cell } from "../cell";
import type { Pending } from "../changes";
import { inOrder } from "../../review/comments/order";
import { isOnWhole, notesAt, rangeOf, type Film } from "../video";
import { withName } from "../name";
import type { Session } from "../session";
import { load, store } from "../storage";
import { tell, UNDO_MS } from "../toast";
import type { ReviewComment, ReviewNote } from "../types";
import { isNewText, type Visit } from "../visit";
import { W } from "../i18n";
import { submitOnEnter } from "./submitOnEnter";

interface NotesProps {
  session: Session;
  visit: Visit;
  film: Film;
  notes: readonly ReviewNote[];
  pending: readonly Pending[];
  rest: Cell<number>;
  mayWrite: boolean;
  onShow: (frame: number) => void;
}

const JUST_SENT_MS = 1000;

/** Scrolls a comment to just above the composer, because the player covers the top of a phone's screen. */
function reveal(comment: HTMLElement | null): void {
  comment?.scrollIntoView({ block: "end" });
}

export function Notes({ notes, rest, film, mayWrite, ...more }: NotesProps) {
  const frame = useValue(rest);
  const here = new Set(film.still ? [] : notesAt(notes, frame).filter((note) => !isOnWhole(film, note)));
  // Comments that are still pending after a reload must not move the page.
  const sent = more.pending.findLast(({ atMs }) => Date.now() - atMs < JUST_SENT_MS)?.key;
  return (
    <section className="notes" aria-label={W.comments}>
      {notes.length === 0 && (
        <p className="hint empty">
          {W.noComments} {mayWrite && !film.still && W.howToComment}
        </p>
      )}
      <ul>
        {inOrder(notes).map((note) => (
          <li
            key={note.id}
            ref={note.id === sent ? reveal : null}
            className="note"
            data-here={here.has(note) || undefined}
          >
            <Note note={note} film={film} mayWrite={mayWrite} {...more} />
          </li>
        ))}
      </ul>
    </section>
  );
}

interface NoteProps extends Omit<NotesProps, "notes" | "rest"> {
  note: ReviewNote;
}

function Note({ session, visit, film, note, pending, mayWrite, onShow }: NoteProps) {
  const replyKey = `reply:${note.id}`;
  // A reply that was begun is open again after a reload.
  const [reply, setReply] = useState(() => load<string>(session.link, replyKey));
  const changeReply = (text: string | null) => {
    setReply(text);
    store(session.link, replyKey, text || null);
  };
  const place = rangeOf(film, Math.max(film.first, note.in_frame), Math.min(film.end, note.out_frame));
  return (
    <>
      <Written session={session} visit={visit} of="notes" item={note} pending={pending} mayWrite={mayWrite}>
        {film.still ? (
          note.strokes.length > 0 && <Icon name="draw" />
        ) : isOnWhole(film, note) ? (
          <span className="note-place">{W.wholeVideo}</span>
        ) : (
          <button
            className="note-place numeric"
            type="button"
            aria-label={W.goTo(place)}
            onClick={() => onShow(note.in_frame)}
          >
            {place}
            {note.strokes.length > 0 && <Icon name="draw" />}
          </button>
        )}
        {note.carried_from_version && (
          <span className="team">{W.fromVersion(note.carried_from_version)}</span>
        )}
        {note.resolved_at && (
          <span className="note-done">
            <Icon name="check" />
            {W.resolved}
          </span>
        )}
      </Written>
      {note.comments.map((comment) => (
        <div key={comment.id} className="reply">
          <Written
            session={session}
            visit={visit}
            of="comments"
            item={comment}
            pending={pending}
            mayWrite={mayWrite}
          />
        </div>
      ))}
      {mayWrite &&
        (reply === null ? (
          <button
            className="quiet"
            type="button"
            aria-label={W.replyTo(note.author)}
            onClick={() => changeReply("")}
          >
            {W.reply}
          </button>
        ) : (
          <TextForm
            label={W.replyTo(note.author)}
            text={reply}
            action={W.send}
            onChange={changeReply}
            onCancel={() => changeReply(null)}
            onSave={() =>
              withName((name) => {
                session.change({ kind: "reply", note: note.id, text: reply.trim(), name });
                changeReply(null);
              })
            }
          />
        ))}
    </>
  );
}

interface WrittenProps extends Pick<NotesProps, "session" | "visit" | "pending" | "mayWrite"> {
  of: "notes" | "comments";
  item: ReviewNote | ReviewComment;
  /** What stands before the author. */
  children?: ReactNode;
}

/** A text with its author. One's own can be changed. */
function Written({ session, visit, of, item, pending, mayWrite, children }: WrittenProps) {
  const { id, text, author, is_guest, is_mine, created_at, edited_at } = item;
  const [edited, setEdited] = useState<string | null>(null);
  const isUnsent = pending.some(({ key }) => key === id);
  const remove = () => {
    const key = session.change({ kind: "delete", of, id }, UNDO_MS);
    tell(of === "notes" ? W.commentDeleted : W.replyDeleted, () => session.cancel(key));
  };
  return (
    <>
      <div className="by">
        {children}
        <b>{author}</b>
        {!is_guest && <span className="team">{W.team}</span>}
        {isNewText(visit, item) && <span className="new">{W.new}</span>}
        <time dateTime={created_at} title={dayAndTime(created_at)}>
          {ago(created_at, Date.now())}
        </time>
        {edited_at && <span>{W.edited}</span>}
        {isUnsent && (
          <span role="img" className="unsent" aria-label={W.unsent} title={W.unsent}>
            <Icon name="clock" />
          </span>
        )}
      </div>
      {edited === null ? (
        text && <p className="text">{text}</p>
      ) : (
        <TextForm
          label={W.edit}
          text={edited}
          action={W.save}
          onChange={setEdited}
          onCancel={() => setEdited(null)}
          onSave={() => {
            if (edited.trim() !== text) session.change({ kind: "edit", of, id, text: edited.trim() });
            setEdited(null);
          }}
        />
      )}
      {is_mine && mayWrite && edited === null && (
        <span className="own">
          <button
            className="quiet"
            type="button"
            aria-label={`${W.edit}: ${text}`}
            onClick={() => setEdited(text)}
          >
            {W.edit}
          </button>
          <button className="quiet" type="button" aria-label={`${W.delete}: ${text}`} onClick={remove}>
            {W.delete}
          </button>
        </span>
      )}
    </>
  );
}

interface TextFormProps {
  label: string;
  text: string;
  action: string;
  onChange: (text: string) => void;
  onCancel: () => void;
  onSave: () => void;
}

function TextForm({ label, text, action, onChange, onCancel, onSave }: TextFormProps) {
  return (
    <form
      className="text-form"
      onSubmit={(event) => {
        event.preventDefault();
        if (text.trim()) onSave();
      }}
    >
      <textarea
        ref={focusOnce}
        className="field"
        rows={2}
        maxLength={4000}
        aria-label={label}
        value={text}
        onInput={({ currentTarget }) => onChange(currentTarget.value)}
        onKeyDown={submitOnEnter}
      />
      <div className="row">
        <button className="button" type="button" onClick={onCancel}>
          {W.cancel}
        </button>
        <button className="button button-primary" type="submit" disabled={!text.trim()}>
          {action}
        </button>
      </div>
    </form>
  );
}

/** A field that was just opened takes the focus, but not one that the page opens by itself when it loads. */
function focusOnce(field: HTMLTextAreaElement | null) {
  if (navigator.userActivation?.isActive === false) return;
  field?.focus({ preventScroll: true });
  field?.form?.scrollIntoView({ block: "nearest" });
}
