// Pure: the folder that is a card's page. A card without such a folder is shown as a filter of the library.

import type { Video } from "../../api/types";

type Item = Pick<Video, "cards" | "sequence" | "project" | "folder_path">;

/** The card that the folder stands for: it has the folder's name, and all the `items` are from it. */
export function cardOfFolder<Card extends { id: string; name: string }>(
  name: string | undefined,
  sources: readonly Card[],
  items: readonly Item[],
): Card | null {
  const [card, other] = sources;
  if (!card || other || card.name !== name) return null;

  // An image sequence doesn't name its card.
  const isFromCard = ({ cards, sequence }: Item) => sequence || cards.some((place) => place.card === card.id);
  return items.every(isFromCard) ? card : null;
}

/** The folder that has the card's name and contains all its `items`. */
export function folderOfCard(card: string, items: readonly Item[]): { project: string; path: string } | null {
  const first = items.find(({ cards }) => cards.length > 0);
  const name = first?.cards.find((place) => place.card === card)?.name;
  if (!first?.folder_path || !name) return null;

  const names = first.folder_path.split("/");
  const path = names.slice(0, names.indexOf(name) + 1).join("/");
  const isInside = ({ project, folder_path }: Item) =>
    project === first.project && `${folder_path}/`.startsWith(`${path}/`);
  return path && items.every(isInside) ? { project: first.project, path } : null;
}
