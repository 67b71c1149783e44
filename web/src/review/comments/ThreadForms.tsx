// The fields that edit a comment and reply to it. What was typed is kept until it is saved.

import { useId, useState, type FormEvent } from "react";
import { author, setAuthor } from "./author";
import { useDraftText } from "../../lib/drafts";
import { takeFocus, useOnce } from "../../lib/hooks";
import { MentionField } from "../mentions/MentionField";
import { COMMENTS as M } from "./strings";
import { useCommentDraft } from "./useCommentDraft";
import { useWriter } from "./useWriter";

interface TextFormProps {
  video: string;
  /** Of the marker or comment. */
  id: string;
  label: string;
  /** The text when the field was opened. */
  text: string;
  /** The text may be empty. */
  allowEmpty?: boolean;
  /** What somebody else has changed the text to, since this was typed. */
  changed: string | null;
  /** `null` if the text does not change. */
  onDone: (text: string | null) => void;
}

export function TextForm(props: TextFormProps) {
  const { video, id, label, text: old, allowEmpty = false, changed, onDone } = props;
  const [text, setText] = useDraftText(video, `edit:${id}`, old);
  const finish = useOnce((next: string | null) => {
    setText(old);
    onDone(next);
  });
  const typed = (text.trim() || allowEmpty) && text !== old ? text.trim() : null;
  // In a conflict, only the buttons decide. Enter or a click elsewhere would overwrite the other user's text.
  const isConflict = changed !== null && typed !== null;
  const submit = () => isConflict || finish(typed);
  const hint = useId();
  return (
    <>
      <MentionField
        video={video}
        className="thread-field"
        aria-label={label}
        aria-describedby={changed === null ? undefined : hint}
        value={text}
        field={takeFocus}
        rows={2}
        maxLength={4000}
        onText={setText}
        onBlur={submit}
        onKeyDown={(event) => {
          event.stopPropagation();
          if (event.key === "Escape") finish(null);
          if (event.key !== "Enter" || event.shiftKey || event.nativeEvent.isComposing) return;
          event.preventDefault();
          submit();
        }}
      />
      {changed !== null && (
        <div className="thread-carried">
          <p className="warn break" id={hint} role="alert">
            {M.changedTo(changed)}
          </p>
          {isConflict && (
            <>
              <button className="button button-small" type="button" onClick={() => finish(typed)}>
                {M.replace}
              </button>
              <button className="button button-small" type="button" onClick={() => finish(null)}>
                {M.discardEdit}
              </button>
            </>
          )}
        </div>
      )}
    </>
  );
}

interface ReplyFormProps {
  video: string;
  /** Of the marker. */
  id: string;
  label: string;
  /** Whether guests see what is replied to, and so may see the reply. */
  mayShare: boolean;
  sharedByDefault: boolean;
  onClose: () => void;
  /** Resolves to whether it was saved. */
  onSend: (text: string, by: string, shared: boolean) => Promise<boolean>;
}

export function ReplyForm({ video, id, label, mayShare, sharedByDefault, onClose, onSend }: ReplyFormProps) {
  const draft = useCommentDraft(video, `reply:${id}`);
  const { text, setText } = draft;
  const [name, setName] = useState(author);
  // A draft keeps its visibility, so that a reload never turns an internal reply into one for guests.
  const [draftShared, setDraftShared] = useDraftText(video, `reply-shared:${id}`);
  const [shared, setShared] = useState(text ? draftShared !== "" : sharedByDefault);
  const change = (nextText: string, nextShared: boolean) => {
    setText(nextText);
    setShared(nextShared);
    setDraftShared(nextText && nextShared ? "yes" : "");
  };
  const isNameless = useState(() => author() === "")[0];
  const asksName = useWriter().name === null && isNameless;
  const send = async (event?: FormEvent) => {
    event?.preventDefault();
    if (!text.trim()) return;
    setAuthor(name);
    const isSaved = await draft.send((sent) => onSend(sent, name.trim(), mayShare && shared));
    if (draft.isFinished()) {
      setDraftShared("");
      onClose();
    } else if (!isSaved && !shared) {
      // The text returns to the field, where it must not become visible to guests.
      setShared(false);
      setDraftShared("");
    }
  };
  return (
    <form
      className="thread-reply"
      onSubmit={(event) => void send(event)}
      onKeyDown={(event) => {
        if (event.key !== "Escape") return;
        event.stopPropagation();
        onClose();
      }}
    >
      <MentionField
        video={video}
        className="thread-field"
        aria-label={label}
        value={text}
        field={takeFocus}
        rows={2}
        maxLength={4000}
        onText={(next) => change(next, shared)}
        onKeyDown={(event) => {
          if (event.key !== "Enter" || event.shiftKey || event.nativeEvent.isComposing) return;
          event.preventDefault();
          void send();
        }}
      />
      {asksName && (
        <input
          className="thread-field"
          aria-label={M.author}
          placeholder={M.author}
          value={name}
          maxLength={80}
          onChange={(event) => setName(event.target.value)}
        />
      )}
      {mayShare && (
        <label className="check">
          <input type="checkbox" checked={shared} onChange={(event) => change(text, event.target.checked)} />
          {M.visible}
        </label>
      )}
      <button className="button button-small button-primary" type="submit" disabled={!text.trim()}>
        {draft.isSaving && !text ? M.saving : mayShare ? (shared ? M.sendShared : M.sendInternal) : M.send}
      </button>
    </form>
  );
}
