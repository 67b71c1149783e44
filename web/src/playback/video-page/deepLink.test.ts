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
