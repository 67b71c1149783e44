// The page that lists all review links.

import "./share.css";
import { useDeletedIds } from "../../lib/undoableDelete";
import { LoadFailed } from "../../ui/LoadFailed";
import { PageHeader } from "../../ui/PageHeader";
import { Notice } from "../../ui/states";
import { useShares } from "./api";
import { LinkTable } from "./LinkTable";
import { REVIEW_LINKS as S } from "./strings";

export default function Links() {
  const query = useShares();
  const hidden = useDeletedIds();
  const shares = query.data?.items.filter(({ id }) => !hidden.has(id));
  return (
    <>
      <PageHeader title={S.title} hint={S.hint} />
      <LoadFailed query={query} />
      {shares && <LinkTable shares={shares.toSorted((a, b) => Number(b.is_open) - Number(a.is_open))} />}
      {shares?.length === 0 && (
        <Notice icon="link" title={S.empty}>
          <p>{S.emptyHint}</p>
        </Notice>
      )}
    </>
  );
}
