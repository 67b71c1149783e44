import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { Session } from "./session";
import type { Review, ReviewVideo } from "./types";

const REVIEW = {
  title: "Cut 3",
  videos: [{ id: "video", notes: [], verdicts: [] } as unknown as ReviewVideo],
  leading: null,
} as unknown as Review;
const NOTE = { in_frame: 12, text: "Too dark", name: "Ann", strokes: [] };

/** Answers of the node, in order; `null` is no answer. */
function answers(...all: ([status: number, body: object] | null)[]) {
  const asked: string[] = [];
  vi.stubGlobal("fetch", async (url: string, { method = "GET", headers }: RequestInit) => {
    asked.push(`${method} ${url} ${(headers as Record<string, string>)["idempotency-key"]}`);
    const answer = all.shift();
    if (!answer) throw new TypeError("no connection");
    const [status, body] = answer;
    return new Response(JSON.stringify(body), { status, headers: { "content-type": "application/json" } });
  });
  return asked;
}

beforeEach(() => void vi.useFakeTimers());
afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

const texts = ({ state }: Session) => state.review?.videos[0]?.notes.map(({ text }) => text);

test("without a connection, a note is tried again with the same key", async () => {
  const session = new Session("/r/again", { review: REVIEW, passphrase: false });
  const asked = answers(null, null, [201, { ...NOTE, id: "1", comments: [] }]);
  session.change({ kind: "note", video: "video", note: NOTE });
  await vi.advanceTimersByTimeAsync(100);
  expect([texts(session), session.state.isOffline]).toEqual([["Too dark"], true]);
  await vi.advanceTimersByTimeAsync(30_000);
  expect(new Set(asked).size).toBe(1);
  expect(asked).toHaveLength(3);
  expect(session.state).toMatchObject({ pending: [], isOffline: false });
  expect(texts(session)).toEqual(["Too dark"]);
});

test("what a closed page had not sent, the next one sends", async () => {
  answers(null);
  const closed = new Session("/r/next", { review: REVIEW, passphrase: false });
  const key = closed.change({ kind: "note", video: "video", note: NOTE });
  await vi.advanceTimersByTimeAsync(100);
  const next = new Session("/r/next", { review: REVIEW, passphrase: false });
  expect(texts(next)).toEqual(["Too dark"]);
  expect(next.state.pending.map((each) => each.key)).toEqual([key]);
});

test("a deletion waits until it cannot be undone any more", async () => {
  const asked = answers([204, {}]);
  const session = new Session("/r/undo", { review: REVIEW, passphrase: false });
  session.cancel(session.change({ kind: "delete", of: "comments", id: "1" }, 8000));
  await vi.advanceTimersByTimeAsync(20_000);
  expect(asked).toEqual([]);
  session.change({ kind: "delete", of: "comments", id: "1" }, 8000);
  await vi.advanceTimersByTimeAsync(7000);
  expect(asked).toEqual([]);
  await vi.advanceTimersByTimeAsync(2000);
  expect(asked).toHaveLength(1);
});

test("a refused note is told, and does not hold up the next one", async () => {
  const asked = answers([422, { code: "too_long", detail: "Too long." }], [200, []]);
  const session = new Session("/r/refused", { review: REVIEW, passphrase: false });
  const refused: string[] = [];
  session.onRefused = (_change, reason) => refused.push(reason);
  session.change({ kind: "note", video: "video", note: NOTE });
  session.change({ kind: "verdict", video: "video", decision: "approved", name: "Ann" });
  await vi.advanceTimersByTimeAsync(100);
  expect(refused).toEqual(["Too long."]);
  expect(asked).toHaveLength(2);
  expect(session.state.pending).toEqual([]);
});

test("the end of the link closes the review and keeps what was written", async () => {
  answers([404, { code: "link_not_found" }]);
  const session = new Session("/r/over", { review: REVIEW, passphrase: false });
  session.change({ kind: "note", video: "video", note: NOTE });
  await vi.advanceTimersByTimeAsync(100);
  expect(session.state).toMatchObject({ gate: "ended", review: null });
  expect(session.state.pending).toHaveLength(1);
});

test("a deleted comment returns if the node kept it for a reply that the page didn't know", async () => {
  const withText = (text: string) =>
    ({ ...REVIEW, videos: [{ id: "video", notes: [{ id: "1", text, comments: [] }] }] }) as unknown as Review;
  answers([200, {}], [200, withText("[deleted]")]);
  vi.stubGlobal("EventSource", class extends EventTarget {});
  const session = new Session("/r/kept", { review: withText("Too dark"), passphrase: false });
  session.change({ kind: "delete", of: "notes", id: "1" });
  expect(texts(session)).toEqual([]);
  await vi.advanceTimersByTimeAsync(100);
  expect(texts(session)).toEqual(["[deleted]"]);
});

test("a comment waits for a disconnected node, and counts as sent if it already exists", async () => {
  const session = new Session("/r/disconnected", { review: REVIEW, passphrase: false });
  session.onRefused = vi.fn();
  const saved = { ...REVIEW, videos: [{ id: "video", notes: [{ ...NOTE, id: "1" }], verdicts: [] }] };
  vi.stubGlobal("EventSource", class extends EventTarget {});
  answers([503, { code: "not_leader" }], [409, { code: "exists" }], [200, saved]);
  session.change({ kind: "note", video: "video", note: NOTE });
  await vi.advanceTimersByTimeAsync(100);
  expect([texts(session), session.state.isDisconnected]).toEqual([["Too dark"], true]);
  await vi.advanceTimersByTimeAsync(3000);
  expect([texts(session), session.state.pending]).toEqual([["Too dark"], []]);
  expect(session.onRefused).not.toHaveBeenCalled();
});

test("a change between the page and its event stream is not missed", async () => {
  const events = new EventTarget() as EventSource;
  vi.stubGlobal("EventSource", new Proxy(EventTarget, { construct: () => events }));
  vi.stubGlobal("addEventListener", vi.fn());
  vi.stubGlobal("document", new EventTarget());
  answers([200, { ...REVIEW, title: "Cut 4" }]);
  const session = new Session("/r/gap", { review: REVIEW, passphrase: false });
  session.start();
  events.onopen?.(new Event("open"));
  await vi.advanceTimersByTimeAsync(100);
  expect(session.state.review?.title).toBe("Cut 4");
});

test("a comment appears once if a refresh overtakes its response", async () => {
  const session = new Session("/r/overtaken", { review: REVIEW, passphrase: false });
  const note = { ...NOTE, id: "1", comments: [] };
  vi.stubGlobal("EventSource", class extends EventTarget {});
  vi.stubGlobal("fetch", async (_url: string, { method }: RequestInit) => {
    if (method === "GET") return Response.json({ ...REVIEW, videos: [{ id: "video", notes: [note] }] });
    await new Promise((resolve) => setTimeout(resolve, 2000));
    return Response.json(note);
  });
  session.change({ kind: "note", video: "video", note: NOTE });
  void session.refresh();
  for (const ms of [1000, 2000]) {
    await vi.advanceTimersByTimeAsync(ms);
    expect(texts(session)).toEqual(["Too dark"]);
  }
});
