import { expect, test } from "vitest";
import { NO_FILTER } from "../../library/search/filter";
import { filterOf, ruleUrl, valueOfFilter } from "./filter";

test("a rule has the filters of a search that a rule can have", () => {
  const view = {
    ...NO_FILTER,
    q: "night",
    tags: ["Take 1", "good"],
    camera: "ARRI",
    hdr: false,
    status: "ready" as const,
    project: "p1",
  };
  expect(filterOf(view)).toEqual({ camera: "ARRI", tags: "Take 1,good", q: "night", hdr: "false" });
  expect(ruleUrl(view)).toEqual("/rules?camera=ARRI&tags=Take+1%2Cgood&q=night&hdr=false&project=p1");
  expect(filterOf(NO_FILTER)).toEqual({});
});

test("bins and cards are shown by name", () => {
  const places = new Map([["0193", "Day 4"]]);
  expect(valueOfFilter("bin", "0193", places)).toBe("Day 4");
  expect(valueOfFilter("card", "A*", places)).toBe("A*");
});
