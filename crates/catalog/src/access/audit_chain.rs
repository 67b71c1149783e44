//! Pure: verifies the audit log's hash chain.
//!
//! The chain has no secret key. It reveals an entry that was altered, removed or reordered, unless
//! all later seals were recomputed. Only a [`Checkpoint`] that was saved elsewhere reveals that, or
//! the removal of the newest entries.

use std::collections::BTreeMap;
use std::fmt;

use protocol::id::BlobHash;

use super::audit_log::{Entry, FIRST_SEAL};

/// Number of recent seals that are kept, because an archive file can overlap the one before it.
const WINDOW: usize = 20_000;

/// The number and seal of an entry. The seal depends on every entry up to that one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Checkpoint {
    pub number: u64,
    pub seal: BlobHash,
}

impl Checkpoint {
    /// Parses `NUMBER:SEAL`.
    pub fn parse(text: &str) -> Option<Self> {
        let (number, seal) = text.split_once(':')?;
        Some(Self {
            number: number.parse().ok()?,
            seal: seal.parse().ok()?,
        })
    }
}

impl fmt::Display for Checkpoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.number, self.seal)
    }
}

/// A break in the chain, with the numbers of the affected entries.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Break {
    Altered(u64),
    Missing { first: u64, last: u64 },
    CheckpointDiffers(u64),
    CheckpointMissing(u64),
}

/// The result of a verification.
#[derive(Debug, Default)]
pub struct Report {
    pub entries: u64,
    /// The oldest entry. Unless it is entry 1, its content can't be verified.
    pub first: Option<u64>,
    pub newest: Option<Checkpoint>,
    pub breaks: Vec<Break>,
}

/// Checks entries, oldest first.
#[derive(Debug)]
pub struct Verifier {
    next: u64,
    seals: BTreeMap<u64, BlobHash>,
    /// `None` once its entry has been checked.
    checkpoint: Option<Checkpoint>,
    report: Report,
}

impl Verifier {
    /// `first` is the number of the oldest entry that should still exist.
    pub fn new(first: u64, checkpoint: Option<Checkpoint>) -> Self {
        Self {
            next: first,
            seals: [(0, FIRST_SEAL)].into(),
            checkpoint,
            report: Report::default(),
        }
    }

    pub fn check(&mut self, entry: &Entry) {
        let (number, seal) = (entry.number, entry.seal);
        let is_repeat = number < self.next;
        let previous = self.seals.get(&number.saturating_sub(1));
        if previous.is_some_and(|previous| entry.sealed(previous) != seal)
            || (is_repeat && self.seals.get(&number) != Some(&seal))
        {
            self.report.breaks.push(Break::Altered(number));
        }
        if is_repeat {
            return;
        }

        if number > self.next {
            self.report.breaks.push(Break::Missing {
                first: self.next,
                last: number - 1,
            });
        }
        let saved = self.checkpoint.take_if(|saved| saved.number == number);
        if saved.is_some_and(|saved| saved.seal != seal) {
            self.report.breaks.push(Break::CheckpointDiffers(number));
        }

        self.next = number.saturating_add(1);
        self.seals.insert(number, seal);
        if self.seals.len() > WINDOW {
            self.seals.pop_first();
        }
        self.report.entries += 1;
        self.report.first.get_or_insert(number);
        self.report.newest = Some(Checkpoint { number, seal });
    }

    pub fn finish(mut self) -> Report {
        if let Some(Checkpoint { number, .. }) = self.checkpoint {
            self.report.breaks.push(Break::CheckpointMissing(number));
        }
        self.report
    }
}

#[cfg(test)]
mod tests {
    use protocol::id::ProjectId;
    use protocol::time::Timestamp;

    use super::*;
    use crate::access::caller::Principal;

    /// A valid chain with one entry for each letter.
    fn chain(subjects: &str) -> Vec<Entry> {
        let mut entries: Vec<Entry> = Vec::new();
        for (number, subject) in (1..).zip(subjects.chars()) {
            let mut entry = Entry {
                number,
                at: Timestamp::default(),
                who: Principal::CLUSTER,
                action: "bin.create".to_owned(),
                subject: subject.to_string(),
                project: ProjectId::LIBRARY,
                video: None,
                seal: FIRST_SEAL,
                is_of_project: false,
                sign_in: None,
            };
            entry.seal = entry.sealed(&entries.last().map_or(FIRST_SEAL, |last| last.seal));
            entries.push(entry);
        }
        entries
    }

    fn verify(entries: &[Entry], checkpoint: Option<Checkpoint>) -> Report {
        let mut verifier = Verifier::new(1, checkpoint);
        for entry in entries {
            verifier.check(entry);
        }
        verifier.finish()
    }

    #[test]
    fn an_altered_or_removed_entry_breaks_the_chain() {
        for (index, number) in [(0, 1), (1, 2)] {
            let mut entries = chain("abc");
            entries[index].subject.push('x');
            assert_eq!(verify(&entries, None).breaks, [Break::Altered(number)]);

            entries.remove(index);
            let missing = Break::Missing {
                first: number,
                last: number,
            };
            assert_eq!(verify(&entries, None).breaks, [missing]);
        }
    }

    #[test]
    fn overlapping_entries_must_be_equal() {
        let equal = verify(&[chain("ab"), chain("abc")].concat(), None);
        assert_eq!((equal.entries, equal.breaks.len()), (3, 0));

        let forked = verify(&[chain("ab"), chain("ax")].concat(), None);
        assert_eq!(forked.breaks, [Break::Altered(2)]);
    }

    #[test]
    fn only_a_checkpoint_reveals_a_rewritten_or_truncated_log() {
        let saved = verify(&chain("abc"), None).newest.unwrap();
        let saved = Checkpoint::parse(&saved.to_string());
        assert!(verify(&chain("abcd"), saved).breaks.is_empty());

        for (subjects, expected) in [
            ("xbcd", Break::CheckpointDiffers(3)),
            ("ab", Break::CheckpointMissing(3)),
        ] {
            assert!(verify(&chain(subjects), None).breaks.is_empty());
            assert_eq!(verify(&chain(subjects), saved).breaks, [expected]);
        }
    }
}
