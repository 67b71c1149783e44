//! Pure: the decisions that depend on what a leader has observed in earlier rounds.
//!
//! None of this is replicated. A new leader starts with an empty history, which only delays these
//! decisions.

use std::collections::BTreeMap;

use protocol::id::{JobId, NodeId};
use protocol::time::{Span, Timestamp};

use super::obstacle::Rules;
use super::view::{RenderedUnit, View};
use super::{Decision, plan};

/// A pool worker that hasn't reported for this long is removed, and its jobs are requeued.
const SILENT_FOR: Span = Span::from_secs(6);
/// A node's publishing problem counts for this long after its last report of it, so that a flapping
/// mount gets no jobs between its failures.
const RECOVERED_AFTER: Span = Span::from_secs(10);
/// A node's first unpublished results are rendered again after it has been unable to publish for
/// this long, while another node could.
const FIRST_LOSSES_AFTER: Span = Span::from_secs(20);
/// The number of those first results. If the whole origin is down and the other nodes were idle,
/// publishing these makes them notice it, and the remaining results are kept.
const FIRST_LOSSES_MAX: usize = 16;
/// The same time for all its other results.
const ALL_LOSSES_AFTER: Span = Span::from_secs(45);
/// Maximum number of duplicates that are started for one attempt, one after another.
const DUPLICATES_MAX: u32 = 3;

/// A leader's observations since it took over.
#[derive(Debug, Clone, Default)]
pub struct History {
    /// Since when the leader has been able to receive status reports without interruption.
    listening_since: Option<Timestamp>,
    outages: BTreeMap<NodeId, Outage>,
    /// The number of duplicates that were started, by job and epoch.
    duplicates: BTreeMap<(JobId, u32), u32>,
}

/// A period in which a node can't publish.
#[derive(Debug, Clone, Default)]
struct Outage {
    problem: String,
    reported_at: Timestamp,
    /// Since when another node has been able to publish.
    isolated_since: Option<Timestamp>,
    /// The results that were given up first.
    first_losses: Vec<RenderedUnit>,
}

impl History {
    /// Records that the leader may have missed status reports, so that it doesn't mistake its own
    /// absence for the workers'.
    pub const fn record_interruption(&mut self) {
        self.listening_since = None;
    }

    /// Returns the decisions of [`plan`], and those that depend on earlier rounds.
    pub fn plan(&mut self, mut view: View, now: Timestamp) -> Vec<Decision> {
        let listening_since = *self.listening_since.get_or_insert(now);
        self.track_outages(&mut view, now);
        self.limit_duplicates(&mut view);
        let silent = view.nodes.values().filter(|node| {
            node.joined_at.is_some_and(|joined_at| {
                let heard = node.seen_at.unwrap_or_default().max(joined_at);
                heard.max(listening_since) + SILENT_FOR <= now
            })
        });
        let mut decisions: Vec<Decision> = silent
            .map(|node| Decision::RemoveWorker { node: node.id })
            .collect();
        decisions.extend(self.abandon_results(Rules::new(&view, now)));
        decisions.extend(plan(&view, now));
        for decision in &decisions {
            if let Decision::Duplicate { job, epoch, .. } = decision {
                *self.duplicates.entry((*job, *epoch)).or_default() += 1;
            }
        }
        decisions
    }

    /// Updates the outages, and adds the problems of recently recovered nodes to `view`.
    fn track_outages(&mut self, view: &mut View, now: Timestamp) {
        self.outages
            .retain(|_, outage| now < outage.reported_at + RECOVERED_AFTER);
        for node in view.nodes.values_mut() {
            if let Some(problem) = &node.publish_problem {
                let outage = self.outages.entry(node.id).or_default();
                outage.problem.clone_from(problem);
                outage.reported_at = now;
            } else if let Some(outage) = self.outages.get(&node.id) {
                node.publish_problem = Some(outage.problem.clone());
            }
        }
    }

    /// Gives up the results that their nodes can't publish, if other nodes can replace them.
    fn abandon_results(&mut self, rules: Rules<'_>) -> Vec<Decision> {
        let Rules { view, now, .. } = rules;
        for outage in self.outages.values_mut() {
            if rules.has_publisher {
                outage.isolated_since.get_or_insert(now);
            } else {
                outage.isolated_since = None;
            }
        }
        let replaceable: BTreeMap<_, bool> = view
            .stranded
            .iter()
            .map(|(id, job)| {
                (
                    *id,
                    rules.has_source(job) && rules.healthy_node_can_run(job),
                )
            })
            .collect();
        let abandoned = view.rendered.iter().filter(|unit| {
            replaceable.get(&unit.generation) == Some(&true)
                && self
                    .outages
                    .get_mut(&unit.node)
                    .is_some_and(|it| it.gives_up(unit, now))
        });
        abandoned.map(Decision::lose).collect()
    }

    /// Excludes the jobs whose duplicates keep ending without a result.
    fn limit_duplicates(&mut self, view: &mut View) {
        self.duplicates.retain(|(job, epoch), _| {
            view.running
                .get(job)
                .is_some_and(|attempt| attempt.epoch == *epoch)
        });
        for ((job, _), started) in &self.duplicates {
            if *started >= DUPLICATES_MAX {
                view.duplicable.remove(job);
            }
        }
    }
}

impl Outage {
    fn gives_up(&mut self, unit: &RenderedUnit, now: Timestamp) -> bool {
        // A node that reports no problem right now may be about to publish the result.
        let Some(since) = self.isolated_since.filter(|_| self.reported_at == now) else {
            return false;
        };
        if now.since(since) < FIRST_LOSSES_AFTER {
            return false;
        }
        if self.first_losses.len() < FIRST_LOSSES_MAX && !self.first_losses.contains(unit) {
            self.first_losses.push(*unit);
        }
        now.since(since) >= ALL_LOSSES_AFTER || self.first_losses.contains(unit)
    }
}
