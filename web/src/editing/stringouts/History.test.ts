import { expect, it, vi } from "vitest";
import { ApiError } from "../../api/client";
import type { StringoutItem } from "../../api/types";
import { applyEdit, type Edit } from "./edits";
import { History } from "./History";
import type { Timeline } from "./timeline";

const frame_rate = { num: 25, den: 1 };

/** Items 1 to 4 show the videos a to d, and item 5 is a gap. */
function createHistory() {
  let lastId = 0;
  const itemOf = (video_id?: string | null) =>
    ({
      id: ++lastId,
      source: video_id ? { video_id, in_frame: 0, out_frame: 9, frame_rate } : null,
    }) as StringoutItem;
  let timeline: Timeline = { frame_rate, duration_frames: 0, items: [..."abcd", null].map(itemOf) };
  const save = vi.fn(async (edit: Edit, _key?: string) => {
    if (edit.kind === "restore") {
      const added = edit.items.map(({ video }) => itemOf(video));
      timeline = { ...timeline, items: [...timeline.items, ...added] };
      timeline = applyEdit(timeline, { ...edit, kind: "move", ids: added.map(({ id }) => id) });
    } else timeline = applyEdit(timeline, edit);
    return timeline;
  });
  const videos = () => timeline.items.map(({ source }) => source?.video_id ?? "-").join("");
  return { history: new History({ read: () => timeline, save }), save, videos };
}

it("undoes and redoes edits of restored items, until a new edit", async () => {
  const { history, videos } = createHistory();
  await history.edit({ kind: "move", ids: [1], before: 4 });
  await history.edit({ kind: "remove", ids: [3, 1] });
  const states = [];
  for (const direction of ["undo", "undo", "redo", "redo", "undo", "undo"] as const) {
    await history.step(direction);
    states.push(videos());
  }
  expect(states).toEqual(["bcad-", "abcd-", "bcad-", "bd-", "bcad-", "abcd-"]);
  await history.edit({ kind: "remove", ids: [2] });
  expect(history.has("redo")).toBe(false);
});

it.each([
  [0, true],
  [503, true],
  [404, false],
])("keeps a step that fails with status %i", async (status, keepsKey) => {
  const { history, save, videos } = createHistory();
  await history.edit({ kind: "remove", ids: [2] });
  save.mockRejectedValueOnce(new ApiError(status, "", "Failed"));
  await expect(history.step("undo")).rejects.toThrow("Failed");
  await history.step("undo");
  expect(videos()).toBe("abcd-");
  expect(save.mock.calls[1]?.[1] === save.mock.calls[2]?.[1]).toBe(keepsKey);
});

it("restores an item in its place after another user removes the next one", async () => {
  const { history, save, videos } = createHistory();
  await history.edit({ kind: "remove", ids: [2] });
  await save({ kind: "remove", ids: [3] });
  await history.step("undo");
  expect(videos()).toBe("abd-");
});

it("reports steps that can't be undone, instead of undoing an older one", async () => {
  const { history, save, videos } = createHistory();
  await history.edit({ kind: "remove", ids: [1] });
  await history.edit({ kind: "remove", ids: [5] });
  await history.edit({ kind: "move", ids: [2], before: null });
  await save({ kind: "remove", ids: [2] });
  expect([await history.step("undo"), await history.step("undo"), videos()]).toEqual([false, false, "cd"]);
  expect([await history.step("undo"), videos()]).toEqual([true, "acd"]);
});
