// Pure: the breadcrumb of a folder.

export interface Crumb {
  name: string;
  /** The `folder` filter; `null` for the top folder of a card. */
  folder: string | null;
}

/** The folders from the top down to `folder`. On a card, the first one has the card's name. */
export function crumbsOf(folder: string | null, cardName: string | null): Crumb[] {
  const names = (folder ?? "").split("/").filter(Boolean);
  const crumbs = names.map((name, index) => ({ name, folder: names.slice(0, index + 1).join("/") }));
  return cardName === null ? crumbs : [{ name: cardName, folder: null }, ...crumbs];
}
