import { expect, test } from "vitest";
import type { AccessLevel } from "../../api/types";
import { lockoutOf } from "./lockout";

const accounts = {
  userId: "ana",
  people: [
    { id: "ana", is_admin: true, is_disabled: false },
    { id: "ben", is_admin: false, is_disabled: false },
    { id: "kim", is_admin: false, is_disabled: true },
  ],
  groups: [
    { id: "it", members: ["ana"] },
    { id: "empty", members: [] },
  ],
};
const member = (id: string, level: AccessLevel, is_group = false) => ({ id, name: id, level, is_group });

test("an administrator who is not a member loses access", () => {
  expect(lockoutOf([member("ben", "manager")], accounts)).toEqual({ self: true, noManager: false });
});

test("an administrator who is a member through a group still manages the project", () => {
  expect(lockoutOf([member("it", "viewer", true)], accounts)).toEqual({ self: false, noManager: false });
});

test("editors, disabled users and empty groups don't count as managers", () => {
  const members = [member("ben", "editor"), member("kim", "manager"), member("empty", "manager", true)];
  expect(lockoutOf(members, accounts).noManager).toBe(true);
});
