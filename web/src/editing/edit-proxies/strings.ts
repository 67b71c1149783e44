// Texts about edit proxies.

import { texts } from "../../i18n/language";
import type { BurnIn, EditCodec, ProxyStatus } from "../../api/types";

const CODECS: Record<EditCodec, string> = texts("CODECS", {
  prores_proxy: "ProRes 422 Proxy",
  prores_lt: "ProRes 422 LT",
  dnxhr_lb: "DNxHR LB",
  h264_intra: "H.264 all-intra (every frame a keyframe)",
});

export const PROXIES = texts("PROXIES", {
  title: "Edit proxies",
  hint: "Lightweight files for editing. Relink to the originals when you finish.",
  create: "Create edit proxy",
  createAs: (preset: string) => `Create edit proxy: ${preset}`,
  creating: (preset: string) => `Creating an edit proxy with ${preset}.`,
  exists: (preset: string) => `An edit proxy with ${preset} already exists.`,
  none: "No edit proxies yet. You can create one at any time, without uploading again.",
  loadFailed: "Could not load the edit proxies.",
  codec: (codec: EditCodec) => CODECS[codec],
  lines: (lines: number) => `up to ${lines}p`,
  burnIn: ({ timecode, name }: BurnIn) =>
    timecode && name
      ? "burned-in timecode and name"
      : timecode
        ? "burned-in timecode"
        : name
          ? "burned-in name"
          : "",
  lut: "with a LUT",
  look: "with the look of the video",
  syncedSound: "with the sound of the recorder",
  ofProject: "project default",
  states: {
    queued: "Queued",
    rendering: "Rendering",
    ready: "Ready",
    failed: "Failed",
  } satisfies Record<ProxyStatus, string>,
  progress: (name: string) => `Progress: ${name}`,
  downloadLabel: (name: string, size: string) => `Download edit proxy ${name}, ${size}`,
  delete: (name: string) => `Delete edit proxy ${name}`,
  deleted: (name: string) => `Edit proxy ${name} deleted.`,
  deleteFailed: "Could not delete.",
  retry: "Retry",
  retryLabel: (name: string) => `Retry: edit proxy ${name}`,
  report: "Will it relink?",
  reportLabel: (name: string) => `Will it relink? Edit proxy ${name}`,
} as const);

/** The property that each rule of the report compares. */
export const RULES: Record<string, string> = texts("RULES", {
  name: "File name",
  timecode: "Start timecode",
  duration: "Duration",
  frame_rate: "Frame rate",
  audio: "Audio tracks and channels",
  reel: "Reel name",
  field_order: "Field order",
  size: "Frame size",
  pixel_aspect: "Pixel aspect ratio",
  colour: "Colour space",
  pictures: "Frame content",
});

const listed = (rules: readonly string[]) =>
  rules.map((rule) => (RULES[rule] ?? rule).toLowerCase()).join(", ");

export const REPORT = texts("REPORT", {
  title: (name: string) => `Will ${name} relink?`,
  loading: "Comparing the two files.",
  loadFailed: "Could not load the report.",
  allRelink: "Relinks in all programs below.",
  someRefuse: (names: readonly string[]) => `Some programs will not relink it: ${names.join(", ")}.`,
  rule: (rule: string) => RULES[rule] ?? rule,
  rules: "Compared properties",
  columns: { rule: "Property", original: "Original", proxy: "Proxy" },
  matches: "Matches",
  differs: "Differs",
  notGiven: "not given",
  programs: "Result by program",
  relinks: "Relinks",
  refuses: "Does not relink",
  required: (rules: readonly string[]) => `Must match: ${listed(rules)}.`,
  ignored: (rules: readonly string[]) => `Relinks even if these differ: ${listed(rules)}.`,
  method: "Based on a frame-by-frame check of the proxy. The programs themselves were not run.",
  close: "Close",
} as const);
