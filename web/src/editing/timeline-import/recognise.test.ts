import { expect, test } from "vitest";
import { beginsAsCutList, isCutList } from "./recognise";

const isList = (name: string, text = "") => isCutList(new File([text], name));

test("a file is a cut list by its ending", async () => {
  for (const name of ["cut_v4.edl", "DAY 3.ALE", "a.otio", "a.fcpxml", "shots.csv", "shots.tsv"])
    expect(await isList(name), name).toBe(true);
  for (const name of ["a.mov", "a.mxf", "edl", "a.edl.mp4", "a.srt"])
    expect(await isList(name, "01:00:00:00"), name).toBe(false);
});

test("an XML is a cut list by its root element, and not that of a camera", async () => {
  expect(await isList("cut.xml", '<?xml version="1.0"?>\n<!DOCTYPE xmeml>\n<xmeml version="4">')).toBe(true);
  expect(await isList("cut.XML", '\ufeff<?xml version="1.0"?><fcpxml version="1.11">')).toBe(true);
  expect(await isList("C0001M01.XML", '<?xml version="1.0"?><NonRealTimeMeta tc="01:00:00:00">')).toBe(false);
});

test("a text is a cut list if it has timecodes", async () => {
  expect(await isList("cut.txt", "TITLE: CUT\n001  A001 V C 01:00:00:00 01:00:02:00")).toBe(true);
  expect(await isList("bin.txt", "Heading\r\nFIELD_DELIM\tTABS")).toBe(true);
  expect(await isList("notes.txt", "Lunch at 12:30.")).toBe(false);
});

test("UTF-16 is no obstacle", () => {
  const wide = [...'<?xml version="1.0"?><xmeml>'].join("\0");
  expect([`ÿþ${wide}\0`, `þÿ\0${wide}`].map(beginsAsCutList)).toEqual([true, true]);
});
