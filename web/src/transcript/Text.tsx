// The text of a transcript: it follows playback, seeks on a click, and can be searched, selected and corrected.

import { useId, useLayoutEffect, useMemo, useRef, useState, useSyncExternalStore } from "react";
import type { KeyboardEvent, MouseEvent, ReactNode } from "react";
import type { FrameRate, TranscriptCue } from "../api/types";
import { hasPointerFocus } from "../lib/input/pointerFocus";
import { correctionOf } from "./correction";
import { CueForm } from "./CueForm";
import { positionAt, reveal, useCueAttribute, useHighlight } from "./dom";
import { FindField } from "./FindField";
import { SelectionBar } from "./SelectionBar";
import { TRANSCRIPT as T } from "./strings";
import type { TabProps } from "./Tab";
import { useCorrection } from "./useCorrection";
import { useSelection } from "./useSelection";
import { boundsOf, movedBy, nameOf, nearestFrame, wordAt, wordAtFrame, wordsOf, type Passage } from "./words";

interface TextProps extends TabProps {
  id: string;
  language: string | null;
  cues: readonly TranscriptCue[];
  rate: FrameRate;
  /** Shown beside the search field. */
  menu: ReactNode;
}

export function Text({ id, language, cues, rate, menu, video, editor, player, label }: TextProps) {
  const frames = video.duration_frames ?? 1;
  const list = useRef<HTMLDivElement>(null);
  const keysHint = useId();
  const { num, den } = rate;
  const words = useMemo(() => wordsOf(cues, { num, den }, frames), [cues, num, den, frames]);
  const selection = useSelection(list, words, editor);
  const { subscribe, frame } = editor.livePlayhead;
  const spoken = useSyncExternalStore(subscribe, () => wordAtFrame(words, frame()));
  // Several words can start on one frame, so the one that the user went to wins.
  const [cursor, setCursor] = useState(-1);
  const current = words[cursor] && words[cursor].start === words[spoken]?.start ? cursor : spoken;
  const currentCue = words[current]?.cue ?? -1;
  const [isFollowing, setFollowing] = useState(true);
  const [correction, setCorrection] = useCorrection(video.id, id);
  /** A restored form doesn't take the focus, which is on the tabs. */
  const [isRestored, setRestored] = useState(true);
  const edited = editor.can.edit ? correction?.opened : undefined;
  const editedIndex = edited
    ? cues.findIndex((cue) => cue.start_ms === edited.start_ms && cue.end_ms === edited.end_ms)
    : -1;
  /** The word at which a selection by keyboard started. */
  const anchor = useRef(0);
  /** The scroll position that this component set last. Any other one is the user's. */
  const ownScroll = useRef(0);
  const isPressed = useRef(false);

  const scrollTo = (cue: number) => {
    reveal(list.current, cue);
    ownScroll.current = list.current?.scrollTop ?? 0;
  };
  const follows = isFollowing && !selection.passage && !edited;
  // biome-ignore lint/correctness/useExhaustiveDependencies: `scrollTo` only uses refs.
  useLayoutEffect(() => {
    if (follows && !isPressed.current) scrollTo(currentCue);
  }, [follows, currentCue]);

  const highlightOf = (passage: Passage | null) => {
    const bounds = passage && boundsOf(words, passage);
    return bounds ? [bounds] : [];
  };
  const [selected] = highlightOf(selection.passage);
  useHighlight(list, "transcript-selection", selected ? [selected] : []);
  useHighlight(list, "transcript-word", highlightOf({ first: current, last: current }));
  useCueAttribute(list, "aria-current", currentCue);
  useCueAttribute(list, "data-edited", editedIndex);

  const goTo = (index: number) => {
    const word = words[index];
    if (!word) return;
    setCursor(index);
    setFollowing(true);
    scrollTo(word.cue);
    player.current?.seek?.(word.start);
  };
  const onClick = (event: MouseEvent) => {
    const position = list.current && positionAt(list.current, event.nativeEvent);
    // The end of a drag is a click too.
    if (!position || (getSelection()?.isCollapsed === false && selection.passage)) return;
    selection.clear();
    goTo(wordAt(words, position));
  };
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.key === "Escape") return selection.clear();
    // After a click, the arrow keys move the video.
    if (hasPointerFocus() || event.ctrlKey || event.metaKey || event.altKey) return;
    const from = selection.passage && words[cursor] ? cursor : current;
    const next = movedBy(words, from, event.key);
    if (next === null) return;
    event.preventDefault();
    if (event.shiftKey) {
      if (!selection.passage) anchor.current = Math.max(0, from);
      // The first step selects the current word, which is a whole subtitle if its words have no times.
      const end = !selection.passage && /Left|Right/.test(event.key) ? anchor.current : next;
      selection.select({ first: Math.min(anchor.current, end), last: Math.max(anchor.current, end) });
      return goTo(end);
    }
    selection.clear();
    goTo(next);
  };

  const timeOf = (cue: { start_ms: number }) => label(nearestFrame(cue.start_ms, rate));
  const firstLabel = label(0);
  // biome-ignore lint/correctness/useExhaustiveDependencies: `timeOf` changes only with the first frame's label.
  const paragraphs = useMemo(() => <Paragraphs cues={cues} timeOf={timeOf} />, [cues, firstLabel]);
  const toCorrect = cues[selected?.[0].cue ?? Math.max(0, currentCue)];
  return (
    <>
      <div className="transcript-row">
        <FindField list={list} cues={cues} onGo={(position) => goTo(wordAt(words, position))} />
        {menu}
      </div>
      <div className="transcript-body">
        {/* biome-ignore lint/a11y/useSemanticElements: a fieldset can't scroll in every browser. */}
        <div
          ref={list}
          className="panel-scroll transcript-text"
          role="group"
          lang={language ?? undefined}
          aria-label={T.text}
          aria-describedby={keysHint}
          tabIndex={0}
          onClick={onClick}
          onKeyDown={onKeyDown}
          onPointerDown={() => (isPressed.current = true)}
          onPointerUp={() => (isPressed.current = false)}
          onPointerLeave={() => (isPressed.current = false)}
          onScroll={({ currentTarget }) => {
            if (Math.abs(currentTarget.scrollTop - ownScroll.current) > 1) setFollowing(false);
          }}
        >
          {paragraphs}
        </div>
        <p id={keysHint} className="sr-only">
          {T.keys}
        </p>
        {!isFollowing && !selected && !edited && (
          <button className="button button-small" type="button" onClick={() => setFollowing(true)}>
            {T.follow}
          </button>
        )}
      </div>
      {correction && edited ? (
        <CueForm
          video={video.id}
          transcript={id}
          correction={correction}
          hasFocus={!isRestored}
          current={cues[editedIndex]}
          speakers={[...new Set(cues.flatMap(({ speaker }) => speaker || []))]}
          timecode={timeOf(edited)}
          onChange={setCorrection}
          onClose={() => {
            setCorrection(null);
            list.current?.focus({ preventScroll: true });
          }}
        />
      ) : (
        editor.can.edit && (
          <SelectionBar
            editor={editor}
            label={label}
            selection={selected && selection.frames && { ...selection.frames, name: nameOf(cues, selected) }}
            isAfterEnd={Boolean(selected) && !selection.frames}
            onSaved={selection.deselect}
            onCorrect={() => {
              player.current?.pause();
              setRestored(false);
              if (toCorrect) setCorrection(correctionOf(toCorrect));
            }}
          />
        )
      )}
    </>
  );
}

function Paragraphs(props: { cues: readonly TranscriptCue[]; timeOf: (cue: TranscriptCue) => string }) {
  const { cues, timeOf } = props;
  return cues.map((cue, index) => (
    <p
      // biome-ignore lint/suspicious/noArrayIndexKey: positions refer to cues by their index.
      key={index}
      dir="auto"
      data-time={timeOf(cue)}
      data-speaker={speakerChange(cue, cues[index - 1])}
      data-corrected={cue.is_corrected ? "" : undefined}
    >
      {cue.text || <i>{T.deleted}</i>}
    </p>
  ));
}

function speakerChange({ speaker }: TranscriptCue, previous: TranscriptCue | undefined): string | undefined {
  return (speaker || null) === (previous?.speaker || null) ? undefined : speaker || T.unknownSpeaker;
}
