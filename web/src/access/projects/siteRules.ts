// Pure: edits the three lists of sites in a project's settings.

import type { Project } from "../../api/types";

export const SITE_LISTS = ["original_sites", "excluded_sites", "rendition_sites"] as const;
export type SiteList = (typeof SITE_LISTS)[number];
export type SiteRules = Pick<Project, SiteList>;

/** Empty if the cluster has one site and no rule is set. A rule may name a site that no longer has nodes. */
export function sitesToOffer(known: readonly string[], rules: SiteRules): string[] {
  const named = SITE_LISTS.flatMap((list) => rules[list]);
  return known.length > 1 || named.length > 0 ? [...new Set([...known, ...named])].sort() : [];
}

/** A site can't be both required and excluded, so choosing one removes the other. */
export function withSiteToggled(rules: SiteRules, list: SiteList, site: string): SiteRules {
  const without = (name: SiteList) => rules[name].filter((each) => each !== site);
  if (rules[list].includes(site)) return { ...rules, [list]: without(list) };
  const next = { ...rules, [list]: [...rules[list], site].sort() };
  if (list === "original_sites") next.excluded_sites = without("excluded_sites");
  if (list === "excluded_sites") next.original_sites = without("original_sites");
  return next;
}

export function changedRules(saved: SiteRules, rules: SiteRules): Partial<SiteRules> {
  const text = (sites: readonly string[]) => JSON.stringify(sites.toSorted());
  const changed = SITE_LISTS.filter((list) => text(saved[list]) !== text(rules[list]));
  return Object.fromEntries(changed.map((list) => [list, rules[list]]));
}
