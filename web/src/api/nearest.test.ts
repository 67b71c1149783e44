import { afterEach, beforeEach, expect, test, vi } from "vitest";

const HOME = "http://localhost:8140";
const NEAR = "http://localhost:8150";
const node = (name: string, site: string, page_url: string) => ({
  name,
  site,
  page_url,
  role: "voter",
  state: "up",
  watches: name === "home" ? [] : null,
});

/** Round trips by origin; `null` is no response. */
let delays: Record<string, number | null>;
let disconnected: string | null;
let pings: string[];

beforeEach(() => {
  vi.useFakeTimers();
  [delays, disconnected, pings] = [{ [HOME]: 80, [NEAR]: 2 }, null, []];
  const items = new Map<string, string>();
  vi.stubGlobal("localStorage", {
    getItem: (key: string) => items.get(key) ?? null,
    setItem: (key: string, value: string) => items.set(key, value),
  });
  vi.stubGlobal("document", { hidden: false, addEventListener: () => undefined });
  vi.stubGlobal("fetch", async (url: string) => {
    if (url.endsWith("/nodes"))
      return Response.json({ items: [node("home", "berlin", HOME), node("near", "lyon", NEAR)] });
    const { origin } = new URL(url);
    pings.push(origin);
    const delay = delays[origin];
    if (delay === null) throw new TypeError("Failed to fetch");
    await new Promise((resolve) => setTimeout(resolve, delay));
    return { ok: true, json: async () => ({ connected: origin !== disconnected, accepts_uploads: true }) };
  });
});
afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

/** Loads a page, and lets it measure for `ms`. */
async function open(origin = HOME, ms = 1000) {
  vi.clearAllTimers();
  vi.resetModules();
  vi.stubGlobal("location", new URL(origin));
  await (await import("./endpoint")).loadEndpoints();
  const module = await import("./nearest");
  void module.followNearest();
  await vi.advanceTimersByTimeAsync(ms);
  return module;
}

test.each([
  [80, 2, "near"],
  [80, 50, undefined],
  [15, 1, undefined],
  [2, 80, undefined],
])("with %i ms to the page's node and %i ms to another, it chooses %s", async (home, near, expected) => {
  delays = { [HOME]: home, [NEAR]: near };
  expect((await open()).nearestNode()?.node).toBe(expected);
});

test.each([
  ["the other node responds late", { [HOME]: 80, [NEAR]: 70 }],
  ["the other node doesn't respond", { [HOME]: 80, [NEAR]: null }],
  ["the page's node doesn't respond", { [HOME]: null, [NEAR]: 2 }],
])("it soon measures again if %s while the page loads", async (_, whileLoading) => {
  const usual = delays;
  delays = whileLoading;
  const { nearestNode } = await open();
  expect(nearestNode()).toBeNull();
  delays = usual;
  await vi.advanceTimersByTimeAsync(2000);
  expect(nearestNode()?.node).toBe("near");
});

test("a page whose own node is the nearest measures less and less often", async () => {
  delays = { [HOME]: 2, [NEAR]: 80 };
  await open(HOME, 15 * 60_000);
  pings = [];
  await vi.advanceTimersByTimeAsync(10 * 60_000);
  expect(pings.filter((origin) => origin === NEAR)).toHaveLength(3);
});

test("a page behind a proxy contacts no node", async () => {
  expect((await open("http://localhost:9000")).nearestNode()).toBeNull();
  expect(pings).toEqual([]);
});

test("the next page uses the stored choice, but only once the node has responded", async () => {
  await open();
  pings = [];
  const { nearestNode } = await open(HOME, 0);
  expect(nearestNode()).toBeNull();
  await vi.advanceTimersByTimeAsync(100);
  expect([nearestNode()?.node, pings]).toEqual(["near", [HOME, NEAR]]);
});

test.each([
  ["stops responding", () => Object.assign(delays, { [NEAR]: null })],
  ["is disconnected", () => (disconnected = NEAR)],
  ["has the majority while the page's node doesn't", () => (disconnected = HOME)],
])("it leaves a node that %s", async (_, change) => {
  const { nearestNode } = await open();
  change();
  await vi.advanceTimersByTimeAsync(16_000);
  expect(nearestNode()).toBeNull();
});

test("a node that failed is used again only after the next measurement", async () => {
  const { nearestNode, dropNearest } = await open();
  dropNearest(NEAR);
  await vi.advanceTimersByTimeAsync(9 * 60_000);
  expect(nearestNode()).toBeNull();
  await vi.advanceTimersByTimeAsync(2 * 60_000);
  expect(nearestNode()?.node).toBe("near");
});
