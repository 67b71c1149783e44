// The buttons that add all results of a search, or their matching sentences, to a string-out, in their order.

import { useQueryClient } from "@tanstack/react-query";
import type { Video } from "../../api/types";
import { useChange } from "../../api/useChange";
import { addToStringout } from "../../editing/stringouts/add";
import { findSentences } from "../../editing/stringouts/transcript/findSentences";
import { inPlayOrder } from "../playOrder";
import { Icon } from "../../ui/Icon";
import { LIBRARY } from "../strings";
import { FILTERS as F } from "./strings";

/** The API's limit for a string-out. */
const ITEMS_MAX = 2000;

interface AddResultsProps {
  total: number;
  search: string;
  /** The results that are loaded so far. */
  loaded: readonly Video[];
  /** Whether the list still shows the previous search. */
  isStale: boolean;
  load: (from: number, to: number) => Promise<readonly Video[] | null>;
}

export default function AddResults({ total, search, loaded, isStale, load }: AddResultsProps) {
  const client = useQueryClient();
  const { busy, run } = useChange();
  const loadAll = async () => {
    if (total > ITEMS_MAX) throw new Error(F.tooMany(ITEMS_MAX));
    const videos = await load(0, total);
    if (!videos) throw new Error(LIBRARY.moreFailed);
    return videos.filter(Boolean);
  };
  const addSentences = async () => {
    const sentences = await findSentences(inPlayOrder(await loadAll()), search, ITEMS_MAX);
    if (sentences.length > ITEMS_MAX) throw new Error(F.tooMany(ITEMS_MAX));
    if (sentences.length === 0) throw new Error(F.noSentences);
    addToStringout(client, { sentences }, true);
  };
  const isSpoken = loaded.some((video) => video.spoken_matches?.length);
  return (
    <>
      {isSpoken && (
        <button
          className="button button-small chips-end"
          type="button"
          disabled={busy || isStale}
          onClick={() => void run(addSentences)}
        >
          <Icon name="stringout" />
          {F.addSentences}
        </button>
      )}
      <button
        className={isSpoken ? "button button-small" : "button button-small chips-end"}
        type="button"
        disabled={busy || isStale}
        onClick={() =>
          void run(loadAll).then(
            (videos) => videos && addToStringout(client, { videos: inPlayOrder(videos) }, true),
          )
        }
      >
        <Icon name="stringout" />
        {isSpoken ? F.addWhole : F.addAll}
      </button>
    </>
  );
}
