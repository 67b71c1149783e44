// The safety of a video's original, and the nodes that have a copy.

import { useQuery } from "@tanstack/react-query";
import { UNNAMED_SITE, type SafetyState, type Video } from "../../api/types";
import { quoteCommands } from "../../lib/format";
import { FACTS } from "../video-info/factStrings";
import { Chip, type Tone } from "../../ui/StateChip";
import { COPIES } from "./copyStrings";
import { ORIGINALS as O } from "./strings";
import { videoQuery } from "../useVideo";

/** A node that goes offline causes no event for its videos. */
const POLL_MS = 15_000;

const TONES: Record<SafetyState, Tone> = {
  safe: "good",
  external: "idle",
  at_risk: "warn",
  unreachable: "warn",
  lost: "bad",
};

/** Nothing if the original has its configured copies, or is on external storage. */
export function SafetyWarning({ video: { original } }: { video: Video }) {
  if (!original) return null;
  const isSafe = original.state === "safe" && !original.shortfall && !original.is_single_copy;
  return isSafe ? null : <SafetyStatus original={original} />;
}

function SafetyStatus({ original }: { original: NonNullable<Video["original"]> }) {
  const { state, shortfall, is_single_copy } = original;
  if (state === "external") return null;
  const only = is_single_copy ? 1 : shortfall?.copies;
  return (
    <Chip
      tone={only ? "warn" : (TONES[state] ?? "warn")}
      icon={state === "safe" && !only ? "check" : "alert"}
    >
      {only ? COPIES.onlyCopies(only) : (O.states[state] ?? state)}
    </Chip>
  );
}

export function Copies({ video: { id, original, copies } }: { video: Video }) {
  useQuery({ ...videoQuery(id), refetchInterval: POLL_MS });
  return (
    <>
      {original && original.state !== "external" && (
        <>
          <SafetyStatus original={original} />
          <p className="hint">{quoteCommands(original.detail)}</p>
        </>
      )}
      {copies.map(({ node, site, is_offline }) => (
        <div key={node}>
          {node} {site !== UNNAMED_SITE && <span className="hint">{FACTS.site(site)}</span>}
          {is_offline && <span className="warn"> {COPIES.offline}</span>}
        </div>
      ))}
    </>
  );
}
