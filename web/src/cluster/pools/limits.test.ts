import { expect, it } from "vitest";
import type { Pool } from "../../api/types";
import { changeOf, fieldsOf, toggled } from "./limits";

const open = fieldsOf({ max_workers: null, projects: null } as Pool);
const limited = fieldsOf({ max_workers: 20, projects: ["a", "b"] } as Pool);

it("sends only the limits that changed", () => {
  expect(changeOf(limited, { ...limited, maxWorkers: "20", projects: ["b", "a"] })).toEqual({});
  expect(changeOf(open, { ...open, maxWorkers: "300" })).toEqual({ max_workers: 300 });
  expect(changeOf(open, { ...open, speechDemand: true })).toEqual({ speech_demand: true });
  expect(changeOf(limited, { ...limited, projects: ["a"] })).toEqual({ projects: ["a"] });
});

it("removes limits with zero and an empty list", () => {
  expect(changeOf(limited, open)).toEqual({ max_workers: 0, projects: [] });
});

it("never opens a pool to all projects because none is selected", () => {
  expect(changeOf(limited, { ...limited, projects: [] })).toBeNull();
  expect(changeOf(open, { ...open, projects: [] })).toBeNull();
  const onlyHidden = { ...open, maxWorkers: "", projects: [] };
  expect(changeOf(onlyHidden, { ...onlyHidden, maxWorkers: "5" })).toEqual({ max_workers: 5 });
});

it("toggles an item", () => {
  expect(toggled(["a"], "b")).toEqual(["a", "b"]);
  expect(toggled(["a", "b"], "a")).toEqual(["b"]);
});
