import { expect, it } from "vitest";
import { parseMemory, recall, remember, withChoice } from "./preferences";

it("remembers a choice until everybody gets another look", () => {
  const before = { look: "s-log3", chosen_for: null, grade: null, source_colour: null };
  remember("a", before, "off");
  expect(recall("a", before)).toBe("off");
  expect(recall("b", before)).toBeNull();
  expect(recall("a", { ...before, look: "v-log", chosen_for: "camera" })).toBeNull();
  expect(recall("a", null)).toBeNull();
  remember("a", before, null);
  expect(recall("a", before)).toBeNull();
});

it("reads only choices", () => {
  const memory = { "a:": "v-log", "b:s-log3": "off" };
  expect(parseMemory(JSON.stringify(memory))).toEqual(memory);
  for (const stored of [null, "", "3", "null", '{"videos":{"a":"v-log"},"cameras":{}}'])
    expect(parseMemory(stored)).toEqual({});
});

it("forgets the oldest of very many choices", () => {
  const many = Object.fromEntries(Array.from({ length: 500 }, (_, at) => [`v${at}`, "v-log"]));
  const memory = withChoice(many, "newest", "off");
  expect(Object.keys(memory)).toHaveLength(500);
  expect([memory["v0"], memory["v1"], memory["newest"]]).toEqual([undefined, "v-log", "off"]);
});
