//! Pure: decides which frames of a sequence are ready to be used.
//!
//! All durations are measured on this node. Modification times come from the clock of another
//! machine, so they are only ever compared for equality.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::BTreeMap;

use node_base::listing::stable_files::FileStamp;
use protocol::Record;
use protocol::id::BlobHash;
use protocol::sequence::FrameNumber;
use protocol::time::{Span, Timestamp};
use protocol::upload::FileState;

/// A frame must have the same size and time in two listings that are this far apart.
const STABLE_FOR: Span = Span::from_millis(400);
/// An incomplete frame that hasn't changed for this long is used, so that it is reported as damaged.
const DAMAGED_AFTER: Span = Span::from_secs(60);
/// A frame's zeros count as black once its content hasn't changed for this long. The gaps that
/// out-of-order writes leave are filled sooner.
const BLACK_AFTER: Span = Span::from_secs(5);
/// Shortest interval between checks of an incomplete frame. A write doesn't always change a coarse time.
const RECHECK_AFTER: Span = Span::from_secs(2);
/// Interval between attempts to read an unreadable frame.
const RETRY_AFTER: Span = Span::from_secs(10);
/// Frames count as deleted after this long. Until then they may be rewritten or found elsewhere.
const GONE_AFTER: Span = Span::from_secs(60);
/// A frame that is still queued for its check counts as finished once it is unchanged for this long.
const FINISHED_AFTER: Span = Span::from_secs(10);

pub(crate) type Frames = BTreeMap<FrameNumber, Stamp>;

/// The attributes that reveal a change to a frame.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub(crate) struct Stamp {
    pub(crate) state: FileState,
    /// The change time (ctime), which a writer can't preserve. `None` in a bucket.
    pub(crate) changed_ns: Option<i128>,
}

impl From<FileStamp> for Stamp {
    fn from(stamp: FileStamp) -> Self {
        Self {
            state: stamp.state(),
            changed_ns: stamp.changed_ns,
        }
    }
}

impl From<FileState> for Stamp {
    fn from(state: FileState) -> Self {
        Self {
            state,
            changed_ns: None,
        }
    }
}

/// The result of reading the structure of a frame.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Check {
    Complete,
    /// It is complete, apart from a run of zeros that is probably uncompressed black.
    HasZeros,
    Incomplete,
    /// The file has changed since it was listed, or its writer still has it open.
    Changed,
    Unreadable,
}

/// Which changes to a frame can still be part of the same copy. Stored, so append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Record)]
pub(crate) enum WriteState {
    Unfinished,
    /// A check has found it unfinished, even if it counted as finished while it was queued.
    Incomplete,
    /// It stayed incomplete. It can only grow, because it may be a whole frame that ends in black.
    Stalled,
    Finished,
}

#[derive(Debug)]
struct File {
    stamp: Stamp,
    since: Timestamp,
    checked: Option<(Check, Timestamp)>,
    /// The hash of its content when it was last read.
    hash: Option<BlobHash>,
    /// Whether it became ready while it was incomplete.
    is_damaged: bool,
}

impl File {
    fn is_ready(&self) -> bool {
        match self.checked {
            Some((Check::Complete, _)) => true,
            Some((Check::HasZeros, at)) => at.since(self.since) >= BLACK_AFTER,
            Some((Check::Incomplete, at)) => at.since(self.since) >= DAMAGED_AFTER,
            Some((Check::Changed | Check::Unreadable, _)) | None => false,
        }
    }

    /// Renderers create empty files to reserve frames, which can stay empty for hours.
    fn is_pending(&self) -> bool {
        self.stamp.state.size_bytes > 0 && !self.is_ready()
    }

    fn is_due(&self, now: Timestamp) -> bool {
        let Some((check, at)) = self.checked else {
            return true;
        };
        let waited = now.since(at);

        match check {
            Check::Unreadable => waited >= RETRY_AFTER,
            Check::HasZeros => now.since(self.since) >= BLACK_AFTER,
            _ if waited < RECHECK_AFTER => false,
            // Each check reads the whole file, so back off while its content stays the same.
            Check::Incomplete if self.hash.is_some() => {
                waited.as_millis() >= at.since(self.since).as_millis() * 2
                    || now.since(self.since) >= DAMAGED_AFTER
            }
            _ => true,
        }
    }
}

/// The files of one sequence, as they were last listed.
#[derive(Debug)]
pub(crate) struct Tracker {
    files: BTreeMap<FrameNumber, File>,
    listed_at: Timestamp,
    changed_at: Timestamp,
    /// When each missing file disappeared.
    missing: BTreeMap<FrameNumber, Timestamp>,
    created_at: Timestamp,
}

impl Tracker {
    pub(crate) const fn new(now: Timestamp) -> Self {
        Self {
            files: BTreeMap::new(),
            listed_at: now,
            changed_at: now,
            missing: BTreeMap::new(),
            created_at: now,
        }
    }

    /// Records a listing, and returns whether it differs from the previous one.
    pub(crate) fn observe(&mut self, now: Timestamp, frames: &Frames) -> bool {
        self.listed_at = now;
        self.missing.retain(|_, at| now.since(*at) < GONE_AFTER);
        let stamps = self
            .files
            .iter()
            .map(|(number, file)| (number, &file.stamp));
        if stamps.eq(frames) {
            return false;
        }
        self.changed_at = now;
        let mut before = std::mem::take(&mut self.files);
        for (&number, &stamp) in frames {
            let new = File {
                stamp,
                since: now,
                checked: None,
                hash: None,
                is_damaged: false,
            };
            let file = before.remove(&number).filter(|file| file.stamp == stamp);
            self.missing.remove(&number);
            self.files.insert(number, file.unwrap_or(new));
        }
        self.missing.extend(before.into_keys().map(|it| (it, now)));
        true
    }

    /// All files, whether or not they are ready.
    pub(crate) fn files(&self) -> impl Iterator<Item = (FrameNumber, FileState)> {
        self.files
            .iter()
            .map(|(number, it)| (*number, it.stamp.state))
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.files.is_empty()
    }

    /// Marks the files as ready that `is_imported` recognises, so that they aren't read again.
    pub(crate) fn trust(&mut self, is_imported: impl Fn(FrameNumber, Stamp) -> bool) {
        for (number, file) in &mut self.files {
            if file.is_pending() && is_imported(*number, file.stamp) {
                file.checked = Some((Check::Complete, file.since));
            }
        }
    }

    /// The stable files that need a [`Check`].
    pub(crate) fn unchecked(&self, now: Timestamp) -> impl Iterator<Item = (FrameNumber, Stamp)> {
        let files = self.files.iter().filter(move |(_, file)| {
            file.is_pending() && file.is_due(now) && self.listed_at.since(file.since) >= STABLE_FOR
        });
        files.map(|(number, file)| (*number, file.stamp))
    }

    /// Records a check, with the file's hash if it read all of it.
    pub(crate) fn record(
        &mut self,
        number: FrameNumber,
        check: Check,
        hash: Option<BlobHash>,
        now: Timestamp,
    ) {
        let Some(file) = self.files.get_mut(&number) else {
            return;
        };

        // Over SMB, writing to a preallocated file may change none of its attributes.
        if matches!(check, Check::HasZeros | Check::Incomplete)
            && hash.is_some()
            && hash != file.hash
        {
            file.since = now;
        }
        file.checked = Some((check, now));
        file.hash = hash;
        file.is_damaged |= check == Check::Incomplete && file.is_ready();
    }

    pub(crate) fn stamp(&self, number: FrameNumber) -> Option<Stamp> {
        self.files.get(&number).map(|file| file.stamp)
    }

    pub(crate) fn hash(&self, number: FrameNumber) -> Option<BlobHash> {
        self.files.get(&number)?.hash
    }

    pub(crate) fn ready_hash(&self, number: FrameNumber) -> Option<BlobHash> {
        self.files.get(&number).filter(|file| file.is_ready())?.hash
    }

    pub(crate) fn write_state(&self, number: FrameNumber, is_imported: bool) -> WriteState {
        let Some(file) = self.files.get(&number) else {
            return WriteState::Unfinished;
        };
        let is_old = self.listed_at.since(file.since) >= FINISHED_AFTER;
        let is_queued = file.is_pending() && file.checked.is_none();

        if file.is_damaged {
            WriteState::Stalled
        } else if is_imported || file.is_ready() || (is_queued && is_old) {
            WriteState::Finished
        } else if matches!(file.checked, Some((Check::Incomplete, _))) {
            WriteState::Incomplete
        } else {
            WriteState::Unfinished
        }
    }

    /// The files that can be used: complete ones, and those that stay incomplete.
    pub(crate) fn ready(&self) -> impl Iterator<Item = (FrameNumber, FileState)> {
        self.ready_stamps()
            .map(|(number, stamp)| (number, stamp.state))
    }

    pub(crate) fn ready_stamps(&self) -> impl Iterator<Item = (FrameNumber, Stamp)> {
        let files = self.files.iter().filter(|(_, file)| file.is_ready());
        files.map(|(number, file)| (*number, file.stamp))
    }

    /// The first file that can't be read.
    pub(crate) fn unreadable(&self) -> Option<FrameNumber> {
        let mut files = self.files.iter();
        let found = files.find(|(_, it)| matches!(it.checked, Some((Check::Unreadable, _))));
        found.map(|(number, _)| *number)
    }

    /// Whether a frame has had no file for long enough to count as deleted.
    pub(crate) fn is_gone(&self, number: FrameNumber) -> bool {
        !self.files.contains_key(&number)
            && !self.missing.contains_key(&number)
            && self.listed_at.since(self.created_at) >= GONE_AFTER
    }

    /// Whether nothing has changed for a while, so that all deleted frames count as deleted.
    pub(crate) fn is_quiet(&self) -> bool {
        self.listed_at.since(self.changed_at) >= GONE_AFTER
    }

    pub(crate) const fn changed_at(&self) -> Timestamp {
        self.changed_at
    }

    /// Whether another listing is needed to tell if some files are stable.
    pub(crate) fn needs_listing(&self) -> bool {
        let mut pending = self.files.values().filter(|it| it.is_pending());
        pending.any(|it| self.listed_at.since(it.since) < STABLE_FOR)
    }

    /// Whether some files may still become ready.
    pub(crate) fn has_pending(&self) -> bool {
        self.files.values().any(File::is_pending)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn at(millis: i64) -> Timestamp {
        Timestamp::from_millis(millis)
    }

    /// One frame, from a server whose clock is far ahead.
    fn frame(size_bytes: u64) -> Frames {
        let modified_ns = i64::MAX;
        let state = FileState {
            size_bytes,
            modified_ns,
        };
        [(1, Stamp::from(state))].into()
    }

    /// Lists and checks the frame, and returns the size with which it is ready.
    fn poll(tracker: &mut Tracker, millis: i64, size_bytes: u64, check: Check) -> Option<u64> {
        tracker.observe(at(millis), &frame(size_bytes));
        if tracker.unchecked(at(millis)).count() == 1 {
            tracker.record(1, check, None, at(millis));
        }
        tracker.ready().next().map(|it| it.1.size_bytes)
    }

    #[test]
    fn a_frame_is_ready_when_it_is_stable_and_complete() {
        let mut it = Tracker::new(at(0));
        assert_eq!(poll(&mut it, 0, 5, Check::Complete), None);
        assert_eq!(poll(&mut it, 500, 9, Check::Complete), None);
        assert_eq!(poll(&mut it, 1000, 9, Check::Complete), Some(9));
        // It is rendered again.
        assert_eq!(poll(&mut it, 1500, 4, Check::Incomplete), None);
        assert_eq!(poll(&mut it, 2000, 4, Check::Incomplete), None);
        assert!(!it.is_gone(1));
    }

    #[test]
    fn only_a_truncated_frame_is_used_after_a_minute() {
        for (size_bytes, check, expected) in [
            (4, Check::Incomplete, Some(4)),
            (0, Check::Incomplete, None),
            (4, Check::Unreadable, None),
            (4, Check::Changed, None),
        ] {
            let mut it = Tracker::new(at(0));
            for second in 0..60 {
                assert_eq!(poll(&mut it, second * 1000, size_bytes, check), None);
            }
            assert_eq!(poll(&mut it, 62_000, size_bytes, check), expected);
        }
    }

    #[test]
    fn a_deleted_frame_is_gone_after_a_minute() {
        let mut it = Tracker::new(at(0));
        it.observe(at(0), &frame(5));
        for (millis, is_gone) in [(100_000, false), (159_000, false), (160_000, true)] {
            it.observe(at(millis), &Frames::new());
            assert_eq!((it.is_gone(1), it.is_quiet()), (is_gone, is_gone));
        }
    }

    /// The second at which a frame is ready whose attributes never change.
    fn ready_at(check: Check, last_write_s: i64) -> Option<i64> {
        let mut tracker = Tracker::new(at(0));
        (0..400_i64).find(|&second| {
            let now = at(second * 1000);
            tracker.observe(now, &frame(5));
            if tracker.unchecked(now).count() == 1 {
                let content = BlobHash::of(&second.min(last_write_s).to_be_bytes());
                tracker.record(1, check, Some(content), now);
            }
            tracker.ready().count() == 1
        })
    }

    #[test]
    fn a_frame_whose_content_changes_without_its_attributes_is_not_used() {
        assert_eq!(ready_at(Check::Incomplete, 201), Some(261));
        assert_eq!(ready_at(Check::HasZeros, 201), Some(206));
    }

    #[test]
    fn black_rows_delay_a_frame_by_five_seconds() {
        assert_eq!(ready_at(Check::Complete, 0), Some(1));
        assert_eq!(ready_at(Check::HasZeros, 0), Some(6));
    }
}
