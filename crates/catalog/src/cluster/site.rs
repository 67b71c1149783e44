//! Pure: looks up sites and the links between them.

use protocol::cluster::site::Site;
use protocol::id::NodeId;

use crate::Catalog;

impl Catalog {
    /// The settings of a site; `None` if it has no `[[site]]` section.
    pub fn site(&self, name: &str) -> Option<&Site> {
        self.settings.sites.iter().find(|site| site.name == name)
    }

    /// The sites of two nodes, if they are known and differ.
    pub fn sites_between(&self, one: NodeId, other: NodeId) -> Option<[&str; 2]> {
        let sites = [self.node(one)?.site.as_str(), &self.node(other)?.site];
        (sites[0] != sites[1] && !sites.contains(&"")).then_some(sites)
    }

    /// Whether a bandwidth limit applies between two nodes at any time of the week.
    pub fn is_link_limited(&self, one: NodeId, other: NodeId) -> bool {
        let mut sites = self.sites_between(one, other).into_iter().flatten();
        sites.any(|name| self.site(name).and_then(Site::lowest_limit).is_some())
    }
}
