//! Pure: decides when a waiting command prints why it makes no progress.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::BTreeMap;
use std::time::Duration;

/// How long a command waits without progress before it prints the reason.
pub(crate) const EXPLAIN_AFTER: Duration = Duration::from_secs(10);

/// What one command is waiting for, and which reasons it has printed.
#[derive(Debug, Default)]
pub(crate) struct Stall {
    /// The progress of each subject, such as a video.
    progress: BTreeMap<String, u64>,
    /// When any subject last made progress.
    progressed_at: Duration,
    /// The last reason of each subject since then.
    reasons: BTreeMap<String, String>,
    /// The last printed reason. Slow work stalls again and again for the same one.
    printed: String,
}

impl Stall {
    /// Records a poll of `subject` at the time `now` of the command. Returns the line to print.
    pub(crate) fn observe(
        &mut self,
        subject: &str,
        progress: u64,
        reasons: &[String],
        now: Duration,
    ) -> Option<String> {
        if self.progress.insert(subject.to_owned(), progress) != Some(progress) {
            self.progressed_at = now;
            self.reasons.clear();
        }
        if reasons.is_empty() || now.saturating_sub(self.progressed_at) < EXPLAIN_AFTER {
            return None;
        }

        let text = reasons.join(" ");
        let reason = without_figures(&text);
        let is_known = self.printed == reason || self.reasons.values().any(|it| *it == reason);
        self.reasons.insert(subject.to_owned(), reason.clone());
        if is_known {
            return None;
        }

        self.printed = reason;
        Some(format!("{subject}: {text}"))
    }
}

/// Leaves out figures such as the free disk space, which change while the reason stays the same.
fn without_figures(text: &str) -> String {
    let has_letters = |word: &&str| word.chars().any(char::is_alphabetic);
    text.split(' ').filter(has_letters).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each poll has a second, a subject, its progress and its reason.
    fn check(polls: &[(u64, &str, u64, &str)], expected: &[(u64, &str)]) {
        let mut stall = Stall::default();
        let lines = polls
            .iter()
            .filter_map(|&(second, subject, progress, reason)| {
                let reasons: Vec<String> = reason.lines().map(str::to_owned).collect();
                let line = stall.observe(subject, progress, &reasons, Duration::from_secs(second));
                Some((second, line?))
            });

        let expected = expected
            .iter()
            .map(|&(second, line)| (second, line.to_owned()));
        assert_eq!(lines.collect::<Vec<_>>(), expected.collect::<Vec<_>>());
    }

    #[test]
    fn a_reason_is_printed_after_ten_seconds_and_when_it_changes() {
        check(
            &[
                (0, "a", 0, "Node n1 has 809 MiB."),
                (9, "a", 0, "Node n1 has 809 MiB."),
                (10, "a", 0, "Node n1 has 809 MiB."),
                (11, "a", 0, "Node n1 has 808 MiB."),
                (12, "a", 0, ""),
                (13, "a", 0, "Node n2 has 808 MiB."),
            ],
            &[
                (10, "a: Node n1 has 809 MiB."),
                (13, "a: Node n2 has 808 MiB."),
            ],
        );
    }

    #[test]
    fn progress_restarts_the_time_and_does_not_repeat_the_reason() {
        check(
            &[
                (0, "a", 0, "Slow."),
                (8, "a", 1, "Slow."),
                (17, "a", 1, "Slow."),
                (18, "a", 1, "Slow."),
                (19, "a", 2, "Slow."),
                (40, "a", 2, "Slow."),
            ],
            &[(18, "a: Slow.")],
        );
    }

    #[test]
    fn each_reason_of_several_subjects_is_printed_once() {
        let round = |second| {
            [
                (second, "a", 0, "Full."),
                (second, "b", 0, "Off."),
                (second, "c", 0, "Full."),
            ]
        };
        check(
            &[0, 10, 11].map(round).concat(),
            &[(10, "a: Full."), (10, "b: Off.")],
        );
    }
}
