// The alert on the Nodes page for originals that lack copies, with links to the filtered library.

import type { SafetySummary } from "../../api/types";
import { Link } from "../../lib/router";
import { Icon } from "../../ui/Icon";
import { COPIES } from "./copyStrings";

const STATES = ["lost", "unreachable", "at_risk"] as const;

export const hasUnsafe = (summary: SafetySummary) => STATES.some((state) => summary[state] > 0);

export function SafetyAlert({ summary }: { summary: SafetySummary }) {
  if (!hasUnsafe(summary)) return null;
  return (
    <div className={`alert alert-${summary.lost > 0 ? "bad" : "warn"}`}>
      <Icon name="alert" />
      <div>
        {STATES.filter((state) => summary[state] > 0).map((state) => (
          <p key={state} className="alert-text">
            <Link to={`/?original=${state}&versions=all`}>{COPIES.counts[state](summary[state])}</Link>
          </p>
        ))}
        <p className="hint">{COPIES.countsHint}</p>
      </div>
    </div>
  );
}
