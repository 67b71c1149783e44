import { beforeEach, expect, it, vi } from "vitest";
import { placeOf } from "../cards";
import { FILES_MAX, filesOfChosen } from "../folders";
import { clearSkipped, skippedFiles } from "../skipped";
import { grouping, sequenceOf } from "./find";

const cluster = vi.hoisted(() => ({ level: 3 }));
vi.mock("../../cluster/api", () => ({ fetchLevel: () => Promise.resolve(cluster) }));

const choose = (paths: string[]) =>
  filesOfChosen(
    paths.map((path) =>
      Object.assign(new File([], path.split("/").at(-1) ?? ""), { webkitRelativePath: path }),
    ),
  );
const namesOf = (files: File[]) => files.map(({ name }) => name);
const SHOT = ["sh010/comp/a.1001.exr", "sh010/comp/a.1002.exr"];

beforeEach(() => {
  cluster.level = 3;
  grouping.isOn = true;
  clearSkipped();
});

it("makes one upload of a sequence, and no card of its audio", async () => {
  const files = await choose([...SHOT, "sh010/a.wav"]);
  expect(namesOf(files)).toEqual(["a.####.exr", "a.wav"]);
  expect(files.map((file) => sequenceOf(file)?.folder)).toEqual(["sh010/comp", undefined]);
  expect(files.map(placeOf)).toEqual([null, null]);
});

it("keeps other files of the folder as a card", async () => {
  const files = await choose([...SHOT, "sh010/script.nk"]);
  expect(files.map((file) => placeOf(file)?.path)).toEqual([undefined, "script.nk"]);
});

it("leaves a camera card as it is", async () => {
  expect(await choose([...SHOT, "sh010/DCIM/100/a.mov"])).toHaveLength(3);
});

it("uploads separate files on request, and below format level 3", async () => {
  grouping.isOn = false;
  expect(await choose(SHOT)).toHaveLength(2);
  grouping.isOn = true;
  cluster.level = 2;
  expect(await choose(SHOT)).toHaveLength(2);
});

it("applies the limit on files to stills but not to frames", async () => {
  const frames = Array.from({ length: FILES_MAX + 1 }, (_, at) => `shot/a.${1001 + at}.exr`);
  expect(namesOf(await choose(frames))).toEqual(["a.####.exr"]);
  expect(skippedFiles().size).toBe(0);
  grouping.isOn = false;
  expect(await choose(frames)).toHaveLength(FILES_MAX);
  expect([...skippedFiles().values()]).toEqual(["tooMany"]);
});
