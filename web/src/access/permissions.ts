// The actions that a user's role and a project's settings allow. Must agree with `Permission` in the catalogue.

import type { AccessLevel, Me, Project } from "../api/types";
import { useMe, useProjects } from "./api";
import { hasRole } from "./projectRole";

export type Settings = Pick<
  Project,
  "id" | "editors_share" | "editors_download_originals" | "viewers_download"
>;

export type Permissions = ReturnType<typeof allowedIn>;

/** An action is allowed only if it is allowed in each of the `projects`. */
export function allowedIn(projects: readonly string[], me: Me | undefined, settings: readonly Settings[]) {
  const inEach = (least: (project: Settings | undefined) => AccessLevel) =>
    [...new Set(projects)].every((id) => hasRole(me, least(settings.find((each) => each.id === id)), id));
  return {
    comment: inEach(() => "reviewer"),
    edit: inEach(() => "editor"),
    move: inEach(() => "manager"),
    /** Create review links. */
    share: inEach((project) => (project?.editors_share === false ? "manager" : "editor")),
    originals: inEach((project) => (project?.editors_download_originals === false ? "manager" : "editor")),
    /** Download subclips and proxies. */
    download: inEach((project) => (project?.viewers_download ? "viewer" : "editor")),
  };
}

export function usePermissions(projects: readonly string[]): Permissions {
  const me = useMe().data;
  // A project's settings don't restrict its managers.
  const needsSettings = !allowedIn(projects, me, []).move;
  return allowedIn(projects, me, useProjects(needsSettings).data?.items ?? []);
}
