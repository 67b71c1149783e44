import { expect, test } from "vitest";
import { missingLabel } from "./origin";

test("a missing subclip or video is named, and a missing event is numbered", () => {
  const missing = { event: "002", media: "A001.mov" };
  expect(missingLabel(missing, { subclips: ["Wide", "Close"] })).toBe("Close · A001.mov");
  expect(missingLabel(missing, { videos: ["A.mov", "B.mov"] })).toBe("B.mov");
  expect(missingLabel(missing, {})).toBe("Event 002 · A001.mov");
  expect(missingLabel({ event: "", media: "" }, {})).toBe("Unreadable events");
});
