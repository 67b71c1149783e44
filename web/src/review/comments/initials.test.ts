import { expect, it } from "vitest";
import { initials } from "./initials";

it.each([
  ["Ana Maria Sá", "AS"],
  ["ruth", "R"],
  ["Émile O’Neil", "ÉO"],
  ["kim.lee@studio.example", "KL"],
  ["𠮷田", "𠮷"],
  ["🎬 ", "?"],
  ["", "?"],
])("abbreviates %s to %s", (name, expected) => expect(initials(name)).toBe(expected));
