// The string-outs on the Trash page.

import type { Stringout } from "../../api/types";
import { TRASH as T } from "../../library/trash/strings";
import { TrashRow } from "../../library/trash/TrashRow";
import { SmallPoster } from "../../library/video-list/SmallPoster";
import { Section } from "../../ui/PageHeader";
import { purgeStringout, restoreStringout } from "./api";
import { STRINGOUTS as S } from "./strings";

interface TrashedStringoutsProps {
  stringouts: readonly Stringout[];
  selectionOf: (id: string) => { isSelected: boolean; onToggle: () => void };
}

export function TrashedStringouts({ stringouts, selectionOf }: TrashedStringoutsProps) {
  if (stringouts.length === 0) return null;
  return (
    <Section title={S.title}>
      <ul className="settings-card">
        {stringouts.map(({ id, name, project, deleted_at, kept_until, thumbnails, item_count }) => (
          <TrashRow
            key={id}
            {...selectionOf(id)}
            item={{
              id,
              project,
              deleted_at: deleted_at ?? "",
              deleted_by: null,
              kept_until: kept_until ?? "",
            }}
            name={name}
            thumbnail={<SmallPoster url={thumbnails[0]?.webp_url ?? null} icon="stringout" />}
            amount={S.itemCount(item_count)}
            restoredText={T.restored(name)}
            restoredLink={{ name: S.open, to: `/stringouts/${id}` }}
            purgeHint={S.purgeHint}
            restore={restoreStringout}
            purge={purgeStringout}
          />
        ))}
      </ul>
    </Section>
  );
}
