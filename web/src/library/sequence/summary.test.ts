import { expect, it } from "vitest";
import type { Sequence } from "../../api/types";
import { framesAndFolder } from "./summary";

it("tells sequences apart by the end of their folder", () => {
  const summary = (folder: string) => {
    const sequence = { folder, frames: { first: 1001, last: 1002 }, missing_frames: 0 } as Sequence;
    return framesAndFolder({ sequence });
  };
  expect(summary("/mnt/show/ep01/sh010/v001/beauty")).toBe("1001–1002 · ep01/sh010/v001/beauty");
  expect(summary("sh010")).toBe("1001–1002 · sh010");
  expect(summary("")).toBe("1001–1002");
});
