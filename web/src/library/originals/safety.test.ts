import { expect, test } from "vitest";
import type { SafetyState, Video } from "../../api/types";
import { matches, NO_FILTER, type VideoFilter } from "../search/filter";
import { parseView, urlOf } from "../search/viewUrl";
import { guarantee } from "./guarantee";
import { safetyMark } from "./safety";

/** A node whose name ends with `!` is offline. */
function video(state: SafetyState, nodes: string[], waiting = false, missing: string[] = []): Video {
  const copies = nodes.map((node) => ({ node, site: "lyon", is_offline: node.endsWith("!") }));
  const available = copies.filter(({ is_offline }) => !is_offline).length;
  const original = {
    state,
    available_copies: available,
    required_copies: 2,
    missing_sites: missing,
    detail: "",
  };
  return { filename: "a.mov", copies, original, waiting_to_sync: waiting } as Video;
}

test("the guarantee promises only the copies on reachable nodes", () => {
  expect(guarantee(video("safe", ["a", "b"]))).toBe("Stored on a and b.");
  expect(guarantee(video("at_risk", ["a", "b!"], true))).toBe(
    "Stored only on a. It has 1 of 2 required copies. Waiting to sync.",
  );
  expect(guarantee(video("at_risk", ["a", "b"], false, ["berlin"]))).toBe(
    "Stored on a and b. It still needs a copy at berlin.",
  );
  expect(guarantee(video("unreachable", ["a!"]))).toMatch(/^No reachable node has a copy\./);
  expect(guarantee(video("lost", []))).toBe("Original missing: upload the file again.");
  expect(guarantee({ original: null } as Video)).toBe("");
  const single = video("safe", ["a"]);
  const shortfall = { copies: 1, configured_copies: 2 };
  const original = { ...single.original, required_copies: 1, shortfall };
  expect(guarantee({ ...single, original } as Video)).toBe(
    "Stored only on a. Only 1 copy: the cluster has too few nodes for the configured 2.",
  );
});

test("lists show the most urgent mark", () => {
  expect(safetyMark(video("safe", ["a", "b"]))).toBeNull();
  expect(safetyMark(video("external", []))).toBeNull();
  expect(safetyMark(video("at_risk", ["a"]))?.text).toBe("Original at risk");
  expect(safetyMark(video("at_risk", ["a"], true))?.text).toBe("Waiting to sync");
  expect(safetyMark(video("lost", [], true))).toEqual({ tone: "bad", text: "Original missing" });
});

test("a state of a newer node is shown as it is, and not as safe", () => {
  expect(safetyMark(video("mislaid" as SafetyState, []))).toEqual({ tone: "warn", text: "mislaid" });
});

test("the filter agrees with the API, and is kept in the URL", () => {
  const states: SafetyState[] = ["safe", "at_risk", "unreachable", "lost", "external"];
  const found = (original: VideoFilter["original"]) =>
    states.filter((state) => matches(video(state, []), { ...NO_FILTER, original }));
  expect(found("unsafe")).toEqual(["at_risk", "unreachable", "lost"]);
  expect(found("lost")).toEqual(["lost"]);
  expect(found(null)).toEqual(states);
  expect(urlOf(parseView("?original=unsafe"))).toBe("/?original=unsafe");
  expect(parseView("?original=fine").original).toBeNull();
});
