// The safety of a video's original, and the nodes that have a copy.

import { useQuery } from "@tanstack/react-query";
import { UNNAMED_SITE, type SafetyState, type Video } from "../../api/types";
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

export function Copies({ video: { id, original, copies } }: { video: Video }) {
  useQuery({ ...videoQuery(id), refetchInterval: POLL_MS });
  return (
    <>
      {original && original.state !== "external" && (
        <>
          {original.shortfall ? (
            <Chip tone="warn" icon="alert">
              {COPIES.onlyCopies(original.shortfall.copies)}
            </Chip>
          ) : (
            <Chip tone={TONES[original.state]} icon={original.state === "safe" ? "check" : "alert"}>
              {O.states[original.state]}
            </Chip>
          )}
          <p className="hint">{original.detail}</p>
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
