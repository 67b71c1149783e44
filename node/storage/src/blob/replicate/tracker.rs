//! Pure: finds the originals that need work on this node, and queues that work.
//!
//! A video is evaluated as soon as it changes. Everything else, such as new rules, offline nodes and
//! the trash, is found by repeated surveys, which skip the holdings that are already settled.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use catalog::Catalog;
use catalog::library::video::Video;
use catalog::persistent::Set;
use catalog::placement::{Holding, Policy, Presence};
use protocol::id::{BlobHash, NodeId, VideoId};
use protocol::time::{Backoff, Span, Timestamp};

use super::balance::{self, Balancer};
use super::decision::{Start, View, Work, decide};

/// Minimum interval between two surveys.
const SURVEY_EVERY: Span = Span::from_secs(3);
/// Upper bound of the backoff between surveys of the same holdings, in units of [`SURVEY_EVERY`].
const SKIPS_MAX: u32 = 99;
/// Number of videos surveyed per poll. It is limited because reading the catalogue blocks a thread.
const BATCH: usize = 1_000;
/// Originals above this size have their own lanes, so that they don't hold up small ones.
const LARGE_BYTES: u64 = 64 << 20;
/// Number of copies that are taken over from fuller nodes at once.
const MOVES_AT_ONCE: usize = 2;
/// Backoff after a failure.
const BACKOFF: Backoff<Span> = Backoff::new(Span::from_secs(5), Span::from_secs(300));

/// Work to start now.
#[derive(Debug)]
pub(super) struct Task {
    pub(super) video: VideoId,
    pub(super) blob: BlobHash,
    pub(super) size_bytes: u64,
    pub(super) work: Work,
}

/// A queue with its own concurrency limit.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Lane {
    LocalSmall,
    LocalLarge,
    RemoteSmall,
    RemoteLarge,
    Tape,
    Retire,
    /// The balancer has its queue.
    Rebalance,
}

/// A position in the queues: the lane, the number of available copies and the video. The tape lane
/// has the result of [`tape_folder`] instead of that number.
type Position = (Lane, usize, VideoId);

#[derive(Debug, Default)]
pub(super) struct Tracker {
    /// The videos that have work or a backlog.
    entries: BTreeMap<VideoId, Entry>,
    queue: BTreeSet<Position>,
    running: BTreeMap<VideoId, Lane>,
    /// Videos to evaluate at a given time, ahead of the survey.
    timers: BTreeSet<(Timestamp, VideoId)>,
    /// The videos that the current survey has yet to evaluate, with the most urgent one last.
    survey: Vec<VideoId>,
    pub(super) surveys: u64,
    /// The holdings of the last survey.
    surveyed: Vec<Unsettled>,
    /// Number of surveys to skip while these holdings stay the same, and the number skipped so far.
    skips: u32,
    skipped: u32,
    /// When the holdings were last inspected, and which nodes were reachable.
    inspected: Option<(Timestamp, BTreeSet<NodeId>)>,
    /// For each node, its number of copies and when it last made progress.
    progress: BTreeMap<NodeId, (usize, Timestamp)>,
    balancer: Balancer,
    bytes_in: u64,
    bytes_out: u64,
}

/// A holding whose copies may have to change, and the inputs of the decisions about it.
#[derive(Debug, PartialEq, Eq)]
struct Unsettled {
    holding: Holding,
    videos: usize,
    policy: Policy,
    presences: Vec<Presence>,
}

#[derive(Debug, Default)]
struct Entry {
    start: Start,
    /// Since when `start` has been the same.
    since: Timestamp,
    failures: u32,
    retry_at: Timestamp,
    /// The original of the last task.
    attempted: Option<BlobHash>,
    queued: Option<Position>,
    /// The survey during which it was last evaluated.
    survey: u64,
    bytes_in: u64,
    bytes_out: u64,
}

impl Lane {
    /// Each lane with its limit. Small files are limited by round trips, large ones by bandwidth.
    const LIMITS: [(Self, usize); 6] = [
        (Self::LocalSmall, 8),
        (Self::LocalLarge, 2),
        (Self::RemoteSmall, 8),
        (Self::RemoteLarge, 2),
        (Self::Tape, 1),
        (Self::Retire, 2),
    ];

    const fn of(work: &Work, size_bytes: u64) -> Self {
        match (work, size_bytes > LARGE_BYTES) {
            (Work::Fetch { is_remote: false }, false) => Self::LocalSmall,
            (Work::Fetch { is_remote: false }, true) => Self::LocalLarge,
            (Work::Fetch { is_remote: true }, false) => Self::RemoteSmall,
            (Work::Fetch { is_remote: true }, true) => Self::RemoteLarge,
            (Work::Retire { .. }, _) => Self::Retire,
            (Work::Rebalance, _) => Self::Rebalance,
        }
    }
}

impl Tracker {
    pub(super) fn changed(&mut self, video: VideoId) {
        self.timers.insert((Timestamp::default(), video));
    }

    /// The bytes that this node has yet to receive from other sites, and to send to them.
    pub(super) const fn backlog(&self) -> (u64, u64) {
        (self.bytes_in, self.bytes_out)
    }

    /// Evaluates the videos that changed, and continues the survey.
    pub(super) fn poll(&mut self, catalog: &Catalog, view: &View) {
        let inspected = self.inspected.as_ref();
        let has_changed = inspected.is_none_or(|(_, nodes)| *nodes != view.reachable);
        let is_due = |at: Timestamp| at > view.now || view.now.since(at) >= SURVEY_EVERY;
        if has_changed || inspected.is_some_and(|(at, _)| is_due(*at)) {
            self.inspected = Some((view.now, view.reachable.clone()));
            self.record_progress(catalog, view);
            if self.survey.is_empty() {
                self.forget_settled();
            }
            if has_changed || self.survey.is_empty() {
                self.begin_survey(catalog, view, has_changed);
            }
        }
        for _ in 0..BATCH {
            if let Some(&(at, video)) = self.timers.first()
                && at <= view.now
            {
                self.timers.pop_first();
                self.evaluate(catalog, view, video);
            }
            if let Some(video) = self.survey.pop() {
                self.evaluate(catalog, view, video);
            }
        }
    }

    /// Starts a survey, with a backoff for originals that can't settle, such as on full disks.
    fn begin_survey(&mut self, catalog: &Catalog, view: &View, has_changed: bool) {
        let (holdings, videos): (Vec<_>, Vec<_>) = unsettled(catalog, view).into_iter().unzip();
        // Only a survey finds out that another node is stuck.
        let is_waiting = |entry: &Entry| matches!(entry.start, Start::IfStuck { .. });
        if has_changed || holdings != self.surveyed || self.entries.values().any(is_waiting) {
            self.skips = 0;
        } else if self.skipped < self.skips {
            self.skipped += 1;
            return;
        } else {
            self.skips = (self.skips * 2 + 1).min(SKIPS_MAX);
        }
        self.skipped = 0;
        self.surveyed = holdings;
        self.survey = videos.into_iter().flatten().copied().collect();
        self.surveys += 1;
    }

    /// Takes as many tasks from the queues as their limits allow.
    pub(super) fn start(&mut self, catalog: &Catalog, view: &View) -> Vec<Task> {
        let mut tasks = Vec::new();
        for (lane, limit) in Lane::LIMITS {
            while self.running.values().filter(|it| **it == lane).count() < limit {
                let first = self.queue.range((lane, 0, VideoId::LEAST)..).next();
                let Some(&position) = first.filter(|position| position.0 == lane) else {
                    break;
                };
                // The catalogue may have changed since the video was queued.
                let task = self.evaluate(catalog, view, position.2);
                if let Some(task) = task
                    && self.queue.remove(&position)
                {
                    self.running.insert(task.video, lane);
                    let entry = self.entries.entry(task.video);
                    entry.and_modify(|entry| entry.attempted = Some(task.blob));
                    tasks.push(task);
                }
            }
        }
        self.rebalance(catalog, view, &mut tasks);
        tasks
    }

    /// Takes over copies from fuller nodes, unless this node is fetching missing ones.
    fn rebalance(&mut self, catalog: &Catalog, view: &View, tasks: &mut Vec<Task>) {
        if self.running.values().any(|lane| *lane < Lane::Retire) {
            return;
        }
        let lanes = self.running.values();
        let mut moves = lanes.filter(|lane| **lane == Lane::Rebalance).count();
        if moves == 0 {
            self.balancer.plan(catalog, view);
        }
        while moves < MOVES_AT_ONCE
            && let Some(video) = self.balancer.take(catalog)
        {
            if let Some(blob) = video.blob.filter(|_| !self.running.contains_key(&video.id)) {
                moves += 1;
                self.running.insert(video.id, Lane::Rebalance);
                tasks.push(Task {
                    video: video.id,
                    blob,
                    size_bytes: video.size_bytes,
                    work: Work::Rebalance,
                });
            }
        }
    }

    pub(super) fn finished(&mut self, video: VideoId, is_done: bool, now: Timestamp) {
        if self.running.remove(&video) == Some(Lane::Rebalance) {
            self.balancer.finished(is_done, now);
        }
        let Some(entry) = self.entries.get_mut(&video) else {
            return;
        };
        // Pause after a success too, because the replica may not show the result yet.
        entry.failures = if is_done { 0 } else { entry.failures + 1 };
        entry.retry_at = now + BACKOFF.delay(entry.failures.saturating_sub(1));
        self.changed(video);
    }

    /// Updates the entry of a video. If its work is due, queues it and returns it.
    fn evaluate(&mut self, catalog: &Catalog, view: &View, id: VideoId) -> Option<Task> {
        let old = self.forget(id);
        let video = catalog.original(id)?;
        let decision = decide(catalog, view, video);
        if decision.work.is_none() && decision.bytes_out == 0 {
            return None;
        }
        let unchanged = old.as_ref().filter(|old| old.start == decision.start);
        let mut entry = Entry {
            since: unchanged.map_or(view.now, |old| old.since),
            start: decision.start,
            queued: None,
            survey: self.surveys,
            bytes_in: decision.bytes_in,
            bytes_out: decision.bytes_out,
            ..old.unwrap_or_default()
        };
        // A growing image sequence has a new original every second, which must not inherit the
        // backoff of the previous one.
        if entry.attempted.is_some() && entry.attempted != video.blob {
            (entry.failures, entry.retry_at) = (0, Timestamp::default());
        }
        let due_at = self.due_at(&entry);
        if !matches!(entry.start, Start::IfStuck { .. }) && due_at > view.now {
            self.timers.insert((due_at, id));
        }
        let is_due = due_at <= view.now && !self.running.contains_key(&id);
        let work = decision.work.filter(|_| is_due);
        let lane = work.as_ref().map(|work| Lane::of(work, video.size_bytes));
        entry.queued = lane.map(|lane| match tape_folder(catalog, view, video) {
            Some(folder) => (Lane::Tape, folder, id),
            None => (lane, decision.available, id),
        });
        self.queue.extend(entry.queued);
        self.bytes_in = self.bytes_in.saturating_add(entry.bytes_in);
        self.bytes_out = self.bytes_out.saturating_add(entry.bytes_out);
        self.entries.insert(id, entry);
        Some(Task {
            video: id,
            blob: video.blob?,
            size_bytes: video.size_bytes,
            work: work?,
        })
    }

    fn due_at(&self, entry: &Entry) -> Timestamp {
        let at = match &entry.start {
            Start::Now => Timestamp::default(),
            Start::After(delay) => entry.since + *delay,
            Start::IfStuck { nodes, patience } => {
                let progress = |node: &NodeId| self.progress.get(node).map(|(_, at)| *at);
                let oldest = nodes.iter().map(progress).min().flatten();
                entry.since.max(oldest.unwrap_or_default()) + *patience
            }
        };
        at.max(entry.retry_at)
    }

    fn forget(&mut self, id: VideoId) -> Option<Entry> {
        let entry = self.entries.remove(&id)?;
        if let Some(position) = entry.queued {
            self.queue.remove(&position);
        }
        self.bytes_in = self.bytes_in.saturating_sub(entry.bytes_in);
        self.bytes_out = self.bytes_out.saturating_sub(entry.bytes_out);
        Some(entry)
    }

    /// Forgets the videos that the last survey didn't include.
    fn forget_settled(&mut self) {
        let settled = self.entries.iter();
        let settled = settled.filter(|(_, entry)| entry.survey != self.surveys);
        for id in settled.map(|(id, _)| *id).collect::<Vec<_>>() {
            self.forget(id);
        }
    }

    /// A node makes progress if its number of copies changes, or if it is receiving originals.
    fn record_progress(&mut self, catalog: &Catalog, view: &View) {
        let mut counts: BTreeMap<NodeId, usize> = BTreeMap::new();
        for (holding, videos) in catalog.holdings() {
            for node in &holding.intact {
                *counts.entry(*node).or_default() += videos.len();
            }
        }
        for node in &view.reachable {
            let count = counts.get(node).copied().unwrap_or(0);
            let is_receiving = view.reports.get(node).is_some_and(|report| {
                let traffic = &report.site_traffic;
                traffic.originals_to_receive_bytes > 0 && traffic.received_bytes_per_s > 0
            });
            if is_receiving || self.progress.get(node).is_none_or(|known| known.0 != count) {
                self.progress.insert(*node, (count, view.now));
            }
        }
        self.progress
            .retain(|node, _| view.reachable.contains(node));
    }
}

/// The ID of the folder from which this node restores `video`, if that is on a tape. Files are
/// written in the order of their folders' IDs, and then of their own.
fn tape_folder(catalog: &Catalog, view: &View, video: &Video) -> Option<usize> {
    let copy = video
        .readable_archive_copies()
        .find(|copy| view.tapes.contains(&copy.archive) && catalog.restores_from_cold(video))?;
    usize::try_from(copy.folder).ok()
}

/// The unsettled holdings and their videos, with those that have the fewest copies last.
fn unsettled<'a>(catalog: &'a Catalog, view: &View) -> Vec<(Unsettled, &'a Set<VideoId>)> {
    let mut found = Vec::new();
    for (holding, videos) in catalog.holdings() {
        let has_source = !holding.intact.is_empty()
            || !holding.archives.is_empty()
            || holding.source.is_on_storage();
        let policy = catalog.policy(holding);
        let is_gone = |node: &NodeId| view.presence(*node, 0) == Presence::Gone;
        let is_settled = policy.is_settled(&holding.intact)
            && holding.damaged.is_empty()
            && !holding.intact.iter().any(is_gone);
        if has_source && policy.copies > 0 && !is_settled {
            let presences = policy.nodes.keys().map(|node| view.presence(*node, 0));
            let presences = presences.collect();
            let inputs = Unsettled {
                holding: holding.clone(),
                videos: videos.len(),
                policy: balance::policy(catalog, view, holding),
                presences,
            };
            found.push((inputs, videos));
        }
    }
    found.sort_by_key(|(inputs, _)| {
        let holders = inputs.holding.intact.iter();
        let reachable = holders.filter(|node| view.reachable.contains(*node));
        Reverse(reachable.count())
    });
    found
}
