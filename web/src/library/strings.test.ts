import { expect, it } from "vitest";
import { LIBRARY } from "./strings";

it("names up to two active nodes", () => {
  expect(LIBRARY.activeNodes(["a"])).toBe("on a");
  expect(LIBRARY.activeNodes(["a", "b"])).toBe("on a and b");
  expect(LIBRARY.activeNodes(["a", "b", "c"])).toBe("on 3 nodes");
});
