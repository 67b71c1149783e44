import { expect, it } from "vitest";
import type { ChosenFor, Video } from "../../api/types";
import { tableOfLook } from "./load";
import { footageOf, shownWith, type Shown } from "./selection";
import { lookedUp, tableOf } from "./table";

const LUT = "5f".repeat(32);
const chosen = (look: string, chosen_for: ChosenFor | null = "video") => ({
  look,
  chosen_for,
  grade: null,
  source_colour: null,
});

it("shows what everybody sees, and can be switched on where that is off", () => {
  const check = (look: string | null, log: string | null, own: string | null, expected: Shown) =>
    expect(shownWith({ look: look === null ? null : chosen(look), log, source_colour: null }, own)).toEqual(
      expected,
    );
  check(null, null, null, { look: null, isOn: false });
  check("s-log3", "s-log3", null, { look: "s-log3", isOn: true });
  check(LUT, "s-log3", null, { look: LUT, isOn: true });
  check("off", "s-log3", null, { look: "s-log3", isOn: false });
  check("off", null, null, { look: null, isOn: false });
  check("look-of-a-newer-node", null, null, { look: null, isOn: false });
  // A choice for oneself.
  check(null, null, "v-log", { look: "v-log", isOn: true });
  check(LUT, null, "off", { look: LUT, isOn: false });
});

it("has no look for HDR and sound", () => {
  const video = { id: "a", look: null, hdr: false, video_codec: "prores" } as Video;
  expect(footageOf(video)).not.toBeNull();
  expect(footageOf({ ...video, hdr: true })).toBeNull();
  expect(footageOf({ ...video, video_codec: "none" })).toBeNull();
});

it("applies a grade with the LUT, and also without one", async () => {
  const grade = { slope: [1.1, 1, 0.9], offset: [-0.02, 0, 0], power: [1, 1, 1], saturation: 0.8 };
  const load = (look: string, own: string | null) => {
    const shown = shownWith({ look: { ...chosen(look), grade }, log: "v-log", source_colour: null }, own);
    expect(shown.isOn).toBe(true);
    return tableOfLook(shown.look ?? "", () => Promise.reject());
  };
  const graded = await load("s-log3", null);
  expect(graded.grade).toEqual(grade);
  expect(graded.colours).toBe(tableOf("s-log3").colours);
  for (const table of [await load("off", null), await load("s-log3", "off")]) {
    expect(table.grade).toEqual(grade);
    expect(lookedUp(table, [0.25, 1, 0.5])).toEqual([0.25, 1, 0.5]);
  }
});
