import { expect, it } from "vitest";
import type { AccessLevel } from "../../api/types";
import { uploadsInto } from "./uploadProject";

const LIBRARY = "00000000-0000-0000-0000-000000000000";
const user = (roles: Record<string, AccessLevel>) => ({
  has_people: true,
  projects: Object.entries(roles).map(([id, level]) => ({ id, level, name: id })),
});

it("offers a new version only where its upload would arrive", () => {
  expect(uploadsInto({ has_people: false, projects: [] }, LIBRARY)).toBe(true);
  expect(uploadsInto(user({ [LIBRARY]: "editor", coast: "manager" }), LIBRARY)).toBe(true);
  expect(uploadsInto(user({ [LIBRARY]: "editor", coast: "manager" }), "coast")).toBe(false);
  expect(uploadsInto(user({ [LIBRARY]: "viewer", coast: "editor" }), "coast")).toBe(true);
  expect(uploadsInto(user({ [LIBRARY]: "reviewer" }), LIBRARY)).toBe(false);
});
