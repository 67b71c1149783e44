// The lines of an open list: which of them are shown and included, and what is made of them.

import { useMemo } from "react";
import type { CutLine } from "../../api/types";
import { Poster } from "../../library/video-list/Poster";
import { VideoFinder } from "../../library/search/VideoFinder";
import { IMPORT as I } from "./strings";
import { Actions } from "./Actions";
import { countsOf, shownIn, VIEWS, withAll, withSuggestions, type Choices } from "./choices";
import { CutTable } from "./CutTable";
import { changeList, readList, type OpenList } from "./lists";

export function Lines({ list }: { list: OpenList }) {
  const { key, choices, read, made } = list;
  const lines = useMemo(() => read?.lines ?? [], [read]);
  const { chosen, open } = useMemo(() => countsOf(lines, choices), [lines, choices]);
  const views = useMemo(
    () =>
      VIEWS.map((each) => [each, shownIn(each, lines, made).length] as const).filter(
        ([, number]) => number > 0,
      ),
    [lines, made],
  );
  // No line may be left in it once the list was matched again.
  const view = views.some(([each]) => each === list.view) ? list.view : "all";
  const shown = useMemo(() => shownIn(view, lines, made), [view, lines, made]);
  const usable = shown.filter((index) => (lines[index]?.candidates.length ?? 0) > 0);
  const inView = countsOf(lines, choices, usable);
  const included = inView.chosen;
  const decided = usable.length - inView.open;
  const isFull = included === decided;
  const isNowhere = lines.every(({ candidates }) => candidates.length === 0);
  return (
    <>
      {isNowhere && (
        <details className="cut-finder" open={lines.every(({ media }) => media === "")}>
          <summary>{I.whichVideo}</summary>
          <VideoFinder label={I.searchVideo} onChoose={({ id }) => void readList(key, id).then(focusHeading)}>
            {(video) => (
              <>
                <span className="cut-picture">
                  <Poster video={video} sizes="96px" />
                </span>
                <span className="cut-title">{video.filename}</span>
              </>
            )}
          </VideoFinder>
        </details>
      )}
      <div className="cut-views">
        <p className={open > 0 ? "cut-open" : ""}>{summaryOf(lines, choices)}</p>
        {views.length > 1 && (
          <fieldset className="segments" aria-label={I.view}>
            {views.map(([each, number]) => (
              <button
                key={each}
                type="button"
                aria-pressed={each === view}
                onClick={() => changeList(key, () => ({ view: each }))}
              >
                {I.counted(I.views[each], number)}
              </button>
            ))}
          </fieldset>
        )}
        {view === "doubtful" && open > 1 && (
          <button
            className="button button-small"
            type="button"
            onClick={() => {
              changeList(key, (old) => ({ choices: withSuggestions(old.choices, lines) }));
              focusHeading();
            }}
          >
            {I.suggestions(open)}
          </button>
        )}
      </div>
      <div className="cut cuts-head">
        <label className="cut-check">
          <input
            ref={(box) => {
              if (box) box.indeterminate = included > 0 && included < usable.length;
            }}
            type="checkbox"
            aria-label={I.includeAll}
            checked={included > 0 && included === usable.length}
            disabled={decided === 0}
            onChange={() =>
              changeList(key, (old) => ({ choices: withAll(old.choices, lines, shown, !isFull) }))
            }
          />
        </label>
        <span>{I.columns.list}</span>
        <span>{I.columns.video}</span>
        <span>{I.columns.match}</span>
      </div>
      <CutTable key={view} list={list} shown={shown} />
      <Actions list={list} chosen={chosen} />
    </>
  );
}

/** What a person has to look at. */
export function summaryOf(lines: readonly CutLine[], choices: Choices): string {
  const { open } = countsOf(lines, choices);
  const missing = open > 0 ? 0 : shownIn("missing", lines).length;
  return missing > 0 ? I.noVideos(missing, lines.length) : I.summary(open, lines.length);
}

/** When the button that was pressed goes away, keys go on from here. */
export function focusHeading() {
  document.querySelector<HTMLElement>(".import h1")?.focus({ preventScroll: true });
}
