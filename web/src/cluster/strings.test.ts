import { expect, test } from "vitest";
import { NODES } from "./strings";

test("more jobs than slots are explained", () => {
  expect(NODES.slots(2, 2, 0)).toBe("2 running · 2 slots");
  expect(NODES.slots(3, 2, 1)).toBe("3 running · 2 CPU + 1 GPU slots");
  expect(NODES.slots(4, 2, 0)).toBe("4 running · 2 slots (light jobs need none)");
});
