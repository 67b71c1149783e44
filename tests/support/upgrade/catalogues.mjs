// Compares the catalogues of nodes by their backups, which have the same bytes for the same log index.

import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { sha256 } from "../files.mjs";
import { run } from "../process.mjs";
import { pause } from "../wait.mjs";

/** Reads one of bincode's integers. Returns it and the offset behind it. */
const integer = (bytes, at) => {
  const kinds = { 251: [2, "readUInt16LE"], 252: [4, "readUInt32LE"], 253: [8, "readBigUInt64LE"] };
  const [size, read] = kinds[bytes[at]] ?? [0];
  return read ? [Number(bytes[read](at + 1)), at + 1 + size] : [bytes[at], at + 1];
};

/** Index of the last log entry in a backup or snapshot. */
export const indexOfBackup = (bytes) => {
  if (bytes.toString("latin1", 0, 8) !== "REELSNAP") throw new Error("this is not a backup");
  // Magic, format, length and checksum of the block, length and version of the record, and the mark of an option.
  let at = 8 + 4 + 8 + 4 + 1 + 1;
  let index;
  // Term, node and index.
  for (let field = 0; field < 3; field += 1) [index, at] = integer(bytes, at);
  return index;
};

/** The records of a backup, without its checksums and blocks. */
const recordsOf = (bytes) => {
  const blocks = [];
  for (let at = 12; at + 8 <= bytes.length;) {
    const length = bytes.readUInt32LE(at);
    if (length === 0) break;
    blocks.push(bytes.subarray(at + 8, at + 8 + length));
    at += 8 + length;
  }
  const [all, records] = [Buffer.concat(blocks), []];
  for (let at = 0; at < all.length;) {
    const length = all.readUInt32LE(at);
    records.push(all.subarray(at + 4, at + 4 + length));
    at += 4 + length;
  }
  return records;
};

/** Places of `catalog::snapshot::Record`. */
const KINDS =
  "head video upload generation job node clip token bin marker comment proxy signing-key wish session strikes api-token charge stored-replies card";

/** Says in which records two backups differ. */
export const differences = (a, b) => {
  const text = (record) => record.toString("hex");
  const [here, there] = [recordsOf(a), recordsOf(b)].map((records) => new Set(records.map(text)));
  const only = (one, other) => [...one].filter((record) => !other.has(record));
  const kind = (record) => KINDS.split(" ")[Buffer.from(record, "hex")[1]] ?? "unknown";
  const show = (records) =>
    records
      .slice(0, 3)
      .map((record) => `${kind(record)} ${record.slice(0, 400)}`)
      .join("\n    ");
  const [left, right] = [only(here, there), only(there, here)];
  return `${left.length} records differ:\n    ${show(left)}\n  instead of\n    ${show(right)}`;
};

/** The backup of a node; null while the node can't reach a majority, as during a slow election. */
const backUp = async (program, node) => {
  const file = join(node.folder, `${node.name}.backup`);
  try {
    await run(program, ["backup", file, "--server", node.url]);
  } catch (error) {
    if (error.stderr?.includes("No connection to the rest of the cluster")) return null;
    throw error;
  }
  return readFile(file);
};

/**
 * Backs up all nodes until three backups are of one log index, and compares them. Call it while nobody writes. Returns
 * the index and the hash.
 */
export const agree = async (cluster, program) => {
  let [differing, last] = [0, ""];
  for (const end = Date.now() + 60_000; Date.now() < end; await pause(250)) {
    const backups = await Promise.all(cluster.nodes.map((node) => backUp(program, node)));
    last = "a node has no majority";
    if (backups.includes(null)) continue;
    const indexes = backups.map(indexOfBackup);
    last = `log indexes ${indexes}`;
    if (new Set(indexes).size > 1) continue;
    const other = backups.find((backup) => !backup.equals(backups[0]));
    if (!other) return { index: indexes[0], hash: sha256(backups[0]) };
    // The index is read after the records, so a change between the two makes a difference that does not last.
    differing += 1;
    last = `at log index ${indexes[0]} ${differences(backups[0], other)}`;
    if (differing === 5) break;
  }
  throw new Error(`the catalogues of the nodes differ: ${last}`);
};
