import { expect, it } from "vitest";
import { matching } from "./match";

const names = (typed: string) =>
  matching(
    ["Go to the library", "Go to jobs", "Show failed jobs", "Export the subclips: EDL", "Mark in"].map(
      (name) => ({
        name,
      }),
    ),
    typed,
  ).map(({ name }) => name);

it("keeps the order without input", () => {
  expect(names("")).toHaveLength(5);
  expect(names("  ")[0]).toBe("Go to the library");
});

it("requires all words, in any order", () => {
  expect(names("jobs")).toEqual(["Go to jobs", "Show failed jobs"]);
  expect(names("jobs failed")).toEqual(["Show failed jobs"]);
  expect(names("zebra")).toEqual([]);
});

it("ranks prefixes before other matches", () => {
  expect(names("ed")).toEqual(["Export the subclips: EDL", "Show failed jobs"]);
  expect(names("mark")).toEqual(["Mark in"]);
});
