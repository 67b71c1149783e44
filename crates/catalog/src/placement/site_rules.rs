//! Pure: a project's rules for the sites that store its originals and renditions.

use std::collections::BTreeSet;

use protocol::Record;
use protocol::id::ProjectId;

use crate::Catalog;
use crate::limits::{self, count};
use crate::outcome::Rejection;

/// Maximum number of sites in each list.
const SITES_PER_RULE_MAX: usize = 64;

static NO_RULES: SiteRules = SiteRules {
    originals: BTreeSet::new(),
    excluded: BTreeSet::new(),
    renditions: BTreeSet::new(),
};

/// A project's site rules.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct SiteRules {
    /// The sites that must each hold a copy of every original.
    pub originals: BTreeSet<String>,
    /// The sites that must not store or render its originals.
    pub excluded: BTreeSet<String>,
    /// The sites that get its renditions in advance.
    pub renditions: BTreeSet<String>,
}

/// Replaces lists of [`SiteRules`]. Lists that are `None` stay unchanged.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct SiteRulesChange {
    pub originals: Option<BTreeSet<String>>,
    pub excluded: Option<BTreeSet<String>>,
    pub renditions: Option<BTreeSet<String>>,
}

impl Catalog {
    /// The site rules of a project. An unknown project has none.
    pub fn site_rules(&self, project: ProjectId) -> &SiteRules {
        self.project(project)
            .map_or(&NO_RULES, |project| &project.sites)
    }

    /// Whether nodes at `site` can store and render the project's originals.
    pub fn allows_original_at(&self, project: ProjectId, site: &str) -> bool {
        !self.site_rules(project).excluded.contains(site)
    }

    /// Validates a change and returns the new rules. Only added sites must exist, so that a site
    /// that was closed doesn't block other changes.
    pub(crate) fn changed_site_rules(
        &self,
        old: &SiteRules,
        change: SiteRulesChange,
    ) -> Result<SiteRules, Rejection> {
        let new = SiteRules {
            originals: change.originals.unwrap_or_else(|| old.originals.clone()),
            excluded: change.excluded.unwrap_or_else(|| old.excluded.clone()),
            renditions: change.renditions.unwrap_or_else(|| old.renditions.clone()),
        };
        for (sites, before) in [
            (&new.originals, &old.originals),
            (&new.excluded, &old.excluded),
            (&new.renditions, &old.renditions),
        ] {
            let limit = count(SITES_PER_RULE_MAX);
            limits::at_most("the number of sites", count(sites.len()), limit)?;
            let mut added = sites.difference(before);
            if let Some(site) = added.find(|site| !self.knows_site(site)) {
                let site: String = site.chars().take(64).collect();
                return Err(Rejection::not_found(format!(
                    "site {site:?}; `reelmesh sites ls` lists the sites"
                )));
            }
        }
        let refused =
            |site: &str, state: &str| Rejection::wrong_state(format!("site {site:?}"), state);
        if let Some(site) = new.originals.intersection(&new.excluded).next() {
            return Err(refused(site, "both required and excluded for originals"));
        }
        let storage_sites = || self.voters_and_learners().map(|node| &node.site);
        let mut required = new.originals.difference(&old.originals);
        if let Some(site) = required.find(|site| storage_sites().all(|other| other != *site)) {
            let state = "without a voter or learner, which it needs to store originals";
            return Err(refused(site, state));
        }
        if let Some(site) = new.excluded.difference(&old.excluded).next()
            && storage_sites().all(|site| new.excluded.contains(site))
        {
            let state = "needed for originals: no other allowed site has a voter or learner";
            return Err(refused(site, state));
        }
        Ok(new)
    }

    fn knows_site(&self, site: &str) -> bool {
        self.site(site).is_some()
            || self.permanent_members().any(|node| node.site == site)
            || self.pools().any(|pool| pool.site == site)
    }
}
