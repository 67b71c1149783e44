// Pure: which actions the library offers. The node checks each request itself.

import type { AccessLevel, Me } from "../api/types";

const ROLES: readonly AccessLevel[] = ["viewer", "reviewer", "editor", "manager"];

/** Whether the user has at least this role in a project, or without one, in any project. */
export function hasRole(me: Me | undefined, least: AccessLevel, project?: string | null): boolean {
  if (!me?.has_people) return true;
  return me.projects.some(
    ({ id, level }) => (!project || id === project) && ROLES.indexOf(level) >= ROLES.indexOf(least),
  );
}
