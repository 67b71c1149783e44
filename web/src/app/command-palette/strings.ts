// Texts of the command palette.

import { texts } from "../../i18n/language";

export const PALETTE = texts("PALETTE", {
  title: "Search or run a command",
  placeholder: "Search videos, pages and commands",
  commands: "Commands",
  page: "On this page",
  videos: "Videos",
  library: "Go to library",
  list: "Go to library in list view",
  jobs: "Go to jobs",
  nodes: "Go to nodes",
  trash: "Go to trash",
  settings: (page: string) => `Settings: ${page}`,
  audioSync: "Go to audio sync",
  upload: "Upload videos",
  proxyRules: "Go to proxy rules",
  importTimeline: "Import timeline (EDL, XML, ALE, OTIO, CSV)",
  failedVideos: "Show failed videos",
  renderingVideos: "Show videos being rendered",
  failedJobs: "Show failed jobs",
  waitingJobs: "Show queued jobs",
  runningJobs: "Show running jobs",
  docs: "Open HTTP API documentation",
  searchLibrary: (text: string) => `Search the library for “${text}”`,
  subclips: "Go to subclips",
  stringouts: "Go to string-outs",
  inbox: "Go to inbox",
} as const);
