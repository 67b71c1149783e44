//! Hashes the files of a folder in the background.
//!
//! Reads are throttled so that they do not slow down other users of the storage.

use std::collections::BTreeMap;
use std::fs::File;
use std::io;
use std::num::NonZeroU64;
use std::ops::Range;
use std::os::unix::fs::FileExt;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use catalog::access::caller::Caller;
use catalog::library::in_place::{AT_ONCE, HashedFile, InPlaceCommand};
use catalog::library::relink::Fingerprint;
use catalog::library::video::Video;
use catalog::render::job::Phase;
use catalog::{Catalog, Command};
use coordinator::raft::Handle;
use node_base::runtime::{blocking, now};
use node_storage::blob::Store;
use node_storage::blob::file_hash::FileHasher;
use node_storage::blob::in_place::state;
use parking_lot::Mutex;
use protocol::id::VideoId;
use protocol::time::Backoff;
use protocol::upload::{ChunkHash, FileState};
use rustix::fs::Advice;
use tokio::time::Instant;
use tracing::debug;

use super::fingerprint::Fingerprinter;
use super::timecode_track;
use super::work_sharing::Sharding;

/// Bytes to read between two pauses.
const SLICE_BYTES: usize = 8 << 20;
/// Hashes of small files are recorded in batches, at least this often.
const REPORT_INTERVAL: Duration = Duration::from_secs(5);
/// Pause when there is nothing to read.
const IDLE: Duration = Duration::from_secs(20);
/// Interval between checks of the job queue during that pause.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// Videos to inspect per read of the catalogue. Limited because a read blocks changes to the
/// catalogue.
const VIDEOS_PER_READ: usize = 2_000;

/// Backoff before a file that could not be identified is read again.
const BACKOFF: Backoff = Backoff::new(Duration::from_mins(1), Duration::from_hours(6));

/// A failed attempt to read a file in `state`.
#[derive(Debug)]
struct FailedRead {
    state: FileState,
    at: Instant,
    backoff: Duration,
}

/// Files that must be hashed to identify them, and the hashes computed so far.
#[derive(Debug, Default)]
pub(super) struct HashRequests {
    /// The state of each file, and the size of the previous file at its path.
    open: BTreeMap<String, (FileState, Option<u64>)>,
    pub(super) answers: BTreeMap<String, (FileState, Fingerprint)>,
    /// Archived objects in a bucket, and when they were last checked.
    pub(super) archived: BTreeMap<String, Instant>,
    failed: BTreeMap<String, FailedRead>,
    has_new_answers: bool,
}

impl HashRequests {
    /// Replaces the requests. Files whose last read failed are left out until their backoff ends,
    /// so that a bad sector doesn't keep the storage busy. Returns those that aren't archived.
    pub(super) fn replace(
        &mut self,
        mut open: BTreeMap<String, (FileState, Option<u64>)>,
    ) -> Vec<String> {
        self.failed.retain(|path, failed| {
            let request = open.get(path);
            request.is_some_and(|(state, _)| *state == failed.state)
        });
        for (path, failed) in &self.failed {
            if failed.at.elapsed() < failed.backoff {
                open.remove(path);
            }
        }
        self.open = open;
        let failed = self.failed.keys();
        let unreadable = failed.filter(|path| !self.archived.contains_key(*path));
        unreadable.cloned().collect()
    }

    /// The next file to hash, with the size of the previous file at its path.
    pub(super) fn next(&self) -> Option<(String, FileState, Option<u64>)> {
        let mut open = self.open.iter();
        let (path, (state, previous_bytes)) = open.find(|(path, (state, _))| {
            // A scan that started before the answer repeats its request.
            let answer = self.answers.get(*path);
            answer.is_none_or(|(read_in, _)| read_in != state) && !self.archived.contains_key(*path)
        })?;
        Some((path.clone(), *state, *previous_bytes))
    }

    /// Records the hashes of a file. `content` is `None` if reading it failed.
    pub(super) fn answer(&mut self, path: String, state: FileState, content: Option<Fingerprint>) {
        self.open.remove(&path);
        let previous = self.failed.remove(&path);
        if let Some(fingerprint) = content {
            self.has_new_answers = true;
            self.answers.insert(path, (state, fingerprint));
        } else {
            let backoff = previous.map_or(BACKOFF.first, |failed| BACKOFF.after(failed.backoff));
            let at = Instant::now();
            self.failed.insert(path, FailedRead { state, at, backoff });
        }
    }

    /// Returns `true` once after all requests have been answered, so that a scan can use the answers.
    pub(super) fn take_finished(&mut self) -> bool {
        self.next().is_none() && std::mem::take(&mut self.has_new_answers)
    }
}

/// The record of a hashed file.
pub(super) fn hashed_file(
    video: VideoId,
    state: FileState,
    fingerprint: &Fingerprint,
) -> HashedFile {
    HashedFile {
        video,
        state,
        hash: fingerprint.hash,
        essence: Some(fingerprint.essence),
    }
}

/// Whether the file of `video` must be read. Files that were hashed before format level 3 are read
/// again for their essence hash, but only if they have comments or subclips to protect.
fn needs_hash(catalog: &Catalog, video: &Video) -> bool {
    let has_work = || {
        catalog.comments_of_video(video.id).next().is_some()
            || catalog.subclips_of_video(video.id).next().is_some()
    };
    video.is_unread() || (video.lacks_essence() && has_work())
}

#[derive(Debug)]
pub(super) struct Hasher {
    pub(super) folder: String,
    pub(super) root: PathBuf,
    /// Maximum read rate in bytes per second.
    pub(super) speed_bytes: u64,
    pub(super) catalog: Handle,
    pub(super) blobs: Store,
    pub(super) turn: Sharding,
    pub(super) questions: Arc<Mutex<HashRequests>>,
}

/// The hashes of a whole file and of its chunks.
#[derive(Debug)]
pub(super) struct Content {
    pub(super) fingerprint: Fingerprint,
    chunks: Vec<ChunkHash>,
}

impl Hasher {
    /// Hashes files in an endless loop.
    pub(super) async fn run(self) {
        let mut after = None;
        let mut read = Vec::new();
        let mut reported_at = Instant::now();
        loop {
            let question = self.questions.lock().next();
            if let Some((path, state, previous_bytes)) = question {
                let content = self.read(&path, state, previous_bytes).await;
                let mut questions = self.questions.lock();
                questions.answer(path, state, content.map(|content| content.fingerprint));
                continue;
            }
            let next = self.next(&mut after);
            let is_last = next.is_none() && after.is_none();
            if let Some((video, path, state)) = next {
                let content = self.read(&path, state, None).await;
                read.extend(content.map(|content| (video, state, content)));
            }
            let is_due =
                is_last || read.len() >= AT_ONCE || reported_at.elapsed() > REPORT_INTERVAL;
            if is_due && !read.is_empty() {
                self.propose_change(std::mem::take(&mut read)).await;
                reported_at = Instant::now();
            }
            if is_last {
                self.wait_for_work().await;
            }
        }
    }

    /// Pauses for [`IDLE`], or until a scan or a new job needs a hash.
    async fn wait_for_work(&self) {
        let queued = || self.catalog.read(Catalog::count_of_queued_jobs);
        let (before, until) = (queued(), Instant::now() + IDLE);
        while Instant::now() < until {
            tokio::time::sleep(POLL_INTERVAL).await;
            let request = self.questions.lock().next();
            if request.is_some() || (queued() > before && !self.turn.has_renderer(now())) {
                return;
            }
        }
    }

    /// Finds the next file for this node to hash. `after` is the scan's cursor, and becomes `None`
    /// at the end.
    pub(super) fn next(&self, after: &mut Option<String>) -> Option<(VideoId, String, FileState)> {
        let share = self.turn.share(now())?;
        let has_renderer = self.turn.has_renderer(now());
        self.catalog.read(|catalog| {
            let videos = catalog.videos_in_folder(&self.folder, after.as_deref());
            let mut last = None;
            let found = videos.take(VIDEOS_PER_READ).find_map(|video| {
                let path = &video.in_place.as_deref()?.path;
                last = Some(path.clone());
                let is_busy = |video: &Video| {
                    let mut jobs = catalog.jobs_of_video(video.id);
                    jobs.any(|job| match job.state.phase() {
                        Phase::Waiting => has_renderer,
                        phase => phase == Phase::Running,
                    })
                };
                // A job that starts now refers to the original by its placeholder hash, which hashing
                // would replace. But nodes without the folder need the real hash to take the job.
                if !needs_hash(catalog, video) || !share.has(video.id) || is_busy(video) {
                    return None;
                }
                Some((video.id, path.clone(), video.state_in_place()?))
            });
            *after = last;
            found
        })
    }

    pub(super) async fn propose_change(&self, read: Vec<(VideoId, FileState, Content)>) {
        let hashed = |(video, state, content): &(VideoId, FileState, Content)| {
            hashed_file(*video, *state, &content.fingerprint)
        };
        let files = read.iter().map(hashed).collect();
        let command = Command::InPlace(InPlaceCommand::Hashed { files });
        if let Err(error) = self.catalog.propose(Caller::Node, command).await {
            // The files will be hashed again later.
            debug!(%error, "cannot record the hashes of files");
            return;
        }
        let blobs = self.blobs.clone();
        let keep = move || {
            for (_, state, content) in read {
                blobs.keep_chunk_hashes(
                    &content.fingerprint.hash,
                    state.size_bytes,
                    content.chunks,
                );
            }
        };
        blocking(keep).await;
    }

    /// Hashes a file. Returns `None` if it cannot be read or no longer matches `expected`.
    pub(super) async fn read(
        &self,
        path: &str,
        expected: FileState,
        previous_bytes: Option<u64>,
    ) -> Option<Content> {
        let whole = self.root.join(path);
        let open = blocking(move || -> io::Result<_> {
            let mut file = File::open(whole)?;
            let timecode = timecode_track::ranges(&mut file, expected.size_bytes)?;
            Ok((Arc::new(file), timecode))
        });
        let (file, timecode) = open.await.ok()?;
        let mut hashers = Box::new(Hashers {
            content: FileHasher::new(expected.size_bytes),
            others: Fingerprinter::new(expected.size_bytes, previous_bytes, timecode),
        });
        let mut offset = 0;
        while offset < expected.size_bytes {
            let began = Instant::now();
            let slice = Arc::clone(&file);
            let read = blocking(move || read_slice(&slice, offset..expected.size_bytes, hashers));
            let (length, rest) = match read.await {
                Ok((0, _)) => return None,
                Ok(read) => read,
                Err(error) => {
                    debug!(path, %error, "cannot read a file");
                    return None;
                }
            };
            hashers = rest;
            offset += length;
            let due = Duration::from_millis(length * 1000 / self.speed_bytes.max(1));
            tokio::time::sleep_until(began + due).await;
        }
        let (hash, chunks) = hashers.content.finish()?;
        let fingerprint = hashers.others.finish(hash);
        let is_same = blocking(move || {
            file.metadata()
                .is_ok_and(|now| state(&now).matches(expected))
        });
        is_same.await.then_some(Content {
            fingerprint,
            chunks,
        })
    }
}

#[derive(Debug)]
struct Hashers {
    content: FileHasher,
    others: Fingerprinter,
}

/// Hashes the next bytes of `unread`, without leaving them in the page cache.
fn read_slice(
    file: &File,
    unread: Range<u64>,
    mut hashers: Box<Hashers>,
) -> io::Result<(u64, Box<Hashers>)> {
    let offset = unread.start;
    let left = usize::try_from(unread.end - offset).unwrap_or(usize::MAX);
    let mut buffer = vec![0; SLICE_BYTES.min(left)];
    let length = file.read_at(&mut buffer, offset)?;
    hashers.content.update(&buffer[..length]);
    hashers.others.update(&buffer[..length]);
    let length = length as u64;
    if let Some(length) = NonZeroU64::new(length) {
        let _ = rustix::fs::fadvise(file, offset, Some(length), Advice::DontNeed);
    }
    Ok((length, hashers))
}
