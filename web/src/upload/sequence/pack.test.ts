import { execFileSync } from "node:child_process";
import { expect, it } from "vitest";
import { batches, PACK_BYTES, tar } from "./pack";

it("writes archives that tar reads, also with long and non-ASCII names", async () => {
  const files = [
    new File(["one"], "a.1001.exr"),
    new File(["x".repeat(512)], `${"long".repeat(30)}.1002.exr`),
    new File(["three"], "größe.1003.exr"),
  ];
  const input = Buffer.from(await tar(files).arrayBuffer());
  for (const file of files)
    expect(execFileSync("tar", ["-xOf", "-", file.name], { input }).toString()).toBe(await file.text());
});

it("keeps packs below their limit, and gives a larger frame its own", () => {
  const sizes = [0.4, 0.4, 0.4, 2, 0.1].map((share) => ({ size: Math.floor(share * PACK_BYTES) }));
  expect(batches(sizes).map(({ length }) => length)).toEqual([2, 1, 1, 1]);
});
