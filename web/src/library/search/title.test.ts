import { expect, it } from "vitest";
import type { Facets, Me } from "../../api/types";
import { titleOf } from "./title";
import { parseView } from "./viewUrl";

const facets = { bins: [{ id: "b", name: "Selects" }], cards: [{ id: "c", name: "A001" }] } as Facets;
const me = { has_people: false, projects: [{ id: "p", name: "Coast" }] } as Me;

it.each([
  ["", "All items"],
  ["tag=hero", "All items"],
  ["bin=b&project=p&q=boat", "Selects"],
  ["card=c", "A001"],
  ["card=c&folder=Day 1/Interviews", "Interviews"],
  ["folder=san/Day 4", "Day 4"],
  ["project=p", "Coast"],
  ["project=00000000-0000-0000-0000-000000000000", "Library"],
  ["q=boat", "Results"],
  ["waits_for=me", "Awaiting your approval"],
])("names the view ?%s", (search, title) => {
  expect(titleOf(parseView(search), facets, me)).toBe(title);
});
