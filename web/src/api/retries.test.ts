import { expect, test } from "vitest";
import { isOnceOnly } from "./retries";

test.each([
  ["POST", "/api-tokens", true],
  ["POST", "/people/7/invitation", true],
  ["POST", "/cluster/apply?force=true", true],
  ["POST", "/fields/import", false],
  ["DELETE", "/tokens/7", false],
  ["POST", "/stringouts", false],
])("%s %s is sent only once: %s", (method, path, expected) => {
  expect(isOnceOnly(method, path)).toBe(expected);
});
