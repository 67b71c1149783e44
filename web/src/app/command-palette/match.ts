// Pure: search in the commands of the palette, best matches first.

import { folded } from "../../lib/text/folded";

/** Lower is better; `null` is no match. The name must contain all typed words, best at the start of its own words. */
export function rank(name: string, typed: string): number | null {
  const text = folded(name);
  const words = folded(typed).split(/\s+/).filter(Boolean);
  let sum = 0;
  for (const word of words) {
    const at = text.indexOf(word);
    if (at < 0) return null;
    const startsWord = at === 0 || text.split(/[\s:,–-]+/).some((each) => each.startsWith(word));
    sum += at === 0 ? 0 : startsWord ? 1 : 2;
  }
  return sum;
}

export function matching<C extends { name: string }>(commands: readonly C[], typed: string): C[] {
  return commands
    .map((command, index) => ({ command, index, rank: rank(command.name, typed) }))
    .filter((each): each is typeof each & { rank: number } => each.rank !== null)
    .sort((a, b) => a.rank - b.rank || a.index - b.index)
    .map(({ command }) => command);
}
