import { afterEach, expect, test, vi } from "vitest";
import { whyUnavailable } from "./download";

afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

test.each([
  [503, "original_away", "Why"],
  [503, "busy", null],
  [206, "original_away", null],
])("a download with status %i and code %s gives the reason %s", async (status, code, expected) => {
  vi.useFakeTimers({ toFake: ["setTimeout"] });
  vi.stubGlobal("fetch", async () => Response.json({ code, detail: "Why" }, { status }));
  const reason = whyUnavailable("/original");
  await vi.runAllTimersAsync();
  expect(await reason).toBe(expected);
});
