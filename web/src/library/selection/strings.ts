// Texts of the selection bar and the context menu.

import { texts } from "../../i18n/language";
import { count, grouped } from "../../lib/format";

export const SELECTION = texts("SELECTION", {
  label: "Selection",
  selected: (number: number) => `${grouped(number)} selected`,
  selectAll: (number: number) => `Select all ${grouped(number)}`,
  loading: "Loading all items",
  download: "Download",
  asArchive: "As a ZIP archive",
  /** Name of an archive. */
  archive: "videos",
  archiveDownloading: (number: number, size: string) => `Downloading ${count(number, "file")}, ${size}.`,
  asFiles: "As separate files",
  asFolder: "To a folder",
  asFolderNote: "Keeps the original folder structure",
  progress: (number: number, all: number) => `${grouped(number)} of ${grouped(all)}`,
  downloading: (number: number) =>
    `Downloading ${count(number, "file")}. Your browser may ask for permission.`,
  conflicts: (paths: readonly string[]) =>
    `Nothing was downloaded, because the folder already contains different files with these names: ${paths.join(", ")}. Choose another folder.`,
  exists: (path: string) => `The download stopped, because ${path} already exists. Choose another folder.`,
  downloaded: (number: number) => `${count(number, "file")} downloaded.`,
  proxies: "Proxies",
  createMasters: (preset: string) => `Create ${preset} masters`,
  mastersRequested: (number: number, preset: string) =>
    `Creating ${preset} masters for ${count(number, "video")}.`,
  createProxies: (preset: string) => `Create ${preset} proxies`,
  downloadProxies: "Download finished proxies",
  proxiesRequested: (number: number, preset: string) =>
    `Creating ${preset} proxies for ${count(number, "video")}.`,
  /** Name of an archive. */
  proxiesArchive: (name: string) => `${name} proxies`,
  proxiesDownloading: (number: number) => `Downloading ${count(number, "proxy", "proxies")}.`,
  share: "Share",
  stack: "Stack as versions",
  videos: (number: number) => count(number, "video"),
  tags: "Tags and bins",
  export: "Export subclips and comments",
  exportNone: "None of the selected videos has subclips or open comments.",
  exported: (number: number) => `Exported ${count(number, "video")}.`,
  retry: "Retry",
  retried: (number: number) => `Retrying ${count(number, "job")}.`,
  retryNone: "The selected videos have no failed jobs to retry.",
  project: "Move to another project",
  moved: (number: number, project: string) => `${count(number, "item")} moved to ${project}.`,
  delete: "Delete",
  clear: "Clear selection",
  archiveLeftOut: (number: number) =>
    `The archive lacks ${count(number, "file")}; see MISSING FILES.txt in it.`,
  asFile: "Original file",
  openInTab: "Open in new tab",
  copyLink: "Copy link",
  rename: "Rename",
  back: "Back",
  mp4Note: "Playback quality",
  audioOnly: "Audio only",
  more: "More actions",
} as const);
