// What the user may do in a project.

import { useMe } from "./api";
import type { AccessLevel, Me } from "../api/types";

export const LEVELS: readonly AccessLevel[] = ["viewer", "reviewer", "editor", "manager"];

/** Whether the user has at least this level in a project. In a cluster without people, everybody may do everything. */
export function useHasLevel(project: string, least: AccessLevel): boolean {
  const me = useMe().data;
  if (!me?.has_people) return true;
  const own = me.projects.find(({ id }) => id === project)?.level;
  return own ? LEVELS.indexOf(own) >= LEVELS.indexOf(least) : false;
}

/** Whether the user is an editor or manager of any project. */
export function canUpload(me: Me): boolean {
  return (
    !me.has_people ||
    me.is_admin ||
    me.projects.some(({ level }) => LEVELS.indexOf(level) >= LEVELS.indexOf("editor"))
  );
}
