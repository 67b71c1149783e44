// The menu in the head of the list that chooses its columns.

import { LIBRARY } from "../strings";
import { ActionMenu } from "../../ui/ActionMenu";
import { COLUMNS, type Column } from "./columns";
import { toggleColumn, useChosenColumns } from "./useColumns";

export default function ColumnMenu({ shown }: { shown: readonly Column[] }) {
  const chosen = useChosenColumns();
  return (
    <ActionMenu
      label={LIBRARY.chooseColumns}
      text=""
      icon="gear"
      down
      items={COLUMNS.map((column) => {
        const checked = chosen.includes(column);
        return {
          key: column,
          name: LIBRARY.columns[column],
          checked,
          ...(checked && !shown.includes(column) && { note: LIBRARY.noRoom }),
          run: () => toggleColumn(column),
        };
      })}
    />
  );
}
