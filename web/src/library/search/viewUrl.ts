// Pure: converts the view of the library to a URL and back, so that it can be shared.

import {
  KINDS,
  NO_FILTER,
  ORIGINAL_FILTERS,
  REVIEW_STATES,
  VIDEO_SORTS,
  VIDEO_STATUSES,
  type VideoFilter,
} from "./filter";

export interface View extends VideoFilter {
  layout: "grid" | "list";
}

export const DEFAULT_VIEW: View = { ...NO_FILTER, layout: "grid" };

const { q: _q, sort: _sort, ...noFilters } = NO_FILTER;
/** Removes all filters, but not the search. */
export const NO_FILTERS: Partial<View> = noFilters;

/** The local date that many days before `nowMs`. */
export function daysAgo(days: number, nowMs: number): string {
  const date = new Date(nowMs);
  date.setDate(date.getDate() - days);
  const two = (value: number) => String(value).padStart(2, "0");
  return `${date.getFullYear()}-${two(date.getMonth() + 1)}-${two(date.getDate())}`;
}

/** Unknown values are replaced with defaults. */
export function parseView(search: string): View {
  const parameters = new URLSearchParams(search);
  const status = parameters.get("status");
  const sort = parameters.get("sort");
  const day = (name: string) => {
    const text = parameters.get(name) ?? "";
    return /^\d{4}-\d\d-\d\d$/.test(text) ? text : null;
  };
  return {
    status: VIDEO_STATUSES.find((known) => known === status) ?? null,
    kind: KINDS.find((known) => known === parameters.get("kind")) ?? null,
    sort: VIDEO_SORTS.find((known) => known === sort) ?? DEFAULT_VIEW.sort,
    q: parameters.get("q") ?? "",
    tags: parameters.getAll("tag").filter(Boolean),
    fields: parameters.getAll("field").filter((field) => /^[a-z][\da-z_-]*=./.test(field)),
    bin: parameters.get("bin") || null,
    card: parameters.get("card") || null,
    folder: parameters.get("folder") || null,
    rate: /^\d+(\/\d+)?$/.exec(parameters.get("rate") ?? "")?.[0] ?? null,
    site: parameters.get("site") || null,
    original: ORIGINAL_FILTERS.find((known) => known === parameters.get("original")) ?? null,
    archived: parameters.get("archived") === "true" || null,
    project: parameters.get("project") || null,
    in_folder: (parameters.get("project") && parameters.get("in_folder")) || null,
    from: day("from"),
    to: day("to"),
    camera: parameters.get("camera") || null,
    reel: parameters.get("reel") || null,
    shot: day("shot"),
    hdr: { true: true, false: false }[parameters.get("hdr") ?? ""] ?? null,
    bits: Number(/^\d{1,2}$/.exec(parameters.get("bits") ?? "")?.[0]) || null,
    rating: [0, 1, 2, 3, 4, 5].find((stars) => String(stars) === parameters.get("rating")) ?? null,
    review: REVIEW_STATES.find((known) => known === parameters.get("review")) ?? null,
    waits_for: parameters.get("waits_for") || null,
    versions: parameters.get("versions") === "all" ? "all" : null,
    layout: parameters.get("view") === "list" ? "list" : "grid",
  };
}

/** In the order of the URL, after the search, the status, the tags and the fields. */
const IN_URL = [
  "kind",
  "bin",
  "card",
  "folder",
  "rate",
  "site",
  "original",
  "archived",
  "project",
  "in_folder",
  "camera",
  "reel",
  "shot",
  "hdr",
  "bits",
  "rating",
  "review",
  "waits_for",
  "versions",
  "from",
  "to",
] as const;

export function urlOf(view: View): string {
  const { q, status, sort, layout, tags } = view;
  const parameters = new URLSearchParams();
  if (q) parameters.set("q", q);
  if (status) parameters.set("status", status);
  for (const tag of tags) parameters.append("tag", tag);
  for (const field of view.fields) parameters.append("field", field);
  for (const name of IN_URL) {
    const value = view[name];
    if (value !== null) parameters.set(name, String(value));
  }
  if (sort !== DEFAULT_VIEW.sort) parameters.set("sort", sort);
  if (layout !== DEFAULT_VIEW.layout) parameters.set("view", layout);
  const text = parameters.toString();
  return text ? `/?${text}` : "/";
}

/** Number of active filters, without the search. */
export function countFilters(view: View): number {
  const others = [view.status, ...IN_URL.map((name) => view[name])];
  return view.tags.length + view.fields.length + others.filter((value) => value !== null).length;
}

export function withoutFilters({ sort, layout }: View): View {
  return { ...DEFAULT_VIEW, sort, layout };
}
