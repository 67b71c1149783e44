import { QueryClient } from "@tanstack/react-query";
import { beforeEach, expect, test, vi } from "vitest";
import { moveVideos, previewMove } from "../../access/api";
import { request } from "../../api/client";
import type { MovePreview } from "../../api/types";
import { notify } from "../../ui/notify";
import { needsConfirmation, planMove, runMove } from "./moveVideos";

vi.mock("../../access/api");
vi.mock("../../api/client", async (original) => ({ ...(await original<object>()), request: vi.fn() }));
vi.mock("../../ui/notify");
beforeEach(() => void vi.resetAllMocks());

const TARGET = { id: "coast", name: "Coast", level: "manager" } as const;
const NOTHING: MovePreview = { videos: [], bins: [], links: [], stringouts: [], locked_until: null };
const video = (id: string, project = "library") => ({ id, filename: id, project });
const MANY = Array.from({ length: 201 }, (_, number) => video(String(number)));
const lastToast = () => vi.mocked(notify).mock.lastCall ?? [];

test("the toast counts all versions, and undo returns each video to its own project", async () => {
  const videos = [video("v1"), video("v2"), video("other", "city")];
  vi.mocked(previewMove).mockResolvedValue({ ...NOTHING, videos });
  const plan = await planMove([video("v2"), video("other", "city"), video("there", "coast")], TARGET);
  expect(needsConfirmation(plan)).toBe(false);
  await runMove(new QueryClient(), plan);
  expect(lastToast()[0]).toBe("3 items moved to Coast.");
  lastToast()[1]?.action?.run();
  await vi.waitFor(() =>
    expect(vi.mocked(moveVideos).mock.calls).toEqual([
      ["coast", ["v2", "other"]],
      ["library", ["v1", "v2"], "coast"],
      ["city", ["other"], "coast"],
    ]),
  );
});

async function moveIntoSelects() {
  vi.mocked(previewMove).mockResolvedValue({ ...NOTHING, videos: [video("a")] });
  const items = [{ ...video("a"), folder_id: "day" }];
  await runMove(new QueryClient(), {
    ...(await planMove(items, TARGET)),
    into: { folder: "selects", items },
  });
}
const visitedFolders = () => vi.mocked(request).mock.calls.map(([, path]) => path.split("/").at(-2));

test("an item moves into a folder of another project, and undo returns it to its own", async () => {
  await moveIntoSelects();
  expect(visitedFolders()).toEqual(["library", "selects"]);
  lastToast()[1]?.action?.run();
  await vi.waitFor(() => expect(visitedFolders().slice(2)).toEqual(["coast", "day"]));
});

test("an item stays in its folder if the other project refuses it", async () => {
  vi.mocked(moveVideos).mockRejectedValue(new Error("The project is full."));
  await moveIntoSelects();
  expect([visitedFolders().at(-1), lastToast()[0]]).toEqual(["day", "The project is full."]);
});

test("the previews of a large selection are merged", async () => {
  const bins = [{ id: "bin", name: "Selects" }];
  vi.mocked(previewMove)
    .mockResolvedValueOnce({ ...NOTHING, videos: MANY, bins, locked_until: "2031-01-01T00:00:00Z" })
    .mockResolvedValueOnce({
      ...NOTHING,
      videos: MANY.slice(-2),
      bins,
      locked_until: "2030-01-01T00:00:00Z",
    });
  const plan = await planMove(MANY, TARGET);
  expect(plan).toMatchObject({ videos: MANY, bins, locked_until: "2031-01-01T00:00:00Z" });
  expect(moveVideos).not.toHaveBeenCalled();
});

test("a bin, a review link or a lock needs confirmation", () => {
  const one = [{ id: "1", name: "One" }];
  for (const part of [{ bins: one }, { links: one }, { locked_until: "2030-01-01T00:00:00Z" }])
    expect(needsConfirmation({ ...NOTHING, ...part })).toBe(true);
});

test("if a move fails halfway, the toast counts only the moved videos", async () => {
  vi.mocked(previewMove).mockImplementation(async (_project, ids) => ({
    ...NOTHING,
    videos: ids.map((id) => video(id)),
  }));
  vi.mocked(moveVideos).mockResolvedValueOnce().mockRejectedValueOnce(new Error("The project is full."));
  await runMove(new QueryClient(), await planMove(MANY, TARGET));
  expect(vi.mocked(notify).mock.calls.map(([text]) => text)).toEqual([
    "The project is full.",
    "200 items moved to Coast.",
  ]);
});
