//! Serves `/api/v1/sites`: each site's link, traffic and backlog, from the nodes' status reports.

use std::collections::{BTreeMap, BTreeSet};

use api_types::Page;
use api_types::cluster::site::{Backlog, Site};
use axum::extract::State;
use catalog::Catalog;
use catalog::cluster::node::{Node, Role};
use node_base::runtime::now;
use node_cluster::node_status::Table;
use node_storage::bandwidth;
use protocol::cluster::node_status::{SiteTraffic, StatusReport};
use protocol::id::NodeId;
use protocol::time::Timestamp;

use super::connection::is_online;
use crate::server::extract::Json;
use crate::state::Api;

/// List the sites and the state of their links
///
/// The backlog of an unreachable site is the one in its last status reports.
#[utoipa::path(get, path = "/api/v1/sites", tag = "nodes",
    responses((status = 200, body = Page<Site>)))]
pub(crate) async fn list_sites(State(api): State<Api>) -> Json<Page<Site>> {
    let reports = Table::clone(&api.live.vitals.borrow());
    let (me, now) = (api.catalog.node(), now());
    let sites = api.catalog.read(|catalog| all(catalog, &reports, me, now));
    Json(Page::of_all(sites))
}

fn all(catalog: &Catalog, reports: &Table, me: NodeId, now: Timestamp) -> Vec<Site> {
    let mut sites = BTreeMap::<&str, Vec<&Node>>::new();
    for node in catalog.permanent_members() {
        sites.entry(&node.site).or_default().push(node);
    }
    let observer = Observer {
        catalog,
        reports,
        me,
        now,
    };
    let site = |(name, nodes): (&&str, &Vec<&Node>)| observer.site(name, nodes);
    sites.iter().map(site).collect()
}

/// The nodes outside the site of `nodes` through which these use the origin.
fn origin_through<'a>(
    nodes: &[&Node],
    reports: impl Iterator<Item = &'a StatusReport>,
) -> Vec<String> {
    let is_own = |name: &String| nodes.iter().any(|node| node.name == *name);
    let lists = reports.map(|report| &report.origin.through);
    // A node prefers one at its own site.
    let remote = lists.filter(|names| !names.iter().any(is_own));

    let names: BTreeSet<&String> = remote.flatten().collect();
    names.into_iter().cloned().collect()
}

/// The responding node and what it knows.
struct Observer<'a> {
    catalog: &'a Catalog,
    reports: &'a Table,
    me: NodeId,
    now: Timestamp,
}

impl Observer<'_> {
    fn site(&self, name: &str, nodes: &[&Node]) -> Site {
        let online = nodes.iter().filter(|node| self.is_online(node.id)).count();
        let (reachable, is_local) = (online > 0, self.is_at(self.me, name));
        let reports = || nodes.iter().filter_map(|node| self.reports.get(&node.id));
        let sum = |counts: &dyn Fn(&Node) -> bool, figure: fn(&SiteTraffic) -> u64| {
            let nodes = nodes.iter().filter(|node| counts(node));
            let reports = nodes.filter_map(|node| self.reports.get(&node.id));
            let figures = reports.map(|report| figure(&report.site_traffic));
            figures.fold(0, u64::saturating_add)
        };
        let current = |node: &Node| self.is_online(node.id);
        // The queue of a voter or learner is still there while that node is offline.
        let queued = |node: &Node| node.role != Role::Worker || current(node);
        let settings = self.catalog.site(name);
        let mut site = Site {
            name: name.to_owned(),
            is_local,
            nodes: u32::try_from(nodes.len()).unwrap_or(u32::MAX),
            nodes_online: u32::try_from(online).unwrap_or(u32::MAX),
            reachable,
            unreachable_since: reports()
                .map(|report| report.at)
                .max()
                .filter(|_| !reachable),
            rtt_us: self.rtt_us(name).filter(|_| reachable && !is_local),
            time_zone: settings.map_or_else(|| "UTC".to_owned(), |site| site.time_zone.clone()),
            limit_bytes_per_s: settings.and_then(|site| bandwidth::limit_at(site, self.now)),
            sent_bytes_per_s: sum(&current, |traffic| traffic.sent_bytes_per_s),
            received_bytes_per_s: sum(&current, |traffic| traffic.received_bytes_per_s),
            to_send: Backlog {
                originals_bytes: sum(&queued, |traffic| traffic.originals_to_send_bytes),
                renditions_bytes: sum(&queued, |traffic| traffic.renditions_to_send_bytes),
            },
            to_receive: Backlog {
                originals_bytes: sum(&queued, |traffic| traffic.originals_to_receive_bytes),
                renditions_bytes: sum(&queued, |traffic| traffic.renditions_to_receive_bytes),
            },
            seconds_left: None,
            waiting_to_sync: sum(&queued, |traffic| traffic.waiting_to_sync),
            origin_through: origin_through(nodes, reports()),
        };
        site.seconds_left = self.seconds_left(&site);
        site
    }

    /// The two directions of a link are independent, so the slower one decides.
    fn seconds_left(&self, site: &Site) -> Option<u64> {
        let elsewhere = || {
            self.catalog
                .permanent_members()
                .filter(|it| it.site != site.name)
        };
        let is_cut_off =
            elsewhere().next().is_some() && !elsewhere().any(|it| self.is_online(it.id));
        if !site.reachable || is_cut_off {
            return None;
        }
        let directions = [
            (site.to_send, site.sent_bytes_per_s),
            (site.to_receive, site.received_bytes_per_s),
        ];
        let mut longest = None;
        for (backlog, bytes_per_s) in directions {
            let bytes = backlog
                .originals_bytes
                .saturating_add(backlog.renditions_bytes);
            if bytes > 0 {
                let settings = self.catalog.site(&site.name);
                let time = bandwidth::time_to_transfer(settings, self.now, bytes, bytes_per_s)?;
                longest = longest.max(Some(time.as_millis().div_ceil(1000)));
            }
        }
        longest
    }

    /// The shortest round trip between this node's site and `site`. In a large cluster, a node
    /// measures only some links, so the measurements of all nodes at both ends count.
    fn rtt_us(&self, site: &str) -> Option<u32> {
        let own = &self.catalog.node(self.me)?.site;
        let between = |report: &StatusReport, to: NodeId| {
            (self.is_at(report.node, own) && self.is_at(to, site))
                || (self.is_at(report.node, site) && self.is_at(to, own))
        };
        let current = self
            .reports
            .values()
            .filter(|report| self.is_online(report.node));
        let trips = current.filter_map(|report| {
            let links = report.links.iter().filter(|link| between(report, link.to));
            links.filter_map(|link| link.rtt_us).min()
        });
        trips.min()
    }

    fn is_online(&self, node: NodeId) -> bool {
        node == self.me || is_online(self.reports, node, self.now)
    }

    fn is_at(&self, node: NodeId, site: &str) -> bool {
        self.catalog
            .node(node)
            .is_some_and(|node| node.site == site)
    }
}
