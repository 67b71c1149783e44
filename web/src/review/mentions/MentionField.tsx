// The field for the text of a comment. It offers people while somebody types `@` and a name.

import "./mentions.css";
import { useId, useLayoutEffect, useRef, useState, type KeyboardEvent, type Ref } from "react";
import type { TextareaHTMLAttributes } from "react";
import { useMe } from "../../access/api";
import type { Person } from "../../api/types";
import { COMMENTS as M } from "../comments/strings";
import { offered, shownName } from "./find";
import { useMentionable } from "./useMentionable";

interface MentionFieldProps extends Omit<TextareaHTMLAttributes<HTMLTextAreaElement>, "onChange"> {
  video: string;
  value: string;
  field?: Ref<HTMLTextAreaElement>;
  onText: (text: string) => void;
}

export function MentionField({ video, value, field, onText, onKeyDown, onBlur, ...rest }: MentionFieldProps) {
  const me = useMe().data?.person?.id;
  const people = useMentionable(video, value).filter(({ id }) => id !== me);
  /** Where the text ends that is being typed; `null` while nobody is offered. */
  const [caret, setCaret] = useState<number | null>(null);
  const [active, setActive] = useState(0);
  /** Where the caret goes once the text has changed. */
  const [next, setNext] = useState<number | null>(null);
  const root = useRef<HTMLDivElement>(null);
  const id = useId();
  const offer = caret === null ? null : offered(value, caret, people);
  const chosen = offer ? Math.min(active, offer.people.length - 1) : 0;

  useLayoutEffect(() => {
    if (next === null) return;
    root.current?.querySelector("textarea")?.setSelectionRange(next, next);
    setNext(null);
  }, [next]);

  const choose = (person: Person | undefined) => {
    if (!offer || !person || caret === null) return;
    const start = `${value.slice(0, offer.at)}@${shownName(person)} `;
    onText(start + value.slice(caret).replace(/^ /, ""));
    setNext(start.length);
    setCaret(null);
  };
  const onKey = (event: KeyboardEvent<HTMLTextAreaElement>) => {
    if (!offer || event.nativeEvent.isComposing) return onKeyDown?.(event);
    const count = offer.people.length;
    if (event.key === "ArrowDown") setActive((chosen + 1) % count);
    else if (event.key === "ArrowUp") setActive((chosen - 1 + count) % count);
    else if ((event.key === "Enter" && !event.shiftKey) || event.key === "Tab") choose(offer.people[chosen]);
    else if (event.key === "Escape") setCaret(null);
    else return onKeyDown?.(event);
    event.preventDefault();
    event.stopPropagation();
  };
  return (
    <div className="mention-field" ref={root}>
      <textarea
        {...rest}
        ref={field}
        value={value}
        aria-autocomplete="list"
        aria-controls={offer ? id : undefined}
        aria-activedescendant={offer ? `${id}-${chosen}` : undefined}
        onChange={(event) => {
          onText(event.target.value);
          setCaret(event.target.selectionStart);
          setActive(0);
        }}
        onKeyDown={onKey}
        onBlur={(event) => {
          setCaret(null);
          onBlur?.(event);
        }}
      />
      <span className="sr-only" role="status">
        {offer && M.offered(offer.people.length)}
      </span>
      {offer && (
        <div className="mention-list" role="listbox" id={id} aria-label={M.mention}>
          {offer.people.map((person, index) => (
            <div
              key={person.id}
              id={`${id}-${index}`}
              role="option"
              aria-selected={index === chosen}
              // The text keeps the focus, and on a phone its keyboard.
              onPointerDown={(event) => event.preventDefault()}
              onMouseDown={(event) => event.preventDefault()}
              onPointerMove={() => setActive(index)}
              onClick={() => choose(person)}
            >
              {shownName(person)}
              {person.full_name && <span className="hint">{person.name}</span>}
            </div>
          ))}
        </div>
      )}
    </div>
  );
}
