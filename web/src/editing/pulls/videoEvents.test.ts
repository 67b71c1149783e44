import { expect, test } from "vitest";
import { videoEvents } from "./videoEvents";

const first = { id: "a", duration_frames: 200 };
const second = { id: "b", duration_frames: 50 };

test("whole videos are numbered in their order", () => {
  expect(videoEvents([first, second], null)).toEqual([
    { event: "001", video_id: "a", in_frame: 0, out_frame: 200 },
    { event: "002", video_id: "b", in_frame: 0, out_frame: 50 },
  ]);
});

test("a range limits the frames", () => {
  expect(videoEvents([first], { in: 10, out: 20 })).toMatchObject([{ in_frame: 10, out_frame: 20 }]);
});
