import { expect, test } from "vitest";
import type { AccessLevel, Me } from "../api/types";
import { canUpload } from "./projectRole";
import { settingsPages } from "./settingsPages";

const user = (...levels: AccessLevel[]) =>
  ({
    has_people: true,
    is_admin: false,
    projects: levels.map((level) => ({ id: level, name: level, level })),
  }) as Me;

test.each([
  ["a user without projects", user(), false, "account projects"],
  ["a reviewer", user("viewer", "reviewer"), false, "account projects"],
  ["an editor", user("viewer", "editor"), true, "account projects uploadLinks"],
  ["a manager", user("manager"), true, "account projects uploadLinks webhooks storage activity"],
  [
    "an admin",
    { ...user(), is_admin: true },
    true,
    "account projects users uploadLinks branding webhooks storage activity",
  ],
  [
    "sign-in off",
    { ...user(), has_people: false, is_admin: true },
    true,
    "account uploadLinks branding webhooks storage",
  ],
])("uploads and settings for %s", (_, me, uploads, pages) => {
  expect(canUpload(me)).toBe(uploads);
  expect(settingsPages(me).map(({ name }) => name)).toEqual(pages.split(" "));
});

test("hides the upload links from an editor who can't share in any project", () => {
  const project = {
    id: "editor",
    editors_share: false,
    editors_download_originals: true,
    viewers_download: false,
  };
  const names = (me: Me) => settingsPages(me, [project]).map(({ name }) => name);
  expect(names(user("editor"))).toEqual(["account", "projects"]);
  expect(names(user("editor", "manager"))).toContain("uploadLinks");
});
