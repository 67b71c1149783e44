import { expect, it } from "vitest";
import { filterChoices } from "./choices";
import { DEFAULT_VIEW } from "./viewUrl";

it("offers only filters that can narrow the list", () => {
  const facets = { sites: [{ name: "here", videos: 3 }], cameras: [{ name: "FX6", videos: 2 }], sdr: 3 };
  const names = filterChoices(DEFAULT_VIEW, facets, []).map(([name]) => name);
  expect(names).toEqual(["Kind", "Status", "Approval", "Rating", "Camera", "Original", "Versions"]);
});

it("adds a tag to those that are already chosen", () => {
  const tags = ["a", "b"].map((name) => ({ name, videos: 1 }));
  const choices = filterChoices({ ...DEFAULT_VIEW, tags: ["a"] }, { tags }, []);
  expect(choices.find(([name]) => name === "Tag")?.[2]).toEqual([["b", { tags: ["a", "b"] }, 1]]);
});
