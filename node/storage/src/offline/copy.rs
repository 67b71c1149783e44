//! Has other nodes copy the files that this node has accepted while it is disconnected.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use catalog::placement::{Holding, Policy, Source};
use catalog::upload::offline::{File, Item, ItemId};
use coordinator::raft;
use futures::StreamExt;
use futures::stream::FuturesUnordered;
use node_base::runtime::now;
use protocol::id::{NodeId, ProjectId, VideoId};
use tokio::time::{Instant, sleep};
use tracing::debug;

use super::Exchange;
use super::wire::{Request, Response};
use crate::blob::replicate::reachable;
use node_cluster::node_status::Table;

/// Number of files that are copied concurrently, so that small files don't wait for a large one.
const AT_ONCE: usize = 4;
/// Polling interval for nodes that come online.
const POLL_EVERY: Duration = Duration::from_secs(1);
/// Minimum time between two scans of the items, however often they change.
const PAUSE: Duration = Duration::from_millis(20);
/// How long a node is skipped for a file that it failed to copy.
const FAILURE_COOLDOWN: Duration = Duration::from_secs(30);
/// A copy can take this long, plus the time for its transfer at the minimum speed. It can be
/// generous, because the connection detects a node that has failed.
const COPY_WITHIN: Duration = Duration::from_mins(1);
const BYTES_PER_S_MIN: u64 = 1 << 20;

/// The nodes that could make the next copy of a complete pending file, best first. Empty if the
/// file has its required copies.
pub fn copy_targets(catalog: &raft::Handle, statuses: &Table, file: &File) -> Vec<NodeId> {
    Targets::new(catalog, statuses).of(file)
}

/// Finds the targets for several files, and computes each project's policy only once.
struct Targets<'a> {
    catalog: &'a raft::Handle,
    /// The free space of each node that is online.
    free_bytes: BTreeMap<NodeId, u64>,
    site: String,
    policies: BTreeMap<ProjectId, Policy>,
}

impl<'a> Targets<'a> {
    fn new(catalog: &'a raft::Handle, statuses: &Table) -> Self {
        let (me, is_online) = (catalog.node(), reachable(catalog, statuses, now()));
        let online = statuses.values().filter(|report| is_online(report.node));
        let online = online.map(|report| (report.node, report.disk_free_bytes));
        let site = catalog.read(|all| Some(all.node(me)?.site.clone()));
        Self {
            catalog,
            free_bytes: online.chain([(me, 0)]).collect(),
            site: site.unwrap_or_default(),
            policies: BTreeMap::new(),
        }
    }

    fn of(&mut self, file: &File) -> Vec<NodeId> {
        if file.blob.is_none() {
            return Vec::new();
        }
        let project = file.project();
        let policy = self.policies.entry(project).or_insert_with(|| {
            let holding = Holding {
                project,
                source: Source::Uploaded,
                ..Default::default()
            };
            self.catalog.read(|all| all.policy(&holding))
        });
        rank(
            policy,
            &self.free_bytes,
            &self.site,
            &file.copies,
            file.size_bytes,
        )
    }
}

/// Orders the nodes that would improve on the copies at `holders`: those at `site` first, then by
/// free space. `free_bytes` lists the nodes that are online.
fn rank(
    policy: &Policy,
    free_bytes: &BTreeMap<NodeId, u64>,
    site: &str,
    holders: &[NodeId],
    size_bytes: u64,
) -> Vec<NodeId> {
    let online = holders.iter().filter(|node| free_bytes.contains_key(node));
    let sites: Vec<&String> = online.filter_map(|node| policy.nodes.get(node)).collect();
    let is_useful = |at: &String| {
        sites.len() < policy.required() || (policy.sites.contains(at) && !sites.contains(&at))
    };
    let mut targets: Vec<_> = policy
        .nodes
        .iter()
        .filter(|(node, at)| !holders.contains(node) && is_useful(at))
        .filter_map(|(node, at)| {
            let free = free_bytes.get(node).filter(|free| **free >= size_bytes)?;
            Some((at != site, Reverse(*free), *node))
        })
        .collect();
    targets.sort_unstable();
    targets.into_iter().map(|(.., node)| node).collect()
}

impl Exchange {
    /// Copies files while there is no majority. Afterwards, ordinary replication takes over.
    pub(super) async fn copy_files(&self) {
        let (catalog, pending) = (self.catalog(), self.catalog().pending());
        let mut changes = pending.changes();
        let mut failed = BTreeMap::<(VideoId, NodeId), Instant>::new();
        let mut busy = BTreeSet::new();
        let mut running = FuturesUnordered::new();
        loop {
            changes.mark_unchanged();
            failed.retain(|_, at| at.elapsed() < FAILURE_COOLDOWN);
            let items = pending.own_items();
            if catalog.is_disconnected() {
                let mut targets = Targets::new(catalog, &self.statuses());
                for file in items.iter().filter_map(|item| item.as_file()) {
                    if busy.len() >= AT_ONCE {
                        break;
                    }
                    let mut nodes = targets.of(file).into_iter();
                    if let Some(node) =
                        nodes.find(|node| !failed.contains_key(&(file.video, *node)))
                        && busy.insert(file.video)
                    {
                        running.push(self.copy_to(node, file.clone()));
                    }
                }
            }
            let changed = async {
                sleep(PAUSE).await;
                // The sender lives as long as `pending`.
                drop(changes.changed().await);
            };
            tokio::select! {
                Some((video, node, is_copied)) = running.next() => {
                    busy.remove(&video);
                    if !is_copied {
                        failed.insert((video, node), Instant::now());
                    }
                }
                () = changed => {}
                () = sleep(POLL_EVERY), if !items.is_empty() => {}
            }
        }
    }

    /// Returns whether `node` has stored the file, and this node has recorded that.
    async fn copy_to(&self, node: NodeId, file: File) -> (VideoId, NodeId, bool) {
        let video = file.video;
        let within = COPY_WITHIN + Duration::from_secs(file.size_bytes / BYTES_PER_S_MIN);
        let request = Request::Copy(Box::new(file));
        if self.call(node, &request, within).await != Some(Response::Done) {
            return (video, node, false);
        }
        let add_copy = |old: Option<&Item>| {
            let mut file = old?.as_file()?.clone();
            if !file.copies.contains(&node) {
                file.copies.push(node);
            }
            Some(Item::File(file))
        };
        // If the sync has begun, the other node registers its copy when it syncs its own record.
        let recorded = self
            .catalog()
            .pending()
            .update(ItemId::File(video), add_copy)
            .await;
        let recorded = recorded.inspect_err(|error| debug!(%video, %error, "cannot record a copy"));
        (video, node, recorded.is_ok())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The targets for a file of 10 bytes from lyon. Node 5 is at an excluded site.
    fn targets(copies: usize, sites: &[&str], free: &[(u64, u64)], holders: &[u64]) -> Vec<u64> {
        let nodes = [(1, "lyon"), (2, "lyon"), (3, "lyon"), (4, "paris")];
        let policy = Policy {
            copies,
            sites: sites.iter().map(ToString::to_string).collect(),
            nodes: nodes.map(|(id, site)| (NodeId(id), site.to_owned())).into(),
            ..Policy::default()
        };
        let free = free.iter().map(|&(id, free)| (NodeId(id), free)).collect();
        let holders: Vec<NodeId> = holders.iter().copied().map(NodeId).collect();
        let ranked = rank(&policy, &free, "lyon", &holders, 10);
        ranked.into_iter().map(|node| node.0).collect()
    }

    const ALL: [(u64, u64); 5] = [(1, 0), (2, 20), (3, 30), (4, 90), (5, 90)];

    #[test]
    fn copies_go_to_this_site_first_and_never_to_an_excluded_one() {
        assert_eq!(targets(2, &[], &ALL, &[1]), [3, 2, 4]);
        assert_eq!(targets(2, &[], &[(1, 0), (2, 9), (4, 10)], &[1]), [4]);
    }

    #[test]
    fn copying_stops_at_the_required_copies_and_sites() {
        assert!(targets(1, &[], &ALL, &[1]).is_empty());
        assert!(targets(2, &[], &ALL, &[1, 2]).is_empty());
        assert_eq!(targets(3, &[], &ALL, &[1, 2]), [3, 4]);
        assert_eq!(targets(2, &["paris"], &ALL, &[1, 2]), [4]);
    }

    #[test]
    fn copies_on_offline_nodes_and_at_excluded_sites_do_not_count() {
        assert_eq!(targets(2, &[], &[(1, 0), (3, 30)], &[1, 2]), [3]);
        assert_eq!(targets(1, &[], &ALL, &[5]), [3, 2, 4]);
    }
}
