import { expect, test } from "vitest";
import type { Me } from "../api/types";
import { mainPages } from "./mainPages";

function extraPages(level: string, me: Partial<Me> = {}, path = "/"): string[] {
  const user = { has_people: true, is_admin: false, projects: [{ id: "a", level }], ...me } as Me;
  return mainPages(user, path).flatMap(([to]) => (to === "/jobs" || to === "/nodes" ? to : []));
}

test("Jobs is a main tab for managers, and Nodes for administrators", () => {
  for (const level of ["viewer", "reviewer", "editor"]) expect(extraPages(level)).toEqual([]);
  expect(extraPages("manager")).toEqual(["/jobs"]);
  expect(extraPages("viewer", { is_admin: true })).toEqual(["/jobs", "/nodes"]);
  expect(extraPages("viewer", { has_people: false })).toEqual(["/jobs", "/nodes"]);
  expect(extraPages("editor", {}, "/jobs")).toEqual(["/jobs"]);
});

test("the current page's link stays in place when the user has loaded", () => {
  const admin = { has_people: false } as Me;
  for (const path of ["/jobs", "/nodes"]) {
    const position = (me?: Me) => mainPages(me, path).findIndex(([to]) => to === path);
    expect(position()).toBe(position(admin));
  }
});
