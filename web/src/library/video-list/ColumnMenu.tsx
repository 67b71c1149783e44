// The menu in the head of the list that chooses its columns.

import { LIST } from "./strings";
import { ActionMenu } from "../../ui/ActionMenu";
import { COLUMNS, type Column } from "./columns";
import { toggleColumn, useChosenColumns } from "./useColumns";

export function ColumnMenu({ shown }: { shown: readonly Column[] }) {
  const chosen = useChosenColumns();
  return (
    <ActionMenu
      label={LIST.chooseColumns}
      text=""
      icon="gear"
      down
      items={COLUMNS.map((column) => {
        const checked = chosen.includes(column);
        return {
          key: column,
          name: LIST.columns[column],
          checked,
          ...(checked && !shown.includes(column) && { note: LIST.noRoom }),
          run: () => toggleColumn(column),
        };
      })}
    />
  );
}
