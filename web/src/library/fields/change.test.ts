import { expect, it } from "vitest";
import { bulkChangeOf, changeOf, commonFields, duplicateName, labelledChangeOf } from "./change";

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

it("keeps a field's name when its label changes", () => {
  const edited = [
    { name: "Сцена", value: "1", saved: { name: "scene", label: "scene" } },
    { name: "take", value: "2", saved: { name: "tkae", label: "tkae" } },
    { name: "Shoot location", value: "Pier" },
  ];
  expect(labelledChangeOf({ scene: "1", tkae: "2" }, edited)).toEqual({
    fields: { take: "2", tkae: null, "Shoot location": "Pier" },
    labels: { scene: "Сцена" },
  });
});

it("finds a name that is used twice", () => {
  expect(duplicateName(rows(["", ""], ["", ""], ["shot", "a"], ["shot ", "b"]))).toBe("shot");
  expect(duplicateName(rows(["shot", "a"], ["take", "a"]))).toBeUndefined();
});

it("changes only the edited fields of a selection, and keeps mixed values", () => {
  const before = commonFields([
    { fields: { shot: "sh010", artist: "Mia", constructor: "x" } },
    { fields: { shot: "sh020", artist: "Mia" } },
  ]);
  expect(Object.fromEntries(before)).toEqual({ artist: "Mia", constructor: null, shot: null });
  const change = (edits: Record<string, string | null>) => bulkChangeOf(before, Object.entries(edits));
  expect(change({ artist: "Mia ", shot: " ", vendor: "" })).toEqual({});
  const edits = { artist: "", shot: null, vendor: "North" };
  expect(change(edits)).toEqual(edits);
});
