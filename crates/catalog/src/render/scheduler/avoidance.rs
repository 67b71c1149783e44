//! Pure: decides which nodes to avoid for a kind of work, based on their failures.
//!
//! The catalogue bars a node after several consecutive failures ([`crate::quarantine`]), but those
//! alone cannot distinguish a bad file from a broken node. The job history can: the file is to
//! blame if its job failed on two nodes, and is not to blame if another node finished the job. A
//! bar applies only if enough videos remain as evidence against the node.

use std::collections::BTreeSet;

use protocol::failure::FailureClass;
use protocol::id::{NodeId, VideoId};
use protocol::time::{Span, Timestamp};

use crate::Catalog;
use crate::render::job::{Job, Phase, Work};
use crate::render::quarantine::{BAR_MAX, VIDEOS};

/// Interval at which a barred node gets one trial job, if no other node has a free slot: a success
/// lifts the bar, and a broken node costs few attempts.
const TRY_EVERY: Span = Span::from_secs(60);
/// Maximum number of failed jobs to examine, newest first.
const JOBS_MAX: usize = 1000;

/// A kind of work for which other nodes are preferred.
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
        // If no other node can do the work, a bar would only stop it.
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
                // A trial is running: no second one before its result is known.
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
    /// Latest possible time of the last failure: the start of the job's last attempt, on any node.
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

/// Whether the job failed more than once, on another node in between if there is one, and was never
/// finished.
fn is_caused_by_file(job: &Job) -> bool {
    let class = job.failure.as_ref().map(|failure| failure.class);
    match class {
        Some(FailureClass::Input) => true,
        // A full disk is no evidence against the file.
        Some(FailureClass::Resource) | None => false,
        Some(_) => job.failed_attempts > 1 && job.state.phase() != Phase::Done,
    }
}

/// Only the node of the last attempt is recorded, and that node may be the one that succeeded.
fn may_have_failed_on(job: &Job, node: NodeId) -> bool {
    let was_last = job.last_node == Some(node);
    match job.state.phase() {
        Phase::Running | Phase::Done => !was_last,
        Phase::Waiting | Phase::Failed | Phase::Cancelled => was_last,
    }
}
