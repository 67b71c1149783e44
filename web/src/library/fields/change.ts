// Pure: turns the edited rows of a video's fields into the body of a request.

export interface Row {
  name: string;
  value: string;
}

/** Only the differences, so that other users' changes survive. `null` removes a field, as does an empty value. */
export function changeOf(before: Readonly<Record<string, string>>, rows: readonly Row[]) {
  const old = new Map(Object.entries(before));
  const next = new Map(
    rows.filter(({ value }) => value !== "").map(({ name, value }) => [name.trim(), value]),
  );
  const change = new Map<string, string | null>([...next].filter(([name, value]) => old.get(name) !== value));
  for (const name of old.keys()) if (!next.has(name)) change.set(name, null);
  return Object.fromEntries(change);
}

export function duplicateName(rows: readonly Row[]): string | undefined {
  const names = rows.map(({ name }) => name.trim()).filter(Boolean);
  return names.find((name, at) => names.indexOf(name) < at);
}
