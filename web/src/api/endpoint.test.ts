// Nodes that stop responding, in virtual time.

import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { isNodeAddress, movedTo, othersOf } from "./endpoint";
import type { Node } from "./types";

const node = (name: string, part: Partial<Node> = {}) =>
  ({ name, role: "voter", draining: false, watches: null, page_url: `http://${name}:8080`, ...part }) as Node;
const HOME = "http://localhost:8080";

describe("the other nodes of a page", () => {
  it("take requests and have a public URL", () => {
    const nodes = [
      node("a"),
      node("b", { page_url: null }),
      node("c", { draining: true }),
      node("d", { role: "worker" }),
      node("e", { role: "learner", page_url: "https://e.example/" }),
    ];
    expect(othersOf(nodes, HOME)).toEqual([
      { node: "a", origin: "http://a:8080" },
      { node: "e", origin: "https://e.example" },
    ]);
  });

  it("exclude its own, also if that is configured with another address", () => {
    const here = node("here", { page_url: "http://127.0.0.1:8080", watches: [] });
    expect(othersOf([here], HOME)).toEqual([]);
    expect(othersOf([node("a")], "http://a:8080")).toEqual([]);
    expect(isNodeAddress([here], HOME)).toBe(false);
    expect(isNodeAddress([here], "http://127.0.0.1:8080")).toBe(true);
  });

  it("exclude plain HTTP if the page uses TLS, and the loopback address of other machines", () => {
    const nodes = [
      node("a"),
      node("b", { page_url: "https://b:8080" }),
      node("c", { page_url: "https://127.0.0.1:8080" }),
    ];
    expect(othersOf(nodes, "https://reels.example").map(({ node }) => node)).toEqual(["b"]);
  });

  it("are first those of its site", () => {
    const nodes = [
      node("far", { site: "south" }),
      node("here", { site: "north", watches: [] }),
      node("near", { site: "north" }),
    ];
    expect(othersOf(nodes, "http://here:8080").map(({ node }) => node)).toEqual(["near", "far"]);
  });
});

it("moves URLs of the page's own node only", () => {
  const to = (url: string) => movedTo(url, HOME, "http://a:8080");
  expect(to("/hls/v/g/a.m4s")).toBe("http://a:8080/hls/v/g/a.m4s");
  expect(to(`${HOME}/api/v1/nodes`)).toBe("http://a:8080/api/v1/nodes");
  expect(to("https://cdn.example/hls/v/g/a.m4s")).toBe("https://cdn.example/hls/v/g/a.m4s");
  expect(to("http://localhost:80801/a")).toBe("http://localhost:80801/a");
  expect(movedTo("/api", HOME, HOME)).toBe("/api");
});

describe("a page", () => {
  /** What a node does with a request. */
  type State = "up" | "dead" | "silent" | "closed";
  let states: Record<string, State>;
  let asked: { method: string; url: string; key: string | null }[];
  const here = node("home", { page_url: "http://home", watches: [] });
  const nodes = [here, node("a", { page_url: "http://a" }), node("b", { page_url: "http://b" })];

  beforeEach(() => {
    vi.resetModules();
    vi.useFakeTimers({ now: 0 });
    states = { "http://home": "up", "http://a": "up", "http://b": "up" };
    asked = [];
    vi.stubGlobal("location", new URL("http://home/"));
    vi.stubGlobal("navigator", { onLine: true });
    // The real one does not follow the virtual time.
    vi.spyOn(AbortSignal, "timeout").mockImplementation((ms) => {
      const timer = new AbortController();
      setTimeout(() => timer.abort(), ms);
      return timer.signal;
    });
    vi.stubGlobal("fetch", (given: string, init: RequestInit = {}) => {
      const url = new URL(given, location.href);
      const state = states[url.origin];
      const key = new Headers(init.headers).get("idempotency-key");
      if (url.pathname !== "/api/v1/nodes") asked.push({ method: init.method ?? "GET", url: url.href, key });
      if (state === "dead") return Promise.reject(new TypeError("refused"));
      if (state === "silent")
        return new Promise((_, reject) =>
          init.signal?.addEventListener("abort", () => reject(new Error("aborted"))),
        );
      if (state === "closed") return Promise.resolve(new Response(null, { status: 401 }));
      return Promise.resolve(Response.json({ items: nodes }));
    });
  });
  afterEach(() => {
    vi.useRealTimers();
    vi.restoreAllMocks();
    vi.unstubAllGlobals();
  });

  /** Loads the page while all nodes respond. */
  async function open() {
    const endpoint = await import("./endpoint");
    const { request } = await import("./client");
    await endpoint.loadEndpoints();
    return { ...endpoint, request };
  }

  it("asks the next node that answers, and returns to its own", async () => {
    const { request, at } = await open();
    states = { "http://home": "dead", "http://a": "dead", "http://b": "up" };
    await request("GET", "/videos");
    expect(asked.map(({ url }) => url)).toEqual(["http://home/api/v1/videos", "http://b/api/v1/videos"]);
    expect(at("/hls/a")).toBe("http://b/hls/a");
    states["http://home"] = "up";
    await vi.advanceTimersByTimeAsync(15_000);
    expect(at("/hls/a")).toBe("/hls/a");
  });

  it("sends its time to another node without a custom header", async () => {
    const { request } = await open();
    const sent = vi.spyOn(globalThis, "fetch");
    states["http://home"] = "dead";
    vi.setSystemTime(1234);
    await request("GET", "/trash");

    const [url, init] = sent.mock.lastCall ?? [];
    expect(url).toBe("http://a/api/v1/trash");
    expect([...new Headers(init?.headers)]).toEqual([["accept", "application/json;client-time=1234"]]);
  });

  it("repeats a change with the same key, and none that ignores the key", async () => {
    const { request } = await open();
    states["http://home"] = "dead";
    await request("PATCH", "/videos/1", { body: { filename: "b.mov" } });
    const [first, second] = asked;
    expect(second).toEqual({ method: "PATCH", url: "http://a/api/v1/videos/1", key: first?.key });
    expect(first?.key).toMatch(/^\w+(-\w+){3}$/);
  });

  it("does not repeat a change that ignores the key", async () => {
    const { request } = await open();
    states["http://home"] = "dead";
    await expect(request("POST", "/tokens")).rejects.toThrow("not responding");
    expect(asked).toEqual([{ method: "POST", url: "http://home/api/v1/tokens", key: null }]);
  });

  it("gives up requests to a node without power once that is known", async () => {
    const { request, leave } = await open();
    states["http://home"] = "silent";
    const answer = request("GET", "/videos");
    void leave("http://home");
    await vi.advanceTimersByTimeAsync(3000);
    await answer;
    expect(asked.at(-1)?.url).toBe("http://a/api/v1/videos");
  });

  it("follows the events at the node that answers", async () => {
    const opened: { url: string; onopen?: () => void; onerror?: () => void }[] = [];
    class Stream extends EventTarget {
      static readonly CLOSED = 2;
      readyState = 0;
      constructor(readonly url: string) {
        super();
        opened.push(this);
      }
      close() {
        this.readyState = Stream.CLOSED;
      }
    }
    vi.stubGlobal("EventSource", Stream);
    vi.stubGlobal("document", Object.assign(new EventTarget(), { visibilityState: "visible" }));
    vi.stubGlobal("addEventListener", () => undefined);
    vi.stubGlobal("removeEventListener", () => undefined);
    await open();
    const { followEvents } = await import("./stream");
    const { QueryClient } = await import("@tanstack/react-query");
    const stop = followEvents(new QueryClient(), 7);
    opened[0]?.onopen?.();
    states["http://home"] = "dead";
    opened[0]?.onerror?.();
    await vi.advanceTimersByTimeAsync(0);
    expect(opened.map(({ url }) => url)).toEqual([
      "/api/v1/events?about=library&since=7",
      "http://a/api/v1/events?about=library",
    ]);
    stop();
  });

  it("stays while its own node answers, without a network, and behind a proxy", async () => {
    const { leave, canMove } = await open();
    expect(await leave("http://home")).toBe(false);
    states["http://home"] = "dead";
    vi.stubGlobal("navigator", { onLine: false });
    expect(await leave("http://home")).toBe(false);
    expect(canMove()).toBe(true);
    vi.resetModules();
    vi.stubGlobal("location", new URL("http://reels.example/"));
    states["http://reels.example"] = "up";
    const proxied = await open();
    expect(proxied.canMove()).toBe(false);
  });

  it("offers to sign in where it may not ask", async () => {
    const { leave, useEndpoint: _, ...endpoint } = await open();
    let told = 0;
    endpoint.onEndpointChange(() => (told += 1));
    states = { "http://home": "dead", "http://a": "closed", "http://b": "closed" };
    expect(await leave("http://home")).toBe(false);
    expect(told).toBe(1);
    expect(endpoint.currentOrigin()).toBe("http://home");
  });
});
