import { expect, it, vi } from "vitest";
import { ApiError } from "../../../api/client";
import type { StringoutItem } from "../../../api/types";
import type { Attempt } from "../api";
import { applyEdit, type Edit } from "../edits";
import { History } from "./History";
import type { Timeline } from "../timeline";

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
  let revision = 0;
  const current = () => ({ ...timeline, revision: String(revision) });
  let cached = current();
  const saveElsewhere = (edit: Edit) => {
    revision += 1;
    if (edit.kind === "restore") {
      const added = edit.items.map(({ video }) => itemOf(video));
      timeline = { ...timeline, items: [...timeline.items, ...added] };
      timeline = applyEdit(timeline, { ...edit, kind: "move", ids: added.map(({ id }) => id) });
    } else timeline = applyEdit(timeline, edit);
  };
  const refresh = async () => {
    cached = current();
  };
  const save = vi.fn(async (edit: Edit, attempt?: Attempt) => {
    if (attempt && attempt.expected !== String(revision))
      throw new ApiError(409, "changed_meanwhile", "Stale");
    saveElsewhere(edit);
    await refresh();
    return timeline;
  });
  const first = () => timeline.items[0]?.source;
  const videos = () => timeline.items.map(({ source }) => source?.video_id ?? "-").join("");
  return { history: new History({ read: () => cached, refresh, save }), save, saveElsewhere, first, videos };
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

it("doesn't undo a trim after another user has set the same point", async () => {
  const { history, saveElsewhere, first } = createHistory();
  await history.edit({ kind: "change", ids: [1], change: { in_frame: 5 } });
  saveElsewhere({ kind: "change", ids: [1], change: { in_frame: 7 } });
  await expect(history.step("undo")).rejects.toThrow("another user has changed the item");
  expect(first()?.in_frame).toBe(7);
  saveElsewhere({ kind: "change", ids: [1], change: { in_frame: 5, out_frame: 8 } });
  await history.step("undo");
  expect(first()).toMatchObject({ in_frame: 0, out_frame: 8 });
});

it("undoes a move unless another user has moved the same item", async () => {
  const { history, saveElsewhere, videos } = createHistory();
  await history.edit({ kind: "move", ids: [1], before: 3 });
  saveElsewhere({ kind: "move", ids: [3], before: null });
  await history.step("undo");
  expect(videos()).toBe("abd-c");
  saveElsewhere({ kind: "move", ids: [1], before: null });
  await expect(history.step("redo")).rejects.toThrow("another user has changed the item");
  expect(videos()).toBe("bd-ca");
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
