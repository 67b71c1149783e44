import { expect, it } from "vitest";
import { colourSpace, describeColour } from "./colour";

it("says what decides a grade", () => {
  const colour = { primaries: 9, transfer: 18, matrix: 9, full_range: false };
  const track = { hdr: true, bit_depth: 10, chroma: "4:2:2", colour };
  const describe = (part: object) =>
    describeColour({ ...track, ...part } as Parameters<typeof describeColour>[0]);
  expect(describe({})).toBe("HDR (HLG), BT.2020, 10-bit, 4:2:2");
  const plain = { primaries: 1, transfer: 1, matrix: 1, full_range: true };
  expect(describe({ hdr: false, bit_depth: 8, chroma: "4:2:0", colour: plain })).toBe(
    "SDR, BT.709, 8-bit, 4:2:0, full range",
  );
  expect(
    describe({ hdr: false, bit_depth: 0, chroma: "", colour: { ...plain, primaries: 2, full_range: false } }),
  ).toBe("SDR");
});

it("names colour spaces by their code points", () => {
  const spaces = ["1-1-1", "9-16-9", "0-0-6", "0-0-0", "2-2-2", "22-1-8", "bt709"].map(colourSpace);
  expect(spaces).toEqual(["BT.709", "BT.2020, PQ", "BT.601 (NTSC)", null, null, "22-1-8", "bt709"]);
});
