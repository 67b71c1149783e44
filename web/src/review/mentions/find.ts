// Pure: finds the people whom a text mentions by `@` and their name. Must agree with `catalog::notify::mention`.

import { folded } from "../../lib/text/folded";

/** Somebody who can be mentioned. */
export interface Mentionable {
  /** To sign in with; often an e-mail address. */
  name: string;
  full_name: string;
}

export interface Piece {
  /** Where it begins. */
  at: number;
  text: string;
  isMention: boolean;
}

const ENDS_IN_WORD = /[\p{Alphabetic}\p{N}]$/u;
const BEGINS_IN_WORD = /^[\p{Alphabetic}\p{N}]/u;

/** What stands behind the `@`. */
export const shownName = ({ name, full_name }: Mentionable) => full_name || name;

/** Everything that may stand behind the `@`. Of an address, the part before its own `@` is enough. */
const namesOf = ({ name, full_name }: Mentionable) =>
  [full_name, name, name.split("@")[0] ?? ""].filter(Boolean).map((each) => each.normalize("NFC"));

/** Splits a text, so that mentions can be marked. */
export function pieces(text: string, people: readonly Mentionable[]): Piece[] {
  const all = text.normalize("NFC");
  const names = all.includes("@") ? people.flatMap(namesOf) : [];
  const found: Piece[] = [];
  let shown = 0;
  for (let at = all.indexOf("@"); at >= 0; at = all.indexOf("@", at + 1)) {
    if (at < shown || ENDS_IN_WORD.test(all.slice(0, at))) continue;
    const lengths = names.map((name) => {
      const end = at + 1 + name.length;
      const isSame = folded(all.slice(at + 1, end)) === folded(name);
      return isSame && !BEGINS_IN_WORD.test(all.slice(end)) ? name.length : 0;
    });
    const length = Math.max(0, ...lengths);
    if (length === 0) continue;
    found.push({ at: shown, text: all.slice(shown, at), isMention: false });
    shown = at + 1 + length;
    found.push({ at, text: all.slice(at, shown), isMention: true });
  }
  found.push({ at: shown, text: all.slice(shown), isMention: false });
  return found.filter((piece) => piece.text !== "");
}

/** More would cover the comments. */
const OFFERED_MAX = 5;

/** The people whose name is being typed before `caret`, and where its `@` is. */
export function offered<Person extends Mentionable>(
  text: string,
  caret: number,
  people: readonly Person[],
): { at: number; people: Person[] } | null {
  const at = text.lastIndexOf("@", caret - 1);
  if (at < 0 || caret === 0 || ENDS_IN_WORD.test(text.slice(0, at))) return null;
  const typed = folded(text.slice(at + 1, caret));
  const isDone = (person: Person) => namesOf(person).some((name) => `${folded(name)} ` === typed);
  if (typed.startsWith(" ") || people.some(isDone)) return null;
  const fits = (person: Person) =>
    namesOf(person).some((name) => {
      const words = folded(name);
      return words.startsWith(typed) || words.includes(` ${typed}`);
    });
  const found = people.filter(fits).slice(0, OFFERED_MAX);
  return found.length > 0 ? { at, people: found } : null;
}
