import { expect, it } from "vitest";
import type { Project } from "../../api/types";
import { dayText } from "../../lib/format";
import { changeOf, fieldsOf } from "./settingsChange";

const project = {
  quota_bytes: 2_000_000_000_000,
  copies: null,
  share: 10,
  preset: "dailies",
  locked_until: null,
} as Project;
const change = (part: Partial<ReturnType<typeof fieldsOf>>) =>
  changeOf(project, { ...fieldsOf(project), ...part });

it("sends only what was changed", () => {
  expect(change({})).toEqual({});
  expect(change({ quota_gb: "1500.5", copies: "3" })).toEqual({ quota_bytes: 1_500_500_000_000, copies: 3 });
});

it("sends an empty field as no setting", () => {
  expect(change({ quota_gb: "", preset: "" })).toEqual({ quota_bytes: 0, preset: "" });
});

it("locks the whole last day", () => {
  const { locked_until } = change({ locked_until: "2027-03-31" });
  expect(dayText(locked_until ?? "")).toBe("2027-03-31");
  const locked = { ...project, locked_until: locked_until ?? null };
  expect(changeOf(locked, fieldsOf(locked))).toEqual({});
});
