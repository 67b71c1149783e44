// The breadcrumb and the subfolders of the card or the external storage folder that the library shows,
// and the card's header.

import { useEffect, useRef } from "react";
import { useQuery } from "@tanstack/react-query";
import { encode, request } from "../../api/client";
import type { Folders } from "../../api/types";
import { useDebounced } from "../../lib/hooks";
import { CardHeader, type ListedItems } from "../cards/CardHeader";
import { useCardRedirect } from "../cards/useCardRedirect";
import { parametersOf } from "../search/filter";
import { FILTERS } from "../search/strings";
import { urlOf, type View } from "../search/viewUrl";
import { listFolders } from "../sidebar/folders";
import { useFacets } from "../tags/queries";
import { crumbsOf } from "./crumbs";
import { FolderLinks } from "./FolderLinks";

export default function FolderNav(listed: ListedItems) {
  const { view, videos, total, isStale } = listed;
  const { card, folder } = view;
  const cards = useFacets(card !== null).data?.cards;
  const { data, isError, refetch } = useSubfolders(view, total);
  const crumbs = crumbsOf(folder, card && (cards?.find(({ id }) => id === card)?.name ?? FILTERS.card));
  const urlAt = (path: string | null) => urlOf({ ...view, folder: path });
  useCardRedirect(view, isStale ? [] : videos);
  return (
    <>
      {card && <CardHeader card={card} {...listed} />}
      <FolderLinks
        crumbs={crumbs.map(({ name, folder: path }) => ({ name, to: urlAt(path) }))}
        subfolders={data?.items.map(({ name, path, videos }) => ({ name, videos, to: urlAt(path) }))}
        isTop={!folder}
        onRetry={isError && !data ? () => void refetch() : null}
      />
    </>
  );
}

function useSubfolders({ layout: _layout, ...filter }: View, total: number) {
  const { card, folder } = filter;
  const query = { ...parametersOf(filter), sort: null };
  const result = useQuery({
    queryKey: ["subfolders", card ? query : folder],
    queryFn: ({ signal }) =>
      card
        ? request<Folders>("GET", `/cards/${encode(card)}/folders`, { query, signal })
        : listFolders(folder, signal),
    staleTime: 0,
  });
  // Folders have no events, but an upload or a deletion changes the number of videos.
  const { refetch } = result;
  const settledTotal = useDebounced(total, 500);
  const fetchedTotal = useRef(settledTotal);
  useEffect(() => {
    if (settledTotal !== fetchedTotal.current) void refetch();
    fetchedTotal.current = settledTotal;
  }, [settledTotal, refetch]);
  return result;
}
