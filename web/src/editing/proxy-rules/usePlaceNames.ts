// The names of bins and cards, by id.

import { useMemo } from "react";
import { useFacets } from "../../library/tags/queries";
import { useBins } from "../../library/bins/useBins";

export function usePlaceNames(): ReadonlyMap<string, string> {
  const cards = useFacets().data?.cards;
  const bins = useBins().all;
  return useMemo(
    () =>
      new Map([
        ...bins.map(({ id, path }) => [id, path] as const),
        ...(cards ?? []).map(({ id, name }) => [id, name] as const),
      ]),
    [bins, cards],
  );
}
