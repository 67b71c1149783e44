// Asks whether a recording is the sound of a video, with a way to listen to both.

import "./audio-sync.css";
import type { KeyboardEvent } from "react";
import { useHasLevel } from "../../access/projectRole";
import type { SyncedSound, Video } from "../../api/types";
import { useVideo } from "../../library/useVideo";
import { Poster } from "../../library/video-list/Poster";
import { takeFocus } from "../../lib/hooks";
import { hasKeyboard } from "../../lib/keyboard";
import { Link } from "../../lib/router";
import { AUDIO_SYNC as S } from "./strings";
import { Icon } from "../../ui/Icon";
import { Preview } from "./Preview";
import { foundText } from "./foundText";
import { Conflict } from "./Conflict";

interface DoubtProps {
  item: SyncedSound;
  isListening: boolean;
  /** Whether the answer takes the focus. */
  isFocused: boolean;
  onListen: () => void;
  onAnswer: (isRight: boolean) => void;
}

export function Doubt({ item, isListening, isFocused, onListen, onAnswer }: DoubtProps) {
  const video = useVideo(item.video.id).data;
  const recording = useVideo(item.recording.id).data;
  return (
    <div className="doubt">
      <div className="doubt-picture surround">
        {video && recording && isListening && (
          <Preview video={video} recording={recording} startNs={item.start_ns} />
        )}
        {video && !isListening && (
          <button className="doubt-listen" type="button" onClick={onListen}>
            <Poster video={video} sizes="480px" />
            <span className="button">
              <Icon name="play" />
              {S.listen}
            </span>
          </button>
        )}
      </div>
      <div className="doubt-text">
        <dl>
          <dt>{S.video}</dt>
          <dd>
            <Link to={`/videos/${item.video.id}`}>{item.video.filename}</Link>
          </dd>
          <dt>{S.title}</dt>
          <dd>
            <Link to={`/videos/${item.recording.id}`}>{item.recording.filename}</Link>
            <span className="hint">{foundText(item)}</span>
            <Conflict item={item} />
          </dd>
        </dl>
        {video && <Answer video={video} isFocused={isFocused} onAnswer={onAnswer} />}
      </div>
    </div>
  );
}

interface AnswerProps extends Pick<DoubtProps, "isFocused" | "onAnswer"> {
  video: Video;
}

/** Nothing for those who may not change the video. */
function Answer({ video, isFocused, onAnswer }: AnswerProps) {
  const mayEdit = useHasLevel(video.project, "editor");
  if (!mayEdit) return null;
  const answers = [
    [S.yes, true],
    [S.no, false],
  ] as const;
  const onKeyDown = ({ key, ctrlKey, metaKey, altKey }: KeyboardEvent) => {
    const pressed = answers.find(([name]) => keyOf(name) === key.toUpperCase());
    if (pressed && !ctrlKey && !metaKey && !altKey) onAnswer(pressed[1]);
  };
  return (
    <fieldset className="doubt-answer" onKeyDown={onKeyDown}>
      <legend>{S.question}</legend>
      {answers.map(([name, isRight]) => (
        <button
          key={name}
          ref={isFocused && isRight ? takeFocus : undefined}
          // In a dialog, which gives the focus away when it opens.
          autoFocus={isFocused && isRight}
          className="button"
          type="button"
          aria-keyshortcuts={keyOf(name)}
          onClick={() => onAnswer(isRight)}
        >
          {name}
          {hasKeyboard() && <kbd aria-hidden="true">{keyOf(name)}</kbd>}
        </button>
      ))}
    </fieldset>
  );
}

/** The key of an answer is its first letter, in every language. */
const keyOf = (name: string) => name.charAt(0).toUpperCase();
