// Comments and replies that the node refused. They stay on this device until the guest dismisses them.

import { Cell, useValue } from "../cell";
import { W } from "../i18n";
import { load, store } from "../storage";

interface Refusal {
  text: string;
  reason: string;
}

/** Changes whenever the stored list does. */
const revision = new Cell(0);

const read = (link: string) => load<Refusal[]>(link, "refused") ?? [];

function write(link: string, all: readonly Refusal[]) {
  store(link, "refused", all.length > 0 ? all : null);
  revision.set(revision.get() + 1);
}

export function keepRefused(link: string, refusal: Refusal) {
  write(link, [...read(link).filter(({ text }) => text !== refusal.text), refusal]);
}

/** `onEdit` moves a text back into the comment field, if that is free. */
export function Refused({ link, onEdit }: { link: string; onEdit: ((text: string) => void) | null }) {
  useValue(revision);
  const dismiss = (text: string) =>
    write(
      link,
      read(link).filter((each) => each.text !== text),
    );
  return read(link).map(({ text, reason }) => (
    <div key={text} className="offline refused">
      <p>
        {W.refused} {reason}
      </p>
      <p className="text">{text}</p>
      <div className="row">
        {onEdit && (
          <button
            className="button"
            type="button"
            onClick={() => {
              onEdit(text);
              dismiss(text);
            }}
          >
            {W.edit}
          </button>
        )}
        <button className="button" type="button" onClick={() => dismiss(text)}>
          {W.close}
        </button>
      </div>
    </div>
  ));
}
