// Texts about the account, users, groups, projects and the audit log.

import { texts } from "../i18n/language";

export const ACCESS = texts("ACCESS", {
  menu: "Team",
  account: "Your account",
  people: "People",
  links: "Links",
  projects: "Projects",
  trash: "Trash",
  history: "Activity",
  webhooks: "Webhooks",
  rules: "Rules",
  loadFailed: "Could not load this list",
  save: "Save",
  cancel: "Cancel",
  add: "Add",
  remove: "Remove",
  name: "Name",
  fullName: "Full name",
  saved: "Saved",
} as const);

export const ACCOUNT = texts("ACCOUNT", {
  signedInAs: (name: string) => `Signed in as ${name}`,
  noPerson: "Nobody has to sign in yet.",
  noPersonHint:
    "To invite your team, run this on a machine of the cluster. From then on, everybody signs in, and each person sees their own projects.",
  fullNameHint: "Shown beside your comments and changes.",
  password: "Change password",
  oldPassword: "Current password",
  newPassword: "New password (at least 10 characters)",
  passwordChanged: "Password changed. All other browsers and programs are signed out.",
  company: "Company account",
  connect: "Connect your company account",
  connectHint: "You can then sign in here without a separate password.",
  connected: "Your company account is connected: you can sign in with it.",
  sessions: "Where you are signed in",
  thisOne: "This browser",
  until: (day: string) => `until ${day}`,
  end: "Sign out",
  endLabel: (name: string) => `Sign out: ${name}`,
  signOut: "Sign out",
  mail: "Mail about comments",
  mailHint:
    "When somebody mentions you with @ and your name, replies to you, or comments by a link that you made.",
  mailChoices: { soon: "Within ten minutes", daily: "Once a day", never: "Never" },
  yourProjects: "Your projects",
  levels: {
    viewer: "You can watch",
    reviewer: "You can comment",
    editor: "You can edit",
    manager: "You manage it",
  },
} as const);

export const PEOPLE = texts("PEOPLE", {
  add: "Invite a person",
  nameHint: "E-mail address or user name",
  admin: "Administrator",
  adminHint: "Manages people, projects and nodes",
  link: (name: string) => `Send this link to ${name}`,
  linkHint: "It works once, for a week. With it, the person chooses a password.",
  mailed: (name: string) => `${name} was sent an invitation by mail`,
  mailedHint: "Its link works once, for a week. If the mail does not arrive, send this link yourself.",
  invited: "Has not signed in yet",
  disabled: "Disabled",
  newLink: "New sign-in link",
  disable: "Disable",
  disableNote: "Signs the person out everywhere. Their comments and uploads stay.",
  enable: "Enable",
  makeAdmin: "Make administrator",
  makePerson: "Remove administrator rights",
  actions: (name: string) => `Actions for ${name}`,
} as const);

export const GROUPS = texts("GROUPS", {
  title: "Groups",
  one: "Group",
  hint: "A group can be a member of projects, like a person.",
  add: "New group",
  empty: "No members yet",
  edit: "Name and members",
  editTitle: (name: string) => `Group ${name}`,
  members: "Members",
  removeNote: "Its members lose access to projects that only this group gives them",
  removed: (name: string) => `Group ${name} removed.`,
  removeFailed: "Could not remove the group.",
  directory: "Group in the company’s directory",
  directoryHint: "Members are updated each time somebody signs in with a company account.",
  fromDirectory: (name: string) => `${name} in the company’s directory`,
} as const);

export const PROJECTS = texts("PROJECTS", {
  add: "New project",
  videos: (number: number) => `${number} ${number === 1 ? "video" : "videos"}`,
  space: (used: string, quota: string) => `${used} of ${quota}`,
  noMembers: "No members yet: only administrators see this project.",
  addMember: "Add a person or group",
  level: (name: string) => `What ${name} may do`,
  removeMember: (name: string) => `Remove ${name}`,
  memberRemoved: (name: string, project: string) => `${name} removed from ${project}.`,
  levels: { viewer: "Viewer", reviewer: "Reviewer", editor: "Editor", manager: "Manager" },
  notes: {
    viewer: "Watch and read comments",
    reviewer: "Also comment",
    editor: "Also upload, cut, tag and delete",
    manager: "Also manage members and settings",
  },
  closed: "Closed",
  close: "Close project",
  closeNote: "Nobody sees its videos until you open it again.",
  open: "Open project",
  viewersDownload: "Viewers may download subclips and edit proxies",
  editorsDownload: "Editors may download originals",
  editorsShare: "Editors may make links for guests",
  show: "Show videos",
  hint: "Every video belongs to one project. Only its members and administrators see it.",
} as const);

export const SEALING = texts("SEALING", {
  sealed: "Sealed",
  seal: "Seal project",
  unseal: "Unseal project",
  sealTitle: (project: string) => `Seal ${project}?`,
  unsealTitle: (project: string) => `Unseal ${project}?`,
  meaning: "Administrators who are not members can’t see a sealed project.",
  audit:
    "If one of them changes a member’s account or group, or renews one of the project’s API tokens, the project’s Activity shows it.",
  unsealMeaning: "All administrators will be able to see and manage this project.",
  locksYouOut: "You will lose access to this project, and you won’t be able to undo this yourself.",
  joinFirst: "To keep your access, add yourself as a member first.",
  noManager: "The project will have no manager, so no user will be able to unseal it or change its members.",
  memberTitle: (project: string) => `Change the members of the sealed project ${project}?`,
  memberConfirm: "Change members",
  sealedNow: (project: string) => `${project} is sealed.`,
  unsealedNow: (project: string) => `${project} is no longer sealed.`,
} as const);

export const SETTINGS = texts("SETTINGS", {
  title: "Storage and rendering",
  quota: "Space for originals, in GB",
  quotaHint: "When it is used up, the project accepts no more videos.",
  noLimit: "No limit",
  copies: "Copies of each original",
  copiesHint: "Each is stored on another machine.",
  asCluster: "Same as the cluster",
  share: "Share of rendering",
  shareHint:
    "Usually 10. When several projects wait for renders, the nodes divide their time by these shares.",
  preset: "Preset for edit proxies",
  presetHint: "Offered first when somebody creates edit proxies.",
  noPreset: "None",
  locked: "Originals locked until",
  lockedHint: "Until then, nobody can delete an original for good. The date can only be extended.",
} as const);

export const HISTORY = texts("HISTORY", {
  empty: "No changes yet",
  emptyHint: "Once people sign in, their changes are listed here.",
  more: "Show older changes",
} as const);
