//! Pure: schedules the steps of a delivery.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::BTreeMap;

use node_base::delivery_journal::record::Subject;
use protocol::cluster::rendezvous;
use protocol::time::{Backoff, Span, Timestamp};

use super::plan::Write;

/// Delay before this node runs a step, per running node that is ranked ahead of it for that step.
const TURN: Span = Span::from_secs(120);

/// How long a card must be unchanged before its checksum file is written.
const SETTLED: Span = Span::from_secs(60);

/// Delay before checking again on a file that another node is writing.
const BUSY: Span = Span::from_secs(15);

/// Backoff after a failure, up to about an hour.
const BACKOFF: Backoff<Span> = Backoff::new(Span::from_secs(15), Span::from_secs(15 * 256));

/// An operation on a delivery folder.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Step {
    Remove { path: String },
    Write(Write),
}

#[derive(Debug, Clone, Copy)]
struct Pause {
    until: Timestamp,
    failures: u32,
    /// Number of running nodes that rank before this node for the step.
    turn: u64,
}

/// The steps of the newest plan.
#[derive(Debug, Default)]
pub(super) struct Queue {
    /// Keyed by due time and position in the plan.
    steps: BTreeMap<(Timestamp, usize), Step>,
    /// The delays of waiting steps. A delay carries over to a new plan that has the same step.
    pauses: BTreeMap<Step, Pause>,
}

impl Queue {
    /// Replaces the steps. `turn` returns this node's rank among the nodes that can do a step.
    pub(super) fn fill(&mut self, now: Timestamp, steps: Vec<Step>, turn: impl Fn(&Step) -> u64) {
        let mut before = std::mem::take(&mut self.pauses);
        self.steps.clear();
        for (position, step) in steps.into_iter().enumerate() {
            let turn = turn(&step);
            let pause = before.remove(&step);
            // Drop the delay if the rank has changed: the node that ranked earlier may have
            // stopped.
            let pause = pause.filter(|pause| pause.failures > 0 || pause.turn == turn);
            let pause = pause.or_else(|| {
                let settled = if step.is_checksum_file() {
                    SETTLED
                } else {
                    Span::default()
                };
                let wait = TURN.saturating_mul(turn).as_millis() + settled.as_millis();
                (wait > 0).then(|| Pause {
                    until: now + Span::from_millis(wait),
                    failures: 0,
                    turn,
                })
            });
            let due = pause.map_or_else(Timestamp::default, |pause| pause.until);
            if let Some(pause) = pause {
                self.pauses.insert(step.clone(), pause);
            }
            self.steps.insert((due, position), step);
        }
    }

    /// Takes the next step that is due.
    pub(super) fn next(&mut self, now: Timestamp) -> Option<Step> {
        let first = self.steps.first_entry()?;
        (first.key().0 <= now).then(|| first.remove())
    }

    /// When the next step is due.
    pub(super) fn due(&self) -> Option<Timestamp> {
        self.steps.first_key_value().map(|((due, _), _)| *due)
    }

    /// Marks a step as done. If it had failed before, all other failed steps become due
    /// immediately.
    pub(super) fn done(&mut self, step: &Step, now: Timestamp) {
        let pause = self.pauses.remove(step);
        if pause.is_none_or(|pause| pause.failures == 0) {
            return;
        }
        for pause in self.pauses.values_mut().filter(|pause| pause.failures > 0) {
            (pause.until, pause.failures) = (now, 0);
        }
        for ((due, _), step) in std::mem::take(&mut self.steps) {
            let until = self.pauses.get(&step).map_or(due, |pause| pause.until);
            self.insert(due.min(until), step);
        }
    }

    /// Requeues a step that is only partly done.
    pub(super) fn requeue(&mut self, step: Step, now: Timestamp) {
        self.insert(now, step);
    }

    /// Requeues a step that another node is working on.
    pub(super) fn wait(&mut self, step: Step, now: Timestamp) {
        let failures = self.pauses.get(&step).map_or(0, |pause| pause.failures);
        self.pause(step, now + BUSY, failures);
    }

    /// Requeues a failed step with backoff.
    pub(super) fn failed(&mut self, step: Step, now: Timestamp) {
        let failures = self.pauses.get(&step).map_or(0, |pause| pause.failures);
        let pause = BACKOFF.delay(failures);
        self.pause(step, now + pause, failures + 1);
    }

    fn pause(&mut self, step: Step, until: Timestamp, failures: u32) {
        let turn = self.pauses.get(&step).map_or(0, |pause| pause.turn);
        let pause = Pause {
            until,
            failures,
            turn,
        };
        self.pauses.insert(step.clone(), pause);
        self.insert(until, step);
    }

    /// Adds a step after all others that are due at the same time.
    fn insert(&mut self, due: Timestamp, step: Step) {
        let last = self.steps.range((due, 0)..=(due, usize::MAX)).next_back();
        let position = last.map_or(0, |((_, position), _)| position + 1);
        self.steps.insert((due, position), step);
    }
}

impl Step {
    fn is_checksum_file(&self) -> bool {
        matches!(self, Self::Write(write) if matches!(write.subject, Subject::ChecksumFile { .. }))
    }

    /// The path of the step's file, without its extension if that is not known yet.
    pub(super) fn path_stem(&self) -> &str {
        match self {
            Self::Remove { path } => path,
            Self::Write(write) => &write.path_stem,
        }
    }

    /// The key by which steps are divided among nodes. All files of a video go to the same node.
    pub(super) fn share(&self) -> String {
        match self {
            Self::Remove { path } => path.clone(),
            Self::Write(write) => match &write.subject {
                Subject::Proxy { video, .. } | Subject::Subclip { video, .. } => video.to_string(),
                Subject::ChecksumFile { card } => card.to_string(),
            },
        }
    }
}

/// Returns the rank of `node` among `nodes` for the key `share`, by rendezvous hashing. Rank 0 goes
/// first.
pub(super) fn turn(share: &str, node: &str, nodes: &[String]) -> u64 {
    let rank = |node: &str| rendezvous::score_by_name(share, node);
    let own = rank(node);
    let before = nodes.iter().filter(|other| rank(other) < own);
    before.count() as u64
}

#[cfg(test)]
mod tests {
    use super::*;

    fn step(path: &str) -> Step {
        let path = path.to_owned();
        Step::Remove { path }
    }

    #[test]
    fn pauses_grow_and_survive_a_new_plan() {
        let at = |second: i64| Timestamp::from_millis(second * 1000);
        let mut queue = Queue::default();
        let steps = || vec![step("a"), step("b")];
        queue.fill(at(0), steps(), |_| 0);
        let mut failures = Vec::new();
        for second in 0..20_000 {
            if second % 100 == 0 {
                queue.fill(at(second), steps(), |_| 0);
            }
            while let Some(next) = queue.next(at(second)) {
                if next == step("a") {
                    failures.push(second);
                    queue.failed(next, at(second));
                } else {
                    queue.wait(next, at(second));
                }
            }
        }
        let expected = [
            0, 15, 45, 105, 225, 465, 945, 1905, 3825, 7665, 11_505, 15_345, 19_185,
        ];
        assert_eq!(failures, expected);
    }

    #[test]
    fn failed_steps_are_due_when_one_of_them_succeeds() {
        let at = |second: i64| Timestamp::from_millis(second * 1000);
        let mut queue = Queue::default();
        queue.fill(at(0), ["a", "b", "c"].map(step).to_vec(), |_| 0);
        for second in [0, 0, 0, 15] {
            let next = queue.next(at(second)).unwrap();
            queue.failed(next, at(second));
        }
        let next = queue.next(at(15)).unwrap();
        assert_eq!(next, step("b"));
        queue.done(&next, at(16));
        // The success made the other failed steps due, and they stay due after a new plan.
        queue.fill(at(16), ["a", "c"].map(step).to_vec(), |_| 0);
        assert_eq!(queue.next(at(16)), Some(step("a")));
        assert_eq!(queue.next(at(16)), Some(step("c")));
        assert_eq!(queue.next(at(16)), None);
    }

    #[test]
    fn a_step_is_due_at_once_when_the_node_before_has_stopped() {
        let at = |second: i64| Timestamp::from_millis(second * 1000);
        let mut queue = Queue::default();
        queue.fill(at(0), vec![step("a")], |_| 1);
        queue.fill(at(20), vec![step("a")], |_| 1);
        assert_eq!(queue.due(), Some(at(120)));
        queue.fill(at(30), vec![step("a")], |_| 0);
        assert_eq!(queue.next(at(30)), Some(step("a")));
    }

    #[test]
    fn nodes_take_turns() {
        let nodes = ["a", "b", "c"].map(str::to_owned);
        let mut firsts = [0; 3];
        for video in 0..300 {
            let video = video.to_string();
            let turns = nodes.each_ref().map(|node| turn(&video, node, &nodes));
            let mut sorted = turns;
            sorted.sort_unstable();
            assert_eq!(sorted, [0, 1, 2]);
            firsts[turns.iter().position(|turn| *turn == 0).unwrap()] += 1;
        }
        assert!(firsts.iter().all(|count| *count > 50), "{firsts:?}");
    }
}
