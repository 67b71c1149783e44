import { expect, it } from "vitest";
import { plainRemarks, warningsOf } from "./warnings";

it("shows each text once, as a warning or as a remark", () => {
  const video = { remarks: ["Rotated.", "Audio cut.", "Audio cut."], warnings: ["Audio cut.", "Audio cut."] };
  expect(warningsOf(video)).toEqual(["Audio cut."]);
  expect(plainRemarks(video)).toEqual(["Rotated."]);
});
