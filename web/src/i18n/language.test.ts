import { expect, it } from "vitest";
import { languageFor, replace } from "./language";

it("takes the first language that there is", () => {
  const languageOf = (...wanted: string[]) => languageFor(wanted, ["de", "fr"]);
  expect(languageOf("de-AT", "en")).toBe("de");
  expect(languageOf("sv", "fr-CA", "de")).toBe("fr");
  expect(languageOf("en-GB", "de")).toBeNull();
  expect(languageOf("sv")).toBeNull();
});

it("replaces texts in place", () => {
  const english = { a: "One", b: { c: "Two", d: "Three" }, e: (n: number) => `${n} files` };
  const held = english.b;
  replace(english, { a: "Eins", b: { c: "Zwei" }, e: (n: number) => `${n} Dateien` });
  expect([english.a, held.c, held.d, english.e(2)]).toEqual(["Eins", "Zwei", "Three", "2 Dateien"]);
});
