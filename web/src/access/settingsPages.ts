// Pure: the pages of the settings, and which of them a user can open.

import type { Me } from "../api/types";
import { canUpload, hasRole } from "./projectRole";

const canManage = (me: Me) => me.is_admin || (me.has_people && hasRole(me, "manager"));

const PAGES = [
  { path: "/account", name: "account", icon: "gear", isFor: () => true },
  { path: "/projects", name: "projects", icon: "grid", isFor: (me: Me) => me.has_people },
  { path: "/people", name: "users", icon: "user", isFor: (me: Me) => me.has_people && me.is_admin },
  { path: "/links", name: "links", icon: "link", isFor: canUpload },
  { path: "/upload-links", name: "uploadLinks", icon: "upload", isFor: canUpload },
  { path: "/branding", name: "branding", icon: "tag", isFor: (me: Me) => me.is_admin },
  { path: "/rules", name: "rules", icon: "film", isFor: canUpload },
  { path: "/webhooks", name: "webhooks", icon: "export", isFor: canManage },
  { path: "/history", name: "activity", icon: "clock", isFor: (me: Me) => me.has_people && canManage(me) },
] as const;

export function settingsPages(me: Me | undefined) {
  return PAGES.filter(({ path, isFor }) => (me ? isFor(me) : path === "/account"));
}
