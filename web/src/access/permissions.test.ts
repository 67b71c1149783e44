import { expect, it } from "vitest";
import type { Me } from "../api/types";
import { allowedIn, type Settings } from "./permissions";

const me = {
  has_people: true,
  projects: ["viewer", "reviewer", "editor", "manager"].map((level) => ({ id: level, level })),
} as Me;
const check = (projects: string[], expected: string, settings: Partial<Settings> = {}, user = me) => {
  const all = projects.map((id) => ({ id, ...settings }) as Settings);
  const names = Object.entries(allowedIn(projects, user, all)).filter(([, isAllowed]) => isAllowed);
  expect(names.map(([name]) => name).join(" ")).toBe(expected);
};

it("allows what the role includes", () => {
  check(["viewer"], "");
  check(["reviewer"], "comment");
  check(["editor"], "comment edit share originals download");
  check(["manager"], "comment edit move share originals download");
  check(["other"], "comment edit move share originals download", {}, { ...me, has_people: false });
});

it("follows the settings of the project", () => {
  check(["viewer"], "download", { viewers_download: true });
  check(["editor"], "comment edit download", { editors_share: false, editors_download_originals: false });
});

it("uses the lowest role for videos of several projects", () => {
  check(["manager", "editor"], "comment edit share originals download");
  check(["manager", "viewer"], "");
});
