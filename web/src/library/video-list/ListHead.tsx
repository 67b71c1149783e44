// The column headers of the list, with the menu that chooses them; some of them sort it.

import type { VideoSort } from "../search/filter";
import { LIST } from "./strings";
import { Icon } from "../../ui/Icon";
import { useFieldLabel } from "../fields/api";
import { fieldName, isField, type Column } from "./columns";
import { ColumnMenu } from "./ColumnMenu";

interface ListHeadProps {
  columns: readonly Column[];
  sort: VideoSort;
  onSort: (sort: VideoSort) => void;
}

type Field = Exclude<VideoSort, `-${string}`>;

const SORTED_BY: Partial<Record<Column, Field>> = {
  timecode: "timecode",
  shot: "recorded_at",
  added: "created_at",
  duration: "duration",
  size: "size",
};

export function ListHead({ columns, sort, onSort }: ListHeadProps) {
  const texts = LIST.columns;
  // `ColumnMenu` loads the fields.
  const fieldLabel = useFieldLabel(false);
  const sorter = (field: Field, name: string, className: string) => {
    const isAscending = sort === field;
    const isSorted = isAscending || sort === `-${field}`;
    const isNextDescending = isSorted ? isAscending : ["created_at", "duration", "size"].includes(field);
    const next = isNextDescending ? `-${field}` : field;
    return (
      <button
        key={field}
        className={className}
        type="button"
        aria-pressed={isSorted}
        onClick={() => onSort(next as VideoSort)}
      >
        {name}
        {isSorted && <Icon name="chevronDown" className={isAscending ? "turned" : ""} />}
      </button>
    );
  };
  return (
    <div className="row rows-head">
      <span className="row-columns">
        <ColumnMenu shown={columns} />
      </span>
      {sorter("filename", texts.name, "row-name")}
      {columns.map((column) => {
        if (isField(column))
          return (
            <span key={column} className="row-fact" title={fieldLabel(fieldName(column))}>
              {fieldLabel(fieldName(column))}
            </span>
          );
        const field = SORTED_BY[column];
        const className = `row-fact row-${column}`;
        return field ? (
          sorter(field, texts[column], className)
        ) : (
          <span key={column} className={className}>
            {texts[column]}
          </span>
        );
      })}
    </div>
  );
}
