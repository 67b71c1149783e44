// Pure: the pages of the settings, and which of them a user can open.

import type { Me } from "../api/types";
import { allowedIn, type Settings } from "./permissions";
import { hasRole } from "./projectRole";

const canManage = (me: Me) => me.is_admin || (me.has_people && hasRole(me, "manager"));
const canShare = (me: Me, settings: readonly Settings[]) =>
  me.is_admin || !me.has_people || me.projects.some(({ id }) => allowedIn([id], me, settings).share);

const PAGES = [
  { path: "/account", name: "account", icon: "gear", isFor: () => true },
  { path: "/projects", name: "projects", icon: "grid", isFor: (me: Me) => me.has_people },
  { path: "/people", name: "users", icon: "user", isFor: (me: Me) => me.has_people && me.is_admin },
  { path: "/upload-links", name: "uploadLinks", icon: "upload", isFor: canShare },
  { path: "/branding", name: "branding", icon: "tag", isFor: (me: Me) => me.is_admin },
  { path: "/webhooks", name: "webhooks", icon: "export", isFor: canManage },
  { path: "/nodes/storage", name: "storage", icon: "archive", isFor: canManage },
  { path: "/history", name: "activity", icon: "clock", isFor: (me: Me) => me.has_people && canManage(me) },
] as const;

export function settingsPages(me: Me | undefined, settings: readonly Settings[] = []) {
  return PAGES.filter(({ path, isFor }) => (me ? isFor(me, settings) : path === "/account"));
}
