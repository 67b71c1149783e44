import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { Route } from "./route";

const HOME = "http://berlin.test";
const NEAR = "http://lyon.test";
const state = vi.hoisted(() => ({ nearest: null as { origin: string } | null }));
vi.mock("../../api/nearest", () => ({
  nearestNode: () => state.nearest,
  dropNearest: () => {
    state.nearest = null;
  },
}));

beforeEach(() => {
  state.nearest = { origin: NEAR };
  vi.stubGlobal("location", new URL(HOME));
});
afterEach(() => void vi.unstubAllGlobals());

test("a stream plays from the nearest node, unless it is on a CDN or only on the page's node", () => {
  expect(new Route(true).url("/hls/a")).toBe(`${NEAR}/hls/a`);
  expect(new Route(true).url("https://cdn.test/hls/a")).toBe("https://cdn.test/hls/a");
  expect(new Route(false).url("/hls/a")).toBe("/hls/a");
});

test.each([true, false])("after a failure (responded: %s), it returns to the page's node", (hasResponded) => {
  const route = new Route(true);
  route.fail(hasResponded);
  expect(route.url(`${NEAR}/hls/a`)).toBe(`${HOME}/hls/a`);
  expect(state.nearest !== null).toBe(hasResponded);
});
