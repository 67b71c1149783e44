// Pure: the query string of a request.

export type Query = Record<string, string | number | boolean | null | undefined | readonly string[]>;

/** Leaves out empty values, and repeats the name for each value of a list. */
export function queryString(query: Query): string {
  const parameters = new URLSearchParams();
  for (const [name, values] of Object.entries(query))
    for (const value of [values ?? ""].flat()) if (value !== "") parameters.append(name, String(value));
  return parameters.toString();
}
