import { expect, it } from "vitest";
import de from "./de";
import fr from "./fr";
import { numbersFor } from "./numbers";

it.each([
  ["en", ["0 videos", "1 video", "2 videos", "1,000 videos", "1,000,000 videos"]],
  ["de", ["0 videos", "1 video", "2 videos", "1.000 videos", "1.000.000 videos"]],
  ["fr", ["0 video", "1 video", "2 videos", "1\u202f000 videos", "1\u202f000\u202f000 videos"]],
])("counts by the rules of %s", (locale, expected) => {
  const { count } = numbersFor(locale);
  expect([0, 1, 2, 1000, 1_000_000].map((value) => count(value, "video"))).toEqual(expected);
});

it("supports irregular plurals and verbs", () => {
  const { count, plural } = numbersFor("en");
  expect([1, 2].map((value) => count(value, "proxy", "proxies"))).toEqual(["1 proxy", "2 proxies"]);
  expect([0, 1, 2].map((value) => plural(value, "is", "are"))).toEqual(["are", "is", "are"]);
});

it("gives each translation the rules of its own language", () => {
  expect([0, 1, 1200].map(de.PROJECTS.videos)).toEqual(["0 Videos", "1 Video", "1.200 Videos"]);
  expect([0, 1, 1200].map(fr.PROJECTS.videos)).toEqual(["0 vidéo", "1 vidéo", "1\u202f200 vidéos"]);
});
