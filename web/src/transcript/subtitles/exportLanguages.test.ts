import { expect, it } from "vitest";
import { exportLanguages } from "./exportLanguages";

const choices = (...tags: (string | null)[]) =>
  exportLanguages(tags.map((language) => ({ label: "", language }))).map(({ language }) => language);

it("exports all languages by default", () => {
  expect(choices(null, "en", "fr", "mul")).toEqual([null, "en", "fr"]);
  expect(choices("en")).toEqual(["en"]);
  expect(choices()).toEqual([]);
});
