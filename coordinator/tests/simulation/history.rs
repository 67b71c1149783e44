//! Linearizability checker for registers.
//!
//! Searches for an order of all operations that explains every result, using the algorithm of Wing
//! and Gong with Lowe's memoisation.

use std::collections::{BTreeMap, HashSet};

/// An operation on a register, with its result.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Operation {
    Read { saw: u64 },
    Write { value: u64, outcome: WriteOutcome },
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WriteOutcome {
    Done,
    /// The write certainly had no effect.
    Refused,
    /// It is unknown whether the write had an effect.
    Nothing,
}

/// One operation, with the event numbers of its start and end.
#[derive(Debug, Clone, Copy)]
pub struct Event {
    pub key: u64,
    pub began: u64,
    pub ended: u64,
    pub operation: Operation,
}

/// Returns why the events of a register are not linearizable; `None` if they are. All registers
/// start at 0, and every value is written only once.
pub fn violation(events: &[Event]) -> Option<String> {
    let mut by_key: BTreeMap<u64, Vec<Event>> = BTreeMap::new();
    for event in events {
        by_key.entry(event.key).or_default().push(*event);
    }
    by_key.into_iter().find_map(|(key, events)| {
        let steps = match steps_of(&events) {
            Ok(steps) => steps,
            Err(why) => return Some(format!("register {key}: {why}")),
        };
        (!explains(&steps)).then(|| {
            format!(
                "register {key}: no order of its {} steps explains them",
                steps.len()
            )
        })
    })
}

/// An operation that takes effect at one moment between `began` and `ended`.
#[derive(Debug, Clone, Copy)]
struct Step {
    began: u64,
    ended: u64,
    write: bool,
    value: u64,
}

/// Converts events to steps. A write with an unknown outcome must have taken effect before the end
/// of the first read that returned it. If no read did, it can be ignored.
fn steps_of(events: &[Event]) -> Result<Vec<Step>, String> {
    let first_read = |target: u64| {
        let reads = events
            .iter()
            .filter(|event| matches!(event.operation, Operation::Read { saw } if saw == target));
        reads.map(|event| event.ended).min()
    };
    let mut steps = Vec::new();
    for event in events {
        let (write, value, ended) = match event.operation {
            Operation::Read { saw } => (false, saw, event.ended),
            Operation::Write { value, outcome } => match (outcome, first_read(value)) {
                (WriteOutcome::Done, _) => (true, value, event.ended),
                (WriteOutcome::Refused, Some(_)) => {
                    return Err(format!("a refused write of {value} was read"));
                }
                (WriteOutcome::Nothing, Some(read)) => (true, value, read),
                (WriteOutcome::Refused | WriteOutcome::Nothing, None) => continue,
            },
        };
        steps.push(Step {
            began: event.began,
            ended,
            write,
            value,
        });
    }
    steps.sort_by_key(|step| step.began);
    Ok(steps)
}

/// Depth-first search over all orders in which an operation precedes those that began after it had
/// ended.
fn explains(steps: &[Step]) -> bool {
    let mut done = vec![false; steps.len()];
    let mut seen: HashSet<(usize, Vec<bool>, u64)> = HashSet::new();
    let mut value = 0;
    let mut left = steps.len();
    let mut first = 0;
    // For each step of the path: the operation, the value before it, and the remaining
    // alternatives.
    let mut path: Vec<(usize, u64, Vec<usize>)> = Vec::new();
    let mut choices = next(steps, &done, first, value);
    while left > 0 {
        if let Some(step) = choices.pop() {
            done[step] = true;
            let after = if steps[step].write {
                steps[step].value
            } else {
                value
            };
            let mut reached = first;
            while reached < steps.len() && done[reached] {
                reached += 1;
            }
            let end = done
                .iter()
                .rposition(|&done| done)
                .map_or(0, |last| last + 1);
            let beyond = done[reached.min(end)..end].to_vec();
            if seen.insert((reached, beyond, after)) {
                path.push((step, value, std::mem::take(&mut choices)));
                (value, first) = (after, reached);
                left -= 1;
                choices = next(steps, &done, first, value);
            } else {
                done[step] = false;
            }
        } else {
            let Some((step, before, others)) = path.pop() else {
                return false;
            };
            done[step] = false;
            left += 1;
            first = first.min(step);
            (value, choices) = (before, others);
        }
    }
    true
}

/// The operations that can come next: those that began before any remaining one ended. A read must
/// also have returned the current value.
fn next(steps: &[Step], done: &[bool], first: usize, value: u64) -> Vec<usize> {
    let mut earliest_end = u64::MAX;
    let mut found = Vec::new();
    for (step, position) in steps[first..].iter().zip(first..) {
        if step.began > earliest_end {
            break;
        }
        if !done[position] {
            earliest_end = earliest_end.min(step.ended);
            found.push(position);
        }
    }
    found.retain(|&position| {
        let step = &steps[position];
        step.began <= earliest_end && (step.write || step.value == value)
    });
    // Sorted in reverse, because the last one is tried first.
    found.sort_by_key(|&position| std::cmp::Reverse(steps[position].ended));
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    fn write(began: u64, ended: u64, value: u64, outcome: WriteOutcome) -> Event {
        Event {
            key: 0,
            began,
            ended,
            operation: Operation::Write { value, outcome },
        }
    }

    fn read(began: u64, ended: u64, saw: u64) -> Event {
        Event {
            key: 0,
            began,
            ended,
            operation: Operation::Read { saw },
        }
    }

    #[test]
    fn linearizable_histories_are_accepted() {
        let unknown = write(1, 2, 7, WriteOutcome::Nothing);
        let done = write(3, 10, 8, WriteOutcome::Done);
        for reads in [
            vec![read(4, 5, 0), read(6, 7, 8)],
            vec![read(4, 5, 7), read(6, 7, 8)],
            vec![read(4, 5, 8), read(6, 7, 7), read(11, 12, 7)],
            vec![read(11, 12, 8), read(20, 21, 7)],
        ] {
            let mut events = vec![unknown, done];
            events.extend(reads);
            assert_eq!(violation(&events), None, "{events:?}");
        }
    }

    #[test]
    fn histories_that_are_not_linearizable_are_rejected() {
        let first = write(1, 2, 1, WriteOutcome::Done);
        let second = write(3, 4, 2, WriteOutcome::Done);
        for events in [
            // Histories that must be rejected: a lost write, a stale read, a write applied twice, a
            // value that disappears and returns, and a read of a refused write.
            vec![first, read(5, 6, 0)],
            vec![first, second, read(5, 6, 1)],
            vec![
                first,
                write(3, 4, 9, WriteOutcome::Nothing),
                read(5, 6, 9),
                read(7, 8, 1),
            ],
            vec![
                first,
                write(3, 9, 2, WriteOutcome::Done),
                read(4, 5, 2),
                read(6, 7, 1),
            ],
            vec![write(1, 2, 1, WriteOutcome::Refused), read(5, 6, 1)],
            vec![read(1, 2, 5), write(3, 4, 5, WriteOutcome::Done)],
        ] {
            assert!(violation(&events).is_some(), "{events:?}");
        }
    }
}
