// Pure: finds a phrase in a transcript, also across cues. It ignores case, accents, punctuation and line breaks.

import { searched } from "../lib/text/folded";
import type { Position } from "./words";

export interface FoldedText {
  text: string;
  /** The cue and the offsets of the character from which each code unit of `text` comes. */
  cues: number[];
  starts: number[];
  ends: number[];
}

export function fold(texts: readonly string[]): FoldedText {
  const folded: FoldedText = { text: "", cues: [], starts: [], ends: [] };
  const cache = new Map<string, string>();
  let previous = " ";
  texts.forEach((text, cue) => {
    let offset = 0;
    for (const character of `${text} `) {
      const part = cache.get(character) ?? searched(character).replace(/\p{P}/gu, "").replace(/\s/g, " ");
      cache.set(character, part);
      const start = offset;
      offset += character.length;
      if (part === "" || (part === " " && previous === " ")) continue;
      previous = part;
      folded.text += part;
      for (let unit = 0; unit < part.length; unit += 1) {
        folded.cues.push(cue);
        folded.starts.push(start);
        folded.ends.push(offset);
      }
    }
  });
  return folded;
}

/** The start and end of each match. */
export function find({ text, cues, starts, ends }: FoldedText, query: string): [Position, Position][] {
  const phrase = fold([query.normalize("NFC")]).text.trim();
  const hits: [Position, Position][] = [];
  if (phrase === "") return hits;
  for (let at = text.indexOf(phrase); at >= 0; at = text.indexOf(phrase, at + phrase.length)) {
    const last = at + phrase.length - 1;
    hits.push([
      { cue: cues[at] ?? 0, offset: starts[at] ?? 0 },
      { cue: cues[last] ?? 0, offset: ends[last] ?? 0 },
    ]);
  }
  return hits;
}
