//! Follows the image sequences in a folder that a render farm is writing to.
//!
//! In-place media and watched folders share this. They differ only in how they import the frames
//! that are ready.

pub(crate) mod duplicate;
mod read;
mod scanner;
pub(crate) mod tracker;

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use catalog::Reply;
use catalog::access::caller::Caller;
use catalog::sequence::command::OpenSequence;
use catalog::sequence::{Origin, SequenceCommand};
use coordinator::raft;
use node_base::listing::filter::Filter;
use node_base::listing::frames::join;
use node_base::runtime::blocking;
use protocol::id::VideoId;
use protocol::sequence::name::Pattern;
use protocol::sequence::{FRAMES_MAX, FrameNumber, Settings};
use protocol::time::{Backoff, Span, Timestamp};
use protocol::upload::Intake;
pub(crate) use read::check;
use read::{Depth, Request};
pub(crate) use scanner::Listed;
use scanner::Scanner;
use tracker::{Frames, Stamp, Tracker};

/// Interval between polls.
pub(crate) const POLL_EVERY: Duration = Duration::from_millis(500);
/// Time after which a poll leaves the remaining sequences to the next one.
pub(crate) const POLL_BUDGET: Duration = Duration::from_secs(1);
/// Number of frames of one sequence that are checked in a poll.
const CHECKS_AT_ONCE: usize = 5_000;
/// A frame that hasn't changed for this long is assumed to have no writer. That allows for the clock
/// of a file server being wrong.
const RECENT_MS: i128 = 3_600_000;
/// Backoff after a failure.
const BACKOFF: Backoff<Span> = Backoff::new(Span::from_secs(1), Span::from_secs(256));

/// Identifies a sequence within a storage or watched folder.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Key {
    /// Relative to the root, and empty for the root itself.
    pub(crate) folder: String,
    pub(crate) pattern: Pattern,
}

impl Key {
    pub(crate) fn path(&self, number: FrameNumber) -> String {
        join(&self.folder, &self.pattern.filename(number))
    }
}

/// The files of a sequence, and how far their import has got.
#[derive(Debug)]
#[expect(clippy::struct_excessive_bools, reason = "the flags are independent")]
pub(crate) struct Shot {
    pub(crate) tracker: Tracker,
    /// Whether the tracker has had a listing.
    pub(crate) is_listed: bool,
    /// Whether its files have changed since the first poll.
    pub(crate) is_live: bool,
    /// Whether nothing is left to import until its files change.
    is_settled: bool,
    /// Whether there is a listing that the import hasn't finished with.
    is_due: bool,
    /// The number of failures in a row, and the time of the next attempt.
    retry: Option<(u32, Timestamp)>,
    problem: Option<String>,
}

impl Shot {
    const fn new(now: Timestamp) -> Self {
        Self {
            tracker: Tracker::new(now),
            is_listed: false,
            is_live: false,
            is_settled: false,
            is_due: false,
            retry: None,
            problem: None,
        }
    }

    fn observe(&mut self, now: Timestamp, frames: &Frames) -> bool {
        let is_changed = self.tracker.observe(now, frames);
        self.is_listed = true;
        self.is_settled &= !is_changed;
        self.is_due = !self.is_settled;
        is_changed
    }
}

/// How far an import has got with the frames that are ready.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Progress {
    Done,
    /// Continue in the next poll.
    More,
    /// Continue after a pause.
    Later,
}

/// The sequences of a folder or bucket.
#[derive(Debug, Default)]
pub(crate) struct RenderFolder {
    /// `None` for a bucket, whose listings are passed to [`Self::observe`].
    root: Option<PathBuf>,
    scanner: Option<Scanner>,
    has_polled: bool,
    pub(crate) shots: BTreeMap<Key, Shot>,
}

impl RenderFolder {
    pub(crate) fn new(root: PathBuf, filter: Filter) -> Self {
        Self {
            scanner: Some(Scanner::new(root.clone(), filter)),
            root: Some(root),
            ..Self::default()
        }
    }

    /// Makes a sequence due after its next listing, also if it has no files.
    pub(crate) fn revisit(&mut self, key: &Key, now: Timestamp) {
        let shot = self.shots.entry(key.clone());
        shot.or_insert_with(|| Shot::new(now)).is_settled = false;
        if let Some(scanner) = &mut self.scanner {
            scanner.revisit(&key.folder, false, now);
        }
    }

    /// Lists the folders that may have changed. Returns false if the root is unavailable.
    pub(crate) async fn poll(&mut self, now: Timestamp) -> bool {
        let Some(mut scanner) = self.scanner.take() else {
            return true;
        };
        for (key, shot) in &self.shots {
            if !shot.is_settled && !shot.is_due && shot.tracker.needs_listing() {
                scanner.revisit(&key.folder, false, now);
            }
        }
        let (listed, mut scanner) = blocking(move || (scanner.poll(now), scanner)).await;
        let is_available = listed.is_some();
        if let Some(mut listed) = listed {
            for (key, shot) in &self.shots {
                if !shot.is_settled && scanner.is_deleted(&key.folder) {
                    listed.entry(key.folder.clone()).or_default();
                }
            }
            for folder in self.observe(listed, now) {
                scanner.revisit(&folder, true, now);
            }
        }
        self.scanner = Some(scanner);
        is_available
    }

    /// Records listings, and returns the folders that have changed since the first one.
    pub(crate) fn observe(&mut self, listed: Listed, now: Timestamp) -> Vec<String> {
        let mut changed = Vec::new();
        for (folder, sequences) in listed {
            for pattern in sequences.keys().cloned() {
                let folder = folder.clone();
                let shot = self.shots.entry(Key { folder, pattern });
                shot.or_insert_with(|| Shot::new(now));
            }
            let least = Pattern {
                prefix: String::new(),
                padding: 0,
                suffix: String::new(),
            };
            let start = Key {
                folder: folder.clone(),
                pattern: least,
            };
            let shots = self.shots.range_mut(start..);
            for (key, shot) in shots.take_while(|(key, _)| key.folder == folder) {
                let none = Frames::new();
                let frames = sequences.get(&key.pattern).unwrap_or(&none);
                if shot.observe(now, frames) && self.has_polled {
                    shot.is_live = true;
                    changed.push(folder.clone());
                }
            }
        }
        self.has_polled = true;
        changed
    }

    /// The sequences that may have something to import, the most recently changed one first.
    pub(crate) fn due(&self, now: Timestamp) -> Vec<Key> {
        let shots = self.shots.iter();
        let due = shots.filter(|(_, it)| it.is_due && it.retry.is_none_or(|(_, at)| at <= now));
        let mut due: Vec<_> = due.collect();
        due.sort_by_key(|(_, it)| Reverse(it.tracker.changed_at()));
        due.into_iter().map(|(key, _)| key.clone()).collect()
    }

    /// Checks the stable frames, except for those that `is_imported` recognises.
    pub(crate) async fn check(
        &mut self,
        key: &Key,
        now: Timestamp,
        is_imported: impl Fn(FrameNumber, Stamp) -> bool,
    ) -> Progress {
        let Some(shot) = self.shots.get_mut(key) else {
            return Progress::Done;
        };
        if self.root.is_none() {
            // A bucket doesn't list unfinished uploads.
            shot.tracker.trust(|_, _| true);
            return Progress::Done;
        }
        shot.tracker.trust(is_imported);

        let recent_ns = (i128::from(now.as_millis()) - RECENT_MS) * 1_000_000;
        let unchecked = shot.tracker.unchecked(now).take(CHECKS_AT_ONCE);
        let files = unchecked.map(|(number, stamp)| {
            if shot.is_live || stamp.changed_ns > Some(recent_ns) {
                (number, stamp, Depth::Content)
            } else {
                (number, stamp, Depth::Structure)
            }
        });
        let files: Vec<_> = files.collect();
        self.read(key, files, now).await;

        if self.shots[key].tracker.unchecked(now).next().is_some() {
            Progress::More
        } else {
            Progress::Done
        }
    }

    /// Adds the missing hashes of ready `frames` to their tracker, for the time of one poll. A frame
    /// that has changed or can't be read is no longer ready.
    pub(crate) async fn hash(
        &mut self,
        key: &Key,
        frames: &[(FrameNumber, Stamp)],
        now: Timestamp,
    ) {
        let tracker = &self.shots[key].tracker;
        let files: Vec<_> = frames
            .iter()
            .filter(|(number, _)| tracker.hash(*number).is_none())
            .take(CHECKS_AT_ONCE)
            .map(|&(number, stamp)| (number, stamp, Depth::Hash))
            .collect();
        self.read(key, files, now).await;
    }

    async fn read(&mut self, key: &Key, files: Vec<(FrameNumber, Stamp, Depth)>, now: Timestamp) {
        let (Some(root), Some(shot)) = (&self.root, self.shots.get_mut(key)) else {
            return;
        };
        if files.is_empty() {
            return;
        }

        let requests: Vec<Request> = files
            .into_iter()
            .map(|(number, stamp, depth)| Request {
                number,
                path: root.join(key.path(number)),
                stamp,
                depth,
            })
            .collect();
        for (number, check, hash) in blocking(move || read::read_all(requests)).await {
            shot.tracker.record(number, check, hash, now);
        }
    }

    /// Records the result of an import. An error consists of full sentences.
    pub(crate) fn finish(&mut self, key: &Key, result: Result<Progress, String>, now: Timestamp) {
        let Some(shot) = self.shots.get_mut(key) else {
            return;
        };
        match result {
            Ok(Progress::Later) => shot.retry = Some((0, now + Span::from_secs(20))),
            Ok(progress) => {
                let tracker = &shot.tracker;
                shot.is_due = progress == Progress::More;
                shot.is_settled = !shot.is_due && tracker.is_quiet() && !tracker.has_pending();
                shot.retry = None;
                shot.problem = tracker.unreadable().map(|number| {
                    format!(
                        "The frame {} cannot be read. Check the storage, and that the node's user account has permission to read it.",
                        key.path(number)
                    )
                });
            }
            Err(reason) => {
                let failures = shot.retry.map_or(0, |(failures, _)| failures);
                let backoff = BACKOFF.delay(failures);
                shot.retry = Some((failures.saturating_add(1), now + backoff));
                // A single failure is usually a change of leader.
                shot.problem = (failures > 0).then(|| {
                    let path = join(&key.folder, &key.pattern.to_string());
                    format!("The image sequence {path} is not up to date. {reason}")
                });
            }
        }
    }

    /// The first few problems, as full sentences.
    pub(crate) fn problems(&self) -> Vec<String> {
        let problems = self.shots.values().filter_map(|it| it.problem.clone());
        problems.take(5).collect()
    }
}

/// Finds or creates the video of a sequence.
/// Returns `None` if a similar sequence has appeared that isn't in `compared`.
pub(crate) async fn open(
    catalog: &raft::Handle,
    caller: Caller,
    folder: String,
    pattern: &Pattern,
    origin: Origin,
    intake: Option<Intake>,
    compared: Option<Vec<VideoId>>,
) -> Result<Option<VideoId>, raft::Error> {
    let storage = origin.source_storage();
    let project = catalog.read(|all| all.project_for_frames(caller, storage, &folder, pattern));
    let caller = caller.in_project(catalog.node(), project);
    let new = VideoId::from_uuid(uuid::Uuid::now_v7());
    let command = SequenceCommand::Open(Box::new(OpenSequence {
        video: new,
        pattern: pattern.clone(),
        folder,
        origin,
        expected: None,
        expected_frames: None,
        settings: Settings::default(),
        intake: intake.map(Box::new),
        compared,
    }));
    Ok(match catalog.propose(caller, command.into()).await? {
        Reply::UploadCompleted { video } => Some(video),
        _ => None,
    })
}

/// Fails if frames from `first` to `last` don't fit into one sequence.
pub(crate) fn check_length(first: FrameNumber, last: FrameNumber) -> Result<(), String> {
    if first.abs_diff(last) < FRAMES_MAX {
        return Ok(());
    }
    Err(format!(
        "Its frame numbers go from {first} to {last}, but a sequence can span at most {FRAMES_MAX} frames. Move or exclude the files that don't belong to it."
    ))
}

/// The smallest file that [`check`] accepts, with `length` bytes of image data.
#[cfg(test)]
pub(crate) fn sample_png(length: u8) -> Vec<u8> {
    let head = b"\x89PNG\r\n\x1a\n\0\0\0\x0dIHDR\0\0\0\x01\0\0\0\x01\x08\0\0\0\0crc.\0\0\0";
    let (data, end) = (vec![1; length.into()], b"crc.\0\0\0\0IEND\xae\x42\x60\x82");
    [&head[..], &[length], b"IDAT", &data, end].concat()
}
