// The tables of LUTs, which are loaded once.

import { parseCube } from "./cube";
import type { Table } from "./table";

/** Loads the `.cube` file of a LUT, by its hash. */
export type FetchLut = (hash: string) => Promise<string>;

/** Half a megabyte each. A list may have videos with many of them. */
const TABLES_MAX = 16;

/** The one that was used last comes last. */
const tables = new Map<string, Promise<Table>>();

export function tableOfLut(hash: string, fetchLut: FetchLut): Promise<Table> {
  const known = tables.get(hash);
  const table = known ?? fetchLut(hash).then(parseCube);
  tables.delete(hash);
  tables.set(hash, table);
  const [oldest] = tables.keys();
  if (tables.size > TABLES_MAX && oldest !== undefined) tables.delete(oldest);
  // The next one to ask tries again.
  if (!known) table.catch(() => tables.delete(hash));
  return table;
}
