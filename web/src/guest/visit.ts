// Pure: what is new behind a link since somebody last had it open.

/** A page that is opened again within this time belongs to the same visit. */
const SAME_VISIT_MS = 30 * 60_000;

export interface Visit {
  /** When the page was last opened. */
  atMs: number;
  films: readonly string[];
  /** When the visit before this one was, and what it showed; `null` on the first one. */
  before: { atMs: number; films: readonly string[] } | null;
}

/** The visit that begins, or goes on, when the page is opened. */
export function nextVisit(last: Visit | null, atMs: number, films: readonly string[]): Visit {
  if (!last) return { atMs, films, before: null };
  const isSame = atMs - last.atMs < SAME_VISIT_MS;
  return { atMs, films, before: isSame ? last.before : { atMs: last.atMs, films: last.films } };
}

/** Whether somebody else has written this since the last visit. */
export function isNewText(
  { before }: Visit,
  { created_at, is_mine }: { created_at: string; is_mine: boolean },
): boolean {
  return before !== null && !is_mine && Date.parse(created_at) > before.atMs;
}

export function isNewFilm({ before }: Visit, film: string): boolean {
  return before !== null && !before.films.includes(film);
}
