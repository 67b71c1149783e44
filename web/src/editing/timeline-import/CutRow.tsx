// A line of a cut list beside the video that it means, or the videos among which a person chooses.

import { memo } from "react";
import type { Candidate, CutLine, CutMatch } from "../../api/types";
import { Chip, type Tone } from "../../ui/StateChip";
import { Link } from "../../lib/router";
import { placeUrl } from "../../playback/video-page/deepLink";
import { PLAYER } from "../../playback/strings";
import { IMPORT as I } from "./strings";
import { Icon, type IconName } from "../../ui/Icon";
import { chosenOf, matchOf, type Choice } from "./choices";
import { CutPicture } from "./CutPicture";
import type { Made } from "./lists";
import { MadeState } from "./MadeState";

type State = CutMatch | "chosen" | "out";

const LOOKS: Record<State, [Tone, IconName]> = {
  sure: ["good", "check"],
  doubtful: ["warn", "search"],
  missing: ["bad", "alert"],
  marker: ["good", "marker"],
  chosen: ["good", "check"],
  out: ["idle", "minus"],
};

export interface CutRowProps {
  line: CutLine;
  /** In the whole list. */
  index: number;
  choice: Choice | undefined;
  made: Made | undefined;
  /** 0 for the row that Tab comes to. */
  tabIndex: number;
  onInclude: (index: number, isIncluded: boolean) => void;
  onCandidate: (index: number, candidate: number) => void;
}

export const CutRow = memo(function CutRow(props: CutRowProps) {
  const { line, index, choice, made, tabIndex, onInclude, onCandidate } = props;
  const { name, media, start, end, reason, candidates } = line;
  const match = matchOf(line);
  const title = name ?? (media || I.unnamed);
  const chosen = chosenOf(line, choice);
  const state = choice && !chosen ? "out" : choice && match === "doubtful" ? "chosen" : match;
  const [tone, icon] = LOOKS[state];
  const about = `cut-${index}`;
  const [first] = candidates;
  // Its reason is that of the line, which stands there already.
  const only = first && { ...first, reason: first.reason === reason ? null : first.reason };
  const result = made ?? existing(chosen);
  const isNone = candidates.length === 0;
  return (
    <>
      <label className="cut-check">
        <input
          type="checkbox"
          checked={chosen !== null}
          tabIndex={tabIndex}
          aria-label={I.event(line.event, title, start, end)}
          aria-describedby={about}
          // Not `disabled`, which would keep the arrow keys from the reason.
          aria-disabled={isNone}
          onChange={(event) => {
            if (isNone) event.currentTarget.checked = false;
            else onInclude(index, event.currentTarget.checked);
          }}
        />
        <span className="hint numeric" aria-hidden="true">
          {line.event}
        </span>
      </label>
      <div className="cut-listed">
        <span className="cut-title">{title}</span>
        {name && media && <span className="hint break">{media}</span>}
        <span className="hint numeric">
          {start} – {end}
        </span>
        {line.repeated_by.length > 0 && <span className="hint">{I.repeatedBy(line.repeated_by)}</span>}
      </div>
      <div className="cut-found">
        {match === "doubtful" && candidates.length > 1 ? (
          <div className="cut-candidates" role="radiogroup" aria-label={I.candidates(line.event)}>
            {candidates.map((candidate, at) => (
              <div key={`${candidate.video_id} ${candidate.in_frame}`} className="cut-candidate">
                <label>
                  <input
                    type="radio"
                    name={about}
                    tabIndex={tabIndex}
                    checked={choice?.candidate === at}
                    onChange={() => onCandidate(index, at)}
                  />
                  <Found candidate={candidate} />
                </label>
                <Link
                  className="icon-button"
                  to={urlOf(candidate)}
                  tabIndex={tabIndex}
                  aria-label={I.watch(candidate.filename)}
                  title={I.watch(candidate.filename)}
                >
                  <Icon name="play" />
                </Link>
              </div>
            ))}
          </div>
        ) : (
          only && <Found candidate={only} tabIndex={tabIndex} />
        )}
      </div>
      <div className="cut-match" id={about}>
        {!made && (
          <Chip tone={tone} icon={icon}>
            {I.states[state]}
          </Chip>
        )}
        {result && <MadeState made={result} tabIndex={tabIndex} />}
        {reason && !made && <span className="cut-reason hint">{reason}</span>}
      </div>
    </>
  );
});

/** The subclip that a video had before the list came. */
function existing(candidate: Candidate | null): Made | null {
  if (!candidate?.clip_id) return null;
  return { outcome: "known", reason: null, clip_id: candidate.clip_id, video_id: candidate.video_id };
}

/** The video with the cut as its marked range. */
function urlOf({ video_id, in_frame, out_frame }: Candidate): string {
  return placeUrl(video_id, { kind: "range", in: in_frame, out: out_frame });
}

/** `tabIndex`: only where the name is a link. */
function Found({ candidate, tabIndex }: { candidate: Candidate; tabIndex?: number }) {
  const { video_id, filename, card, in_frame, out_frame, start, reason } = candidate;
  return (
    <span className="cut-video">
      <CutPicture video={video_id} frame={in_frame} />
      <span className="cut-facts">
        {tabIndex === undefined ? (
          <span className="cut-title">{filename}</span>
        ) : (
          <Link className="cut-title" to={urlOf(candidate)} tabIndex={tabIndex}>
            {filename}
          </Link>
        )}
        <span className="hint numeric">
          {start} · {PLAYER.frames(out_frame - in_frame)}
          {card && ` · ${I.onCard(card)}`}
        </span>
        {reason && <span className="hint">{reason}</span>}
      </span>
    </span>
  );
}
