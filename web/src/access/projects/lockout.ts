// Pure: finds out who could still open and manage a sealed project that has these members.

import type { Group, Person, Project } from "../../api/types";

export interface Lockout {
  /** The signed-in user would lose access. */
  self: boolean;
  noManager: boolean;
}

export interface Accounts {
  userId: string | null;
  people: readonly Pick<Person, "id" | "is_admin" | "is_disabled">[];
  groups: readonly Pick<Group, "id" | "members">[];
}

export function lockoutOf(members: Project["members"], { userId, people, groups }: Accounts): Lockout {
  const roles = members.flatMap(({ id, is_group, level }) => {
    const ids = is_group ? (groups.find((group) => group.id === id)?.members ?? []) : [id];
    return people.filter((person) => ids.includes(person.id)).map((person) => ({ person, level }));
  });
  return {
    self: !roles.some(({ person }) => person.id === userId),
    // An administrator who is a member manages the project, whatever their role.
    noManager: !roles.some(
      ({ person, level }) => !person.is_disabled && (level === "manager" || person.is_admin),
    ),
  };
}
