import { expect, it } from "vitest";
import { languageName } from "./languageName";

it("names a language, or shows its tag", () => {
  expect(languageName("fr", "en")).toBe("French");
  expect(languageName("fr", "de")).toBe("Französisch");
  expect(languageName("not a tag", "en")).toBe("not a tag");
});
