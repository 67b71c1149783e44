// Pure: what a user can do with a set of videos. Must agree with `Permission` in the catalogue.

import type { AccessLevel, Me, Project } from "../../api/types";
import { hasRole } from "../permissions";

export type Settings = Pick<
  Project,
  "id" | "editors_share" | "editors_download_originals" | "viewers_download"
>;

/** An action is allowed only if it is in each of the `projects` that the videos are in. */
export function allowedIn(projects: readonly string[], me: Me | undefined, settings: readonly Settings[]) {
  const inEach = (least: (project: Settings | undefined) => AccessLevel) =>
    [...new Set(projects)].every((id) => hasRole(me, least(settings.find((each) => each.id === id)), id));
  return {
    edit: inEach(() => "editor"),
    move: inEach(() => "manager"),
    share: inEach((project) => (project?.editors_share === false ? "manager" : "editor")),
    originals: inEach((project) => (project?.editors_download_originals === false ? "manager" : "editor")),
    proxies: inEach((project) => (project?.viewers_download ? "viewer" : "editor")),
  };
}
