import { afterEach, expect, it, vi } from "vitest";
import { isOffline } from "./endpoint";

afterEach(() => void vi.unstubAllGlobals());

it.each([
  { onLine: false, responds: true, expected: false },
  { onLine: false, responds: false, expected: true },
  { onLine: true, responds: false, expected: false },
])("is offline only without a network and a node: %o", async ({ onLine, responds, expected }) => {
  vi.stubGlobal("navigator", { onLine });
  vi.stubGlobal("fetch", async () => {
    if (!responds) throw new TypeError("Failed to fetch");
    return Response.json({ items: [] });
  });
  expect(await isOffline()).toBe(expected);
});
