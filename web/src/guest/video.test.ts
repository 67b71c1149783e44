import { expect, test } from "vitest";
import { filmOf, isOnWhole, notesAt, permille, placeOf, rangeOf } from "./video";
import type { ReviewNote, ReviewVideo } from "./types";

const VIDEO = {
  id: "1",
  filename: "cut_v3.mov",
  duration_frames: 200,
  frame_rate: { num: 25, den: 1 },
  start_timecode: "01:00:00:00",
  width: 1920,
  height: 1080,
  hls_url: "/hls/s/x/1/2/master.m3u8",
  peaks_url: null,
  thumbnails: [],
  clip: null,
} as unknown as ReviewVideo;
const note = (in_frame: number, out_frame: number) =>
  ({ in_frame, out_frame, created_at: "2026-01-01T12:00:00Z" }) as ReviewNote;

test("a subclip keeps the timecode of its film", () => {
  const clip = { id: "c", name: "Harbour", in_frame: 50, out_frame: 75 };
  const film = filmOf({ ...VIDEO, clip, hls_url: "/hls/s/x/1/2/clips/50-75/master.m3u8" });
  expect([film.title, film.first, film.end, film.isCut]).toEqual(["Harbour", 50, 75, true]);
  expect(placeOf(film, film.first)).toBe("01:00:02:00");
});

test("a video is not called silent while its waveform is still being rendered", () => {
  expect(filmOf({ ...VIDEO, status: "rendering" }).hasSound).toBe(true);
  expect(filmOf({ ...VIDEO, status: "failed" }).hasSound).toBe(true);
  expect(filmOf({ ...VIDEO, status: "ready" }).hasSound).toBe(false);
});

test("only a still has a large image", () => {
  const thumbnails = [{ size: "1280w" }, { size: "4096w" }] as ReviewVideo["thumbnails"];
  expect(filmOf({ ...VIDEO, thumbnails }).still).toEqual({ size: "4096w" });
  expect(filmOf({ ...VIDEO, thumbnails: thumbnails.slice(0, 1) }).still).toBeNull();
});

test("notes are on frames, on ranges and on the whole film", () => {
  const film = filmOf(VIDEO);
  const [frame, range, whole] = [note(12, 13), note(10, 20), note(0, 200)];
  expect([frame, range, whole].map((each) => isOnWhole(film, each))).toEqual([false, false, true]);
  expect(notesAt([frame, range, whole], 12)).toHaveLength(3);
  expect(notesAt([frame, range], 13)).toEqual([range]);
  expect(rangeOf(film, 12, 13)).toBe("01:00:00:12");
  expect(rangeOf(film, 12, 26)).toBe("01:00:00:12 – 01:00:01:00");
});

test("only what was played counts as watched", () => {
  expect(permille([], 8)).toBe(0);
  expect(permille([[0, 2], [4, 6]], 8)).toBe(500); // prettier-ignore
  expect(permille([[0, 8.2]], 8)).toBe(1000); // prettier-ignore
  expect(permille([[0, 1]], 0)).toBe(0); // prettier-ignore
});
