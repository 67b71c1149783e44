import { expect, it } from "vitest";
import type { ChosenFor, Video } from "../../api/types";
import { footageOf, shownWith, type Shown } from "./selection";

const LUT = "5f".repeat(32);
const chosen = (look: string, chosen_for: ChosenFor | null = "video") => ({ look, chosen_for });

it("shows what everybody sees, and can be switched on where that is off", () => {
  const check = (look: string | null, log: string | null, own: string | null, expected: Shown) =>
    expect(shownWith({ look: look === null ? null : chosen(look), log }, own)).toEqual(expected);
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
