import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { groupNames } from "./names";

interface Case {
  title: string;
  folder: string;
  arrivals: string[];
  explicit: string[];
  names: string[];
  sequences: [pattern: string, first: number, last: number, frames: number][];
}

const CASES = new URL("../../../../protocol/src/sequence/name/cases.json", import.meta.url);
const { groups } = JSON.parse(readFileSync(CASES, "utf8")) as { groups: Case[] };
// Users can't type a pattern in the web UI.
const cases = groups.filter(
  ({ arrivals, explicit }) => arrivals.includes("finished") && explicit.length === 0,
);

it.each(cases)("groups names like the node: $title", ({ folder, names, sequences }) => {
  const found = groupNames(folder, names).map(({ pattern, frames }) => [
    pattern,
    frames[0]?.number,
    frames.at(-1)?.number,
    frames.length,
  ]);
  expect(found.sort()).toEqual([...sequences].sort());
});
