import { expect, test } from "vitest";
import { parseHandles, parseSettings } from "./settings";

test("settings that were stored by something else are the defaults", () => {
  const usual = { handles: 0, media: "originals", folder: "" };
  for (const stored of [null, "", "{", "null", "[]", '{"handles":-3,"media":1,"folder":{}}'])
    expect(parseSettings(stored), String(stored)).toEqual(usual);
  const chosen = { handles: 12, media: "proxies", folder: "/Volumes/SAN/{card}" };
  expect(parseSettings(JSON.stringify(chosen))).toEqual(chosen);
});

test("handles are whole frames", () => {
  expect(["12", " 0 ", "99999", "", "-1", "1.5", "1e3"].map(parseHandles)).toEqual([
    12,
    0,
    10_000,
    null,
    null,
    null,
    null,
  ]);
});
