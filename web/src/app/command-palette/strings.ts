// Texts of the command palette.

import { texts } from "../../i18n/language";

export const PALETTE = texts("PALETTE", {
  title: "Search or run a command",
  placeholder: "Search videos, pages and commands",
  commands: "Commands",
  page: "On this page",
  videos: "Videos",
  library: "Go to library",
  list: "Go to library as a list",
  jobs: "Go to jobs",
  nodes: "Go to nodes",
  links: "Go to links for guests",
  rules: "Go to rules for edit proxies",
  sound: "Go to doubtful sound",
  upload: "Upload videos",
  cutList: "Open a cut list (EDL, XML, ALE, OTIO, CSV)",
  failedVideos: "Show failed videos",
  renderingVideos: "Show videos being rendered",
  failedJobs: "Show failed jobs",
  waitingJobs: "Show waiting jobs",
  runningJobs: "Show running jobs",
  docs: "Open HTTP API documentation",
  searchLibrary: (text: string) => `Search the library for “${text}”`,
} as const);
