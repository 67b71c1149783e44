// Pure: the projects that the library shows.

import type { Me } from "../../api/types";

const DEFAULT_PROJECT: Me["projects"][number] = {
  id: "00000000-0000-0000-0000-000000000000",
  name: "Library",
  level: "manager",
};

/** Adds the default project, which a cluster without users doesn't list. */
export function projectsOf({ has_people, projects }: Pick<Me, "has_people" | "projects">): Me["projects"] {
  const isComplete = has_people || projects.some(({ id }) => id === DEFAULT_PROJECT.id);
  return isComplete ? projects : [DEFAULT_PROJECT, ...projects];
}
