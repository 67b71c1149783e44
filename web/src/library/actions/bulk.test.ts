import { unzipSync } from "fflate";
import { expect, it, vi } from "vitest";
import type { Video } from "../../api/types";
import { exportVideo, exportVideos } from "../../editing/timeline-export/api";
import { download } from "../../lib/download";
import { exportSubclips, isExportable, uniqueName } from "./bulk";

vi.mock("../../lib/download");
vi.mock("../../editing/timeline-export/api", () => ({
  EXPORT_VIDEOS_MAX: 2,
  exportVideo: vi.fn(async (id: string) => ({ name: `${id}.edl`, blob: new Blob([id]), remarks: "" })),
  exportVideos: vi.fn(async () => ({
    name: "Subclips.edl",
    blob: new Blob(["all"]),
    remarks: "One marker is left out.",
  })),
}));

const videos = ["a", "b", "c"].map((id) => ({ id, filename: `${id}.mov` }) as Video);

it("exports several videos as one file", async () => {
  expect(await exportSubclips(videos.slice(0, 2), "edl")).toBe("One marker is left out.");
  expect(exportVideos).toHaveBeenCalledWith(["a", "b"], "edl");
  expect(download).toHaveBeenLastCalledWith(expect.any(Blob), "Subclips.edl");
});

it("exports more videos than the API allows for one file as an archive", async () => {
  await exportSubclips(videos, "edl");
  expect(exportVideo).toHaveBeenCalledTimes(3);
  expect(download).toHaveBeenLastCalledWith(expect.any(Blob), "subclips-edl.zip");
  const archive = vi.mocked(download).mock.lastCall?.[0] ?? new Blob();
  const files = unzipSync(new Uint8Array(await archive.arrayBuffer()));
  expect(Object.keys(files)).toEqual(["a.edl", "b.edl", "c.edl"]);
});

it("gives the files of an archive unique names", () => {
  const taken: Record<string, unknown> = {};
  const names = ["a.edl", "a.edl", "a.edl", "b", "b", ".edl"].map((name) => {
    const unique = uniqueName(name, taken);
    taken[unique] = 1;
    return unique;
  });
  expect(names).toEqual(["a.edl", "a-2.edl", "a-3.edl", "b", "b-2", ".edl"]);
});

it("exports videos that have subclips or open comments", () => {
  const logged = (values: object) =>
    isExportable({ duration_frames: 9, tags: [], ...values } as unknown as Video);
  for (const values of [{ tags: ["a"] }, { rating: 1 }, { description: "a" }, { fields: { a: "b" } }]) {
    expect([logged(values), logged({ ...values, duration_frames: null })]).toEqual([true, false]);
  }
  expect(logged({})).toBe(false);
  const has = (clips: object[], open_markers: number) => isExportable({ clips, open_markers } as Video);
  expect([has([{}], 0), has([], 1), has([], 0)]).toEqual([true, true, false]);
});
