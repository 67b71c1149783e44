// Pure: what the upload list says about the copies of an original.

import type { Video } from "../../api/types";
import { COPIES } from "./copyStrings";
import { ORIGINALS as O } from "./strings";

/** What is guaranteed for an uploaded file. Only copies on reachable nodes count. */
export function guarantee({ original, copies, waiting_to_sync }: Video): string {
  if (!original || original.state === "external") return "";
  const {
    state,
    available_copies: available,
    required_copies: required,
    missing_sites,
    shortfall,
  } = original;
  if (state === "lost") return O.uploadAgain;
  const nodes = copies.filter(({ is_offline }) => !is_offline).map(({ node }) => node);
  const sentences = [
    nodes.length === 0 ? COPIES.noCopy : COPIES.storedOn(nodes),
    available < required && COPIES.copiesSoFar(available, required),
    shortfall && COPIES.tooFewNodes(shortfall.copies, shortfall.configured_copies),
    missing_sites.length > 0 && COPIES.missingAt(missing_sites),
    waiting_to_sync && `${O.waitingToSync}.`,
  ];
  return sentences.filter(Boolean).join(" ");
}
