// Pure: which videos a rule concerns.

import type { VideoFilter } from "../../library/search/filter";
import { FILTERS as F } from "../../library/search/strings";
import { PROXY_RULES as R } from "./strings";

/** The filters of a rule, by name. */
export type RuleFilter = Readonly<Record<string, string>>;

/** Those that the form has a field for. */
export const FIELDS = ["camera", "card", "folder", "reel", "tags", "bin", "q"] as const;
export type Field = (typeof FIELDS)[number];

const OTHERS = ["rate", "shot", "hdr", "bits"] as const;

/** What a search of the library and a rule both can say. */
export function filterOf(view: VideoFilter): RuleFilter {
  const all = { ...view, tags: view.tags.join(",") };
  const named = [...FIELDS, ...OTHERS].map((name) => [name, String(all[name] ?? "")] as const);
  return Object.fromEntries(named.filter(([, value]) => value !== ""));
}

/** The address of the form with the filters of a search. */
export function ruleUrl(view: VideoFilter): string {
  const parameters = new URLSearchParams(filterOf(view));
  if (view.project) parameters.set("project", view.project);
  return `/rules?${parameters.toString()}`;
}

/** The filters in the order of the form. */
export function inOrder(filter: RuleFilter): readonly (readonly [string, string])[] {
  const order: readonly string[] = [...FIELDS, ...OTHERS];
  return Object.entries(filter).sort(([one], [other]) => order.indexOf(one) - order.indexOf(other));
}

export function nameOfFilter(name: string): string {
  const names: Readonly<Record<string, string>> = {
    bin: F.bin,
    bits: F.depth,
    camera: F.camera,
    card: F.card,
    folder: F.folder,
    hdr: F.range,
    q: R.words,
    rate: F.rate,
    reel: F.reel,
    shot: F.shot,
    tags: F.tag,
  };
  return names[name] ?? name;
}

/** The value as people read it. `places`: names of bins and cards by id. */
export function valueOfFilter(name: string, value: string, places: ReadonlyMap<string, string>): string {
  if (name === "hdr") return value === "true" ? F.hdr : F.sdr;
  if (name === "bits") return F.bits(Number(value));
  if (name === "rate") return F.fps(value);
  if (name === "tags") return value.split(",").join(", ");
  return places.get(value) ?? value;
}
