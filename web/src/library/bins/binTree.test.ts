import { expect, it } from "vitest";
import type { Bin } from "../../api/types";
import { binTree, flat, targetsOf } from "./binTree";

const bin = (id: string, name: string, parent: string | null = null, project = "p") =>
  ({ id, name, parent, project }) as Bin;
const BINS = [
  bin("1", "Day 10"),
  bin("2", "Day 2"),
  bin("3", "B cam", "2"),
  bin("4", "A cam", "2"),
  bin("5", "A cam", "1"),
  bin("6", "Takes", "4"),
];

it("lists bins in alphabetical order, each followed by those in it", () => {
  expect(flat(binTree(BINS)).map(({ path }) => path)).toEqual([
    "Day 2",
    "Day 2 / A cam",
    "Day 2 / A cam / Takes",
    "Day 2 / B cam",
    "Day 10",
    "Day 10 / A cam",
  ]);
});

it("leaves out what is in a hidden bin", () => {
  const shown = flat(binTree(BINS, [], new Set(["2"])));
  expect(shown.map(({ id }) => id)).toEqual(["1", "5"]);
});

it("names the project of bins with the same name", () => {
  const twins = [bin("1", "Selects"), bin("2", "Selects", null, "q"), bin("3", "Rest")];
  const projects = [
    { id: "p", name: "Coast" },
    { id: "q", name: "Harbour" },
  ];
  const paths = binTree(twins, projects).map(({ path }) => path);
  expect(paths).toEqual(["Rest", "Selects (Coast)", "Selects (Harbour)"]);
});

it("moves a bin neither into itself nor into another project", () => {
  const all = flat(binTree([...BINS, bin("7", "Other", null, "q")]));
  const targets = (id: string) => targetsOf(all.find((each) => each.id === id) as never, all);
  expect(targets("2").map(({ id }) => id)).toEqual(["1", "5"]);
  expect(targets("4").map(({ id }) => id)).toEqual(["3", "1", "5"]);
});
