// Loads the table and the grade of a look.

import type { Grade, SourceColour } from "../../api/types";
import { tableOfLut, type FetchLut } from "./cache";
import { partsOf } from "./graded";
import { isCurve, OFF } from "./selection";
import { forSource, tableOf, type Table } from "./table";

/** Changes nothing. */
const IDENTITY: Table = {
  points: 2,
  domain: [0, 1],
  colours: new Float32Array([0, 1, 2, 3, 4, 5, 6, 7].flatMap((at) => [at & 1, (at >> 1) & 1, at >> 2, 1])),
};

export async function tableOfLook(look: string, fetchLut: FetchLut): Promise<Table> {
  const [lut, grade, source] = partsOf(look);
  let table = IDENTITY;
  if (lut !== OFF) table = isCurve(lut) ? tableOf(lut) : await tableOfLut(lut, fetchLut);
  if (source) table = forSource(table, JSON.parse(source) as SourceColour);
  return grade ? { ...table, grade: JSON.parse(grade) as Grade } : table;
}
