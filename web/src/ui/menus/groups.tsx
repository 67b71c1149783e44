// Separates the groups of a long menu.

import type { ReactNode } from "react";

/** Renders the items, with a line wherever the `group` changes. */
export function withSeparators<Item extends { key: string; group?: string }>(
  items: readonly Item[],
  render: (item: Item) => ReactNode,
): ReactNode[] {
  return items.flatMap((item, index) => {
    const startsGroup = index > 0 && item.group !== items[index - 1]?.group;
    return startsGroup ? [<hr key={`before ${item.key}`} />, render(item)] : [render(item)];
  });
}
