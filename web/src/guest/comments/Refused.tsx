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

export function Refused({ link }: { link: string }) {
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
      <button className="button" type="button" onClick={() => dismiss(text)}>
        {W.close}
      </button>
    </div>
  ));
}
