//! Pure: selects the copies that this node takes over from fuller nodes.
//!
//! This node only fetches a copy. The fullest holder then has a surplus one, and retires it like
//! any other, so a wrong estimate can't cost more than a transfer.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use catalog::Catalog;
use catalog::archive::Urgency;
use catalog::cluster::node::Role;
use catalog::library::video::Video;
use catalog::placement::{Holding, Policy};
use protocol::id::{NodeId, VideoId};
use protocol::time::{Span, Timestamp};

use super::decision::View;

/// A node starts to give copies away at this fill, if another node is two gaps emptier.
const NEARLY_FULL_PERCENT: u64 = 85;
/// It stops at this fill.
const RELIEVED_PERCENT: u64 = 75;
/// From this fill, a node is the last to get a new copy and the first to retire a surplus one.
const AVOIDED_PERCENT: u64 = 70;
/// Nodes whose fills differ by less are equally full.
const GAP_PERCENT: u64 = 5;
/// A round ends this long after its last move. By then the sweep has deleted the retired files.
const ROUND_ENDS_AFTER: Span = Span::from_secs(1800);
/// Number of originals per read of the catalogue, which blocks a thread.
const PAGE: usize = 256;
/// A blob that more videos share stays where it is, because all of them would have to move.
const SHARING_MAX: usize = 16;
/// The pause after a search without a result, for each page that it read, and its upper bound.
const PAUSE: Span = Span::from_secs(3);
const PAUSE_MAX: Span = Span::from_secs(600);

#[derive(Debug, Default)]
pub(super) struct Balancer {
    /// The nodes that give copies away in this round.
    donors: BTreeSet<NodeId>,
    /// For each node, its used bytes and the size of its recorded copies when it joined the round.
    baselines: BTreeMap<NodeId, (u64, u64)>,
    ends_at: Timestamp,
    /// The search continues after this original. The oldest ones move first.
    cursor: Option<VideoId>,
    /// Number of pages since the last result.
    empty_pages: u64,
    search_at: Timestamp,
    /// The selected originals, each with the copies that it had.
    batch: VecDeque<(VideoId, Vec<NodeId>)>,
}

/// A node's space for originals.
#[derive(Debug, Clone, Copy)]
struct Disk {
    used_bytes: u64,
    size_bytes: u64,
}

impl Disk {
    fn reported(view: &View, node: NodeId) -> Option<Self> {
        let report = view.reports.get(&node)?;
        let total_bytes = report.disk_total_bytes;
        (total_bytes > 0 && view.reachable.contains(&node)).then(|| Self {
            used_bytes: total_bytes.saturating_sub(report.disk_free_bytes),
            size_bytes: total_bytes.saturating_sub(report.disk_reserve_bytes),
        })
    }

    fn percent(self) -> u64 {
        let percent = self
            .used_bytes
            .saturating_mul(100)
            .checked_div(self.size_bytes);
        percent.unwrap_or(100)
    }

    /// Whether a file should move from this disk to `other`. It never makes sense in both
    /// directions, because `other` stays emptier than this disk was.
    fn should_give(mut self, mut other: Self, size_bytes: u64) -> bool {
        let before = self.percent();
        self.used_bytes = self.used_bytes.saturating_sub(size_bytes);
        other.used_bytes = other.used_bytes.saturating_add(size_bytes);
        before > RELIEVED_PERCENT
            && other.percent().saturating_add(GAP_PERCENT) <= before
            && other.percent() <= self.percent().max(RELIEVED_PERCENT)
    }
}

/// The placement rule for `holding`, with a preference for the emptier nodes.
pub(super) fn policy(catalog: &Catalog, view: &View, holding: &Holding) -> Policy {
    let mut policy = catalog.policy(holding);
    let fill = |node: &NodeId| Some((*node, Disk::reported(view, *node)?.percent()));
    let mut fills: BTreeMap<NodeId, u64> = policy.nodes.keys().filter_map(fill).collect();
    let range = fills.values().min().zip(fills.values().max());
    let is_uneven = range.is_some_and(|(least, most)| most - least >= GAP_PERCENT);
    if is_uneven {
        fills.retain(|_, percent| *percent >= AVOIDED_PERCENT);
        policy.fill_percent = fills;
    }
    policy
}

impl Balancer {
    /// Selects the next batch if the last one is done. No move must be running.
    pub(super) fn plan(&mut self, catalog: &Catalog, view: &View) {
        let is_due = self.batch.is_empty() && view.now >= self.search_at;
        if !is_due {
            return;
        }
        self.search_at = view.now + PAUSE;
        let mut disks = self.find_donors(catalog, view);
        if !self.donors.is_empty() && !self.donors.contains(&view.me) {
            self.estimate(catalog, &mut disks);
            self.search(catalog, view, &disks);
        }
    }

    /// The next original of the batch whose copies haven't changed.
    pub(super) fn take<'a>(&mut self, catalog: &'a Catalog) -> Option<&'a Video> {
        std::iter::from_fn(|| self.batch.pop_front())
            .find_map(|(id, copies)| catalog.original(id).filter(|it| it.copies == copies))
    }

    pub(super) fn finished(&mut self, is_done: bool, now: Timestamp) {
        self.ends_at = now + ROUND_ENDS_AFTER;
        if !is_done {
            self.batch.clear();
            self.search_at = now + PAUSE;
        }
    }

    /// Adds the nodes that have become nearly full to the round. Returns all reported disks.
    fn find_donors(&mut self, catalog: &Catalog, view: &View) -> BTreeMap<NodeId, Disk> {
        if self.donors.is_empty() || view.now >= self.ends_at {
            self.donors.clear();
            self.baselines.clear();
            self.ends_at = view.now + ROUND_ENDS_AFTER;
        }
        let disks: BTreeMap<NodeId, Disk> = catalog
            .permanent_members()
            .filter(|node| node.role != Role::Worker && !node.draining)
            .filter_map(|node| Some((node.id, Disk::reported(view, node.id)?)))
            .collect();
        let least = disks.values().map(|disk| disk.percent()).min().unwrap_or(0);
        let threshold = NEARLY_FULL_PERCENT.max(least.saturating_add(2 * GAP_PERCENT));
        for (node, disk) in &disks {
            if disk.percent() >= threshold && self.donors.insert(*node) {
                self.baselines.remove(node);
            }
        }
        disks
    }

    /// Corrects the reports with the catalogue. They lag behind the moves, and include retired
    /// files that aren't deleted yet. In doubt, a donor counts as emptier and a receiver as fuller.
    fn estimate(&mut self, catalog: &Catalog, disks: &mut BTreeMap<NodeId, Disk>) {
        let mut totals = BTreeMap::<NodeId, (u64, u64)>::new();
        for (holding, _, size_bytes) in catalog.holdings_with_sizes() {
            let has_donor = holding.intact.iter().any(|it| self.donors.contains(it));
            let is_surplus = has_donor && {
                let required = catalog.policy(holding).required();
                required > 0 && holding.intact.len() > required
            };
            for node in &holding.intact {
                let (recorded_bytes, surplus_bytes) = totals.entry(*node).or_default();
                *recorded_bytes = recorded_bytes.saturating_add(size_bytes);
                if is_surplus {
                    *surplus_bytes = surplus_bytes.saturating_add(size_bytes);
                }
            }
        }
        for (node, disk) in disks {
            let (recorded_bytes, surplus_bytes) = totals.get(node).copied().unwrap_or_default();
            let current = (disk.used_bytes, recorded_bytes);
            let (used_then, recorded_then) = *self.baselines.entry(*node).or_insert(current);
            let expected = used_then
                .saturating_add(recorded_bytes)
                .saturating_sub(recorded_then);
            disk.used_bytes = if self.donors.contains(node) {
                expected.min(disk.used_bytes).saturating_sub(surplus_bytes)
            } else {
                expected.max(disk.used_bytes)
            };
        }
    }

    /// Reads one page of candidates. A batch ends at 1 % of the smallest disk, which limits how
    /// far several receivers overshoot together.
    fn search(&mut self, catalog: &Catalog, view: &View, disks: &BTreeMap<NodeId, Disk>) {
        let is_useful = |from: NodeId, to: NodeId, size_bytes: u64| {
            let pair = disks.get(&from).zip(disks.get(&to));
            self.donors.contains(&from)
                && !self.donors.contains(&to)
                && pair.is_some_and(|(from, to)| from.should_give(*to, size_bytes))
        };
        let is_candidate = |holding: &Holding| {
            !holding.intact.contains(&view.me)
                && holding
                    .intact
                    .iter()
                    .any(|node| is_useful(*node, view.me, 0))
                && catalog.policy(holding).is_settled(&holding.intact)
        };
        let (page, _) = catalog.page_of_originals(is_candidate, self.cursor, PAGE);
        let smallest_bytes = disks.values().map(|disk| disk.size_bytes).min();
        let mut left_bytes = smallest_bytes.unwrap_or(0) / 100;
        let (mut batch, mut cursor) = (VecDeque::new(), None);
        for video in page {
            cursor = Some(video.id);
            let moving = moves(catalog, view, video, &is_useful).unwrap_or_default();
            if moving.is_empty() {
                continue;
            }
            batch.extend(moving.iter().map(|it| (it.id, it.copies.clone())));
            left_bytes = left_bytes.saturating_sub(video.size_bytes);
            if left_bytes == 0 {
                break;
            }
        }
        self.empty_pages = if batch.is_empty() {
            self.empty_pages + 1
        } else {
            0
        };
        (self.batch, self.cursor, self.search_at) = (batch, cursor, view.now);
        if cursor.is_none() {
            let pause = PAUSE.saturating_mul(std::mem::take(&mut self.empty_pages));
            self.search_at = view.now + pause.min(PAUSE_MAX);
        }
    }
}

/// The videos that must move to this node so that a donor can delete the file of `video`; `None` if
/// one of them can't.
fn moves<'a>(
    catalog: &'a Catalog,
    view: &View,
    video: &Video,
    is_useful: &impl Fn(NodeId, NodeId, u64) -> bool,
) -> Option<Vec<&'a Video>> {
    let donor_of = |video: &Video| {
        let is_busy = video.leaves_nodes() || catalog.is_needed_by_jobs(video, Urgency::DiskFull);
        // A frame list is small, and can change at any time.
        let can_move = !is_busy && video.damaged_copies.is_empty() && video.sequence().is_none();
        let holding = Holding::of(video).filter(|_| can_move)?;
        let (from, to) = policy(catalog, view, &holding).replacement(
            &catalog.placement_seed(video),
            &holding.intact,
            &|node| view.presence(node, video.size_bytes),
            |from, to| is_useful(from, to, video.size_bytes),
        )?;
        (to == view.me).then_some(from)
    };
    let donor = donor_of(video)?;
    let blob = video.blob?;
    let ids = catalog.originals_of_blob(&blob).map(|it| it.id);
    let ids: Vec<VideoId> = ids.take(SHARING_MAX + 1).collect();
    let mut sharing: Vec<&Video> = ids.iter().filter_map(|id| catalog.original(*id)).collect();
    sharing.retain(|it| it.copies.contains(&donor));
    let can_move = ids.len() <= SHARING_MAX && sharing.iter().all(|it| donor_of(it) == Some(donor));
    can_move.then_some(sharing)
}
