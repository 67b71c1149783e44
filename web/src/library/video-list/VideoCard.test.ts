import { expect, it } from "vitest";
import type { Video } from "../../api/types";
import { durationOf, facts } from "./VideoCard";

const image = { width: 640, height: 480, video_codec: "image" };

it("describes a still without a frame rate or duration", () => {
  const still = {
    ...image,
    container: "jpeg",
    is_still: true,
    duration_frames: 1,
    frame_rate: { num: 1, den: 1 },
  };
  expect(facts(still as Video)).toBe("640×480 · JPEG");
  expect(durationOf(still as Video)).toBe("");
});

it("describes an animation like a video, with its container as the codec", () => {
  const gif = {
    ...image,
    container: "gif",
    is_still: false,
    duration_frames: 30,
    frame_rate: { num: 10, den: 1 },
  };
  expect(facts(gif as Video)).toBe("640×480 · 10 fps · GIF");
  expect(durationOf(gif as Video)).toBe("00:00:03");
});
