// The actions that the user can take on a project's videos. The node enforces the same rules.

import { useQuery } from "@tanstack/react-query";
import { useHasLevel } from "../../access/projectRole";
import { request } from "../../api/client";
import type { Page, Project } from "../../api/types";

export interface Permissions {
  comment: boolean;
  edit: boolean;
  /** Create review links. */
  share: boolean;
  /** Download subclips and proxies. */
  download: boolean;
}

export function usePermissions(project: string): Permissions {
  const comment = useHasLevel(project, "reviewer");
  const edit = useHasLevel(project, "editor");
  const manage = useHasLevel(project, "manager");
  const { data } = useQuery({
    queryKey: ["projects", "permissions"],
    queryFn: ({ signal }) => request<Page<Project>>("GET", "/projects", { signal }),
    // A project's settings don't restrict its managers.
    enabled: !manage,
    staleTime: 60_000,
  });
  const settings = data?.items.find(({ id }) => id === project);
  return {
    comment,
    edit,
    share: manage || (edit && settings?.editors_share !== false),
    download: edit || settings?.viewers_download === true,
  };
}
