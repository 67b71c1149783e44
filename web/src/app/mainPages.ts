// Pure: the pages in the main navigation, by the user's roles. The others can still be opened by URL.

import { canUpload, hasRole } from "../access/projectRole";
import type { Me } from "../api/types";

const PAGES = [
  ["/", "library"],
  ["/subclips", "subclips"],
  ["/stringouts", "stringouts"],
  ["/links", "links"],
  ["/jobs", "jobs"],
  ["/nodes", "nodes"],
] as const;

/** The page at `path` is always listed. */
export function mainPages(me: Me | undefined, path: string): (typeof PAGES)[number][] {
  // On the Nodes page, assume an administrator until `me` has loaded, or Jobs would push its link aside.
  const isAdmin = me ? me.is_admin || !me.has_people : path === "/nodes";
  const isListed = (to: string) =>
    to === "/nodes" ? isAdmin : to !== "/jobs" || isAdmin || (me && hasRole(me, "manager"));
  return PAGES.filter(([to]) => to === path || (to === "/links" ? canUpload(me) : isListed(to)));
}
