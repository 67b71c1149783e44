import { QueryClient } from "@tanstack/react-query";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { flush, submit } from "./sender";
import { discard, readOutbox, setRefusal, type Message } from "./store";

vi.mock("../../ui/notify", () => ({ notify: () => undefined }));

/** A node that applies each idempotency key once. */
let node: {
  user: string;
  saved: Map<string, string>;
  posts: number;
  refuse: (url: string, text: string) => [status: number, code: string] | null;
  losesResponses: boolean;
};
let isStorageFull: boolean;

beforeEach(() => {
  node = { user: "ana", saved: new Map(), posts: 0, refuse: () => null, losesResponses: false };
  isStorageFull = false;
  const items = new Map<string, string>();
  vi.stubGlobal("localStorage", {
    get length() {
      return items.size;
    },
    // Browsers list keys in no particular order.
    key: (index: number) => [...items.keys()].reverse()[index],
    getItem: (key: string) => items.get(key) ?? null,
    removeItem: (key: string) => items.delete(key),
    setItem: (key: string, value: string) => {
      if (isStorageFull) throw new Error("quota");
      items.set(key, value);
    },
  });
  vi.stubGlobal("fetch", async (url: string, { headers, body }: RequestInit) => {
    if (url.endsWith("/me")) return Response.json({ person: { id: node.user } });
    node.posts += 1;
    const { text } = JSON.parse(body as string) as { text: string };
    const refusal = node.refuse(url, text);
    if (refusal) return Response.json({ code: refusal[1], detail: "The reason." }, { status: refusal[0] });
    node.saved.set(new Headers(headers).get("idempotency-key") ?? `${node.posts}`, text);
    if (node.losesResponses) throw new TypeError("Failed to fetch");
    return Response.json({ id: text });
  });
});
afterEach(() => void vi.unstubAllGlobals());

function tab(connected = true) {
  const client = new QueryClient();
  client.setQueryData(["me"], { person: { id: "ana" } });
  client.setQueryData(["connection"], { connected });
  return client;
}
const reply = (text: string, video = "v"): Message => ({
  video,
  thread: `on-${video}`,
  body: { text, author: "", shared: false },
});
async function queue(...messages: Message[]) {
  for (const message of messages) await submit(tab(false), message);
}
const saved = () => [...node.saved.values()];
const queued = () => readOutbox().map(({ body }) => body.text);

test("a connected node gets the message at once, and its refusal is not queued", async () => {
  expect(await submit(tab(), reply("a"))).toEqual({ id: "a" });
  node.refuse = () => [403, "forbidden"];
  await expect(submit(tab(), reply("b"))).rejects.toThrow("The reason.");
  expect([saved(), queued()]).toEqual([["a"], []]);
});

test("two tabs send the outbox once and in order", async () => {
  await queue(reply("a"), reply("b"), reply("c"));
  expect(node.posts).toBe(0);
  await Promise.all([flush(tab(), "ana"), flush(tab(), "ana")]);
  expect([saved(), queued()]).toEqual([["a", "b", "c"], []]);
});

test("a message whose response was lost is saved once, and is not overtaken", async () => {
  node.losesResponses = true;
  expect(await submit(tab(), reply("a"))).toBeNull();
  node.losesResponses = false;
  expect(await submit(tab(), reply("b"))).toBeNull();
  await flush(tab(), "ana");
  expect([saved(), queued()]).toEqual([["a", "b"], []]);
});

test("a drawing is sent with its comment", async () => {
  const strokes = [{ shape: "pen", colour: "red", width: 3, points: [[1, 2]] }];
  const body = { text: "a", author: "", shared: false, colour: "red", in_frame: 3, out_frame: 4, strokes };
  await queue({ video: "v", thread: null, body } as unknown as Message);
  const spy = vi.spyOn(globalThis, "fetch");
  await flush(tab(), "ana");
  expect(spy).toHaveBeenLastCalledWith(
    "/api/v1/videos/v/markers",
    expect.objectContaining({ body: JSON.stringify(body) }),
  );
});

test("nothing is sent with the session of another user", async () => {
  await queue(reply("a"));
  node.user = "ben";
  await flush(tab(), "ana");
  await flush(tab(), "ben");
  expect([node.posts, queued()]).toEqual([0, ["a"]]);
});

test.each([503, 504, 401, 429])("status %i stops the round and keeps everything", async (status) => {
  await queue(reply("a"), reply("b"));
  node.refuse = () => [status, "not_now"];
  await flush(tab(), "ana");
  expect(node.posts).toBe(1);
  expect(readOutbox().map(({ refusal }) => refusal)).toEqual([null, null]);
});

test("a refused message keeps its text and the reason until it is retried", async () => {
  await queue(reply("a"), reply("b"));
  node.refuse = (_, text) => (text === "a" ? [403, "forbidden"] : null);
  await flush(tab(), "ana");
  node.refuse = () => null;
  await flush(tab(), "ana");
  expect(readOutbox()).toMatchObject([{ body: { text: "a" }, refusal: "The reason." }]);
  setRefusal(readOutbox()[0]?.key ?? "", null);
  await flush(tab(), "ana");
  expect([saved(), queued()]).toEqual([["b", "a"], []]);
});

test("a video that is waiting to sync holds up only its own messages", async () => {
  await queue(reply("a", "new"), reply("b"), reply("c", "new"));
  node.refuse = (url) => (url.includes("on-new") ? [503, "disconnected"] : null);
  await flush(tab(), "ana");
  expect([saved(), queued(), node.posts]).toEqual([["b"], ["a", "c"], 2]);
});

test("a message that already exists counts as sent", async () => {
  await queue(reply("a"));
  node.refuse = () => [409, "exists"];
  await flush(tab(), "ana");
  expect(queued()).toEqual([]);
});

test("a message that is discarded during its request doesn't come back", async () => {
  await queue(reply("a"));
  node.refuse = () => {
    discard(readOutbox()[0]?.key ?? "");
    return [403, "forbidden"];
  };
  await flush(tab(), "ana");
  expect(queued()).toEqual([]);
});

test("without storage, the caller keeps the text", async () => {
  isStorageFull = true;
  await expect(submit(tab(false), reply("a"))).rejects.toThrow(/storage/);
});
