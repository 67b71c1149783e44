import { expect, it } from "vitest";
import type { StringoutItem } from "../../api/types";
import { omissionWarning } from "./omissionWarning";

/** Only the first item has words. */
function check(sources: (object | null)[], language: string | null = null) {
  const items = sources.map((source, id) => ({ id, source }) as StringoutItem);
  return omissionWarning(items, new Map([[0, []]]), language);
}

const videos = (...names: string[]) => names.map((filename) => ({ filename }));

it("counts the items without words, and names their first files", () => {
  expect(check(videos("a", "b", "b"))).toBe("The transcript omits 2 items without transcribed words: b");
  expect(check(videos("a", "b", "c", "d", "e"), "French")).toMatch(/4 items .* in French: b, c, d, …$/);
});

it("ignores gaps and stills", () => {
  expect(check([...videos("a"), null, { filename: "title.png", hold_frames: 125 }])).toBeNull();
});
