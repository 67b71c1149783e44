// Texts about edit proxies.

import { texts } from "../../i18n/language";
import type { BurnIn } from "../../api/types";

export const PROXIES = texts("PROXIES", {
  title: "Proxies",
  hint: "Proxies are lightweight files for editing. Relink to the originals for finishing.",
  create: "Create proxy",
  createAs: (preset: string) => `Create proxy: ${preset}`,
  createMaster: "Create master",
  createMasterAs: (preset: string) => `Create master: ${preset}`,
  creatingMaster: (preset: string) => `Creating ${preset} master.`,
  masterExists: (preset: string) => `The ${preset} master already exists.`,
  masters: "Masters",
  creating: (preset: string) => `Creating ${preset} proxy.`,
  exists: (preset: string) => `The ${preset} proxy already exists.`,
  none: "No proxies yet.",
  loadFailed: "Could not load the proxies.",
  lines: (lines: number) => `up to ${lines}p`,
  burnIn: ({ timecode, name }: BurnIn) =>
    timecode && name
      ? "burned-in timecode and name"
      : timecode
        ? "burned-in timecode"
        : name
          ? "burned-in name"
          : "",
  lut: "preset’s LUT baked in",
  videoLut: "video’s LUT baked in",
  syncedAudio: "synced audio",
  ofProject: "project default",
  states: {
    queued: "Queued",
    rendering: "Rendering",
    ready: "Ready",
    failed: "Failed",
  },
  progress: (name: string) => `Progress: ${name}`,
  downloadLabel: (name: string, size: string) => `Download ${name} proxy, ${size}`,
  delete: (name: string) => `Delete ${name} proxy`,
  deleted: (name: string) => `${name} proxy deleted.`,
  deleteFailed: "Could not delete the proxy.",
  retry: "Retry",
  retryLabel: (name: string) => `Retry ${name} proxy`,
  report: "Relink check",
  reportLabel: (name: string) => `Relink check for ${name} proxy`,
  text: "burn-ins",
  subtitles: "burned-in subtitles",
  mask: "mask",
  logo: "logo",
  slate: "slate",
} as const);

/** The property that each rule of the report compares. */
export const RELINK_RULES: Record<string, string> = texts("RELINK_RULES", {
  name: "File name",
  timecode: "Start timecode",
  duration: "Duration",
  frame_rate: "Frame rate",
  audio: "Audio tracks and channels",
  reel: "Reel name",
  field_order: "Field order",
  size: "Resolution",
  pixel_aspect: "Pixel aspect ratio",
  colour: "Colour space",
  pictures: "Frame content",
  alpha: "Alpha channel",
});

const listed = (rules: readonly string[]) =>
  rules.map((rule) => (RELINK_RULES[rule] ?? rule).toLowerCase()).join(", ");

export const REPORT = texts("REPORT", {
  title: (name: string) => `Relink check: ${name}`,
  loading: "Comparing the proxy with the original…",
  loadFailed: "Could not load the report.",
  allRelink: "This proxy will relink in all the NLEs below.",
  someRefuse: (names: readonly string[]) => `This proxy won’t relink in: ${names.join(", ")}.`,
  rule: (rule: string) => RELINK_RULES[rule] ?? rule,
  rules: "Compared properties",
  columns: { rule: "Property", original: "Original", proxy: "Proxy" },
  matches: "Matches",
  differs: "Differs",
  untagged: "untagged",
  nles: "Results by NLE",
  relinks: "Relinks",
  refuses: "Won’t relink",
  required: (rules: readonly string[]) => `Must match: ${listed(rules)}.`,
  ignored: (rules: readonly string[]) => `Relinks despite differences in: ${listed(rules)}.`,
  method: "Based on a frame-by-frame check of the proxy, not on a test in each NLE.",
  close: "Close",
} as const);
