// Gives the programs of a comparison the same start on a virtual machine.

import { run } from "../../tests/support/process.mjs";

/**
 * Makes sure that the machine has memory for the test file. The host of a virtual machine provides memory on
 * first use and reclaims it soon; on one host, filling memory for the first time was seven times slower.
 */
export async function warm(bytes) {
  const touch = `for (let at = 0, all = []; at < ${bytes}; at += 2 ** 28) all.push(Buffer.alloc(2 ** 28, 1))`;
  await run(process.execPath, ["-e", touch]);
}
