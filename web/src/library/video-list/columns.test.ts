import { expect, it } from "vitest";
import { DEFAULT_COLUMNS, fitting, parseColumns, templateOf, toggledColumn } from "./columns";

it("leaves out the columns that do not fit, the last chosen last", () => {
  const check = (widthPx: number, expected: string, chosen = DEFAULT_COLUMNS) =>
    expect(fitting(chosen, widthPx).join(" ")).toBe(expected);
  check(1400, "state timecode duration format size added");
  // The width of the list in a window of 1440 px with a scrollbar.
  check(1097, "state timecode duration format size added");
  check(960, "state timecode duration size added");
  check(620, "state duration");
  check(300, "");
  const more = toggledColumn(toggledColumn(DEFAULT_COLUMNS, "camera"), "hdr");
  check(960, "state duration camera hdr added", more);
  check(600, "camera hdr", more);
});

it("leaves out more columns for larger texts, which need wider ones", () => {
  expect(fitting(DEFAULT_COLUMNS, 900, 2)).toEqual(["state", "duration"]);
  expect(templateOf(["size"], 900, 2)).toBe("72px minmax(0, 1fr) 120px");
});

it("adds and removes a column", () => {
  const chosen = toggledColumn(["state", "size"], "reel");
  expect(chosen).toEqual(["state", "size", "reel"]);
  expect(toggledColumn(chosen, "state")).toEqual(["size", "reel"]);
});

it("reads a stored choice", () => {
  expect(parseColumns(null)).toBe(DEFAULT_COLUMNS);
  expect(parseColumns("")).toEqual([]);
  expect(parseColumns("reel,colour,toString,state")).toEqual(["reel", "state"]);
});

it("remembers fields, and shows them after the name", () => {
  const chosen = parseColumns("state,field:shot,field:size");
  expect(fitting(chosen, 1400)).toEqual(["field:shot", "field:size", "state"]);
  expect(templateOf(["field:size"], 900)).toBe("72px minmax(0, 1fr) 120px");
});

it("shares the room of a wide list", () => {
  expect(templateOf(["size"], 900)).toBe("72px minmax(0, 1fr) 60px");
  expect(templateOf(["size"], 1600)).toBe("72px minmax(0, 600fr) minmax(60px, 60fr)");
});
