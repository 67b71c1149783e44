import { expect, it } from "vitest";
import { changeOf, duplicateName } from "./change";

const rows = (...pairs: [string, string][]) => pairs.map(([name, value]) => ({ name, value }));

it("sends only added, changed and removed fields", () => {
  const before = { shot: "sh010", artist: "Mia", notes: "WIP", take: "3" };
  const edited = rows(["shot", "sh010"], ["artist", "Ana"], ["take", ""], [" vendor ", "North"], ["", ""]);
  expect(changeOf(before, edited)).toEqual({ artist: "Ana", vendor: "North", notes: null, take: null });
});

it("treats the names of object properties like any other", () => {
  expect(JSON.stringify(changeOf({}, rows(["__proto__", "a"], ["constructor", "b"])))).toBe(
    '{"__proto__":"a","constructor":"b"}',
  );
});

it("finds a name that is used twice", () => {
  expect(duplicateName(rows(["", ""], ["", ""], ["shot", "a"], ["shot ", "b"]))).toBe("shot");
  expect(duplicateName(rows(["shot", "a"], ["take", "a"]))).toBeUndefined();
});
