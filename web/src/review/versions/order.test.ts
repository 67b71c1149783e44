import { expect, test } from "vitest";
import { hasVersionNumber, inOrder } from "./order";

test("numbers in names count more than the order of the uploads", () => {
  const check = (first: string, second: string, older: string) => {
    const videos = [first, second].map((filename, day) => ({ filename, created_at: `2026-01-0${day + 1}` }));
    const [a, b] = videos as [(typeof videos)[0], (typeof videos)[0]];
    expect(inOrder(a, b)[0].filename).toBe(older);
    expect(inOrder(b, a)[0].filename).toBe(older);
  };
  check("cut_v10.mov", "cut_v9.mov", "cut_v9.mov");
  check("cut_v3.mov", "Cut_V4.mp4", "cut_v3.mov");
  check("rough.mov", "final.mov", "rough.mov");
  check("same.mov", "same.mov", "same.mov");
});

test("files of cameras and recorders have no number of a version", () => {
  const check = (filename: string, isNumbered: boolean, video_codec = "h264") =>
    expect([filename, hasVersionNumber({ filename, video_codec })]).toEqual([filename, isNumbered]);
  check("cut_v4.mov", true);
  check("spot V10 final.mov", true);
  check("trailer-2.mov", true);
  check("A001C0012.mov", false);
  check("cut.mov", false);
  check("dev12x.mov", false);
  check("T02.WAV", false, "none");
  check("mix_v2.wav", true, "none");
});
