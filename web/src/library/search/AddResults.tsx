// The button that adds all results of a search to a string-out, in their order.

import { useQueryClient } from "@tanstack/react-query";
import type { Video } from "../../api/types";
import { useChange } from "../../api/useChange";
import { addToStringout } from "../../editing/stringouts/add";
import { inPlayOrder } from "../playOrder";
import { Icon } from "../../ui/Icon";
import { LIBRARY } from "../strings";
import { FILTERS as F } from "./strings";

/** The API's limit for a string-out. */
const ITEMS_MAX = 2000;

interface AddResultsProps {
  total: number;
  /** Whether the list still shows the previous search. */
  isStale: boolean;
  load: (from: number, to: number) => Promise<readonly Video[] | null>;
}

export default function AddResults({ total, isStale, load }: AddResultsProps) {
  const client = useQueryClient();
  const { busy, run } = useChange();
  const loadAll = async () => {
    if (total > ITEMS_MAX) throw new Error(F.tooMany(ITEMS_MAX));
    const videos = await load(0, total);
    if (!videos) throw new Error(LIBRARY.moreFailed);
    return videos.filter(Boolean);
  };
  return (
    <button
      className="button button-small chips-end"
      type="button"
      disabled={busy || isStale}
      onClick={() =>
        void run(loadAll).then(
          (videos) => videos && addToStringout(client, { videos: inPlayOrder(videos) }, true),
        )
      }
    >
      <Icon name="stringout" />
      {F.addAll}
    </button>
  );
}
