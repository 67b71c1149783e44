// The order in which listed videos or subclips go into a string-out.

/** Keeps the list's order, except "Newest first", which would play the shoot backwards. */
export function inPlayOrder<T>(items: readonly T[]): T[] {
  const sort = new URLSearchParams(location.search).get("sort") ?? "-created_at";
  return sort === "-created_at" ? [...items].reverse() : [...items];
}
