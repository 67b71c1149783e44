import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { deleteWithUndo, finishTrashing, keep } from "./undoableDelete";
import { pauseToasts, runLatestAction } from "../ui/notify";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => {
  vi.runOnlyPendingTimers();
  vi.useRealTimers();
});

const sent: string[] = [];
const options = (ids: string[], send = (id: string) => Promise.resolve(sent.push(id))) => ({
  ids,
  send,
  text: "Deleted.",
  undo: "Undo",
  failed: "Could not delete.",
});

it("deletes when the notification disappears", async () => {
  sent.length = 0;
  deleteWithUndo(options(["a", "b"]));
  await vi.advanceTimersByTimeAsync(7000);
  expect(sent).toEqual([]);
  await vi.advanceTimersByTimeAsync(2000);
  expect(sent).toEqual(["a", "b"]);
});

it("sends moves to the trash on demand, but no other deletions", async () => {
  sent.length = 0;
  deleteWithUndo(options(["bin"]));
  deleteWithUndo({ ...options(["video"]), usesTrash: true });
  await finishTrashing();
  expect(sent).toEqual(["video"]);
  expect([runLatestAction(), runLatestAction()]).toEqual([true, false]);
});

it("deletes nothing after an undo", async () => {
  sent.length = 0;
  deleteWithUndo(options(["a"]));
  expect(runLatestAction()).toBe(true);
  await vi.advanceTimersByTimeAsync(60_000);
  expect(sent).toEqual([]);
  expect(runLatestAction()).toBe(false);
});

it("waits while the pointer is over the notification", async () => {
  sent.length = 0;
  deleteWithUndo(options(["a"]));
  pauseToasts(true);
  await vi.advanceTimersByTimeAsync(60_000);
  expect(sent).toEqual([]);
  pauseToasts(false);
  await vi.advanceTimersByTimeAsync(9000);
  expect(sent).toEqual(["a"]);
});

it("does not delete what somebody wants after all", async () => {
  sent.length = 0;
  deleteWithUndo(options(["a", "b"]));
  keep("a");
  await vi.advanceTimersByTimeAsync(9000);
  expect(sent).toEqual(["b"]);
});
