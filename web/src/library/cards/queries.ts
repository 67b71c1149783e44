// The cards and uploaded folders that a folder's items came from.

import { infiniteQueryOptions, useInfiniteQuery } from "@tanstack/react-query";
import { request } from "../../api/client";
import type { Body, Page, Video } from "../../api/types";
import { useFolder } from "../folders/queries";
import type { View } from "../search/viewUrl";
import { cardOfFolder } from "./cardFolder";

/** Newest first. */
export function listSources(folder: string, cursor: string | null, signal: AbortSignal) {
  return request<Page<Body<"Card">>>("GET", "/cards", { query: { in_folder: folder, cursor }, signal });
}

export const sourcesQuery = (folder: string) =>
  infiniteQueryOptions({
    queryKey: ["card", "in-folder", folder],
    queryFn: ({ signal, pageParam }) => listSources(folder, pageParam, signal),
    initialPageParam: null as string | null,
    getNextPageParam: (page) => page.next_cursor,
    staleTime: 0,
  });

/** The card that the open folder stands for. `videos` are its loaded items. */
export function useCardOfFolder({ project, in_folder }: View, videos: readonly Video[]) {
  const name = useFolder(in_folder && project, in_folder).data?.folder.name;
  const { data } = useInfiniteQuery({ ...sourcesQuery(in_folder ?? ""), enabled: in_folder !== null });
  return cardOfFolder(name, data?.pages[0]?.items ?? [], videos);
}
