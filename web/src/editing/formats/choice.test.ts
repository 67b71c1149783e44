import { expect, test } from "vitest";
import type { OutputChoice, OutputFormat } from "../../api/types";
import { defaultKey, hasChosenFormat, keyOf, otherWarnings, paramsOf, type FormatKey } from "./choice";
import { countReplaced, fallbacksOf, mergeChoices, outcomesOf } from "./summary";

const format = (name: string, warning: string | null = null): OutputFormat => ({
  name,
  description: name,
  is_copy: false,
  losses: [],
  warning,
});

const choice = (key: FormatKey, rest: Partial<OutputChoice> = {}): OutputChoice => ({
  original_quality: false,
  mode: null,
  preset: null,
  format: null,
  unavailable: null,
  ...paramsOf(key),
  ...rest,
});

const H264 = format("H.264", "The file has 8 bits.");
const PRORES = [choice("original", { format: format("ProRes") }), choice("smart", { format: H264 })];
const FORBIDDEN = [choice("original", { unavailable: "No permission." }), choice("smart", { format: H264 })];

test("a key survives a request, even for a preset that is named like a mode", () => {
  const keys: FormatKey[] = ["original", "smart", "instant", "preset:prores-hq", "preset:smart"];
  expect(keys.map((key) => keyOf(choice(key)))).toEqual(keys);
});

test("original quality and a preset override a subclip's mode", () => {
  expect(keyOf(choice("original", { mode: "encode" }))).toBe("original");
  expect(keyOf(choice("preset:dnxhr-hq", { mode: "encode" }))).toBe("preset:dnxhr-hq");
});

test("the default is the best format that is available", () => {
  const noCopies = (["original", "smart"] as const).map((key) =>
    choice(key, { unavailable: "No permission." }),
  );
  expect([PRORES, FORBIDDEN, noCopies].map(defaultKey)).toEqual(["original", "smart", "encode"]);
});

test("a subclip that was only saved has no chosen format", () => {
  expect(hasChosenFormat({ ...choice("smart"), status: "virtual" })).toBe(false);
  expect(hasChosenFormat({ ...choice("smart"), status: "ready" })).toBe(true);
  expect(hasChosenFormat({ ...choice("original"), status: "virtual" })).toBe(true);
});

test("the warning of a format is not repeated", () => {
  expect(otherWarnings(["Frame 3 is damaged.", "The file has 8 bits."], H264)).toEqual([
    "Frame 3 is damaged.",
  ]);
  expect(otherWarnings(undefined, null)).toEqual([]);
});

const planned = (video: string, choices: OutputChoice[], existing: FormatKey | null = null) => ({
  video,
  choices,
  existing,
});

test("only the videos without original quality fall back to smart, and their loss comes first", () => {
  const all = [planned("a", PRORES), planned("b", FORBIDDEN), planned("c", FORBIDDEN)];
  expect(defaultKey(mergeChoices(all))).toBe("original");
  expect(outcomesOf(all, "original")).toEqual([
    { videos: ["b", "c"], format: H264, unavailable: null },
    { videos: ["a"], format: format("ProRes"), unavailable: null },
  ]);
  expect(fallbacksOf(all, "original")).toEqual(["No permission."]);
  expect(outcomesOf(all, "smart").map(({ videos }) => videos)).toEqual([["a", "b", "c"]]);
  expect(fallbacksOf(all, "smart")).toEqual([]);
});

test("only files in another format are replaced", () => {
  const all = [planned("a", PRORES), planned("b", PRORES, "original"), planned("c", FORBIDDEN, "smart")];
  expect(countReplaced(all, "original")).toBe(0);
  expect(countReplaced(all, "smart")).toBe(1);
});
