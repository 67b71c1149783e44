import { expect, test } from "vitest";
import { changedRules, sitesToOffer, withSiteToggled, type SiteRules } from "./siteRules";

const NONE: SiteRules = { original_sites: [], excluded_sites: [], rendition_sites: [] };

test("the lists appear with a second site or a rule", () => {
  expect(sitesToOffer(["here"], NONE)).toEqual([]);
  expect(sitesToOffer(["lyon", "berlin"], NONE)).toEqual(["berlin", "lyon"]);
  expect(sitesToOffer(["lyon"], { ...NONE, excluded_sites: ["gone"] })).toEqual(["gone", "lyon"]);
});

test("excluding a required site sends both lists, and no other", () => {
  const saved = { ...NONE, original_sites: ["berlin", "lyon"], rendition_sites: ["lyon"] };
  const excluded = withSiteToggled(saved, "excluded_sites", "lyon");
  expect(changedRules(saved, excluded)).toEqual({ original_sites: ["berlin"], excluded_sites: ["lyon"] });
  expect(changedRules(saved, withSiteToggled(excluded, "original_sites", "lyon"))).toEqual({});
});
