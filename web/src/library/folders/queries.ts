// The query for a folder of a project. A project's top folder has the project's ID.

import { useQuery } from "@tanstack/react-query";
import { encode, request } from "../../api/client";
import { usePolling } from "../../api/queries";
import type { ProjectFolders } from "../../api/types";

export const foldersPath = (project: string) => `/projects/${encode(project)}/folders`;

/** A folder, by default the top folder, and the folders directly in it. Nothing is loaded without a project. */
export function useFolder(project: string | null, folder: string | null) {
  return useQuery({
    queryKey: ["project-folders", folder ?? project],
    queryFn: ({ signal }) =>
      request<ProjectFolders>("GET", foldersPath(project ?? ""), { query: { parent: folder }, signal }),
    refetchInterval: usePolling(),
    enabled: project !== null,
  });
}
