// Ingests with scripted plans and a mocked upload queue, in virtual time.

import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { deleteWithUndo } from "../../lib/undoableDelete";
import { setDestination, uploadOptions } from "../project";
import type { Job } from "../queue/queue";
import { confirmShot, openShot, type Shot } from "../sequence/shot";
import { clearSkipped, skippedFiles } from "../skipped";
import { nextName } from "./listing";
import { ingests, removeIngests } from "./store";

const queued = vi.hoisted(() => ({ jobs: [] as Job[], finished: [] as object[], phase: "done" }));
vi.mock("../queue/queue", () => ({
  sessions: () => queued.jobs.map((_, key) => ({ key, phase: queued.phase, uploadId: null })),
  jobOf: (key: number) => queued.jobs[key],
  removeAll: (keys: number[]) => {
    queued.jobs = queued.jobs.filter((_, key) => !keys.includes(key));
  },
  addJobs: (jobs: Job[]) => queued.jobs.push(...jobs),
  addFinished: (files: object[]) => queued.finished.push(...files),
}));
vi.mock("../../library/folders/queries", () => ({ fetchFolder: async () => ({ folder: openFolder }) }));
vi.mock("../queue/hash", () => ({ hashOf: (file: Blob) => file.text(), UNREADABLE_HASH: "0" }));
vi.stubGlobal("addEventListener", () => undefined);
vi.stubGlobal("location", new URL("http://localhost/"));
const { chooseProject, startIngest } = await import("./run");

let openFolder: { name: string; ancestors: string[] };
let responses: object[];
let requests: { path: string; body: unknown }[];

beforeEach(() => {
  vi.useFakeTimers({ now: 1_000_000 });
  [requests, queued.jobs, queued.finished] = [[], [], []];
  queued.phase = "done";
  openFolder = { name: "Footage", ancestors: ["B"] };
  removeIngests(() => true);
  setDestination(null);
  clearSkipped();
  vi.stubGlobal("fetch", async (url: string, { body }: RequestInit) => {
    requests.push({
      path: url.replace(/.*\/v1/, ""),
      body: body instanceof Blob ? await body.text() : JSON.parse(String(body)),
    });
    const response = responses.shift();
    return response instanceof Response ? response : Response.json(response);
  });
});
afterEach(() => void vi.useRealTimers());

const LIBRARY = "00000000-0000-0000-0000-000000000000";
const ME = { has_people: true, projects: ["B", LIBRARY].map((id) => ({ id, level: "editor" })) };
const CARD = { id: "card", key: "key", name: "Day", files: 2 };
const SHOT = {
  path: "a.#.dpx",
  pattern: "a.#.dpx",
  folder: "Day",
  intake: 0,
  replaced_frames: 0,
  needs_confirmation: true,
};
const file = (name: string, content = name, lastModified = 0) => new File([content], name, { lastModified });
const frame = (frame_number: number, action: string) => ({ action, shot: 0, frame_number });
const plan = (files: object[], rest = {}) => ({
  project: "B",
  destination: "B/Day",
  is_final: true,
  card: CARD,
  camera_cards: [],
  shots: [],
  intakes: [{ detect: "all" }],
  warnings: [],
  files: files.map((each) => ({ role: "media", intake: 0, shot: null, ...each })),
  ...rest,
});

function drop(files: File[], project: string | null = "B", unreadable: string[] = []) {
  const listed = files.map((each) => [each.name, each] as const);
  return startIngest({
    listing: { name: "Day", files: listed, unreadable, emptyFolders: [], isMixed: false },
    options: { ...uploadOptions(), project, into: project && "folder" },
    replaces: [],
  });
}

it("sends only the new files of a folder that is dropped again, into the open folder", async () => {
  responses = [
    plan([{ action: "hash" }, { action: "send" }], { is_final: false }),
    plan([{ action: "stored" }, { action: "send" }]),
  ];
  await drop([file("old.mov"), file("new.mov")]);

  expect(requests[1]).toMatchObject({
    path: "/ingest/prepare",
    body: {
      project: "B",
      options: { detect: "all", into: "folder" },
      listing: { files: [{ blake3: "old.mov" }, {}] },
    },
  });
  expect(queued).toMatchObject({
    jobs: [{ metadata: { project: "B", cardPath: "new.mov", intake: '{"detect":"all"}' } }],
    finished: [],
  });
  expect(ingests()[0]?.outline?.summary).toBe("1 new file, 1 file already in the project");
});

it("records and sends nothing of a folder that would replace frames, until the user agrees", async () => {
  const files = ["a.1.dpx", "a.wav"].map((name) => [name, file(name)] as const);
  const source = {
    listing: { name: "sh020", files, unreadable: [], emptyFolders: [], isMixed: false },
    options: { ...uploadOptions(), project: "B" },
  };
  const changed = plan([frame(1, "send"), { action: "send" }], {
    shots: [{ ...SHOT, video: "ep1", replaced_frames: 1 }],
  });
  responses = [changed, changed, { video: "ep1", is_new: false }];

  await startIngest(source);
  expect([requests, queued.jobs]).toMatchObject([[{ path: "/ingest/plan" }], []]);
  expect(ingests()[0]?.conflicts).toMatchObject([{ video: "ep1" }]);

  await startIngest({ ...source, replaces: ["ep1"] });
  expect(await openShot(queued.jobs[1]?.shot as Shot, () => undefined)).toEqual({
    video: "ep1",
    replaces: false,
  });
});

it("asks before it joins a shot with which a folder shares no frame", async () => {
  const files = [["a.9.dpx", file("a.9.dpx")] as const];
  responses = [plan([frame(9, "send")], { shots: [{ ...SHOT, video: "ep1", is_disjoint: true }] })];
  await startIngest({
    listing: { name: "sh020", files, unreadable: [], emptyFolders: [], isMixed: false },
    options: { ...uploadOptions(), project: "B" },
  });

  expect([requests, queued.jobs]).toMatchObject([[{ path: "/ingest/plan" }], []]);
  expect(ingests()[0]?.conflicts).toMatchObject([{ video: "ep1" }]);
});

it("numbers a folder that is kept beside another", () => {
  expect(["sh020", "sh020 (2)", "Coast (2026)"].map(nextName)).toEqual([
    "sh020 (2)",
    "sh020 (3)",
    "Coast (2026) (2)",
  ]);
});

it("asks for the project before it records anything", async () => {
  responses = [ME, plan([{ action: "send" }])];
  await drop([file("a.mov")], null);
  expect([ingests()[0]?.phase, requests.length]).toEqual(["asking", 1]);

  chooseProject("B");
  await vi.waitFor(() => expect(ingests()[0]?.phase).toBe("queued"));
  expect(requests[1]?.body).toMatchObject({ project: "B" });
});

it("retries while the node is unavailable, and reports a refusal", async () => {
  responses = [503, 413].map((status) =>
    Response.json({ code: "code", detail: `Error ${status}` }, { status }),
  );
  void drop([file("a.mov")]);
  await vi.waitFor(() => expect(ingests()[0]?.status).toBe("Error 503 Retrying."));
  await vi.advanceTimersByTimeAsync(1000);
  await vi.waitFor(() => expect(ingests()).toMatchObject([{ phase: "failed", status: "Error 413" }]));
});

it("queues the files that a batch declines", async () => {
  responses = [plan([{ action: "batch" }, { action: "batch" }]), { videos: ["a", null] }];
  await drop([file("a.xml", "one"), file("b.xml", "two")]);
  expect(requests[1]?.body).toMatch(/^\{.*\}\nonetwo$/);
  expect(queued.jobs.map((job) => job.file.name)).toEqual(["b.xml"]);
});

it("reports every skipped entry except system files", async () => {
  const skip = (reason: string) => ({ action: "skip", reason });
  responses = [plan([skip("system"), { action: "empty" }]), plan([skip("system"), skip("hidden")])];
  await drop([file("Thumbs.db"), file("a/.private/c.mov")], "B", [".Trashes", "locked"]);
  expect(requests[1]?.body).toMatchObject({ listing: { skipped: ["locked"] } });
  expect([...skippedFiles().keys()]).toEqual(["Day/locked", "Day/a/.private"]);
});

it("notices frames that arrive while a shot is queued, and confirms stored frames too", async () => {
  const frames = [frame(1, "stored"), frame(2, "send")];
  responses = [
    plan(frames, { shots: [SHOT] }),
    { video: "v", is_new: false },
    plan(frames, { shots: [{ replaced_frames: 1 }] }),
    {},
  ];
  await drop([file("a.1.dpx"), file("a.2.dpx")]);
  const shot = queued.jobs[0]?.shot as Shot;

  expect(await openShot(shot, () => undefined)).toEqual({ video: "v", replaces: true });
  await confirmShot(shot, "v", () => undefined);
  expect(requests[3]?.body).toMatchObject({
    card: "key",
    frames: [{ number: 1, blake3: "a.1.dpx" }, { number: 2 }],
  });
});

it("sends a black frame after a minute, but not one that is still being written", async () => {
  const black = file("a.1.dpx", "SDPX\0\0\0\0", Date.now());
  const growing = file("a.2.dpx", "SDPX\0\0\0\0", Date.now());
  responses = [plan([frame(1, "send"), frame(2, "send")], { shots: [SHOT] })];
  const done = drop([black, growing]);
  await vi.waitFor(() => expect(ingests()[0]?.status).toContain("recent frames"));

  growing.slice = () => new Blob(["SDPXab\0\0"]);
  await vi.advanceTimersByTimeAsync(60_000);
  await done;
  expect(queued.jobs[0]?.shot).toMatchObject({ unsent: [{ name: "a.1.dpx" }], needs_confirmation: false });
  expect([...skippedFiles().keys()]).toEqual(["Day/a.2.dpx"]);
});

it.each([
  [["B"], null],
  [["B", "parent"], "parent"],
])("updates the open folder if it has the dropped folder's name: below %j", async (ancestors, into) => {
  openFolder = { name: "DAY", ancestors };
  responses = [plan([{ action: "send" }], { destination: "Parent" })];
  await drop([file("a.mov")]);
  expect(requests[0]?.body).toMatchObject({ options: { into } });
  expect(ingests()[0]?.outline?.destination).toBe("Parent/DAY");
});

it("completes a move to the trash before it plans", async () => {
  const send = async () => requests.push({ path: "delete", body: null });
  deleteWithUndo({ ids: ["v"], send, text: "", undo: "", failed: "", usesTrash: true });
  responses = [plan([{ action: "send" }])];
  await drop([file("a.mov")]);
  expect(requests.map(({ path }) => path)).toEqual(["delete", "/ingest/prepare"]);
});

it.each([
  ["v", [1, 2], []],
  ["v", [2, 3], [["a.1.dpx"]]],
  ["other", [1, 2], [["a.1.dpx", "a.2.dpx"]]],
])("withdraws unconfirmed frames that a later drop has: shot %s, frames %j", async (video, later, left) => {
  const dropFrames = (numbers: number[], action: string, shot: object) => {
    const shots = [{ ...SHOT, needs_confirmation: false, ...shot }];
    const frames = numbers.map((number) => frame(number, action));
    responses = [plan(frames, { card: null, shots })];
    return drop(numbers.map((number) => file(`a.${number}.dpx`)));
  };
  await dropFrames([1, 2], "send", { video: "v", replaced_frames: 2 });
  expect(ingests()[0]?.outline?.summary).toBe("1 shot, 2 changed frames");

  queued.phase = "known";
  await dropFrames(later, "stored", { video });
  expect(queued.jobs.map(({ shot }) => shot?.unsent.map(({ name }) => name))).toEqual(left);
});
