//! Pure: starts a second attempt of a slow job on an idle slot (speculative execution).
//!
//! A video is finished when its slowest piece is. A duplicate uses only a slot that no queued job
//! can use, and only if it is expected to finish in less than half the time that the first attempt
//! still needs.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use protocol::id::NodeId;
use protocol::job::Unit;
use protocol::time::{Span, Timestamp};

use super::Decision;
use super::node_choice::{AWAY_DELAY_MS, Candidate, Chooser};
use super::obstacle::{Rules, load_of};
use super::view::{Load, RunningJob, View};
use crate::render::job::{Class, Kind};

/// The progress of a younger attempt mostly reflects the start of its worker.
const JUDGED_AFTER: Span = Span::from_secs(5);
/// A smaller expected saving is within the error of the estimates.
const SAVING_MIN_MS: u64 = 2000;
/// Factor on the estimate for a job whose speed no node has measured. Difficult sources take several
/// times the assumed time on every node.
const UNMEASURED_MARGIN: u64 = 8;
/// Above this much disk space, a job whose speed isn't measured mostly copies data, as a join does.
/// Its estimate is then far too low, and a duplicate would only compete for the disks and the network.
const LARGE_BYTES: u64 = 1 << 30;
/// Duplicates of late attempts use at most one in this many slots. If all attempts are late because
/// of a shared bottleneck, more would only add to its load.
const SLOTS_PER_DUPLICATE: u64 = 10;
/// The number of such duplicates that even a small cluster can run.
const ALWAYS_ALLOWED: u64 = 4;

/// Whether `job` has a single attempt that is suspended or old enough to be judged.
pub(super) fn is_eligible(view: &View, job: &RunningJob, kind: Kind, now: Timestamp) -> bool {
    // A permanent node streams the first piece to early viewers while it renders. They would have to
    // reload if another attempt won.
    let is_streamed = matches!(
        kind,
        Kind::Unit {
            unit: Unit::Piece(0),
            ..
        }
    ) && !job.node.is_pool_worker();
    // The time for speech depends on the model and the amount of silence, so it has no good estimate.
    // A companion takes as long as its piece.
    let is_judged = !is_streamed
        && job.class != Class::Speech
        && view.takes_slot(job)
        && now.since(job.started_at) >= JUDGED_AFTER;
    // An on-demand render is too short to be judged, and leaves a paused node by itself.
    !job.class.is_on_demand()
        && !view.duplicates.contains_key(&job.id)
        && (is_judged || is_suspended(view, job))
}

/// Whether the attempt's node is paused and keeps its jobs. A node on hold hands them back.
fn is_suspended(view: &View, job: &RunningJob) -> bool {
    let node = view.nodes.get(&job.node);
    node.is_some_and(|node| node.rest.is_some() && node.hold.is_none())
}

/// Chooses the duplicates to start, given the `loads` after all queued jobs have been placed.
pub(super) fn plan(rules: Rules<'_>, mut loads: BTreeMap<NodeId, Load>) -> Vec<Decision> {
    let Rules { view, now, .. } = rules;
    let mut late: Vec<_> = view
        .duplicable
        .values()
        .filter(|job| rules.has_source(job))
        .filter_map(|job| {
            let attempt = view.running.get(&job.id)?;
            Some((remaining_ms(view, attempt, now), attempt, job))
        })
        .filter(|(remaining_ms, ..)| *remaining_ms > SAVING_MIN_MS)
        .collect();
    if late.is_empty() {
        return Vec::new();
    }
    late.sort_by_key(|(remaining_ms, _, job)| (Reverse((job.priority, *remaining_ms)), job.id));
    let online = view.nodes.values().filter(|node| node.is_fresh(now));
    let slots: u64 = online.map(|node| u64::from(node.slots)).sum();
    let allowed = (slots / SLOTS_PER_DUPLICATE).max(ALWAYS_ALLOWED);
    let mut chooser = Chooser::new(rules);
    let mut decisions = Vec::new();
    for (remaining_ms, attempt, job) in late {
        // A suspended attempt uses no resources, so its duplicate wastes none.
        let is_suspended = is_suspended(view, attempt);
        if !is_suspended && (view.duplicates.len() + decisions.len()) as u64 >= allowed {
            continue;
        }
        let is_idle = |slot: &Candidate<'_>| {
            let (node, processor) = (slot.node, slot.processor);
            node.id != attempt.node
                && node.publish_problem.is_none()
                && load_of(&loads, node).on(processor) < node.slots_of(processor)
        };
        let Some((slot, is_measured)) = chooser.best_slot(&loads, job, is_idle) else {
            continue;
        };
        let margin = if is_measured { 1 } else { UNMEASURED_MARGIN };
        let own_ms = slot.ms.saturating_mul(margin);
        let saving_ms = if slot.is_away {
            AWAY_DELAY_MS.max(SAVING_MIN_MS)
        } else {
            SAVING_MIN_MS
        };
        let is_late = now.since(attempt.started_at).as_millis() >= own_ms / 2
            && remaining_ms >= own_ms.saturating_mul(2).saturating_add(saving_ms);
        let has_estimate = job.workload.is_some() || job.result_bytes < LARGE_BYTES;
        if is_suspended || (is_late && has_estimate) {
            decisions.push(Decision::Duplicate {
                job: job.id,
                epoch: attempt.epoch,
                node: slot.node.id,
                lease_until: now + view.lease,
                placement: chooser.start(&mut loads, job, &slot, None),
            });
        }
    }
    decisions
}

/// The time that `attempt` still needs. An overdue attempt is expected to need as long again as it
/// is overdue.
fn remaining_ms(view: &View, attempt: &RunningJob, now: Timestamp) -> u64 {
    if is_suspended(view, attempt) {
        return u64::MAX;
    }
    let renewed_at = (attempt.lease_until - view.lease).min(now);
    let observed_ms = renewed_at.since(attempt.started_at).as_millis();
    let total_ms = observed_ms
        .saturating_mul(1000)
        .checked_div(attempt.progress_permille.into())
        .or_else(|| Some(attempt.placement?.estimate_ms.into()));
    let elapsed_ms = now.since(attempt.started_at).as_millis();
    elapsed_ms.abs_diff(total_ms.unwrap_or(0))
}
