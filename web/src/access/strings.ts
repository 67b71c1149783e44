// Texts about the account, users, groups, projects and the audit log.

import { texts } from "../i18n/language";
import { count } from "../lib/format";

export const ACCESS = texts("ACCESS", {
  menu: "Settings",
  account: "Your account",
  users: "Users",
  links: "Review links",
  projects: "Projects",
  trash: "Trash",
  activity: "Activity",
  webhooks: "Webhooks",
  rules: "Proxy rules",
  loadFailed: "Could not load this list",
  save: "Save",
  cancel: "Cancel",
  add: "Add",
  remove: "Delete",
  name: "Name",
  fullName: "Full name",
  saved: "Saved",
} as const);

export const ACCOUNT = texts("ACCOUNT", {
  signedInAs: (name: string) => `Signed in as ${name}`,
  signInOff: "Sign-in is off: anyone who can reach this server has full access.",
  signInOffHint:
    "To turn it on, create the first administrator by running this command on any node. Users will then have to sign in, and will see only their own projects.",
  fullNameHint: "Shown next to your comments and activity.",
  password: "Change password",
  oldPassword: "Current password",
  newPassword: "New password (at least 10 characters)",
  passwordChanged: "Password changed. Your other sessions have been signed out.",
  sso: "Single sign-on",
  connect: "Link your SSO account",
  connectHint: "Sign in through your organisation’s identity provider, without a separate password.",
  connected: "Your SSO account is linked.",
  sessions: "Active sessions",
  thisOne: "This browser",
  until: (day: string) => `Expires ${day}`,
  end: "Sign out",
  endLabel: (name: string) => `Sign out: ${name}`,
  signOut: "Sign out",
  mail: "Email notifications",
  mailHint:
    "Sent when you are @mentioned, when you get a reply, and when a guest comments on one of your review links.",
  mailChoices: { soon: "Within ten minutes", daily: "Once a day", never: "Never" },
  yourProjects: "Your projects",
  roles: { viewer: "Viewer", reviewer: "Reviewer", editor: "Editor", manager: "Manager" },
  signedOut: "Signed out on this device",
  toSignIn: "Go to sign-in",
} as const);

export const USERS = texts("USERS", {
  add: "Invite",
  nameHint: "Email or username",
  admin: "Admin",
  adminHint: "Administrators manage users, projects and nodes",
  link: (name: string) => `Send this link to ${name}`,
  linkHint: "The link lets them set a password. It can be used once and expires in a week.",
  mailed: (name: string) => `Invitation emailed to ${name}`,
  mailedHint: "If the email doesn’t arrive, send them this link. It can be used once and expires in a week.",
  invited: "Invitation pending",
  disabled: "Disabled",
  newLink: "Create invitation link",
  resetLink: "Create password reset link",
  disable: "Disable",
  disableNote: "Signs the user out everywhere. Their comments and uploads are kept.",
  enable: "Enable",
  makeAdmin: "Make admin",
  removeAdmin: "Remove as admin",
  actions: (name: string) => `Actions for ${name}`,
} as const);

export const GROUPS = texts("GROUPS", {
  title: "Groups",
  one: "Group",
  hint: "Add a group to a project to give all its members the same role.",
  add: "New group",
  empty: "No members yet",
  edit: "Edit group",
  editTitle: (name: string) => `Edit group ${name}`,
  members: "Members",
  removeNote: "Members lose any access that they have only through this group.",
  removed: (name: string) => `Group ${name} deleted.`,
  removeFailed: "Could not delete the group.",
  ssoGroup: "SSO group",
  ssoGroupHint: "Membership is updated each time a user signs in with SSO.",
  fromSso: (name: string) => `Synced with SSO group ${name}`,
} as const);

export const PROJECTS = texts("PROJECTS", {
  add: "New project",
  videos: (number: number) => count(number, "video"),
  space: (used: string, quota: string) => `${used} of ${quota}`,
  noMembers: "No members yet. Only administrators can see this project.",
  addMember: "Add a user or group",
  role: (name: string) => `Role for ${name}`,
  removeMember: (name: string) => `Remove ${name}`,
  memberRemoved: (name: string, project: string) => `${name} removed from ${project}.`,
  roles: { viewer: "Viewer", reviewer: "Reviewer", editor: "Editor", manager: "Manager" },
  roleHints: {
    viewer: "Can watch videos and read comments",
    reviewer: "Can also comment and approve",
    editor: "Can also upload, tag and delete videos, and create subclips",
    manager: "Can also manage members and settings",
  },
  archived: "Archived",
  archive: "Archive project",
  archiveNote: "Hides the project’s videos until you unarchive it.",
  unarchive: "Unarchive project",
  viewersDownload: "Viewers can download subclips and proxies",
  editorsDownload: "Editors can download originals",
  editorsShare: "Editors can create review links",
  show: "Show videos",
  hint: "Each video belongs to one project. Only the project’s members and administrators can see it.",
} as const);

export const SEALING = texts("SEALING", {
  sealed: "Restricted",
  seal: "Restrict project",
  unseal: "Remove restriction",
  sealTitle: (project: string) => `Restrict ${project}?`,
  unsealTitle: (project: string) => `Remove the restriction on ${project}?`,
  meaning: "Administrators who are not members can’t see a restricted project.",
  audit:
    "They can still change members’ accounts and groups, and rotate the project’s API tokens. These actions are recorded in Activity.",
  unsealMeaning: "All administrators will be able to see and manage this project.",
  locksYouOut: "You will lose access to this project, and you won’t be able to undo this yourself.",
  joinFirst: "To keep your access, add yourself as a member first.",
  noManager:
    "The project will have no manager, so no one will be able to remove the restriction or change its members.",
  memberTitle: (project: string) => `Change the members of the restricted project ${project}?`,
  memberConfirm: "Change members",
  sealedNow: (project: string) => `${project} is now restricted.`,
  unsealedNow: (project: string) => `${project} is no longer restricted.`,
} as const);

export const SETTINGS = texts("SETTINGS", {
  title: "Storage and rendering",
  quota: "Storage quota (GB)",
  quotaHint: "Applies to originals. New uploads are rejected once the quota is reached.",
  noLimit: "No limit",
  copies: "Copies of each original",
  copiesHint: "Each copy is stored on a different node.",
  asCluster: "Cluster default",
  priority: "Scheduling weight",
  priorityHint:
    "When several projects have queued jobs, they share render time in proportion to their weights. The default is 10.",
  preset: "Default proxy preset",
  presetHint: "Listed first when you create a proxy.",
  noPreset: "None",
  locked: "Lock originals until",
  lockedHint:
    "Originals can’t be deleted permanently before this date. You can extend the lock, but not shorten it.",
} as const);

export const ACTIVITY = texts("ACTIVITY", {
  empty: "No activity yet",
  emptyHint: "Changes made by signed-in users will appear here.",
  more: "Show older activity",
} as const);
