import { expect, it } from "vitest";
import type { Clip } from "../../api/types";
import { additionOf, type FootageVideo } from "./footage";

const VIDEO: FootageVideo = {
  id: "a",
  project: "p",
  is_still: false,
  video_codec: "h264",
  duration_frames: 50,
  clips: [{ id: "c", in_frame: 5, out_frame: 9 } as Clip],
};

it("leaves out stills, audio files and videos that haven't been analysed", () => {
  const others = [{ is_still: true }, { video_codec: "none" }, { duration_frames: null }];
  const videos = [VIDEO, ...others.map((other) => ({ ...VIDEO, ...other, project: "q" }))];
  expect(additionOf({ videos })).toEqual({ items: [{ video: "a" }], projects: ["p"], leftOut: 3 });
});

it("adds a marked range as the subclip that it equals", () => {
  const itemsOf = (out: number) => additionOf({ videos: [VIDEO], range: { in: 5, out } }).items;
  expect(itemsOf(9)).toEqual([{ clip: "c" }]);
  expect(itemsOf(10)).toEqual([{ video: "a", in_frame: 5, out_frame: 10 }]);
});
