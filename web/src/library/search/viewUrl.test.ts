import { expect, it } from "vitest";
import { urlOf, DEFAULT_VIEW, countFilters, parseView, withoutFilters, type View } from "./viewUrl";

it("is empty for the default view", () => {
  expect(urlOf(DEFAULT_VIEW)).toBe("/");
  expect(parseView("")).toEqual(DEFAULT_VIEW);
});

it("converts every view to a URL and back", () => {
  const views: View[] = [
    { ...DEFAULT_VIEW, status: "failed", layout: "list" },
    { ...DEFAULT_VIEW, q: "day 4 & night – ä?", sort: "filename" },
    { ...DEFAULT_VIEW, status: "ready", q: "a=b", sort: "-duration", layout: "list" },
    { ...DEFAULT_VIEW, tags: ["Day 4", "b&w"], bin: "0193", rate: "30000/1001", site: "stage one" },
    { ...DEFAULT_VIEW, card: "5b3a" },
    { ...DEFAULT_VIEW, folder: "san/Day 4" },
    { ...DEFAULT_VIEW, from: "2026-11-01", to: "2026-11-24" },
    { ...DEFAULT_VIEW, camera: "ARRI Alexa Mini", reel: "A003 & B", shot: "2026-11-24", hdr: true, bits: 10 },
    { ...DEFAULT_VIEW, hdr: false },
    { ...DEFAULT_VIEW, kind: "audio", fields: ["shot=sh010", "notes=a=b, c & d"] },
  ];
  for (const view of views) expect(parseView(new URL(urlOf(view), "http://x").search)).toEqual(view);
});

it("uses defaults for unknown values", () => {
  expect(parseView("?status=gone&sort=weight&view=tree&x=1&rate=fast&from=monday&bin=&tag=")).toEqual(
    DEFAULT_VIEW,
  );
  expect(parseView("?camera=&reel=&shot=today&hdr=maybe&bits=ten&kind=x&field=shot")).toEqual(DEFAULT_VIEW);
});

it("counts filters and removes them", () => {
  const view: View = { ...DEFAULT_VIEW, tags: ["a", "b"], bin: "x", from: "2026-11-01", layout: "list" };
  expect(countFilters(view)).toBe(4);
  expect(countFilters({ ...view, hdr: false, bits: 8 })).toBe(6);
  expect(withoutFilters(view)).toEqual({ ...DEFAULT_VIEW, layout: "list" });
});
