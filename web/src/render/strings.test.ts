import { expect, it } from "vitest";
import { jobName } from "./strings";

it("names jobs by their kind", () => {
  expect(["probe", "piece-0003", "audio-0000", "stills", "other"].map(jobName)).toEqual([
    "Analyse",
    "Encode video, part 4",
    "Encode audio, part 1",
    "Create thumbnails",
    "other",
  ]);
});
