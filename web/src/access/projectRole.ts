// The user's roles in projects. They decide which actions are offered; the node checks each request itself.

import { useMe } from "./api";
import type { AccessLevel, Me } from "../api/types";

export const LEVELS: readonly AccessLevel[] = ["viewer", "reviewer", "editor", "manager"];

/**
 * Whether the user has at least this role in a project or, without `project`, in any project.
 * In a cluster without users, there are no restrictions.
 */
export function hasRole(me: Me | undefined, least: AccessLevel, project?: string | null): boolean {
  if (!me?.has_people) return true;
  return me.projects.some(
    ({ id, level }) => (project ?? id) === id && LEVELS.indexOf(level) >= LEVELS.indexOf(least),
  );
}

export function useHasLevel(project: string, least: AccessLevel): boolean {
  return hasRole(useMe().data, least, project);
}

export function canUpload(me: Me | undefined): boolean {
  return me?.is_admin || hasRole(me, "editor");
}
