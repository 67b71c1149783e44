// Texts of star ratings.

import { texts } from "../../i18n/language";
import { count } from "../../lib/format";
import { LIBRARY } from "../strings";

export const RATING = texts("RATING", {
  title: "Rating",
  rate: "Rate",
  remove: "Remove rating",
  unrated: "Unrated",
  orMore: (stars: string) => `${stars} or more`,
  rated: (name: string, stars: number) => `Rated ${name} ${count(stars, "star")}.`,
  removed: (name: string) => `Removed the rating of ${name}.`,
} as const);

/** The name of a value of the rating filter. */
export function ratingFilter(least: number): string {
  if (least === 0) return RATING.unrated;
  return least < 5 ? RATING.orMore(LIBRARY.stars(least)) : LIBRARY.stars(least);
}
