import { expect, it } from "vitest";
import { RENDER_AGAIN } from "./strings";

it("lists what is rendered again", () => {
  const started = (renditions: boolean, clips: number, proxies: number) =>
    RENDER_AGAIN.started({ renditions, clips, proxies });
  expect(started(true, 0, 0)).toBe("Rendering again: the video.");
  expect(started(true, 2, 1)).toBe("Rendering again: the video, 2 subclips, 1 edit proxy.");
  expect(started(false, 0, 0)).toMatch(/^Nothing is missing/);
});
