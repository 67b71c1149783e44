// The list layout, which is loaded on demand.

import type { CSSProperties } from "react";
import type { VideoSort } from "../search/filter";
import { Browser, type ListingProps } from "./Browser";
import { ListHead } from "./ListHead";
import { useColumns } from "./useColumns";
import { RowSkeleton, VideoRow } from "./VideoRow";

interface ListProps extends ListingProps {
  sort: VideoSort;
  onSort: (sort: VideoSort) => void;
}

const layoutFor = (width: number, text: number) => ({
  columns: 1,
  rowHeight: (width < 480 ? 68 : 60) * text,
});

export default function List({ sort, onSort, ...listing }: ListProps) {
  const { columns, template } = useColumns(sort.endsWith("size"));
  return (
    <div style={{ "--columns": template } as CSSProperties}>
      <ListHead columns={columns} sort={sort} onSort={onSort} />
      <Browser
        {...listing}
        kind="rows"
        layoutFor={layoutFor}
        Item={VideoRow}
        Skeleton={RowSkeleton}
        options={columns}
      />
    </div>
  );
}
