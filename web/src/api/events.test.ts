import { expect, it } from "vitest";
import { QueryClient } from "@tanstack/react-query";
import { NO_FILTER } from "../library/search/filter";
import { cacheClip, removed, replaced, withPosted, withVideo } from "./events";
import { applyEvents } from "./stream";
import type { Clip, Marker, Node, Pool, Video } from "./types";

const item = (id: string, status = "ready") => ({ id, status }) as Video;
const pages = (...lists: Video[][]) => ({
  pages: lists.map((items) => ({ items, next_cursor: null, total: 3 })),
  pageParams: [null],
});

it("replaces a video on any page", () => {
  const data = replaced(pages([item("a")], [item("b"), item("c")]), item("c", "failed"));
  expect(data?.pages[1]?.items.map(({ status }) => status)).toEqual(["ready", "failed"]);
  expect(replaced(pages([item("a")]), item("x"))).toBeNull();
});

it("removes a deleted video and lowers the total", () => {
  const data = removed(pages([item("a"), item("b")]), "a");
  expect(data.pages[0]).toMatchObject({ items: [{ id: "b" }], total: 2 });
  const same = pages([item("a")]);
  expect(removed(same, "x")).toBe(same);
});

it("updates a video in lists and in its own query", () => {
  const client = new QueryClient();
  const all = ["videos", { status: null, q: "", sort: "-created_at" }];
  client.setQueryData(all, pages([item("a", "rendering")]));
  const apply = applyEvents(client);
  apply.video(item("a", "ready"));
  expect(client.getQueryData(["video", "a"])).toMatchObject({ status: "ready" });
  expect(client.getQueryData<ReturnType<typeof pages>>(all)?.pages[0]?.items[0]).toMatchObject({
    status: "ready",
  });
  apply.video_deleted({ id: "a" });
  expect(client.getQueryData<ReturnType<typeof pages>>(all)?.pages[0]?.items).toEqual([]);
});

it("updates a listed older version, and refetches if another version may take its place", () => {
  const older = { ...item("a"), version: 1, versions: 2, tags: ["best"] };
  const after = (video: Video) => withVideo(pages([older]), { ...NO_FILTER, tags: ["best"] }, video);
  expect(after({ ...older, rating: 4 })?.pages[0]?.items).toMatchObject([{ rating: 4 }]);
  expect(after({ ...older, id: "b", version: 2, tags: [] })?.pages[0]?.items).toEqual([older]);
  expect(after({ ...older, id: "b", version: 2 })).toBeNull();
  expect(after({ ...older, versions: 3 })).toBeNull();
  expect(after({ ...older, tags: [] })).toBeNull();
});

it("drops a file from lists when it becomes a part of a spanned recording", () => {
  const client = new QueryClient();
  const all = ["videos", { status: null, q: "", sort: "-created_at" }];
  client.setQueryData(all, pages([item("a"), item("b")]));
  const apply = applyEvents(client);
  // The second event must not add it again.
  for (const status of ["rendering", "ready"]) apply.video({ ...item("b", status), part_of: "a" });
  expect(client.getQueryData<ReturnType<typeof pages>>(all)?.pages[0]).toMatchObject({
    items: [{ id: "a" }],
    total: 2,
  });
});

it("adds a new node and updates a known one", () => {
  const client = new QueryClient();
  client.setQueryData(["nodes"], { items: [{ id: 1, state: "up" }], next_cursor: null, total: 1 });
  const apply = applyEvents(client);
  apply.node({ id: 1, state: "away" } as Node);
  apply.node({ id: 2, state: "up" } as Node);
  expect(client.getQueryData(["nodes"])).toMatchObject({
    items: [{ id: 1, state: "away" }, { id: 2 }],
    total: 2,
  });
});

it("asks for the level again when a node has another version", async () => {
  const client = new QueryClient();
  client.setQueryData(["level"], { level: 1 });
  client.setQueryData(["nodes"], { items: [{ id: 1, version: "0.1.0" }], next_cursor: null, total: 1 });
  const apply = applyEvents(client);
  apply.node({ id: 1, version: "0.1.0" } as Node);
  expect(client.getQueryState(["level"])?.isInvalidated).toBe(false);
  apply.node({ id: 1, version: "0.2.0" } as Node);
  await expect.poll(() => client.getQueryState(["level"])?.isInvalidated).toBe(true);
});

it("keeps an invalidated list invalidated when an event changes it", async () => {
  const client = new QueryClient();
  const all = ["videos", { status: null, q: "", sort: "-created_at" }];
  client.setQueryData(all, pages([item("a", "rendering")]));
  await client.invalidateQueries({ queryKey: all });
  applyEvents(client).video(item("a", "ready"));
  expect(client.getQueryState(all)?.isInvalidated).toBe(true);
});

it("replaces all pools, so that a removed pool disappears", () => {
  const client = new QueryClient();
  const apply = applyEvents(client);
  apply.pools({ items: [{ name: "day" }, { name: "night" }] as Pool[] });
  apply.pools({ items: [{ name: "night", workers: 3 }] as Pool[] });
  expect(client.getQueryData(["pools"])).toMatchObject({ items: [{ name: "night", workers: 3 }], total: 1 });
});

it("keeps a reply that arrived before the response to its comment", () => {
  const thread = (...ids: string[]) => ({ id: "m", comments: ids.map((id) => ({ id })) }) as Marker;
  expect(withPosted([], thread())).toEqual([thread()]);
  expect(withPosted([thread("a")], thread())).toEqual([thread("a")]);
  expect(withPosted([thread("a", "b")], thread("a"))).toEqual([thread("a", "b")]);
  expect(withPosted([thread("a")], thread("a", "b"))).toEqual([thread("a", "b")]);
});

it("drops the response to a subclip's change if an event has overtaken it", async () => {
  const client = new QueryClient();
  const clip = (status: string) => ({ id: "c", video_id: "a", status }) as Clip;
  const cached = () => client.getQueryData<Video>(["video", "a"])?.clips;
  client.setQueryData(["video", "a"], item("a"));
  await cacheClip(client, "a", Promise.resolve(clip("virtual")));
  expect(cached()).toEqual([clip("virtual")]);
  const response = cacheClip(client, "a", Promise.resolve(clip("queued")));
  applyEvents(client).clip(clip("ready"));
  await response;
  expect(cached()).toEqual([clip("ready")]);
});
