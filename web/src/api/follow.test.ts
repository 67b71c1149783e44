// Interrupted and buffered event streams, in virtual time.

import { QueryClient, QueryObserver } from "@tanstack/react-query";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { isLive, topics } from "./connection";
import { followEvents } from "./stream";

class Stream extends EventTarget {
  static readonly CLOSED = 2;
  static last: Stream;
  readyState = 0;
  onopen = (): void => undefined;
  onerror = (): void => undefined;
  constructor(readonly url: string) {
    super();
    Stream.last = this;
  }
  close() {
    this.readyState = Stream.CLOSED;
  }
  send(name: string, data: unknown) {
    this.dispatchEvent(Object.assign(new Event(name), { data: JSON.stringify(data) }));
  }
  /** Sends the regular report of a node. */
  report() {
    this.send("node", { id: 1 });
  }
}

beforeEach(() => {
  vi.useFakeTimers();
  vi.stubGlobal("EventSource", Stream);
  vi.stubGlobal("document", Object.assign(new EventTarget(), { visibilityState: "visible" }));
  vi.stubGlobal("addEventListener", () => undefined);
  vi.stubGlobal("removeEventListener", () => undefined);
});
afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

it("polls while a proxy buffers the events", () => {
  const client = new QueryClient();
  const refetch = vi.spyOn(client, "invalidateQueries");
  const stop = followEvents(client);
  const stream = Stream.last;
  stream.onopen();
  for (let second = 0; second < 60; second += 2) {
    vi.advanceTimersByTime(2000);
    stream.report();
  }
  expect([isLive(), refetch.mock.calls.length]).toEqual([true, 0]);
  vi.advanceTimersByTime(10_000);
  expect(isLive()).toBe(false);
  // The buffered events arrive at once, and are older than the data that was polled.
  for (let event = 0; event < 5; event += 1) stream.report();
  expect([isLive(), refetch.mock.calls.length]).toEqual([true, 1]);
  stop();
});

it("polls until a buffering proxy opens the stream", () => {
  const stop = followEvents(new QueryClient());
  vi.advanceTimersByTime(10_000);
  Stream.last.report();
  expect(isLive()).toBe(true);
  vi.advanceTimersByTime(10_000);
  expect(isLive()).toBe(false);
  stop();
});

it("asks for the events of jobs once a page needs them, and refetches what it has missed", () => {
  const client = new QueryClient();
  const refetch = vi.spyOn(client, "invalidateQueries");
  const stop = followEvents(client);
  const first = Stream.last;
  expect(first.url).toBe("/api/v1/events?about=library");
  topics.wanted.add("jobs");
  topics.onAdd();
  const second = Stream.last;
  second.onopen();
  expect([first.readyState, second.url]).toEqual([Stream.CLOSED, "/api/v1/events?about=library,jobs"]);
  topics.onAdd();
  expect([Stream.last, refetch.mock.calls.length]).toEqual([second, 1]);
  topics.wanted.clear();
  stop();
});

/** Observes a query whose requests the test answers. */
function observe(client: QueryClient, queryKey: unknown[]) {
  const requests: ((data: unknown) => void)[] = [];
  const queryFn = () => new Promise((resolve) => requests.push(resolve));
  new QueryObserver(client, { queryKey, queryFn }).subscribe(() => undefined);
  return async (data: unknown) => {
    requests.shift()?.(data);
    await vi.advanceTimersByTimeAsync(0);
    return client.getQueryData(queryKey);
  };
}

it.each([false, true])("keeps the events that overtake a response (cached: %s)", async (isCached) => {
  const client = new QueryClient();
  const stop = followEvents(client);
  const page = (status: string) => ({ items: [{ id: "p", video_id: "v", status }], total: 1 });
  if (isCached) client.setQueryData(["proxies", "v"], page("queued"));
  const respond = observe(client, ["proxies", "v"]);
  for (const status of ["rendering", "ready"]) Stream.last.send("proxy", page(status).items[0]);
  expect(await respond(page("queued"))).toEqual(page("ready"));
  stop();
});

it("repeats a first request that a reset has overtaken", async () => {
  const client = new QueryClient();
  const stop = followEvents(client);
  const respond = observe(client, ["facets"]);
  Stream.last.send("reset", {});
  expect(await respond("old")).toBe("old");
  expect(await respond("new")).toBe("new");
  expect(client.isFetching()).toBe(0);
  stop();
});

it.each([
  [1, false],
  [2, true],
])("refetches a list after a deletion only if it has a stack (versions: %d)", (versions, isRefetched) => {
  const client = new QueryClient();
  const stop = followEvents(client);
  client.setQueryData(["videos", {}], {
    pages: [{ items: [{ id: "newest", versions }], total: 1 }],
    pageParams: [null],
  });
  Stream.last.send("video_deleted", { id: "newest" });
  vi.advanceTimersByTime(1000);
  expect(client.getQueryState(["videos", {}])?.isInvalidated).toBe(isRefetched);
  stop();
});
