//! Pure: decides which nodes to avoid for a kind of work, based on their failures.
//!
//! The catalogue bars a node after several consecutive failures ([`crate::render::quarantine`]),
//! but those failures alone cannot distinguish a bad file from a broken node. The job history can.
//! The file is the cause if its job failed on two nodes, and is not the cause if another node
//! finished the job. The scheduler enforces a bar only if the node failed on enough videos whose
//! files were not the cause.

use std::collections::BTreeSet;

use protocol::failure::FailureClass;
use protocol::id::{NodeId, VideoId};
use protocol::time::{Span, Timestamp};

use crate::Catalog;
use crate::render::job::{Job, Phase, Work};
use crate::render::quarantine::{BAR_MAX, VIDEOS};

/// Interval at which a barred node gets one trial job, if no other node has a free slot. A success
/// lifts the bar. The interval keeps a node that is still broken from using up many attempts.
const TRY_EVERY: Span = Span::from_secs(60);
/// Maximum number of failed jobs to examine, newest first.
const JOBS_MAX: usize = 1000;

/// A bar on one node for one kind of work. The scheduler prefers other nodes for that work.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Bar {
    pub until: Timestamp,
    /// Message of the last failure.
    pub why: String,
    /// Earliest time of the next trial job.
    pub try_at: Timestamp,
}

/// The bars in effect at `now`.
pub fn standing(
    catalog: &Catalog,
    now: Timestamp,
) -> impl Iterator<Item = (NodeId, Work, Bar)> + '_ {
    catalog.strikes().filter_map(move |strikes| {
        let (node, work) = (strikes.node, strikes.work);
        let until = strikes.barred_until.filter(|&until| until > now)?;
        // Ignore the bar if no other node can render, because the work would then stop altogether.
        let others = catalog
            .members()
            .any(|other| other.id != node && other.renders());
        let failures = failures(catalog, node, work, now);
        if !others || failures.videos < VIDEOS as usize {
            return None;
        }
        let mut running = catalog.jobs_running_on(node);
        let bar = Bar {
            until,
            why: strikes.why.clone(),
            try_at: if running.any(|job| job.kind.work() == work) {
                // A trial job is already running, so don't start another until its result is known.
                until
            } else {
                failures.last + TRY_EVERY
            },
        };
        Some((node, work, bar))
    })
}

/// Failures that the node may have caused.
struct Failures {
    videos: usize,
    /// An upper bound for the time of the last failure. It is the start of that job's last attempt,
    /// on any node.
    last: Timestamp,
}

fn failures(catalog: &Catalog, node: NodeId, work: Work, now: Timestamp) -> Failures {
    let announced_at = catalog.node(node).map(|node| node.announced_at);
    let is_old = |job: &Job| {
        let at = job.started_at.unwrap_or_default();
        at + BAR_MAX < now || Some(at) < announced_at
    };
    let mut of_file: BTreeSet<VideoId> = BTreeSet::new();
    let mut of_node = BTreeSet::new();
    let mut last = Timestamp::default();
    for job in catalog.jobs_that_failed().take(JOBS_MAX) {
        if is_old(job) {
            break;
        }
        if is_caused_by_file(job) {
            of_file.insert(job.video);
        } else if job.kind.work() == work && may_have_failed_on(job, node) {
            of_node.insert(job.video);
            last = last.max(job.started_at.unwrap_or_default());
        }
    }
    Failures {
        videos: of_node.difference(&of_file).count(),
        last,
    }
}

/// Whether the input file, rather than a node, made the job fail. This is the case for an input
/// error, or if the job failed more than once and never finished. A retry runs on another node if
/// there is one.
fn is_caused_by_file(job: &Job) -> bool {
    let class = job.failure.as_ref().map(|failure| failure.class);
    match class {
        Some(FailureClass::Input) => true,
        // A resource failure, such as a full disk, is not caused by the file.
        Some(FailureClass::Resource) | None => false,
        Some(_) => job.failed_attempts > 1 && job.state.phase() != Phase::Done,
    }
}

/// Whether `job` may have failed on `node`. Only the node of the last attempt is recorded. If that
/// attempt is running or has succeeded, the failure was presumably on another node.
fn may_have_failed_on(job: &Job, node: NodeId) -> bool {
    let was_last = job.last_node == Some(node);
    match job.state.phase() {
        Phase::Running | Phase::Done => !was_last,
        Phase::Waiting | Phase::Failed | Phase::Cancelled => was_last,
    }
}
