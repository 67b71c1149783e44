import { expect, it } from "vitest";
import { isNewFilm, isNewText, nextVisit } from "./visit";

const HOUR_MS = 3_600_000;
const note = (atMs: number, is_mine = false) => ({ created_at: new Date(atMs).toISOString(), is_mine });

it("marks what came since the last visit, also after a reload", () => {
  const first = nextVisit(null, HOUR_MS, ["v3"]);
  expect(isNewText(first, note(0))).toBe(false);
  expect(isNewFilm(first, "v3")).toBe(false);
  const second = nextVisit(first, 5 * HOUR_MS, ["v3", "v4"]);
  const reloaded = nextVisit(second, 5 * HOUR_MS + 1000, ["v3", "v4"]);
  for (const visit of [second, reloaded]) {
    expect(isNewText(visit, note(2 * HOUR_MS))).toBe(true);
    expect(isNewText(visit, note(2 * HOUR_MS, true))).toBe(false);
    expect(isNewText(visit, note(0))).toBe(false);
    expect([isNewFilm(visit, "v3"), isNewFilm(visit, "v4")]).toEqual([false, true]);
  }
});
