// Measures Reelmesh, its previous release and a peer in alternating rounds, and prints tables of the results.

import { existsSync } from "node:fs";
import { run } from "../../tests/support/process.mjs";
import { median } from "../../tests/support/statistics.mjs";
import { warm } from "./warm-memory.mjs";

/** A new node first tests its encoders and loads the plug-ins of its workers. */
export const SETTLE_MS = 4000;
const WARM_BYTES = 4 * 2 ** 30;

/** Call this directly before each measurement, so that it doesn't depend on the previous one. */
export async function prepareMachine() {
  // Otherwise the first fsync would also write what the run before has left in the page cache.
  await run("sync", []);
  // Otherwise only the peer would get the memory that the run before has just freed.
  await warm(WARM_BYTES);
}

/** The path of the released binary, or null if the options leave it out or the clone couldn't build it. */
export function releasedBinary({ older, "no-older": isExcluded }) {
  const path = older || process.env.OLDER;
  if (isExcluded || !path) return null;
  if (existsSync(path)) return path;
  if (path !== "target/older/release") throw new Error(`the released binary ${path} does not exist`);

  console.log(`SKIPPED: ${path} is missing, so there is no comparison with it; set OLDER to a released binary`);
  return null;
}

/**
 * Runs each `[key, measure]` of `programs` once, and returns the results by key. Odd rounds have the reverse order,
 * because the speed of a machine drifts.
 */
export async function measureRound(programs, number) {
  const round = {};
  for (const [key, measure] of number % 2 ? programs.toReversed() : programs) round[key] = await measure();
  return round;
}

/** The median of the rounds' ratios with their range, such as "0.85 (0.82–0.91)". */
export function formatRatios(ratios) {
  const [middle, lowest, highest] = [median(ratios), Math.min(...ratios), Math.max(...ratios)].map((ratio) =>
    ratio.toFixed(2),
  );
  return ratios.length > 1 ? `${middle} (${lowest}–${highest})` : middle;
}

/** Prints a Markdown table, without its empty columns. */
export function printTable(head, rows) {
  const isUsed = (_, column) => rows.some((cells) => cells[column] !== "");
  const lines = [head, head.map(() => "---"), ...rows].map((cells) => `| ${cells.filter(isUsed).join(" | ")} |`);
  console.log(`\n${lines.join("\n")}`);
}
