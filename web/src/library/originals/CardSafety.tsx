// Whether a camera card can be erased, according to the node.

import { useQuery } from "@tanstack/react-query";
import type { Body, Video } from "../../api/types";
import { quoteCommands } from "../../lib/format";
import { ArchiveChip, Chip } from "../../ui/StateChip";
import { useHasPendingDrop } from "../../upload/ingest/store";
import { cardQuery } from "./api";
import { COPIES } from "./copyStrings";

/** Cards have no event, and a safe card becomes unsafe when a node fails. */
export const UNSAFE_POLL_MS = 3000;
export const SAFE_POLL_MS = 15_000;

/** Whether a card has all the files and copies that it will get. It still may not be safe, as on a single node. */
export const isSettled = (card: Body<"Card">) =>
  card.safe_to_erase || card.is_partial || card.is_single_copy || !!card.shortfall;

export function CardSafety({ id, isBrief = false }: { id: string; isBrief?: boolean }) {
  const { data, error, isFetchedAfterMount } = useQuery({
    ...cardQuery(id),
    staleTime: 0,
    refetchInterval: ({ state }) => (state.data && isSettled(state.data) ? SAFE_POLL_MS : UNSAFE_POLL_MS),
  });
  // A cached response may be from before more files were added to the card.
  if (!isFetchedAfterMount) return <span className="card-safety" role="status" />;
  if (error || !data) return <CardStatus isSafe={false} detail={error?.message ?? ""} />;
  return <EraseStatus card={data} isBrief={isBrief} />;
}

interface EraseStatusProps {
  card: Body<"Card">;
  /** Explains only why a card is unsafe. The other sentences are the same for all cards. */
  isBrief: boolean;
}

export function EraseStatus({ card, isBrief }: EraseStatusProps) {
  const isPending = useHasPendingDrop(card.name);
  if (isPending) return <CardStatus isSafe={false} detail={COPIES.cardIncomplete} />;

  const { safe_to_erase, safety_detail, archive } = card;
  const detail = isBrief && safe_to_erase ? "" : safety_detail;
  return <CardStatus isSafe={safe_to_erase} detail={detail} archive={archive} />;
}

interface CardStatusProps {
  isSafe: boolean;
  detail: string;
  archive?: Video["archive"];
}

export function CardStatus({ isSafe, detail, archive = null }: CardStatusProps) {
  return (
    <span className="card-safety" role="status">
      <Chip tone={isSafe ? "good" : "warn"} icon={isSafe ? "check" : "alert"}>
        {isSafe ? COPIES.safeToErase : COPIES.keepCard}
      </Chip>
      {detail && <span className="hint">{quoteCommands(detail)}</span>}
      <ArchiveChip archive={archive} />
      {archive && <span className="hint">{quoteCommands(archive.detail)}</span>}
    </span>
  );
}
