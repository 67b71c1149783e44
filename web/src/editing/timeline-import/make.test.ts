import { beforeEach, expect, test, vi } from "vitest";
import type { ConfirmedCuts, CutLine, CutList } from "../../api/types";

const LINES = Array.from({ length: 450 }, (_, index): CutLine => ({
  line: index + 1,
  event: String(index + 1),
  repeated_by: [],
  name: `Shot ${index + 1}`,
  media: "a.mov",
  start: "",
  end: "",
  match: index === 1 ? "doubtful" : "sure",
  reason: null,
  candidates: [
    {
      video_id: index === 5 ? "raw" : "v",
      filename: "a.mov",
      card: null,
      project_id: "p",
      in_frame: index,
      out_frame: index + 1,
      in_frame_number: null,
      out_frame_number: null,
      start: "",
      end: "",
      reason: null,
      clip_id: null,
      hold_ms: null,
      transition_in_frames: 0,
      transition_out_frames: 0,
      missing_frames: 0,
      held_frames: 0,
    },
  ],
  markers: [],
}));
const sent: ConfirmedCuts[] = [];
let failsAt = Infinity;
vi.mock("./api", () => ({
  readCutList: (): Promise<CutList> =>
    Promise.resolve({
      format: "edl",
      title: null,
      frame_rate: null,
      lines: LINES,
      remarks: [],
      unreadable_events: 0,
    }),
  makeClips: async (cuts: ConfirmedCuts) => {
    sent.push(cuts);
    if (sent.length >= failsAt) throw new Error("The cluster has no leader.");
    return { clips: cuts.cuts.map(({ name }) => ({ clip_id: name, outcome: "new", reason: null })) };
  },
}));

const { listWith, openLists } = await import("./lists");
const { makeChosen } = await import("./make");

async function opened() {
  openLists([new File(["list"], "a.edl")]);
  await vi.waitFor(() => expect(listWith("a.edl")?.read).toBeTruthy());
  const list = listWith("a.edl");
  if (!list) throw new Error("it is not open");
  return list;
}

beforeEach(() => {
  sent.length = 0;
  failsAt = Infinity;
});

test("many cuts are sent in parts, and each line gets what became of it", async () => {
  await makeChosen(await opened(), { handles: 12, files: () => "encode" });
  expect(sent.map(({ cuts }) => cuts.length)).toEqual([200, 200, 49]);
  expect(sent[2]).toMatchObject({ handles: 12, files: true, mode: "encode" });
  const made = listWith("a.edl")?.made;
  expect([made?.get(0)?.clip_id, made?.get(1), made?.get(449)?.clip_id]).toEqual([
    "Shot 1",
    undefined,
    "Shot 450",
  ]);
});

test("each video is sent with its own format", async () => {
  await makeChosen(await opened(), {
    handles: 0,
    files: (video) => (video === "raw" ? "smart" : "original"),
  });
  expect(sent.map(({ cuts, original_quality, mode }) => [cuts.length, original_quality ?? mode])).toEqual([
    [200, true],
    [200, true],
    [48, true],
    [1, "smart"],
  ]);
  expect(listWith("a.edl")?.made.get(5)?.clip_id).toBe("Shot 6");
});

test("what was made before a request failed stays", async () => {
  failsAt = 2;
  const list = await opened();
  await expect(makeChosen(list, { handles: 0, files: null })).rejects.toThrow("no leader");
  expect(listWith("a.edl")).toMatchObject({ making: null, hasFiles: false });
  expect(listWith("a.edl")?.made.size).toBe(200);
});
