//! Pure: the one decision about whether a node keeps, sets aside or destroys a stored file.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use super::status::LocalStatus;

/// Everything that the decision depends on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Signals {
    pub(crate) occasion: Occasion,
    pub(crate) status: LocalStatus,
    pub(crate) usage: Usage,
    pub(crate) holders: Holders,
    /// `None` if the disk wasn't inspected.
    pub(crate) file: Option<FileSignals>,
}

/// The signals that come from the disk.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct FileSignals {
    /// Whether the store's folder is known to be used by this node alone, and for nothing else.
    pub(crate) is_in_own_folder: bool,
    pub(crate) is_frame_list: bool,
    pub(crate) age: Age,
    pub(crate) history: History,
}

/// Why the file is being considered.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Occasion {
    /// The regular sweep of all files.
    Sweep,
    /// The frequent sweep of the frame lists that growing sequences have replaced.
    ListSweep,
    /// The original was just archived, or this node's copy was retired. There is no grace period.
    Release,
    /// A worker without a replica of the catalogue needs the space.
    Eviction,
}

/// A use of the file that the catalogue doesn't show yet.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Usage {
    None,
    /// It is pinned, or is a frame list that a job holds.
    Pinned,
    /// It belongs to an upload that is waiting to sync.
    PendingItem,
    /// A job or an open upload may be about to use it. An upload stores its file before it records
    /// the hash, so any upload of the same size may be this file.
    Expected,
}

/// What is known about the recorded copies on other nodes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Holders {
    /// No node has a recorded copy, so the original is in an archive or on external storage.
    None,
    /// Only the catalogue says that they exist, and it may have been rolled back.
    Recorded,
    /// They have just verified their copies, or this process has recently fetched the file.
    Verified,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Age {
    /// This process has added the file within the grace period, by the monotonic clock.
    JustAdded,
    /// The file's timestamp is within the grace period, or can't be read.
    Recent,
    Old,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum History {
    /// This process has added the file, and no video has used it, as after a refused upload.
    NeverUsed,
    /// Its label shows that a video has used it, and it hasn't been added again since.
    Labelled,
    Unknown,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Verdict {
    Keep(KeepReason),
    /// The catalogue doesn't know the file, and may be an old copy.
    SetAside,
    /// The holders must read their copies. Then decide again.
    VerifyFirst,
    Remove(RemoveReason),
}

/// Each message is a clause.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub(crate) enum KeepReason {
    #[error("the catalogue needs it")]
    Needed,
    #[error("it is in use")]
    InUse,
    #[error("an upload that is waiting to sync may need it")]
    WaitingToSync,
    #[error("its folder may be shared")]
    SharedFolder,
    #[error("its timestamp is recent, or in the future")]
    New,
    #[error("the regular sweep decides about it")]
    LeftToSweep,
}

/// Each message is a clause.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub(crate) enum RemoveReason {
    #[error("it was deleted permanently")]
    Deleted,
    #[error("it has other copies")]
    Surplus,
    #[error("no video uses it")]
    Unused,
    #[error("it is a frame list that was replaced")]
    ReplacedList,
    #[error("it was only fetched for jobs")]
    Fetched,
}

impl Signals {
    /// Whether the verdict depends on [`Self::file`]. Most files are simply needed, and a sweep
    /// doesn't touch them.
    pub(crate) const fn needs_inspection(self) -> bool {
        self.reason_to_keep().is_none()
    }

    pub(crate) const fn verdict(self) -> Verdict {
        if let Some(reason) = self.reason_to_keep() {
            return Verdict::Keep(reason);
        }
        let Some(file) = self.file else {
            return Verdict::Keep(KeepReason::LeftToSweep);
        };
        if !file.is_in_own_folder {
            return Verdict::Keep(KeepReason::SharedFolder);
        }

        match (self.occasion, self.status) {
            (Occasion::Eviction, _) => Verdict::Remove(RemoveReason::Fetched),
            (_, LocalStatus::Surplus) if matches!(self.holders, Holders::Recorded) => {
                Verdict::VerifyFirst
            }
            (Occasion::Sweep | Occasion::ListSweep, _) if self.is_new(file) => {
                Verdict::Keep(KeepReason::New)
            }
            (_, LocalStatus::Needed) => Verdict::Keep(KeepReason::Needed),
            (_, LocalStatus::Surplus) => Verdict::Remove(RemoveReason::Surplus),
            (_, LocalStatus::Deleted) => Verdict::Remove(RemoveReason::Deleted),
            // A frame list is derived from other files, so it is never worth setting aside.
            (_, LocalStatus::Unknown | LocalStatus::Unreferenced) if file.is_frame_list => {
                Verdict::Remove(RemoveReason::ReplacedList)
            }
            (_, LocalStatus::Unknown) if matches!(file.history, History::NeverUsed) => {
                Verdict::Remove(RemoveReason::Unused)
            }
            (_, LocalStatus::Unreferenced) => Verdict::Remove(RemoveReason::Unused),
            (_, LocalStatus::Unknown) => Verdict::SetAside,
        }
    }

    /// A reason to keep the file, whatever is on the disk.
    const fn reason_to_keep(self) -> Option<KeepReason> {
        use LocalStatus::{Deleted, Needed, Surplus, Unknown, Unreferenced};

        Some(match (self.usage, self.occasion, self.status) {
            (_, _, Needed) => KeepReason::Needed,
            (Usage::PendingItem, ..) => KeepReason::WaitingToSync,
            // In a sweep, the grace period protects a file that is expected.
            (Usage::Pinned, ..) | (Usage::Expected, Occasion::Release, _) => KeepReason::InUse,
            (_, Occasion::Sweep, _)
            | (_, Occasion::ListSweep, Unknown | Unreferenced)
            | (_, Occasion::Release, Surplus | Deleted)
            | (_, Occasion::Eviction, Unreferenced) => return None,
            _ => KeepReason::LeftToSweep,
        })
    }

    /// Whether the catalogue may not refer to the file yet.
    const fn is_new(self, file: FileSignals) -> bool {
        match file.age {
            Age::JustAdded => true,
            // A labelled file was in the catalogue once, so it is no upload in progress. Its
            // timestamp is recent if the folder was just copied from a backup.
            Age::Recent => !matches!(
                (self.status, file.history),
                (LocalStatus::Unknown, History::Labelled)
            ),
            Age::Old => false,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn every_file() -> Vec<Option<FileSignals>> {
        let mut all = vec![None];
        for flags in 0..4 {
            for age in [Age::JustAdded, Age::Recent, Age::Old] {
                for history in [History::NeverUsed, History::Labelled, History::Unknown] {
                    all.push(Some(FileSignals {
                        is_in_own_folder: flags & 1 != 0,
                        is_frame_list: flags & 2 != 0,
                        age,
                        history,
                    }));
                }
            }
        }
        all
    }

    fn every_combination() -> Vec<Signals> {
        use LocalStatus::{Deleted, Needed, Surplus, Unknown, Unreferenced};
        use Occasion::{Eviction, ListSweep, Release, Sweep};
        let usages = [
            Usage::None,
            Usage::Pinned,
            Usage::PendingItem,
            Usage::Expected,
        ];

        let mut all = Vec::new();
        for occasion in [Sweep, ListSweep, Release, Eviction] {
            for status in [Needed, Surplus, Deleted, Unknown, Unreferenced] {
                for usage in usages {
                    for holders in [Holders::None, Holders::Recorded, Holders::Verified] {
                        all.extend(every_file().into_iter().map(|file| Signals {
                            occasion,
                            status,
                            usage,
                            holders,
                            file,
                        }));
                    }
                }
            }
        }
        all
    }

    #[test]
    fn no_combination_moves_a_file_that_is_needed_in_use_new_or_in_a_shared_folder() {
        for signals in every_combination() {
            if !matches!(signals.verdict(), Verdict::SetAside | Verdict::Remove(_)) {
                continue;
            }

            let file = signals.file.unwrap();
            assert!(signals.needs_inspection(), "{signals:?}");
            assert!(file.is_in_own_folder, "{signals:?}");
            assert_ne!(signals.status, LocalStatus::Needed);
            assert!(
                matches!(signals.usage, Usage::None | Usage::Expected),
                "{signals:?}"
            );
            match signals.occasion {
                Occasion::Sweep | Occasion::ListSweep => assert_ne!(file.age, Age::JustAdded),
                Occasion::Release => assert_eq!(signals.usage, Usage::None),
                Occasion::Eviction => assert_eq!(signals.status, LocalStatus::Unreferenced),
            }
        }
    }

    #[test]
    fn no_combination_destroys_an_original_without_evidence() {
        for signals in every_combination() {
            let (Verdict::Remove(_), Some(file)) = (signals.verdict(), signals.file) else {
                continue;
            };

            let has_evidence = match signals.status {
                LocalStatus::Needed => false,
                LocalStatus::Deleted => true,
                LocalStatus::Surplus => signals.holders != Holders::Recorded,
                LocalStatus::Unknown => {
                    file.is_frame_list || (file.history, file.age) == (History::NeverUsed, Age::Old)
                }
                LocalStatus::Unreferenced => {
                    signals.occasion == Occasion::Eviction || file.age == Age::Old
                }
            };
            assert!(has_evidence, "{signals:?}");
        }
    }

    #[test]
    fn a_sweep_leaves_no_old_and_unneeded_file_in_its_own_folder() {
        let mut checked = 0;
        for signals in every_combination() {
            let is_due = signals.occasion == Occasion::Sweep
                && signals.status != LocalStatus::Needed
                && matches!(signals.usage, Usage::None | Usage::Expected)
                && signals
                    .file
                    .is_some_and(|file| file.is_in_own_folder && file.age == Age::Old);

            if is_due {
                checked += 1;
                assert!(
                    !matches!(signals.verdict(), Verdict::Keep(_)),
                    "{signals:?}"
                );
            }
        }
        assert_eq!(checked, 4 * 2 * 3 * 6);
    }
}
