import { expect, test } from "vitest";
import { dayAndTime } from "../lib/format";
import { parseView } from "../library/search/viewUrl";
import type { ArchiveInfo, OriginalsStatus, Verification } from "./api";
import { avoidsCold, isUnderWay, linePoints, progressPermille, selectionOf, withLocalDates } from "./figures";

test("a view selects its place, and searches only if it has other filters", () => {
  const of = (query: string) => selectionOf(parseView(query));
  expect(of("?sort=-size&view=list&versions=all")).toBeNull();
  expect(of("?card=c&sort=-size")).toEqual({ project: null, card: "c", bin: null, search: null });
  expect(of("?bin=b&rating=0")).toMatchObject({ bin: "b", search: "rating=0&versions=newest" });
  expect(of("?q=a%26b%23&versions=all")?.search).toBe("q=a%26b%23");
});

test("progress counts only the files that move in its direction", () => {
  const states = { queued: 300, copying: 200, waiting: 100, archived: 400, copied: 0, restoring: 0 };
  const totals = Object.entries(states).map(([state, bytes]) => [state, { files: 1, bytes }]);
  const status = { ...Object.fromEntries(totals), transferred_bytes: 50 } as OriginalsStatus;
  expect(progressPermille(status, "archive")).toBe(550);
  expect(progressPermille(status, "restore")).toBe(1000);
});

test("unfinished archiving is not a restore", () => {
  const status = (files: number) => ({ is_working: true, restoring: { files } }) as OriginalsStatus;
  expect(isUnderWay(status(0), "archive")).toBe(true);
  expect(isUnderWay(status(0), "restore")).toBe(false);
  expect(isUnderWay(status(1), "restore")).toBe(true);
});

test("a verification reads archives by default only if none of its copies can be cold", () => {
  const archives = ["nas", "tape"].map((name) => ({ name, is_cold: name === "tape" }) as ArchiveInfo);
  const run = (archive: string, files = 1) => ({ copies: [{ archive }], total: { files } }) as Verification;
  expect(avoidsCold(run("nas"), archives)).toBe(true);
  expect(avoidsCold(run("tape"), archives)).toBe(false);
  expect(avoidsCold(run("nas", 2), archives)).toBe(false);
  expect(avoidsCold(run("nas"), [])).toBe(false);
});

test("timestamps in notes become local times", () => {
  const time = "2026-11-24T12:00:00.123Z";
  expect(withLocalDates(`Since ${time}.`)).toBe(`Since ${dayAndTime(time)}.`);
});

test("the chart places samples by time, and handles an empty cluster", () => {
  const samples = [10, 20, 50].map((time) => [time, time - 10] as const);
  expect(linePoints(samples, 40)).toBe("0.0,100.0 250.0,75.0 1000.0,0.0");
  expect(linePoints([[10, 0]], 0)).toBe("0.0,100.0");
});
