import { expect, it } from "vitest";
import type { Node } from "../api/types";
import { roundTrip, siteLinks } from "./networkLinks";

type Link = [to: string, site: string, rtt: number | null, rate?: number];
const node = (name: string, site: string, links: Link[], state = "up") =>
  ({
    name,
    site,
    state,
    links: links.map(([to, at, rtt_us, rate = null as never]) => ({
      to,
      site: at,
      rtt_us,
      bytes_per_s: rate,
    })),
  }) as unknown as Node;

it("groups links by site", () => {
  const links = siteLinks([
    node("a", "here", [
      ["b", "here", 300],
      ["c", "there", 41_000, 9_000_000],
    ]),
    node("b", "here", [
      ["a", "here", 280],
      ["c", "there", null],
    ]),
    node("c", "there", [["a", "here", 38_500]]),
  ]);
  expect(links).toEqual([
    {
      sites: ["here", "there"],
      rttUs: 38_500,
      bytesPerSecond: 9_000_000,
      nodeLinks: 3,
      broken: [["b", "c"]],
    },
    { sites: ["here", "here"], rttUs: 280, bytesPerSecond: null, nodeLinks: 2, broken: [] },
  ]);
});

it("does not count links to offline nodes as broken", () => {
  const [link] = siteLinks([
    node("a", "here", [["c", "there", null]]),
    node("c", "there", [["a", "here", 5]], "away"),
  ]);
  expect(link).toMatchObject({ broken: [], rttUs: null, nodeLinks: 1 });
});

it("rounds round trips", () => {
  expect([280, 9_940, 38_500].map(roundTrip)).toEqual(["0.3 ms", "9.9 ms", "39 ms"]);
});
