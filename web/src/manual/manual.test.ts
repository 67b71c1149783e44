import { expect, it } from "vitest";
import alerts from "../../../monitoring/alerts.json";
import { collect, searchEntries } from "../../manual/site.mjs";
import { createSearch } from "./search";

const { pages, files } = collect();
const targets = new Set([
  ...[...pages, ...files].map(({ url }) => url),
  ...pages.flatMap(({ url, html }) => Array.from(html.matchAll(/ id="(.+?)"/g), ([, id]) => `${url}#${id}`)),
]);
const missing = (urls: string[]) => urls.filter((url) => !targets.has(url));

it("includes every page", () => {
  const all = Object.keys(import.meta.glob("../../../docs/**/*.md"));
  const included = pages.map(({ source }) => `../../../${source}`);
  expect(all.filter((page) => !included.includes(page))).toEqual([]);
});

it("leaves out comments", () => {
  expect(pages.filter(({ html }) => /<!--|-->/.test(html)).map(({ url }) => url)).toEqual([]);
  expect(JSON.stringify(searchEntries(pages))).not.toContain("<!-- test:");
});

it("has no broken links or images", () => {
  const root = "https://manual.example/";
  const links = pages.flatMap(({ url, html }) =>
    Array.from(
      html.matchAll(/ (?:href|src)="([^":]*)"/g),
      ([, link]) => new URL(link || "empty", root + url).href,
    ),
  );
  expect(missing(links.map((link) => decodeURI(link.slice(root.length))))).toEqual([]);
});

it("has the anchors that alerts, errors and help link to", () => {
  const links = [
    ...Object.keys(alerts).map((name) => `reference/monitoring.html#${name}`),
    ...["failed-jobs", "disk_full", "not_media"].map((code) => `reference/errors.html#${code}`),
    "reference/commands.html#reelmesh-upload",
  ];
  expect(missing(links)).toEqual([]);
});

it("answers questions within the first five results", { timeout: 60_000 }, async () => {
  const search = await createSearch(searchEntries(pages));
  for (const [question, title] of [
    ["I forgot my password", /recover|reset/i],
    ["How do I send a video to a client?", /review link/i],
    ["I deleted a clip by mistake", /trash/i],
    ["a server died", /node fails/i],
    ["back up the database", /back up the catalogue/i],
    ["use my graphics card", /GPU/],
    ["archive project to LTO", /Archives|Tape/],
    ["cancel a review link", /Disabling a link/],
    ["promethues", /Prometheus/],
    ["bad_cursor", /bad_cursor/],
  ] as const) {
    const titles = search(question).map((hit) => hit.title);
    expect(titles.slice(0, 5).join(", "), question).toMatch(title);
  }
  expect(search("the ?")).toEqual([]);
});
