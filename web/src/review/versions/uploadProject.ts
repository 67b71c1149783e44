// Pure: whether the web UI's uploads arrive in a project. All versions of a video must be in the same one.

import type { Me } from "../../api/types";

/** The ID of the project `Library`, which can be renamed. */
const DEFAULT_PROJECT = "00000000-0000-0000-0000-000000000000";

/** The upload queue names no project, so the node takes the default one if it can, or else another one of the user's. */
export function uploadsInto(me: Pick<Me, "has_people" | "projects"> | undefined, project: string): boolean {
  if (!me?.has_people) return project === DEFAULT_PROJECT;
  const ids = me.projects
    .filter(({ level }) => level === "editor" || level === "manager")
    .map(({ id }) => id);
  return ids.includes(project) && (project === DEFAULT_PROJECT || ids.length === 1);
}
