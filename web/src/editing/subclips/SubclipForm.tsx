// The field below the list of subclips, which saves the marked range as one.

import { lazy, Suspense, useLayoutEffect, useRef, useState, type FormEvent, type RefObject } from "react";
import { MARKS, PLAYER } from "../../playback/strings";
import { useFormError } from "../../review/comments/useFormError";
import { nameFor, rangeOf } from "../../playback/timeline/marks";
import type { PlayerHandle } from "../../playback/player/Player";
import type { Editor } from "../../playback/video-page/useEditor";
import type { FormatKey } from "../formats/choice";
import { hasKeyboard } from "../../lib/keyboard";

const SubclipFormat = lazy(() => import("./SubclipFormat"));

interface SubclipFormProps {
  video: string;
  filename: string;
  frames: number;
  editor: Editor;
  player: RefObject<PlayerHandle | null>;
  label: (frame: number) => string;
}

export function SubclipForm({ video, filename, frames, editor, player, label }: SubclipFormProps) {
  const { marks, clips, asked } = editor;
  const range = rangeOf(marks, frames);
  /** `null` while the suggested name stands. */
  const [typed, setTyped] = useState<string | null>(null);
  // The subclip of an audio-only file is always a WAV file.
  const [format, setFormat] = useState<FormatKey | null>(editor.isAudio ? "smart" : null);
  const [render, setRender] = useState(false);
  const [problem, setProblem] = useFormError();
  const [busy, setBusy] = useState(false);
  const field = useRef<HTMLInputElement>(null);
  const name = typed ?? nameFor(filename, clips);

  useLayoutEffect(() => {
    if (asked?.tab !== "subclips") return;
    field.current?.focus({ preventScroll: true });
    field.current?.select();
  }, [asked]);

  const submit = async (event: FormEvent) => {
    event.preventDefault();
    if (busy || !range) return;
    setBusy(true);
    // At once, so that no key is lost while the node answers.
    player.current?.focus();
    const error = await editor.saveClip(range, { name: name.trim(), render, format });
    setBusy(false);
    setProblem(error);
    if (error === null) setTyped((now) => (now === typed ? null : now));
    else field.current?.focus();
  };
  return (
    <form
      className="composer"
      onSubmit={(event) => void submit(event)}
      onKeyDown={(event) => {
        if (event.key !== "Escape") return;
        event.stopPropagation();
        setTyped(null);
        player.current?.focus();
      }}
    >
      <div className="composer-head">
        <label htmlFor="subclip" className="numeric">
          {range
            ? `${label(range.in)} – ${label(range.out - 1)}`
            : hasKeyboard()
              ? MARKS.hint
              : MARKS.touchHint}
        </label>
        {range && <span className="hint numeric">{PLAYER.frames(range.out - range.in)}</span>}
      </div>
      <div className="composer-line">
        <input
          id="subclip"
          ref={field}
          aria-label={MARKS.name}
          value={name}
          required
          disabled={!range}
          maxLength={200}
          spellCheck="false"
          autoComplete="off"
          onChange={(event) => setTyped(event.target.value)}
        />
        <button className="button button-small button-primary" type="submit" disabled={busy || !range}>
          {busy ? MARKS.saving : MARKS.save}
        </button>
      </div>
      <div className="composer-foot">
        <label className="check">
          <input
            type="checkbox"
            checked={render}
            disabled={!range}
            onChange={(event) => setRender(event.target.checked)}
          />
          {MARKS.render}
        </label>
        {render && !editor.isAudio && (
          <Suspense fallback={null}>
            <SubclipFormat video={video} range={range} value={format} onChange={setFormat} />
          </Suspense>
        )}
      </div>
      {problem && (
        <p className="bad" role="alert">
          {problem}
        </p>
      )}
    </form>
  );
}
