// Reads the folder of a pull.

import assert from "node:assert/strict";
import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { sum } from "../statistics.mjs";

const PULL_LIST = "pull list.csv";
const COLUMNS =
  "Event,Name,Source,Card,Reel,In,Out,Head handle,Tail handle,File,File start,File end,Format,Status,Problem";

const isMedia = (path) => !path.startsWith(".") && !path.startsWith("ascmhl") && path !== PULL_LIST;

/** The names of the movie files and folders at the top of a pull. */
export const pulledItems = (folder) => readdirSync(folder).filter(isMedia).sort();

/** The relative paths of all files, without the pull list, the checksum history and the hidden record. */
export function mediaFiles(folder) {
  const isFile = (path) => statSync(join(folder, path), { throwIfNoEntry: false })?.isFile();
  return readdirSync(folder, { recursive: true }).filter(isMedia).filter(isFile).sort();
}

export function mediaBytes(folder) {
  return sum(mediaFiles(folder).map((path) => statSync(join(folder, path), { throwIfNoEntry: false })?.size ?? 0));
}

/** The rows of the pull list, as objects with the headings as keys. */
export function readPullList(folder) {
  // Trimming also removes a byte order mark.
  const lines = readFileSync(join(folder, PULL_LIST), "utf8").trim().split(/\r?\n/);
  const [headings, ...rows] = lines.map(parseRow);
  assert.deepEqual(headings, COLUMNS.split(","));
  return rows.map((cells) => Object.fromEntries(headings.map((heading, column) => [heading, cells[column]])));
}

function parseRow(line) {
  const cells = `${line},`.matchAll(/(?:"((?:[^"]|"")*)"|([^,]*)),/g);
  return [...cells].map(([, quoted, plain]) => quoted?.replaceAll('""', '"') ?? plain);
}
