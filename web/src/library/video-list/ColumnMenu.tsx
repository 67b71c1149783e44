// The menu in the head of the list that chooses its columns.

import { LIST } from "./strings";
import { ActionMenu } from "../../ui/menus/ActionMenu";
import { useFieldLabel, useFields } from "../fields/api";
import { COLUMNS, fieldName, isField, type Column } from "./columns";
import { toggleColumn, useChosenColumns } from "./useColumns";

export function ColumnMenu({ shown }: { shown: readonly Column[] }) {
  const chosen = useChosenColumns();
  const known = useFields().map(({ name }): Column => `field:${name}`);
  const fieldLabel = useFieldLabel(false);
  // A chosen field stays in the menu when no video has it any more.
  const columns = new Set([...COLUMNS, ...known, ...chosen]);
  return (
    <ActionMenu
      label={LIST.chooseColumns}
      text=""
      icon="gear"
      down
      items={[...columns].map((column) => {
        const checked = chosen.includes(column);
        return {
          key: column,
          name: isField(column) ? fieldLabel(fieldName(column)) : LIST.columns[column],
          checked,
          ...(checked && !shown.includes(column) && { note: LIST.noRoom }),
          run: () => toggleColumn(column),
        };
      })}
    />
  );
}
