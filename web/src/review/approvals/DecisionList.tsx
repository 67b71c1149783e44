// Lists the approvals and change requests of a version or a string-out.

import "../versions/versions.css";
import type { Verdict } from "../../api/types";
import { dayAndTime } from "../../lib/format";
import { Icon } from "../../ui/Icon";
import { APPROVALS as V, REVIEWERS } from "./strings";

export const ICONS = { approved: "check", needs_changes: "retry" } as const;

export function DecisionList({ approvals }: { approvals: readonly Verdict[] }) {
  if (approvals.length === 0) return null;
  return (
    <ul>
      {approvals.map(({ name, decision, link, at, is_outdated }) => {
        const reviewer = name || V.anonymous;
        const describe = decision === "approved" ? V.approvedBy : V.changesBy;
        return (
          <li
            key={`${name} ${link} ${at}`}
            data-decision={is_outdated ? "outdated" : decision}
            title={dayAndTime(at)}
          >
            <Icon name={is_outdated ? "clock" : ICONS[decision]} />
            <span title={link === null ? undefined : `${REVIEWERS.byLink(link)}, ${dayAndTime(at)}`}>
              {describe(link === null ? reviewer : V.guest(reviewer))}
              {is_outdated && ` · ${V.outdated}`}
            </span>
          </li>
        );
      })}
    </ul>
  );
}

export function StringoutDecisions({ approvals = [] }: { approvals?: readonly Verdict[] }) {
  return (
    <section className="verdicts" aria-label={V.title}>
      <DecisionList approvals={approvals} />
    </section>
  );
}
