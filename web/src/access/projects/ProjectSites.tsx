// A project's site rules, as part of its settings form.

import "../../cluster/pools/pools.css";
import { useSites } from "../../cluster/sites/api";
import { SITES } from "../../cluster/sites/strings";
import { SITE_LISTS, sitesToOffer, withSiteToggled, type SiteRules } from "./siteRules";

interface ProjectSitesProps {
  saved: SiteRules;
  rules: SiteRules;
  onChange: (rules: SiteRules) => void;
}

export function ProjectSites({ saved, rules, onChange }: ProjectSitesProps) {
  const known = (useSites().data?.items ?? []).map(({ name }) => name);
  const sites = sitesToOffer(known, saved);
  if (sites.length === 0) return null;
  return (
    <>
      {SITE_LISTS.map((list) => (
        <fieldset key={list} className="pool-choices">
          <legend>{SITES.rules[list]}</legend>
          {sites.map((site) => (
            <label key={site}>
              <input
                type="checkbox"
                checked={rules[list].includes(site)}
                onChange={() => onChange(withSiteToggled(rules, list, site))}
              />
              {site}
            </label>
          ))}
          <p className="hint">{SITES.ruleHints[list]}</p>
        </fieldset>
      ))}
    </>
  );
}
