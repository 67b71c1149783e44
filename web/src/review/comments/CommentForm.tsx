// The field for a new comment, on the frame at which the video rests or on the marked range.

import { useLayoutEffect, useRef, useState, type FormEvent, type RefObject } from "react";
import { COLOURS, type Colour } from "../../api/types";
import { author, setAuthor } from "./author";
import { useDraftText } from "../../lib/drafts";
import { MentionField } from "../mentions/MentionField";
import { commentPrefix } from "./prefix";
import { COMMENTS as M } from "./strings";
import { Icon } from "../../ui/Icon";
import { markedAround, placeText, type Range } from "../../playback/timeline/marks";
import type { PlayerHandle } from "../../playback/player/Player";
import { useRestingFrame } from "../../playback/player/playhead";
import type { Editor } from "../../playback/video-page/useEditor";
import { useCommentDraft } from "./useCommentDraft";
import { useFormError } from "./useFormError";
import { useWriter } from "./useWriter";

interface CommentFormProps {
  video: string;
  editor: Pick<Editor, "playhead" | "marks" | "asked" | "drawing" | "first" | "isStill" | "addMarker"> &
    Partial<Pick<Editor, "isAudio">>;
  player: RefObject<Pick<PlayerHandle, "show" | "pause" | "focus"> | null>;
  label: (frame: number) => string;
}

export function CommentForm({ video, editor, player, label }: CommentFormProps) {
  const frame = useRestingFrame(editor.playhead);
  const { text, setText, isSaving, isFinished, send } = useCommentDraft(video, "comment");
  /** Where the text was begun: it stays there while the video is moved on. */
  const [begun, setBegun] = useDraftText(video, "comment-at");
  const [colour, setColour] = useState<Colour>("red");
  const [shared, setShared] = useState(false);
  const [name, setName] = useState(author);
  const writer = useWriter();
  const [isNaming, setNaming] = useState(() => author() === "");
  const [problem, setProblem] = useFormError();
  const [announcement, setAnnouncement] = useState("");
  /** Whether the form is in use. On a phone, it is otherwise folded to one line. */
  const [isActive, setActive] = useState(false);
  const form = useRef<HTMLFormElement>(null);
  const field = useRef<HTMLTextAreaElement>(null);
  const { marks, asked, drawing } = editor;
  const here = markedAround(marks, frame) ?? { in: frame, out: frame + 1 };
  const range = drawing.range ?? parseRange(text && begun, editor.first) ?? here;
  const isEmpty = text === "" && drawing.range === null;
  const pin = (at: Range) => setBegun(`${editor.first + at.in}-${editor.first + at.out}`);
  const title = editor.isStill ? M.onImage : M.at(placeText(range, label));

  useLayoutEffect(() => {
    if (asked?.tab === "comments") field.current?.focus({ preventScroll: true });
  }, [asked]);

  // Not on blur: Safari doesn't focus a button that is tapped, so the form would fold before the tap ends.
  useLayoutEffect(() => {
    const onClick = (event: MouseEvent) => {
      if (form.current && !event.composedPath().includes(form.current)) setActive(false);
    };
    addEventListener("click", onClick);
    return () => removeEventListener("click", onClick);
  }, []);

  const submit = async (event?: FormEvent) => {
    event?.preventDefault();
    const strokes = [...drawing.strokes];
    setAuthor(name);
    setProblem(null);
    drawing.clear();
    // At once, so that no key is lost while the node answers.
    player.current?.focus();
    const isSaved = await send(async (sent) => {
      const error = await editor.addMarker(range, {
        text: sent,
        colour,
        author: name.trim(),
        shared,
        strokes,
      });
      if (error !== null) setProblem(error);
      return error === null;
    });

    if (!isSaved) {
      pin(range);
      // The text returns to the field, where it must not become visible to guests.
      if (!shared) setShared(false);
      if (strokes.length > 0) drawing.begin(range);
      for (const stroke of strokes) drawing.add(stroke);
      return field.current?.focus();
    }
    setAnnouncement(M.added);
    setNaming(name.trim() === "");
    if (!isFinished()) return;
    setActive(document.activeElement === field.current);
    setBegun("");
  };
  return (
    <form
      ref={form}
      className="composer"
      data-folded={!isActive && isEmpty}
      onSubmit={(event) => void submit(event)}
      onKeyDown={(event) => {
        if (event.key !== "Escape") return;
        event.stopPropagation();
        setActive(false);
        player.current?.focus();
      }}
    >
      <div className="composer-head">
        <label htmlFor="comment" className="numeric">
          {title}
        </label>
        {writer.name !== null ? (
          <span className="composer-name" title={writer.name}>
            {writer.name}
          </span>
        ) : isNaming ? (
          <input
            aria-label={M.author}
            placeholder={M.author}
            value={name}
            maxLength={80}
            autoComplete="name"
            spellCheck="false"
            onChange={(event) => setName(event.target.value)}
          />
        ) : (
          <button
            className="composer-name"
            type="button"
            title={M.changeName}
            onClick={() => setNaming(true)}
          >
            {name}
          </button>
        )}
      </div>
      <MentionField
        video={video}
        id="comment"
        // The folded form hides the label.
        aria-label={title}
        field={field}
        value={text}
        rows={2}
        maxLength={4000}
        placeholder={M.placeholder}
        onFocus={() => {
          setActive(true);
          setAnnouncement("");
          player.current?.pause();
        }}
        onText={(next) => {
          if (text === "" && next !== "") pin(here);
          if (next === "") setBegun("");
          setText(text === "" && next !== "" ? commentPrefix.text + next : next);
          setProblem(null);
        }}
        onKeyDown={(event) => {
          // As in chats, Enter submits and Shift Enter starts a new line.
          if (event.key !== "Enter" || event.shiftKey || event.nativeEvent.isComposing) return;
          event.preventDefault();
          void submit();
        }}
      />
      <div className="composer-foot">
        <fieldset className="colours">
          <legend className="sr-only">{M.colour}</legend>
          {COLOURS.map((each) => (
            <label key={each} title={M.colours[each]} data-colour={each}>
              <input
                type="radio"
                name="colour"
                value={each}
                checked={each === colour}
                aria-label={M.colours[each]}
                onChange={() => setColour(each)}
              />
            </label>
          ))}
        </fieldset>
        {!editor.isAudio && (
          <button
            className="button button-small button-quiet"
            type="button"
            aria-pressed={drawing.range !== null}
            onClick={() => {
              player.current?.show(range.in);
              drawing.begin(range);
            }}
          >
            <Icon name="draw" />
            {M.draw}
          </button>
        )}
      </div>
      <div className="composer-foot">
        <label className="check">
          <input type="checkbox" checked={shared} onChange={(event) => setShared(event.target.checked)} />
          {M.visible}
        </label>
        <button className="button button-small button-primary" type="submit" disabled={isSaving && isEmpty}>
          {isSaving ? M.saving : M.save}
        </button>
      </div>
      {problem && (
        <p className="bad" role="alert">
          <Icon name="alert" />
          {problem}
        </p>
      )}
      <span className="sr-only" role="status">
        {announcement}
      </span>
    </form>
  );
}

/** The text has frame numbers, which can be negative in a sequence. */
function parseRange(text: string, first: number): Range | null {
  const [, start, end] = /^(-?\d+)-(-?\d+)$/.exec(text) ?? [];
  return start && Number(start) >= first ? { in: Number(start) - first, out: Number(end) - first } : null;
}
