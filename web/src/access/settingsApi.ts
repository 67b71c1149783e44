// Requests that only the settings make. They are separate from `api.ts`, which every page loads.

import { useQuery } from "@tanstack/react-query";
import { encode, request } from "../api/client";
import type {
  AccessLevel,
  Body,
  Group,
  GroupContent,
  HistoryEntry,
  Invitation,
  MailChoice,
  Me,
  Page,
  Person,
  Project,
  ProjectChange,
  SignInEntry,
} from "../api/types";

export function changeMe(change: {
  full_name?: string;
  password?: string;
  old_password?: string;
  mail?: MailChoice;
}) {
  return request<Me>("PATCH", "/me", { body: change });
}

export function createTotpSecret(name: string) {
  return request<Body<"TotpSecret">>("POST", "/session/totp", { body: { name } });
}

/** Enrolment is a sign-in, whose session replaces all of the user's others. */
export function enrolTotp(name: string, secret: string, credentials: Body<"Reauthentication">) {
  return request<Body<"SignedIn">>("POST", "/session", {
    body: { name, totp_secret: secret, ...credentials },
  });
}

export function replaceRecoveryCodes(credentials: Body<"Reauthentication">) {
  return request<Body<"RecoveryCodes">>("POST", "/me/totp/recovery-codes", { body: credentials });
}

export function removeTotp(credentials: Body<"Reauthentication">) {
  return request<void>("POST", "/me/totp/remove", { body: credentials });
}

export function resetTotp(user: string) {
  return request<void>("DELETE", `/people/${encode(user)}/totp`);
}

export function listSessions(signal?: AbortSignal) {
  return request<Page<SignInEntry>>("GET", "/me/sessions", { signal });
}

export function endSession(id: string) {
  return request<void>("DELETE", `/me/sessions/${encode(id)}`);
}

export function signOut() {
  return request<void>("DELETE", "/session");
}

export function invitePerson(person: { name: string; full_name: string; is_admin: boolean }) {
  return request<Invitation>("POST", "/people", { body: person });
}

export function newLink(id: string) {
  return request<Invitation>("POST", `/people/${encode(id)}/invitation`);
}

export function changePerson(id: string, change: { is_admin?: boolean; is_disabled?: boolean }) {
  return request<Person>("PATCH", `/people/${encode(id)}`, { body: change });
}

export function useGroups() {
  return useQuery({
    queryKey: ["groups"],
    queryFn: ({ signal }) => request<Page<Group>>("GET", "/groups", { signal }),
  });
}

/** Creates a group, or replaces the one with this id. */
export function putGroup(id: string | null, group: GroupContent) {
  if (id === null) return request<Group>("POST", "/groups", { body: group });
  return request<Group>("PUT", `/groups/${encode(id)}`, { body: group });
}

export function deleteGroup(id: string, keepalive = false) {
  return request<void>("DELETE", `/groups/${encode(id)}`, { keepalive });
}

export function createProject(name: string) {
  return request<Project>("POST", "/projects", { body: { name } });
}

export function changeProject(id: string, change: ProjectChange) {
  return request<Project>("PATCH", `/projects/${encode(id)}`, { body: change });
}

/** Without a level, the member is removed. */
export function setMember(
  project: string,
  member: string,
  level: AccessLevel | null,
  expected?: string,
): Promise<unknown> {
  const path = `/projects/${encode(project)}/members/${encode(member)}`;
  return level === null
    ? request<void>("DELETE", path)
    : request<Project>("PUT", path, { body: { level }, query: { expected } });
}

export function verifyHistory(checkpoint: string | null) {
  return request<Body<"AuditVerification">>("GET", "/trail/verification", { query: { checkpoint } });
}

/** The `sign_ins` parameter of each filter. */
const SIGN_INS = { all: null, changes: "false", signIns: "true" } as const;
export type HistoryFilter = keyof typeof SIGN_INS;

export function listHistory(filter: HistoryFilter, cursor: string | null, signal?: AbortSignal) {
  return request<Page<HistoryEntry>>("GET", "/trail", {
    query: { cursor, limit: 100, sign_ins: SIGN_INS[filter] },
    signal,
  });
}
