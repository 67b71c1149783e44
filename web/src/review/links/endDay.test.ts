import { expect, test } from "vitest";
import { endOf, lastDay } from "./endDay";

test("a link is open until the end of its last day", () => {
  for (const day of ["2026-03-31", "2026-12-31", "2028-02-29"]) {
    const end = endOf(day);
    expect(lastDay(end)).toBe(day);
    expect(Date.parse(end ?? "")).toBeGreaterThan(new Date(`${day}T23:59:59`).getTime());
  }
});

test("without a day there is no end", () => {
  expect([endOf(""), endOf("soon"), lastDay(null)]).toEqual([null, null, ""]);
});
