// The source timecode or number of the current frame. A click or T turns it into a field to go to another.

import { useLayoutEffect, useRef, useState } from "react";

interface TimecodeFieldProps {
  timecode: string;
  title: string;
  label: string;
  /** Whether the field is shown. */
  open: boolean;
  onOpen: (open: boolean) => void;
  /** Says which positions exist, after a wrong one. */
  limits: string;
  /** Returns false if the text is not a position in the video. */
  onGo: (text: string) => boolean;
}

export function TimecodeField(props: TimecodeFieldProps) {
  if (props.open) return <Entry {...props} />;
  return (
    <button
      className="player-timecode"
      type="button"
      title={props.title}
      data-testid="timecode"
      onClick={() => props.onOpen(true)}
    >
      {props.timecode}
    </button>
  );
}

function Entry({ timecode, label, onOpen, limits, onGo }: TimecodeFieldProps) {
  const [isInvalid, setInvalid] = useState(false);
  // Fixed: the frame may still change, and a new default value would clear the selection.
  const [initial] = useState(timecode);
  const field = useRef<HTMLInputElement>(null);
  useLayoutEffect(() => {
    field.current?.focus();
    field.current?.select();
  }, []);
  return (
    <span className="player-entry">
      <input
        ref={field}
        className="player-timecode"
        aria-label={label}
        aria-invalid={isInvalid}
        defaultValue={initial}
        spellCheck="false"
        autoComplete="off"
        onBlur={() => onOpen(false)}
        onChange={() => setInvalid(false)}
        onKeyDown={(event) => {
          if (event.key === "Escape") onOpen(false);
          if (event.key !== "Enter") return;
          event.preventDefault();
          if (onGo(event.currentTarget.value)) onOpen(false);
          else setInvalid(true);
        }}
      />
      {isInvalid && (
        <span className="player-limits" role="alert">
          {limits}
        </span>
      )}
    </span>
  );
}
