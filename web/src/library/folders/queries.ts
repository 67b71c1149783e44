// The query for a folder of a project. A project's top folder has the project's ID.

import { useQuery } from "@tanstack/react-query";
import { encode, request } from "../../api/client";
import { usePolling } from "../../api/queries";
import type { ProjectFolders } from "../../api/types";

export const foldersPath = (project: string) => `/projects/${encode(project)}/folders`;

export const fetchFolder = (project: string, parent: string | null, signal?: AbortSignal) =>
  request<ProjectFolders>("GET", foldersPath(project), { query: { parent }, signal });

/** A folder, by default the top folder, and the folders directly in it. Nothing is loaded without a project. */
export function useFolder(project: string | null, folder: string | null) {
  return useQuery({
    // With the same key, a disabled query would replace the function of an enabled one.
    queryKey: ["project-folders", project && (folder ?? project)],
    queryFn: ({ signal }) => fetchFolder(project ?? "", folder, signal),
    refetchInterval: usePolling(),
    enabled: project !== null,
  });
}
