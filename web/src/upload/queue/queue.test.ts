// Interrupted uploads with the real tus client and mocked nodes, in virtual time.

import { afterEach, beforeEach, expect, it, vi } from "vitest";
import type { Shot } from "../sequence/shot";
import type { Session } from "../session";

// In Node.js, the package would resolve to its non-browser build.
vi.mock(
  "tus-js-client",
  () => import("../../../node_modules/tus-js-client/lib.esm/browser/index.js" as string),
);
vi.mock("./hash", () => ({ hashOf: (file: Blob) => file.text(), UNREADABLE_HASH: "0" }));

const summary = vi.hoisted(() => ({ permille: -1, updates: 0 }));
vi.mock("../summary", async (original) => ({
  ...(await original<object>()),
  publishSummary: (next: object) => Object.assign(summary, next, { updates: summary.updates + 1 }),
}));

// Puts each frame into a pack of its own.
vi.mock("../sequence/pack", async (original) => ({
  ...(await original<object>()),
  batches: (files: File[]) => files.map((file) => [file]),
}));

const near = vi.hoisted(() => ({ node: null as object | null }));
vi.mock("../../api/nearest", () => ({
  nearestNode: () => near.node,
  dropNearest: () => {
    near.node = null;
  },
}));

// Each test loads the modules anew, which takes seconds on a busy machine.
vi.setConfig({ testTimeout: 60_000 });

const HOME = "http://localhost:8140";
const SIZE = 50 << 20;
const UPLOAD = "/api/v1/uploads/01890000-0000-7000-8000-000000000000";

interface MockRequest {
  method: string;
  origin: string;
  ticket: string | undefined;
  size: number;
}

/** The response of a node; `null` for no response. */
type Responder = (
  request: MockRequest,
) => { status: number; headers?: Record<string, string>; body?: string } | null;

let respond: Responder;
let requests: MockRequest[];
let offset: number;
let nodes: object[];

/** A healthy node. All nodes share the offset. */
const accept: Responder = ({ method, size }) => {
  if (method === "PATCH") offset += size;
  const status = method === "POST" ? 201 : method === "PATCH" ? 204 : 200;
  const headers = { location: UPLOAD, "upload-offset": `${offset}`, "upload-length": `${SIZE}` };
  return { status, headers };
};

class MockRequestClient {
  status = 0;
  responseText = "";
  upload: { onprogress?: (event: object) => void } = {};
  onload = () => undefined;
  onerror: (event: unknown) => void = () => undefined;
  #headers: Record<string, string> = {};
  #answered: Record<string, string> = {};
  #method = "";
  #url = "";
  #timer: ReturnType<typeof setTimeout> | undefined;
  open(method: string, url: string) {
    [this.#method, this.#url] = [method, url];
  }
  setRequestHeader(name: string, value: string) {
    this.#headers[name.toLowerCase()] = value;
  }
  getResponseHeader(name: string) {
    return this.#answered[name.toLowerCase()] ?? null;
  }
  abort() {
    clearTimeout(this.#timer);
  }
  send(body: Blob | null) {
    const size = body?.size ?? 0;
    this.#timer = setTimeout(() => {
      const request: MockRequest = {
        method: this.#method,
        origin: new URL(this.#url).origin,
        ticket: this.#headers["reelmesh-upload-ticket"],
        size,
      };
      requests.push(request);
      const response = respond(request);
      if (!response) return this.onerror(new Error("no response"));
      if (response.status === 204) this.upload.onprogress?.({ lengthComputable: true, loaded: size });
      [this.status, this.responseText, this.#answered] = [
        response.status,
        response.body ?? "",
        response.headers ?? {},
      ];
      this.onload();
    }, 100);
  }
}

beforeEach(() => {
  vi.resetModules();
  vi.useFakeTimers({ now: 0 });
  [requests, offset, nodes] = [[], 0, []];
  respond = accept;
  near.node = null;
  vi.stubGlobal("location", new URL(`${HOME}/upload`));
  vi.stubGlobal("addEventListener", () => undefined);
  vi.stubGlobal("XMLHttpRequest", MockRequestClient);
  vi.stubGlobal("fetch", (url: string) =>
    Promise.resolve(Response.json({ items: url.endsWith("/nodes") ? nodes : [] })),
  );
});
afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

const job = (content: BlobPart, project = "A") => ({
  file: new File([content], "reel.mov", { lastModified: 1 }),
  metadata: { project },
});

/** Uploads one file. The returned function advances the time and returns the session. */
async function upload() {
  const { addJobs, sessions } = await import("./queue");
  addJobs([job(new Uint8Array(SIZE))]);
  return async (seconds: number): Promise<Session | undefined> => {
    await vi.advanceTimersByTimeAsync(seconds * 1000);
    return sessions()[0];
  };
}

/** The node of this page, which is configured with another address. */
const here = { name: "a", role: "voter", draining: false, watches: [], page_url: "http://127.0.0.1:8140" };
const other = { name: "b", role: "voter", draining: false, watches: null, page_url: "http://127.0.0.1:8150" };

it("counts finished files in the progress of the top bar", async () => {
  const after = await upload();
  expect(await after(31)).toMatchObject({ phase: "done" });
  const { addJobs } = await import("./queue");
  addJobs([job(new Uint8Array(SIZE))]);
  expect(summary).toMatchObject({ active: 1, permille: 500 });
});

it("shows a long queue twice a second, and retries only a few of its files during an outage", async () => {
  const { addJobs, sessions } = await import("./queue");
  const count = (wanted: string) => sessions().filter(({ phase }) => phase === wanted).length;
  respond = (request) => {
    offset = 0;
    return accept(request);
  };
  addJobs(Array.from({ length: 1000 }, (_, index) => job("one", `${index}`)));

  summary.updates = 0;
  await vi.advanceTimersByTimeAsync(5000);
  expect(count("done")).toBeGreaterThan(10);
  expect(summary.updates).toBeLessThanOrEqual(10);

  respond = () => null;
  await vi.advanceTimersByTimeAsync(30_000);
  expect(count("waiting") + count("sending")).toBe(32);
});

it("doesn't continue the upload of a similar file in the queue", async () => {
  const { Upload } = await import("tus-js-client");
  const { addJobs, pause, sessions } = await import("./queue");
  addJobs([job("one")]);
  await vi.waitFor(() => expect(sessions()[0]?.uploadId).toBeTruthy());
  pause(sessions()[0]?.key ?? "");

  const previous = [{ uploadUrl: HOME + UPLOAD, metadata: { project: "A" } }];
  const spy = vi.spyOn(Upload.prototype, "findPreviousUploads").mockResolvedValue(previous as never);
  [requests, offset] = [[], 0];
  addJobs([job("two")]);
  await vi.advanceTimersByTimeAsync(5000);
  spy.mockRestore();
  expect(requests.map(({ method }) => method)).toEqual(["POST", "PATCH"]);
});

it.each([
  ["is complete, so that its content can't be verified", "A", ["HEAD", "POST", "PATCH"]],
  ["goes to another project", "B", ["POST", "PATCH"]],
])("sends a file anew if its earlier upload %s", async (_, project, methods) => {
  const { Upload } = await import("tus-js-client");
  const previous = [{ uploadUrl: `${HOME}/api/v1/uploads/earlier`, metadata: { project } }];
  const spy = vi.spyOn(Upload.prototype, "findPreviousUploads").mockResolvedValue(previous as never);
  const complete = { status: 200, headers: { "upload-offset": "3", "upload-length": "3" } };
  respond = (request) => (request.method === "HEAD" ? complete : accept(request));

  const { addJobs, sessions } = await import("./queue");
  addJobs([job("one")]);
  await vi.advanceTimersByTimeAsync(5000);
  spy.mockRestore();
  expect([sessions()[0]?.phase, requests.map(({ method }) => method)]).toEqual(["done", methods]);
});

it("resumes at the address of the page, even if the node is configured with another", async () => {
  nodes = [here];
  respond = (request) => (offset > 0 || request.origin !== HOME ? null : accept(request));
  const after = await upload();
  expect(await after(30)).toMatchObject({ phase: "waiting", node: null });
  respond = (request) => (request.origin === HOME ? accept(request) : null);
  expect(await after(31)).toMatchObject({ phase: "done" });
  expect(new Set(requests.map(({ origin }) => origin))).toEqual(new Set([HOME]));
});

it("returns to the node of the page if no other is reachable", async () => {
  nodes = [here, other];
  respond = (request) => (offset > 0 || request.origin !== HOME ? null : accept(request));
  const after = await upload();
  await after(60);
  expect(requests.some(({ origin }) => origin === other.page_url)).toBe(true);
  respond = (request) => (request.origin === HOME ? accept(request) : null);
  expect(await after(31)).toMatchObject({ phase: "done", node: null });
});

it("sends the ticket only to other nodes", async () => {
  nodes = [here, other];
  respond = (request) => {
    if (request.origin === HOME && offset > 0) return null;
    if (request.origin !== HOME && !request.ticket) return { status: 401 };
    const response = accept(request);
    return (
      response && {
        ...response,
        headers: { ...response.headers, "reelmesh-upload-ticket": `for ${request.method}` },
      }
    );
  };
  const after = await upload();
  expect(await after(15)).toMatchObject({ phase: "done", node: "b" });
  const tickets = requests.filter(({ origin }) => origin !== HOME).map(({ ticket }) => ticket);
  expect(tickets).toEqual(["for PATCH", "for HEAD"]);
  expect(requests.filter(({ origin }) => origin === HOME).every(({ ticket }) => ticket === undefined)).toBe(
    true,
  );
});

it("waits for the node of the page if others require a sign-in", async () => {
  nodes = [here, other];
  respond = (request) => (request.origin !== HOME ? { status: 401 } : offset > 0 ? null : accept(request));
  const after = await upload();
  expect(await after(60)).toMatchObject({ phase: "waiting" });
  respond = accept;
  expect(await after(31)).toMatchObject({ phase: "done" });
});

it("does not start over after a 502 from a proxy", async () => {
  respond = (request) => (offset > 0 ? { status: 502, body: "<html>Bad Gateway" } : accept(request));
  const after = await upload();
  expect(await after(10)).toMatchObject({ phase: "waiting", problem: expect.stringContaining("proxy") });
  respond = accept;
  expect(await after(31)).toMatchObject({ phase: "done" });
  expect(requests.filter(({ method }) => method === "POST")).toHaveLength(1);
});

it("sends smaller requests if a proxy rejects large ones", async () => {
  respond = (request) => (request.size > 1 << 20 ? { status: 413, body: "<html>" } : accept(request));
  const after = await upload();
  expect(await after(30)).toMatchObject({ phase: "done" });
});

it("starts over if the node has deleted the upload", async () => {
  let isGone = false;
  respond = (request) => {
    if (isGone && request.method === "HEAD") return { status: 404 };
    if (isGone && request.method === "POST") [isGone, offset] = [false, 0];
    return offset > 0 && request.method === "PATCH" && requests.length < 4 ? null : accept(request);
  };
  const after = await upload();
  await after(1);
  isGone = true;
  expect(await after(30)).toMatchObject({ phase: "done" });
  expect(requests.filter(({ method }) => method === "POST")).toHaveLength(2);
});

const route = () => requests.map(({ method, origin }) => `${method} ${origin === HOME ? "a" : "b"}`);

it("creates an upload at the page's node and sends its data to the nearest", async () => {
  near.node = { node: "b", origin: other.page_url, acceptsUploads: true };
  const after = await upload();
  expect(await after(5)).toMatchObject({ phase: "done", node: "b" });
  expect(route()).toEqual(["POST a", "PATCH b", "PATCH b"]);
});

it("returns to the page's node at once if the nearest fails", async () => {
  nodes = [here, other, { ...other, name: "c", page_url: "http://127.0.0.1:8160" }];
  near.node = { node: "b", origin: other.page_url, acceptsUploads: true };
  respond = (request) => (request.origin === HOME ? accept(request) : null);
  const after = await upload();
  expect(await after(2)).toMatchObject({ phase: "done", node: null });
  expect([route(), near.node]).toEqual([["POST a", "PATCH b", "HEAD a", "PATCH a", "PATCH a"], null]);
});

it("sends the packs of a sequence one after another in one session, and retries a failed one", async () => {
  vi.stubGlobal("fetch", (url: string) =>
    Promise.resolve(
      Response.json({
        items: [],
        ...(url.endsWith("/sequences") && { video: "shot", is_new: true }),
      }),
    ),
  );
  respond = (request) => {
    if (request.method === "POST") offset = 0;
    // The second pack fails once.
    return requests.length === 3 ? { status: 503 } : accept(request);
  };
  const { addJobs, sessions } = await import("./queue");
  const unsent = ["a.1001.exr", "a.1002.exr"].map((name) => new File([new Uint8Array(600)], name));
  const shot = { unsent, options: {}, plan: { intakes: [] } } as unknown as Shot;
  addJobs([{ file: new File(unsent, "a.####.exr"), metadata: {}, shot }]);
  await vi.advanceTimersByTimeAsync(800);
  expect(sessions()).toMatchObject([{ filename: "a.####.exr", phase: "waiting", sentBytes: 600 }]);
  await vi.advanceTimersByTimeAsync(5000);
  expect(sessions()).toMatchObject([{ phase: "done", sentBytes: 1200, videoId: "shot" }]);
  // A header, the padded frame and the end of the archive.
  const sent = requests.filter(({ method }) => method === "PATCH").map(({ size }) => size);
  expect(sent).toEqual([2560, 2560]);
});
