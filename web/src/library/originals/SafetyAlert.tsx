// The alert on the Nodes page for originals that lack copies, with links to the filtered library.

import type { SafetySummary } from "../../api/types";
import { Link } from "../../lib/router";
import { Icon } from "../../ui/Icon";
import { COPIES } from "./copyStrings";

const STATES = ["lost", "unreachable", "at_risk"] as const;

export const hasUnsafe = (summary: SafetySummary) =>
  summary.has_shrunk || STATES.some((state) => summary[state] > 0);

export function SafetyAlert({ summary }: { summary: SafetySummary }) {
  if (!hasUnsafe(summary)) return null;
  const states = STATES.filter((state) => summary[state] > 0);
  const shortfall = summary.has_shrunk ? summary.shortfall : null;
  return (
    <div className={`alert alert-${summary.lost > 0 ? "bad" : "warn"}`}>
      <Icon name="alert" />
      <div>
        {states.map((state) => (
          <p key={state} className="alert-text">
            <Link to={`/?original=${state}&versions=all`}>{COPIES.counts[state](summary[state])}</Link>
          </p>
        ))}
        {states.length > 0 && <p className="hint">{COPIES.countsHint}</p>}
        {shortfall && (
          <>
            <p className="alert-text">{COPIES.tooFewNodes(shortfall.copies, shortfall.configured_copies)}</p>
            <p className="hint">{COPIES.tooFewNodesHint}</p>
          </>
        )}
      </div>
    </div>
  );
}
