// A table of records. On a phone, each row wraps and its cells get labels.

import "./styles/table.css";
import type { ReactNode } from "react";

export interface Column<Row> {
  name: string;
  cell: (row: Row) => ReactNode;
  /** `number` aligns to the right. `actions` is as narrow as its buttons, and has no visible heading. */
  kind?: "number" | "actions";
}

interface TableProps<Row> {
  label: string;
  /** The first column names the row. */
  columns: readonly Column<Row>[];
  rows: readonly Row[];
  keyOf: (row: Row) => string | number;
  /** Replaces a table without rows. */
  empty?: string;
}

export function Table<Row>({ label, columns, rows, keyOf, empty }: TableProps<Row>) {
  if (rows.length === 0) return empty ? <p className="data-empty">{empty}</p> : null;
  return (
    <table className="data-table" aria-label={label}>
      <thead>
        <tr>
          {columns.map(({ name, kind }) => (
            <th key={name} scope="col" data-kind={kind}>
              <span className={kind === "actions" ? "sr-only" : undefined}>{name}</span>
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {rows.map((row) => (
          <tr key={keyOf(row)}>
            {columns.map(({ name, kind, cell }) => (
              <td key={name} data-kind={kind} data-label={name}>
                {cell(row)}
              </td>
            ))}
          </tr>
        ))}
      </tbody>
    </table>
  );
}

interface NameCellProps {
  /** An avatar or a thumbnail. */
  image?: ReactNode;
  detail?: ReactNode;
  children: ReactNode;
}

/** The content of a row's first cell: a name, with a second line. */
export function NameCell({ image, detail, children }: NameCellProps) {
  return (
    <div className="name-cell">
      {image}
      <div>
        <div className="name-cell-name">{children}</div>
        {detail && <div className="name-cell-detail">{detail}</div>}
      </div>
    </div>
  );
}

export function Badge({ tone, children }: { tone?: "accent" | "warn"; children: ReactNode }) {
  return (
    <span className="status-badge" data-tone={tone}>
      {children}
    </span>
  );
}
