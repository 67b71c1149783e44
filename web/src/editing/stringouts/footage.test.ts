import { expect, it } from "vitest";
import type { Clip } from "../../api/types";
import { additionOf, type FootageVideo } from "./footage";

const VIDEO: FootageVideo = {
  id: "a",
  project: "p",
  duration_frames: 50,
  clips: [{ id: "c", in_frame: 5, out_frame: 9 } as Clip],
};

it("leaves out files that haven't been analysed", () => {
  const videos = [VIDEO, { ...VIDEO, duration_frames: null, project: "q" }];
  expect(additionOf({ videos })).toEqual({ items: [{ video: "a" }], projects: ["p"], leftOut: 1 });
});

it("adds a marked range as the subclip that it equals", () => {
  const itemsOf = (out: number) => additionOf({ videos: [VIDEO], range: { in: 5, out } }).items;
  expect(itemsOf(9)).toEqual([{ clip: "c" }]);
  expect(itemsOf(10)).toEqual([{ video: "a", in_frame: 5, out_frame: 10 }]);
});
