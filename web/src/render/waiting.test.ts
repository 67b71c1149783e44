import { expect, it } from "vitest";
import type { Job, Video } from "../api/types";
import { canStall, isWaiting, waitingText } from "./waiting";

const video = (part: object) => ({ status: "ready", waiting_because: [], ...part }) as unknown as Video;
const job = (state: string, ...reasons: string[]) => ({ state, waiting_because: reasons }) as Job;

it("joins the reasons into one text", () => {
  expect(waitingText(job("waiting", "Node a is paused.", "Pool b has no workers."), 0)).toBe(
    "Node a is paused. Pool b has no workers.",
  );
  expect(waitingText(job("waiting", "Run `reelmesh resume`."), 0)).toBe("Run “reelmesh resume”.");
  expect(waitingText(video({}), 0)).toBe("");
});

it("rechecks only videos that have work left", () => {
  const statuses = ["uploading", "probing", "rendering", "ready", "failed", "kept"];
  expect(statuses.filter((status) => canStall(video({ status })))).toEqual(["probing", "rendering"]);
  expect(canStall(video({ waiting_because: ["Node a is paused."] }))).toBe(true);
  expect(canStall(video({ status: "probing", in_place: { state: "listed" } }))).toBe(false);
});

it("counts a finished job as waiting until it is published", () => {
  expect(isWaiting(job("done", "The origin is full."))).toBe(true);
  expect(isWaiting(job("waiting"))).toBe(true);
  expect(isWaiting(job("done"))).toBe(false);
  expect(isWaiting(job("running"))).toBe(false);
});
