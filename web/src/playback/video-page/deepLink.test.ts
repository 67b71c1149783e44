import { expect, it } from "vitest";
import { parsePlace, placeUrl, type Place } from "./deepLink";

it("finds every place again that it wrote into an address", () => {
  const places: Place[] = [
    { kind: "frame", frame: 87 },
    { kind: "range", in: 52, out: 124 },
    { kind: "clip", id: "01930d5c-0001" },
    { kind: "comment", id: "01930d5d-0002" },
  ];
  for (const place of places) {
    const url = placeUrl("v", place);
    expect(parsePlace(url.slice(url.indexOf("?")), 200)).toEqual(place);
  }
  expect(placeUrl("v", { kind: "frame", frame: 0 })).toBe("/videos/v");
  expect(parsePlace("", 200)).toBeNull();
});

it("opens what can be opened of a wrong address", () => {
  expect(parsePlace("?frame=900", 200)).toEqual({ kind: "frame", frame: 199 });
  expect(parsePlace("?in=150&out=900", 200)).toEqual({ kind: "range", in: 150, out: 200 });
  for (const search of ["?frame=1.5", "?frame=-1", "?frame=x", "?in=5&out=5", "?in=500&out=600", "?in=5"])
    expect(parsePlace(search, 200), search).toBeNull();
});

it("keeps a link to a sequence on its frame number when an earlier frame arrives", () => {
  expect(placeUrl("v", { kind: "frame", frame: 0 }, 1001)).toBe("/videos/v?frame_number=1001");
  expect(placeUrl("v", { kind: "range", in: 2, out: 5 }, -3)).toBe("/videos/v?in_number=-1&out_number=2");
  expect(parsePlace("?frame_number=1001", 8, 1000)).toEqual({ kind: "frame", frame: 1 });
  expect(parsePlace("?in_number=-1&out_number=2", 8, -4)).toEqual({ kind: "range", in: 3, out: 6 });
  expect(parsePlace("?frame_number=990", 8, 1000)).toEqual({ kind: "frame", frame: 0 });
  expect(parsePlace("?frame=3", 8, 1000)).toEqual({ kind: "frame", frame: 3 });
  expect(parsePlace("?frame_number=3", 8)).toBeNull();
});
