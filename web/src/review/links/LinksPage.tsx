// All links for guests: who opened them, and how far they watched.

import "./share.css";
import { LoadFailed } from "../../ui/LoadFailed";
import { Team } from "../../access/Team";
import { useDeletedIds } from "../../lib/undoableDelete";
import { REVIEW_LINKS as S } from "./strings";
import { Notice } from "../../ui/states";
import { ShareRow } from "./ShareRow";
import { useShares } from "./api";

export default function Links() {
  const query = useShares();
  const hidden = useDeletedIds();
  const shares = query.data?.items.filter(({ id }) => !hidden.has(id));
  const open = shares?.filter(({ is_open }) => is_open) ?? [];
  const ended = shares?.filter(({ is_open }) => !is_open) ?? [];
  return (
    <Team title={S.title}>
      <LoadFailed query={query} />
      {shares?.length === 0 ? (
        <Notice icon="link" title={S.empty}>
          <p>{S.emptyHint}</p>
        </Notice>
      ) : (
        <p className="hint">{S.hint}</p>
      )}
      {open.length > 0 && (
        <ul className="team-rows team-box">
          {open.map((share) => (
            <ShareRow key={share.id} share={share} />
          ))}
        </ul>
      )}
      {ended.length > 0 && (
        <section className="team-box" aria-labelledby="ended-links">
          <h2 id="ended-links">{S.inactive}</h2>
          <ul className="team-rows">
            {ended.map((share) => (
              <ShareRow key={share.id} share={share} />
            ))}
          </ul>
        </section>
      )}
    </Team>
  );
}
