import { beforeEach, expect, test, vi } from "vitest";
import { store } from "../storage";
import { isActive, Queue } from "./queue";

const LINK = "/link";
/** The contents that the node has received, and the offset that it reports for an earlier upload. */
let node = { files: [] as Blob[], offset: 0 };

/** The hash of a file is its text. */
class FakeWorker {
  onmessage?: (event: unknown) => void;
  terminate = vi.fn();
  postMessage({ file }: { file: File }) {
    void file.text().then((text) => this.onmessage?.({ data: { hash: text === "fail" ? null : text } }));
  }
}

class FakeRequest {
  status = 204;
  upload = {};
  offset = node.offset;
  onloadend?: () => void;
  open = vi.fn();
  setRequestHeader = vi.fn();
  getResponseHeader = (name: string) => (name === "location" ? "/new" : String(this.offset));
  send(body?: Blob) {
    if (body) {
      node.files.push(body);
      this.offset = 4;
    }
    this.onloadend?.();
  }
}

beforeEach(() => {
  vi.stubGlobal("Worker", FakeWorker);
  vi.stubGlobal("XMLHttpRequest", FakeRequest);
  store(LINK, "uploads", null);
  node = { files: [], offset: 0 };
});

/** Reloads the page, chooses files with the same name, size and time, and returns what is sent. */
async function choose(...contents: string[]): Promise<string[]> {
  const queue = new Queue(LINK);
  queue.add(contents.map((content) => new File([content], "a.mov", { lastModified: 1 })));
  await vi.waitUntil(() => !queue.get().some(isActive), { timeout: 5000 });
  return Promise.all(node.files.splice(0).map((file) => file.text()));
}

test("only a file with the same hash is skipped", async () => {
  expect(await choose("g00d", "g00d", "go0d")).toEqual(["g00d", "go0d"]);
  expect(await choose("go0d", "good", "g00d")).toEqual(["good"]);
  expect(await choose("fail", "fail")).toEqual(["fail", "fail"]);
});

test.each([
  { offset: 2, content: "good", sent: "od" },
  { offset: 4, content: "good", sent: "good" },
  { offset: 2, content: "fail", sent: "fail" },
])("an upload resumes only if the node can verify it: %o", async ({ offset, content, sent }) => {
  store(LINK, "uploads", [{ key: "4 1 a.mov", state: "uploading", url: "/old" }]);
  node.offset = offset;
  expect(await choose(content)).toEqual([sent]);
});
