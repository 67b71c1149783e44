// The whole string-out as text, with a paragraph for each item.

import "./transcript.css";
import { Fragment, memo, useLayoutEffect, useRef } from "react";
import type { StringoutItem } from "../../../api/types";
import { SHELL } from "../../../app/strings";
import { LoadFailed } from "../../../ui/LoadFailed";
import type { Engine } from "../player/Engine";
import { useEngineValue } from "../player/useEngine";
import { STRINGOUTS as S } from "../strings";
import type { Workspace } from "../useWorkspace";
import type { Cue } from "./useWords";

export function Transcript({ workspace }: { workspace: Workspace }) {
  const { stringout, words, engine, index, item: current } = workspace;
  const list = useRef<HTMLOListElement>(null);
  const spoken = useEngineValue(
    engine,
    ({ item, state }) =>
      item &&
      words.data?.get(item.id)?.findLast((cue) => item.start_frame + cue.offset_frames <= state.frame),
  );
  // biome-ignore lint/correctness/useExhaustiveDependencies: the text follows the playhead.
  useLayoutEffect(() => {
    const paragraph = list.current?.children[index];
    (paragraph?.querySelector("[data-spoken=true]") ?? paragraph?.firstElementChild)?.scrollIntoView({
      block: "nearest",
    });
  }, [index, spoken]);

  if (!words.data)
    return words.error ? <LoadFailed query={words} /> : <p className="panel-empty hint">{SHELL.loading}</p>;
  if (words.data.size === 0) return <p className="panel-empty hint">{S.noWords}</p>;
  return (
    <ol ref={list} className="panel-scroll stringout-text">
      {stringout.items.map((item, row) => (
        <Paragraph
          key={item.id}
          item={item}
          number={row + 1}
          timecode={workspace.label(item.start_frame)}
          cues={words.data?.get(item.id)}
          isWordless={!words.isPlaceholderData && !words.data?.has(item.id)}
          isCurrent={item === current}
          spoken={item === current ? spoken : undefined}
          engine={engine}
        />
      ))}
    </ol>
  );
}

interface ParagraphProps {
  item: StringoutItem;
  number: number;
  timecode: string;
  cues: readonly Cue[] | undefined;
  /** False while the words of an edit are loading. */
  isWordless: boolean;
  isCurrent: boolean;
  /** The cue under the playhead. */
  spoken: Cue | undefined;
  engine: Engine;
}

const Paragraph = memo((props: ParagraphProps) => {
  const { item, number, timecode, cues, isWordless, isCurrent, spoken, engine } = props;
  const goTo = (cue: Cue) => {
    // A drag selects text to copy.
    if (getSelection()?.isCollapsed === false) return;
    engine.seek(item.start_frame + Math.min(cue.offset_frames, item.duration_frames - 1));
  };
  return (
    <li aria-current={isCurrent}>
      <button type="button" tabIndex={isCurrent ? 0 : -1} onClick={() => engine.seek(item.start_frame)}>
        <span className="numeric">{number}</span>
        <span className="stringout-name" title={item.source?.name}>
          {item.source?.name ?? S.gap}
        </span>
        <span className="numeric">{timecode}</span>
      </button>
      {isWordless && item.source && !item.source.hold_frames && (
        <p className="hint">{S.noItemWords(item.source.filename)}</p>
      )}
      {cues && (
        <p dir="auto">
          {cues.map((cue, at) => (
            // biome-ignore lint/suspicious/noArrayIndexKey: cues have no ID and no state.
            <Fragment key={at}>
              {cue.speaker && cue.speaker !== cues[at - 1]?.speaker && <strong>{cue.speaker}: </strong>}
              {/* biome-ignore lint/a11y: the page's shortcuts move the playhead, and a button can't wrap as text does. */}
              <span data-spoken={cue === spoken} onClick={() => goTo(cue)}>
                {cue.text}
              </span>{" "}
            </Fragment>
          ))}
        </p>
      )}
    </li>
  );
});
