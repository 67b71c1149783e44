// Whether a camera card can be erased, according to the node.

import { useQuery } from "@tanstack/react-query";
import type { Body, Video } from "../../api/types";
import { quoteCommands } from "../../lib/format";
import { ArchiveChip, Chip } from "../../ui/StateChip";
import { useHasPendingDrop } from "../../upload/ingest/store";
import { cardQuery, useChecksumWarnings } from "./api";
import { COPIES } from "./copyStrings";

/** Cards have no event, and a safe card becomes unsafe when a node fails. */
export const UNSAFE_POLL_MS = 3000;
export const SAFE_POLL_MS = 15_000;

export function CardSafety({ id, isBrief = false }: { id: string; isBrief?: boolean }) {
  const { data, error, isFetchedAfterMount } = useQuery({
    ...cardQuery(id),
    staleTime: 0,
    refetchInterval: ({ state }) => (state.data?.safe_to_erase ? SAFE_POLL_MS : UNSAFE_POLL_MS),
  });
  const warnings = useChecksumWarnings(id, data);
  // A cached response may be from before more files were added to the card.
  if (!isFetchedAfterMount) return <span className="card-safety" role="status" />;
  if (error || !data) return <CardStatus isSafe={false} detail={error?.message ?? ""} />;
  return <EraseStatus card={data} warnings={warnings} isBrief={isBrief} />;
}

interface EraseStatusProps {
  card: Body<"Card">;
  warnings?: string[];
  /** Explains only why a card is unsafe. The other sentences are the same for all cards. */
  isBrief: boolean;
}

export function EraseStatus({ card, warnings = [], isBrief }: EraseStatusProps) {
  const isPending = useHasPendingDrop(card.name);
  if (isPending) return <CardStatus isSafe={false} detail={COPIES.cardIncomplete} />;

  const { safe_to_erase, safety_detail, shortfall, is_single_copy, archive } = card;
  const sentences = isBrief && safe_to_erase ? warnings : [...warnings, safety_detail];
  const shared = { detail: sentences.join(" "), archive };
  const only = is_single_copy ? 1 : shortfall?.copies;
  if (only) return <CardStatus isSafe={false} label={COPIES.onlyCopies(only)} {...shared} />;
  return <CardStatus isSafe={safe_to_erase} {...shared} />;
}

interface CardStatusProps {
  isSafe: boolean;
  label?: string;
  detail: string;
  archive?: Video["archive"];
}

export function CardStatus({ isSafe, label, detail, archive = null }: CardStatusProps) {
  return (
    <span className="card-safety" role="status">
      <Chip tone={isSafe ? "good" : "warn"} icon={isSafe ? "check" : "alert"}>
        {label ?? (isSafe ? COPIES.safeToErase : COPIES.keepCard)}
      </Chip>
      {detail && <span className="hint">{quoteCommands(detail)}</span>}
      <ArchiveChip archive={archive} />
      {archive && <span className="hint">{quoteCommands(archive.detail)}</span>}
    </span>
  );
}
