// Pure: turns the edited rows of fields into the body of a request.

import type { Video } from "../../api/types";
import { compareNames } from "../../lib/text/compareNames";
import { fieldOf } from "./fieldOf";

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

/** A row of one video's form. Its `name` is the text in the input: a name or a label. */
export interface LabelledRow extends Row {
  saved?: { name: string; label: string } | undefined;
}

/** A saved field keeps its name when it gets a label. Replacing one plain name with another renames it. */
export function labelledChangeOf(before: Readonly<Record<string, string>>, rows: readonly LabelledRow[]) {
  const labels = new Map<string, string>();
  const named = rows.map(({ name, value, saved }) => {
    const text = name.trim();
    if (!saved || (saved.label === saved.name && /^[a-z][\da-z_-]*$/.test(text))) return { name, value };
    if (text !== saved.label) labels.set(saved.name, text);
    return { name: saved.name, value };
  });
  return { fields: changeOf(before, named), labels: Object.fromEntries(labels) };
}

export function duplicateName(rows: readonly Row[]): string | undefined {
  const names = rows.map(({ name }) => name.trim().toLowerCase()).filter(Boolean);
  return names.find((name, at) => names.indexOf(name) < at);
}

/** The fields that any of the videos have, by name. The value is `null` if it isn't the same for all. */
export function commonFields(videos: readonly Pick<Video, "fields">[]): Map<string, string | null> {
  const names = new Set(videos.flatMap(({ fields = {} }) => Object.keys(fields)));
  return new Map(
    [...names].sort(compareNames).map((name) => {
      const [value = "", ...others] = new Set(videos.map((video) => fieldOf(video, name)));
      return [name, others.length > 0 ? null : value];
    }),
  );
}

/** Only the edited fields. Mixed values need an explicit removal (`null`), so an empty input keeps them. */
export function bulkChangeOf(
  before: ReadonlyMap<string, string | null>,
  edits: Iterable<readonly [name: string, value: string | null]>,
): Record<string, string | null> {
  const trimmed = [...edits].map(([name, value]) => [name, value?.trim() ?? null] as const);
  return Object.fromEntries(trimmed.filter(([name, value]) => value !== (before.get(name) ?? "")));
}
