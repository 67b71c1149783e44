// Corrects the text of a cue and names its speaker.

import { useId, useState, type KeyboardEvent } from "react";
import { useQueryClient } from "@tanstack/react-query";
import { ACCESS } from "../access/strings";
import { ApiError } from "../api/client";
import type { CueChange, TranscriptCue } from "../api/types";
import { messageOf } from "../lib/errors";
import { takeFocus } from "../lib/hooks";
import { changeCue } from "./api";
import { changeOf, editsOf, fieldsOf, type Correction } from "./correction";
import { TRANSCRIPT as T } from "./strings";

interface CueFormProps {
  video: string;
  transcript: string;
  correction: Correction;
  /** The same cue in the latest text, unless it is gone. */
  current: TranscriptCue | undefined;
  speakers: readonly string[];
  timecode: string;
  hasFocus: boolean;
  onChange: (correction: Correction) => void;
  onClose: () => void;
}

export function CueForm(props: CueFormProps) {
  const { video, transcript, correction, current, speakers, timecode, hasFocus, onChange, onClose } = props;
  const { opened, text, speaker } = correction;
  const client = useQueryClient();
  const id = useId();
  const [isBusy, setBusy] = useState(false);
  const [problem, setProblem] = useState<string | null>(null);
  /** After a conflict, the form shows the other change, and the user can replace it. */
  const [hadConflict, setHadConflict] = useState(false);
  const seen = hadConflict && current ? fieldsOf(current) : opened;

  const send = async (edits: Partial<CueChange>) => {
    if (isBusy) return;
    setBusy(true);
    setProblem(null);
    try {
      await changeCue(client, video, transcript, changeOf(correction, edits, seen));
      onClose();
    } catch (error) {
      if (error instanceof ApiError && error.code === "transcript_changed") setHadConflict(true);
      else setProblem(messageOf(error));
    }
    setBusy(false);
  };
  const save = () => {
    const edits = editsOf(correction);
    if (edits) void send(edits);
    else onClose();
  };
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.nativeEvent.isComposing) return;
    const isInText = event.target instanceof HTMLTextAreaElement;
    if (event.key === "Escape") onClose();
    else if (event.key === "Enter" && isInText && !event.shiftKey) save();
    else return;
    event.preventDefault();
  };
  const conflict = [
    T.conflict,
    seen.text !== opened.text && (seen.text ? T.newText(seen.text) : T.textDeleted),
    seen.speaker !== opened.speaker && T.newSpeaker(seen.speaker || T.unknownSpeaker),
    T.saveAgain,
  ];
  const message = problem ?? (!current ? T.cueGone : hadConflict && conflict.filter(Boolean).join(" "));
  return (
    <form
      className="composer"
      onKeyDown={onKeyDown}
      onSubmit={(event) => {
        event.preventDefault();
        save();
      }}
    >
      <div className="composer-head">
        <label htmlFor={id} className="numeric">
          {T.correctAt(timecode)}
        </label>
        <input
          aria-label={T.speaker}
          placeholder={T.speaker}
          list={`${id}-speakers`}
          maxLength={100}
          autoComplete="off"
          value={speaker}
          onChange={(event) => onChange({ ...correction, speaker: event.currentTarget.value })}
        />
        <datalist id={`${id}-speakers`}>
          {speakers.map((name) => (
            <option key={name} value={name} />
          ))}
        </datalist>
      </div>
      <textarea
        id={id}
        ref={hasFocus ? takeFocus : null}
        dir="auto"
        value={text}
        onChange={(event) => onChange({ ...correction, text: event.currentTarget.value })}
      />
      {message && (
        <p className="bad break" role="alert">
          {message}
        </p>
      )}
      <div className="transcript-actions">
        <button className="button button-small button-primary" type="submit" aria-disabled={isBusy}>
          {ACCESS.save}
        </button>
        <button className="button button-small" type="button" onClick={onClose}>
          {ACCESS.cancel}
        </button>
        {current?.is_corrected && (
          <button className="button button-small" type="button" onClick={() => void send({ revert: true })}>
            {T.revert}
          </button>
        )}
      </div>
    </form>
  );
}
