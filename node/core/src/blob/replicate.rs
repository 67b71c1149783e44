//! Replication: keeps the configured number of copies of each original, spread across sites.
//!
//! Every node applies the same placement rule to the catalogue, so no coordinator is needed. A node
//! that should have a copy fetches it, computes its hash from its own disk, and only then records
//! the copy in the catalogue.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use catalog::access::caller::Caller;
use catalog::cluster::membership::{AddCopy, ClusterCommand};
use catalog::cluster::node::Role;
use catalog::library::video::Video;
use catalog::{Catalog, Command, Effect};
use coordinator::raft::Handle;
use protocol::cluster::node_status::StatusReport;
use protocol::id::{BlobHash, NodeId, ProjectId, VideoId};
use protocol::time::{Span, Timestamp};
use tokio::sync::broadcast::error::TryRecvError;
use tokio_util::sync::CancellationToken;
use tracing::{debug, info, warn};

use super::Fetcher;
use crate::node_status::Table;

/// Minimum interval between two checks, however often the catalogue changes.
const PAUSE: Duration = Duration::from_secs(2);
/// A node that has not reported for this long may be permanently lost, so its copies are replaced.
const GONE_FOR: Span = Span::from_secs(600);
/// Maximum number of originals copied before the next check.
const AT_ONCE: usize = 4;
/// Number of videos scanned per check, in addition to those that changed. It is limited because
/// reading the catalogue blocks `apply`.
const SCAN_BATCH: usize = 2_000;
/// Maximum number of videos tracked because they changed or their original is missing here. The
/// next full scan finds the rest.
const REMEMBERED_MAX: usize = 10_000;
/// Interval between full scans of the library. They are needed because installing a snapshot from
/// the leader emits no change events.
const FULL_SCAN_EVERY: Span = Span::from_secs(1800);

pub async fn run(
    catalog: Handle,
    fetcher: Fetcher,
    statuses: tokio::sync::watch::Receiver<Table>,
    clock: impl Fn() -> Timestamp + Send,
    shutdown: CancellationToken,
) {
    let work = async {
        let began = clock();
        let mut effects = catalog.effects();
        let mut tracker = MissingCopies::new(catalog.node());
        loop {
            tokio::time::sleep(PAUSE).await;
            loop {
                match effects.try_recv() {
                    Ok(Effect::VideoChanged(video)) => tracker.changed(video),
                    Ok(_) => {}
                    Err(TryRecvError::Lagged(_)) => tracker.restart_scan(),
                    Err(TryRecvError::Empty | TryRecvError::Closed) => break,
                }
            }
            let table = statuses.borrow().clone();
            let now = clock();
            let missing = catalog.read(|catalog| tracker.poll(catalog, &table, now, began));
            for (video, blob) in missing {
                if let Err(error) = fetcher.keep(blob).await {
                    debug!(%video, %blob, %error, "original not copied yet");
                    continue;
                }
                let node = catalog.node();
                let command = ClusterCommand::AddCopy(AddCopy { video, blob, node });
                match catalog
                    .propose(Caller::Node, Command::Cluster(command))
                    .await
                {
                    Ok(_) => info!(%video, %blob, "replicated an original to this node"),
                    Err(error) => {
                        warn!(%video, %blob, %error, "cannot record the copy of an original");
                    }
                }
            }
        }
    };
    shutdown.run_until_cancelled(work).await;
}

/// Finds the originals that this node should have a copy of but does not, according to the
/// catalogue. Normally checks only the videos that changed. At startup, and when the set of storage
/// nodes changes, it also scans all videos in batches.
#[derive(Debug)]
struct MissingCopies {
    me: NodeId,
    /// The placement rule of the current scan. If it changes, the scan restarts.
    rule: Rule,
    walk: Scan,
    /// Videos to check again: they changed, or their original was missing at the last check.
    open: BTreeSet<VideoId>,
}

/// Placement rule: how many copies there should be, and on which nodes.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
struct Rule {
    copies: usize,
    /// Projects that override the number of copies.
    of_projects: BTreeMap<ProjectId, usize>,
    /// The nodes that keep originals, with their sites.
    storage_nodes: BTreeMap<NodeId, String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Scan {
    /// The scan continues after this video, or starts at the first one for `None`.
    At(Option<VideoId>),
    DoneAt(Timestamp),
}

impl MissingCopies {
    fn new(me: NodeId) -> Self {
        Self {
            me,
            rule: Rule::default(),
            walk: Scan::At(None),
            open: BTreeSet::new(),
        }
    }

    fn restart_scan(&mut self) {
        self.walk = Scan::At(None);
    }

    fn changed(&mut self, video: VideoId) {
        if self.open.len() < REMEMBERED_MAX {
            self.open.insert(video);
        } else {
            self.restart_scan();
        }
    }

    /// Returns the next originals to copy.
    fn poll(
        &mut self,
        catalog: &Catalog,
        statuses: &BTreeMap<NodeId, StatusReport>,
        now: Timestamp,
        began: Timestamp,
    ) -> Vec<(VideoId, BlobHash)> {
        let count = |copies| usize::try_from(copies).unwrap_or(usize::MAX);
        let of_projects = (catalog.projects())
            .filter_map(|project| Some((project.id, count(project.copies?))))
            .collect();
        // Count the time without a report from this node's start at the earliest, because other
        // nodes need time to report to it.
        let is_there = |id: NodeId| {
            let heard = statuses
                .get(&id)
                .map_or(began, |report| report.at.max(began));
            id == self.me || now.since(heard) < GONE_FOR
        };
        let storage_nodes: BTreeMap<NodeId, String> = catalog
            .permanent_members()
            .filter(|node| node.role != Role::Worker && !node.draining && is_there(node.id))
            .map(|node| (node.id, node.site.clone()))
            .collect();
        let rule = Rule {
            copies: count(catalog.settings().copies),
            of_projects,
            storage_nodes,
        };
        if rule != self.rule {
            self.rule = rule;
            self.restart_scan();
        }
        if let Scan::DoneAt(at) = self.walk
            && now.since(at) >= FULL_SCAN_EVERY
        {
            self.restart_scan();
        }
        if !self.rule.storage_nodes.contains_key(&self.me) {
            return Vec::new();
        }
        self.step(catalog, now);
        let open = std::mem::take(&mut self.open);
        let mut missing = Vec::new();
        for id in open {
            let found = catalog.original(id).and_then(|video| self.missing(video));
            if let Some(blob) = found {
                self.open.insert(id);
                missing.push((id, blob));
            }
        }
        missing.truncate(AT_ONCE);
        missing
    }

    /// Checks the next batch of videos, if a scan is in progress.
    fn step(&mut self, catalog: &Catalog, now: Timestamp) {
        let Scan::At(after) = self.walk else { return };
        let mut last = None;
        for video in catalog.originals_after(after).take(SCAN_BATCH) {
            if self.open.len() >= REMEMBERED_MAX {
                // Too many videos are pending. Pause the scan until some of their originals have
                // been copied.
                return;
            }
            last = Some(video.id);
            self.walk = Scan::At(last);
            if self.missing(video).is_some() {
                self.open.insert(video.id);
            }
        }
        if last.is_none() {
            self.walk = Scan::DoneAt(now);
        }
    }

    /// The original of `video`, if this node should have a copy and does not.
    fn missing(&self, video: &Video) -> Option<BlobHash> {
        let blob = video.blob.filter(|_| !video.is_unread())?;
        let of_project = self.rule.of_projects.get(&video.project);
        // In-place media is copied only if its project sets a number of copies.
        let usual = if video.in_place.is_some() {
            0
        } else {
            self.rule.copies
        };
        let wanted = of_project.copied().unwrap_or(usual);
        let has = video.copies.contains(&self.me);
        (!has && chosen(video, &self.rule.storage_nodes, wanted).contains(&self.me)).then_some(blob)
    }
}

/// Returns the nodes that should hold a copy: first the current holders that are still eligible,
/// then others, preferring sites without a copy. The order differs between videos.
fn chosen(
    video: &Video,
    storage_nodes: &BTreeMap<NodeId, String>,
    wanted: usize,
) -> BTreeSet<NodeId> {
    let mut chosen: BTreeSet<NodeId> = video
        .copies
        .iter()
        .copied()
        .filter(|holder| storage_nodes.contains_key(holder))
        .collect();
    while chosen.len() < wanted {
        let sites: BTreeSet<&str> = chosen.iter().map(|id| storage_nodes[id].as_str()).collect();
        let next = storage_nodes
            .iter()
            .filter(|(id, _)| !chosen.contains(id))
            .min_by_key(|(id, site)| {
                (
                    sites.contains(site.as_str()),
                    rendezvous_hash(video.id, **id),
                )
            });
        let Some((&next, _)) = next else { break };
        chosen.insert(next);
    }
    chosen
}

/// Rendezvous hash of a video and a node. It is the same on every node and spreads videos evenly.
fn rendezvous_hash(video: VideoId, node: NodeId) -> [u8; 32] {
    let mut hasher = blake3::Hasher::new();
    hasher.update(video.as_uuid().as_bytes());
    hasher.update(&node.0.to_be_bytes());
    *hasher.finalize().as_bytes()
}

#[cfg(test)]
mod tests {
    use catalog::Stamp;
    use catalog::library::tags::Labels;
    use catalog::library::video::Status;

    use super::super::fixture;
    use super::*;

    fn video(number: u64, copies: &[u64]) -> Video {
        Video {
            id: VideoId::derived(Timestamp::from_millis(1), number, 0),
            filename: "a.mov".to_owned(),
            size_bytes: 1,
            created_at: Timestamp::default(),
            upload: None,
            blob: Some(BlobHash::of(b"a")),
            copies: copies.iter().map(|&id| NodeId(id)).collect(),
            probe: None,
            published: None,
            building: None,
            failure: None,
            status: Status::Probing,
            labels: Labels::default(),
            slots: BTreeSet::new(),
            is_kept: false,
            is_upload_terminated: protocol::cluster::format_level::Since::default(),
            rules: protocol::cluster::format_level::Since::default(),
            in_place: protocol::cluster::format_level::Since::default(),
            shown_from: protocol::cluster::format_level::Since::default(),
            project: protocol::cluster::format_level::Since::default(),
        }
    }

    #[test]
    fn second_copies_go_to_another_site_and_are_spread_evenly() {
        let storage_nodes = [(1, "a"), (2, "a"), (3, "b"), (4, "b")]
            .map(|(id, site)| (NodeId(id), site.to_owned()))
            .into();
        let mut counts = BTreeMap::new();
        for number in 0..100 {
            let chosen = chosen(&video(number, &[1]), &storage_nodes, 2);
            assert!(chosen.contains(&NodeId(1)) && chosen.len() == 2);
            for id in chosen {
                *counts.entry(id.0).or_insert(0) += 1;
            }
        }
        assert_eq!(counts.get(&2), None, "the same site");
        assert!(counts[&3] > 25 && counts[&4] > 25, "{counts:?}");
    }

    #[test]
    fn copies_of_a_node_that_leaves_are_replaced() {
        let storage_nodes: BTreeMap<NodeId, String> = [(1, "a"), (3, "b")]
            .map(|(id, site)| (NodeId(id), site.to_owned()))
            .into();
        let chosen = |copies: &[u64], wanted| {
            let chosen = chosen(&video(1, copies), &storage_nodes, wanted);
            chosen.into_iter().map(|id| id.0).collect::<Vec<_>>()
        };
        assert_eq!(chosen(&[1, 2], 2), [1, 3], "node 2 drains");
        assert_eq!(chosen(&[2], 5), [1, 3], "there are no other nodes");
        assert_eq!(chosen(&[1, 3], 1), [1, 3], "existing copies are kept");
    }

    #[test]
    fn a_large_library_is_walked_once_in_parts_then_only_changes_are_checked() {
        let at = Timestamp::from_millis;
        let catalog = library(5_000);
        let mut tracker = MissingCopies::new(NodeId(2));
        let mut poll = |catalog: &Catalog, seconds: i64| {
            let reports = BTreeMap::new();
            let found = tracker.poll(catalog, &reports, at(seconds * 1000), at(0));
            (found.len(), tracker.walk)
        };
        assert!(matches!(poll(&catalog, 2), (AT_ONCE, Scan::At(Some(_)))));
        poll(&catalog, 4);
        poll(&catalog, 6);
        assert_eq!(poll(&catalog, 8), (AT_ONCE, Scan::DoneAt(at(8000))));
        assert_eq!(poll(&catalog, 10), (AT_ONCE, Scan::DoneAt(at(8000))));
        assert!(matches!(poll(&catalog, 500_000).1, Scan::At(_)), "at times");
    }

    /// A library on two nodes, of which the first has all originals.
    fn library(videos: u64) -> Catalog {
        let mut commands: Vec<_> = [1, 2].map(|id| fixture::announce(NodeId(id), "")).into();
        for number in 0..videos {
            let blob = BlobHash::of(&number.to_be_bytes());
            commands.extend(fixture::upload(number, blob, 1, NodeId(1)).1);
        }
        let mut catalog = Catalog::default();
        for (index, command) in (1..).zip(commands) {
            let stamp = Stamp {
                index,
                sequence: 0,
                at: Timestamp::from_millis(1),
            };
            catalog.apply(stamp, command).reply.expect("accepted");
        }
        catalog
    }
}
