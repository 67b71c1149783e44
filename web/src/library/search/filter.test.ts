import { expect, it } from "vitest";
import { matches, dayStart, NO_FILTER, parametersOf, type VideoFilter } from "./filter";
import { queryString } from "../../lib/queryString";
import type { Video } from "../../api/types";

const video = {
  filename: "Harbour Caf\u00e9.mov",
  status: "ready",
  tags: ["Day 4", "B-roll"],
  bins: ["b"],
  frame_rate: { num: 30000, den: 1001 },
  copies: [{ node: "n", site: "stage" }],
  created_at: "2026-11-24T12:00:00Z",
  camera: "Sony FX6",
  reel: "A012",
  recorded_at: "2026-11-23T23:50:00+09:00",
  hdr: true,
  bit_depth: 10,
  kind: "video",
  fields: { shot: "SH010", notes: "a=b" },
} as unknown as Video;
const isMatch = (part: Partial<VideoFilter>) => matches(video, { ...NO_FILTER, ...part });

it("matches videos like the API", () => {
  expect(isMatch({})).toBe(true);
  expect(isMatch({ tags: ["day 4", "B-ROLL"] })).toBe(true);
  expect(isMatch({ tags: ["day 4", "x"] })).toBe(false);
  expect(isMatch({ bin: "b", rate: "30000/1001", site: "stage", q: "HARB" })).toBe(true);
  expect(isMatch({ bin: "c" })).toBe(false);
  expect(isMatch({ q: "cafe\u0301" })).toBe(true);
  expect(isMatch({ q: "roll CAFE" })).toBe(true);
  expect(isMatch({ q: "cafe beach" })).toBe(false);
  expect(isMatch({ rate: "30" })).toBe(false);
  expect(isMatch({ site: "home" })).toBe(false);
});

it("filters by kind and by the whole values of fields", () => {
  const fields = ["shot=sh010", "notes=a=b"];
  expect(isMatch({ kind: "video", fields })).toBe(true);
  expect(isMatch({ kind: "audio" })).toBe(false);
  for (const field of ["shot=sh01", "artist=sh010"]) expect(isMatch({ fields: [field] })).toBe(false);
  const query = queryString(parametersOf({ ...NO_FILTER, fields }));
  expect(new URLSearchParams(query).getAll("field")).toEqual(fields);
});

it("filters by what the file says of its recording", () => {
  const recording = { camera: "Sony FX6", reel: "A012", shot: "2026-11-23", hdr: true, bits: 10 };
  expect(isMatch(recording)).toBe(true);
  const others = [{ camera: "Sony" }, { reel: "a012" }, { shot: "2026-11-24" }, { hdr: false }, { bits: 8 }];
  for (const other of others) expect(isMatch({ ...recording, ...other })).toBe(false);
  expect(isMatch({ q: "fx6 a012 2026-11-23" })).toBe(true);
});

it("knows nothing of the recording before the analysis, like the API", () => {
  const unknown = { ...video, camera: null, reel: null, recorded_at: null, hdr: null, bit_depth: null };
  const isUnknownMatch = (part: Partial<VideoFilter>) => matches(unknown, { ...NO_FILTER, ...part });
  expect(isUnknownMatch({ hdr: false })).toBe(true);
  const parts = [
    { hdr: true },
    { bits: 8 },
    { camera: "Sony FX6" },
    { reel: "A012" },
    { shot: "2026-11-23" },
  ];
  for (const part of parts) expect(isUnknownMatch(part)).toBe(false);
});

it("finds what is in the bins inside a bin", () => {
  const bins = [
    { id: "a", parent: null },
    { id: "b", parent: "c" },
    { id: "c", parent: "d" },
    { id: "d", parent: null },
  ];
  const isIn = (bin: string) => matches(video, { ...NO_FILTER, bin }, bins);
  expect(["a", "b", "c", "d"].map(isIn)).toEqual([false, true, true, true]);
});

it("filters by whole days in local time", () => {
  const day = (date: Date) =>
    `${date.getFullYear()}-${String(date.getMonth() + 1).padStart(2, "0")}-${String(date.getDate()).padStart(2, "0")}`;
  const here = day(new Date(video.created_at));
  expect(isMatch({ from: here, to: here })).toBe(true);
  expect(isMatch({ from: day(dayStart(here, 1) as Date) })).toBe(false);
  expect(isMatch({ to: day(dayStart(here, -1) as Date) })).toBe(false);
  expect(parametersOf({ ...NO_FILTER, to: "nonsense" }).to).toBeUndefined();
  expect(dayStart("")).toBeNull();
});

it("leaves out the sidecar files of a camera card", () => {
  expect(matches({ ...video, status: "kept" }, NO_FILTER)).toBe(false);
});
