import { expect, it } from "vitest";
import type { Video } from "../../api/types";
import { isIncomplete, isQueued } from "./status";

it("shows a video that no node has started as queued, not as rendering at 1%", () => {
  const video = { status: "rendering", at_work: [], progress_permille: 12 } as unknown as Video;
  expect(isQueued(video)).toBe(true);
  expect(isQueued({ ...video, at_work: ["a"] })).toBe(false);
  expect(isQueued({ ...video, progress_permille: 400 })).toBe(false);
  expect(isQueued({ ...video, status: "failed" })).toBe(false);
});

it("shows an abandoned upload as incomplete, not as uploading at 0%", () => {
  const created_at = new Date(0).toISOString();
  const video = { status: "uploading", upload: {}, progress_permille: 0, created_at } as Video;
  expect(isIncomplete(video, 10_000, 10_000)).toBe(false);
  expect(isIncomplete(video, 600_000, 600_000)).toBe(true);
  expect(isIncomplete({ ...video, progress_permille: 300 }, 590_000, 600_000)).toBe(false);
  expect(isIncomplete({ ...video, progress_permille: 300 }, 500_000, 600_000)).toBe(true);
});
