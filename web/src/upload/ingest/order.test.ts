// Repeated drops with the real queue, and a mocked node and tus client, in virtual time.

import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { uploadOptions } from "../project";
import { ingests, removeIngests } from "./store";

/** A file's content is its card, which the node would tell from samples, and its version. */
class MockFile extends File {
  content = "";
}

/** The content of each card's only file. */
const stored = new Map<string, string>();
let log: string[];
let refused: string | null;

class MockUpload {
  url: string | null = null;
  #timer: ReturnType<typeof setTimeout> | undefined;
  file: MockFile;
  options: Record<"onSuccess" | "onUploadUrlAvailable", () => void> & { onError: (error: Error) => void };
  constructor(file: MockFile, options: MockUpload["options"]) {
    [this.file, this.options] = [file, options];
  }
  findPreviousUploads = async () => [];
  abort = async () => clearTimeout(this.#timer);
  start() {
    const { content } = this.file;
    this.url = `/uploads/${log.length}`;
    this.options.onUploadUrlAvailable();
    if (content === refused) return this.options.onError(new Refusal());

    const finish = () => {
      stored.set(content.charAt(0), content);
      log.push(`store ${content}`);
      this.options.onSuccess();
    };
    // Side by side, the faulty copy would finish last.
    this.#timer = setTimeout(finish, content.endsWith("flaw") ? 15_000 : 5000);
  }
}

class Refusal extends Error {
  originalResponse = { getStatus: () => 403, getBody: () => "" };
}

vi.doMock("tus-js-client", () => ({ Upload: MockUpload, DetailedError: Refusal }));
vi.mock("../queue/resumable", () => ({ findResumable: async () => null }));
vi.mock("./plan", async (original) => ({
  ...(await original<object>()),
  fetchPlan: async (route: string, { name, files }: { name: string | null; files: [[string, MockFile]] }) => {
    const { content } = files[0][1];
    const id = content.charAt(0);
    if (route === "prepare") log.push(`plan ${content}`);
    const action = stored.get(id) === content ? "stored" : "send";
    const card = name && { id, key: id, name, files: 1 };
    return { card, camera_cards: [], shots: [], files: [{ action, intake: null, shot: null }] };
  },
}));
vi.stubGlobal("addEventListener", () => undefined);
vi.stubGlobal("location", new URL("http://localhost/"));
vi.stubGlobal("fetch", async () => Response.json({ items: [] }));
const { startIngest } = await import("./run");
const { clearAll, pause, resume, sessions } = await import("../queue/queue");

beforeEach(() => {
  vi.useFakeTimers();
  [log, refused] = [[], null];
  stored.clear();
});
afterEach(() => {
  clearAll();
  removeIngests(() => true);
  vi.useRealTimers();
});

const after = (seconds: number) => vi.advanceTimersByTimeAsync(seconds * 1000);

/** All files have the same name, size and time. */
function drop(content: string, name: string | null = "A001") {
  const file = Object.assign(new MockFile([content], "reel.mov", { lastModified: 1 }), { content });
  void startIngest({
    listing: { name, files: [[file.name, file]], unreadable: [], emptyFolders: [], isMixed: false },
    options: { ...uploadOptions(), project: "P" },
  });
}

const inTurn = (contents: string[]) => contents.flatMap((content) => [`plan ${content}`, `store ${content}`]);

it.each([
  ["A001", 0],
  ["A001", 1],
  ["A001", 6],
  [null, 1],
])("ends with the last of a good, a faulty and a good copy: folder %s, %i s apart", async (name, seconds) => {
  const copies = ["A good", "A flaw", "A good"];
  for (const content of copies) {
    drop(content, name);
    if (seconds > 0) await after(seconds);
  }
  await after(60);
  expect(log).toEqual(inTurn(copies));
});

it("plans a twin card after the first is stored, and a card with another name at once", async () => {
  drop("A good");
  drop("B good", "a001");
  drop("C good", "C001");
  await after(60);
  expect(log).toEqual(["plan A good", "plan C good", "store A good", "store C good", ...inTurn(["B good"])]);
});

it("waits for a paused upload, also if the drop between them is cancelled", async () => {
  for (const content of ["A good", "A flaw", "A good"]) drop(content);
  await after(1);
  const key = sessions()[0]?.key ?? "";
  pause(key);
  removeIngests((ingest) => ingest === ingests()[1]);
  await after(60);
  expect(ingests()[1]).toMatchObject({ phase: "working", status: expect.stringContaining("earlier upload") });

  resume(key);
  await after(60);
  expect(log).toEqual([...inTurn(["A good"]), "plan A good"]);
});

it.each([
  ["A good", ["done"], ["plan A good"]],
  ["B good", ["failed", "done"], []],
])("cancels a failed upload only for a later drop of the same card: %s", async (content, phases, stale) => {
  refused = "A flaw";
  drop(refused);
  drop(content);
  await after(60);
  expect(sessions().map(({ phase }) => phase)).toEqual(phases);
  expect(log).toEqual(["plan A flaw", ...stale, ...inTurn([content])]);
});
