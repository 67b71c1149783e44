// The box to write a note in. To write pauses the film, and the first letter pins the note to the frame on the screen.

import { useLayoutEffect, type RefObject } from "react";
import { Icon } from "../../ui/Icon";
import { useValue, type Cell } from "../cell";
import { isEmpty, type Draft, type Pin } from "./draft";
import { isOnWhole, itemAt, placeOf, rangeOf, type Film } from "../video";
import { W } from "../i18n";
import { submitOnEnter } from "./submitOnEnter";

interface ComposerProps {
  film: Film;
  draft: Draft;
  rest: Cell<number>;
  field: RefObject<HTMLTextAreaElement | null>;
  isDrawing: boolean;
  /** Whether the draft lost its frame because the timeline was edited. */
  isOutdated: boolean;
  onChange: (part: Partial<Draft>) => void;
  onPause: () => void;
  onShow: (frame: number) => void;
  onDraw: () => void;
  onSend: () => void;
}

export function Composer({ film, draft, rest, field, onChange, ...props }: ComposerProps) {
  const frame = useValue(rest);
  const pin: Pin = draft.pin ?? { in: frame, out: frame + 1 };
  const isWhole = isOnWhole(film, { in_frame: pin.in, out_frame: pin.out });
  const here = placeOf(film, frame);
  const place = isWhole ? W.wholeVideo : rangeOf(film, pin.in, pin.out);
  const drawLabel = film.still ? W.still.draw : W.draw;
  const isElsewhere = !isWhole && (frame < pin.in || frame >= pin.out);
  const isInGap = itemAt(film, pin.in)?.name === null;
  const canSend = !isEmpty(draft) && !isInGap;

  // As high as its text.
  useLayoutEffect(() => {
    const element = field.current;
    if (!element) return;
    element.style.height = "";
    // Without a text nothing is measured: that would hold up the first paint of the page.
    if (draft.text !== "") element.style.height = `${element.scrollHeight + 2}px`;
  }, [draft.text, field]);

  return (
    <form
      className="composer"
      aria-label={W.write}
      data-open={!isEmpty(draft) || undefined}
      onSubmit={(event) => {
        event.preventDefault();
        if (canSend) props.onSend();
      }}
    >
      {(isInGap || props.isOutdated) && (
        <p className="offline" role="status">
          {isInGap ? W.inGap : W.timelineChanged}
        </p>
      )}
      {!film.still && (
        <div className="pin">
          <button
            className="pin-place numeric"
            type="button"
            aria-label={isWhole ? W.wholeVideo : W.goTo(place)}
            onClick={() => props.onShow(isWhole ? film.first : pin.in)}
          >
            {place}
          </button>
          {/* A comment on a string-out belongs to one source video. */}
          {film.items.length < 2 && (
            <button
              className="pin-change"
              type="button"
              aria-label={isWhole ? W.pin : W.unpin(place)}
              title={isWhole ? W.pin : W.unpin(place)}
              onClick={() => onChange({ pin: isWhole ? null : { in: film.first, out: film.end } })}
            >
              <Icon name={isWhole ? "marker" : "cancel"} />
            </button>
          )}
          {isElsewhere && (
            <button
              className="pin-here numeric"
              type="button"
              onClick={() => onChange({ pin: { in: frame, out: frame + 1 } })}
            >
              {W.pinHere(here)}
            </button>
          )}
        </div>
      )}
      <div className="write">
        <button
          className="control"
          type="button"
          aria-label={drawLabel}
          title={drawLabel}
          aria-pressed={props.isDrawing}
          disabled={isInGap}
          onClick={props.onDraw}
        >
          <Icon name="draw" />
        </button>
        <textarea
          ref={field}
          className="field"
          rows={1}
          maxLength={4000}
          value={draft.text}
          placeholder={W.write}
          aria-label={film.still ? W.still.comment : W.commentAt(place)}
          onFocus={props.onPause}
          onInput={({ currentTarget: { value } }) => {
            // The frame may have changed since this render.
            const at = rest.get();
            const current = draft.pin ?? { in: at, out: at + 1 };
            onChange({ text: value, pin: value || draft.strokes.length > 0 ? current : null });
          }}
          onKeyDown={(event) => {
            if (event.key === "Escape") event.currentTarget.blur();
            submitOnEnter(event);
          }}
        />
        <button className="control send" type="submit" aria-label={W.send} title={W.send} disabled={!canSend}>
          <Icon name="arrowLeft" />
        </button>
      </div>
    </form>
  );
}
