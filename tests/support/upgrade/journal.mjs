// Reads the journal in front of a node's Raft log. It holds the whole log if the node was never started again.

import { readFile } from "node:fs/promises";

const [BLOCK, HEADER] = [4096, 16];
const [SET_ENTRY, TRUNCATE, SET_FACT] = [1, 2, 3];

/** Yields the changes of the log in one frame: `{ index, record }`, or `{ from }` where entries were removed. */
function* changesIn(frame) {
  let at = 0;
  const number = () => Number(frame.readBigUInt64LE((at += 8) - 8));
  const bytes = () => {
    const length = frame.readUInt32LE(at);
    at += 4 + length;
    return frame.subarray(at - length, at);
  };
  while (at < frame.length) {
    const kind = frame[at++];
    if (kind === SET_ENTRY) yield { index: number(), record: bytes() };
    else if (kind === TRUNCATE) yield { from: number() };
    else {
      bytes();
      if (kind === SET_FACT) bytes();
    }
  }
}

/** The log's entries by index. */
export const entriesOf = async (path) => {
  const [file, entries] = [await readFile(path), new Map()];
  const first = file.readBigUInt64LE(8);
  for (let at = 0, frame = 0n; at < file.length; frame += 1n) {
    const length = file.readUInt32LE(at + 4);
    if (length === 0 || file.readBigUInt64LE(at + 8) !== first + frame) break;
    for (const { index, record, from } of changesIn(file.subarray(at + HEADER, at + HEADER + length))) {
      if (record) entries.set(index, record);
      else for (const later of entries.keys()) if (later >= from) entries.delete(later);
    }
    at += Math.ceil((HEADER + length) / BLOCK) * BLOCK;
  }
  return entries;
};

export const lastEntry = async (path) => Math.max(...(await entriesOf(path)).keys());
