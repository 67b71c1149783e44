//! Hashes the files of a folder in the background.
//!
//! Reads are throttled so that they do not slow down other users of the storage.

use std::collections::BTreeMap;
use std::fs::File;
use std::io;
use std::num::NonZeroU64;
use std::os::unix::fs::FileExt;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use catalog::Command;
use catalog::access::caller::Caller;
use catalog::library::in_place::{AT_ONCE, FileState, HashedFile, InPlaceCommand};
use catalog::library::video::Video;
use catalog::render::job::Phase;
use coordinator::raft::Handle;
use node_base::runtime::{blocking, now};
use node_core::blob::Store;
use node_core::blob::file_hash::FileHasher;
use node_core::blob::in_place::state;
use protocol::cluster::format_level::Only;
use protocol::id::{BlobHash, VideoId};
use protocol::upload::ChunkHash;
use rustix::fs::Advice;
use tokio::time::Instant;
use tracing::debug;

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

/// Files that must be hashed to identify them, and the hashes computed so far.
#[derive(Debug, Default)]
pub(super) struct HashRequests {
    pub(super) open: BTreeMap<String, FileState>,
    pub(super) answers: BTreeMap<String, (FileState, BlobHash)>,
}

impl HashRequests {
    /// The next file to hash.
    pub(super) fn next(&self) -> Option<(String, FileState)> {
        let first = self.open.first_key_value();
        first.map(|(path, state)| (path.clone(), *state))
    }

    /// Records the hash of a file. `content` is `None` if reading it failed.
    pub(super) fn answer(&mut self, path: String, state: FileState, content: Option<BlobHash>) {
        self.open.remove(&path);
        let answer = content.map(|hash| (path, (state, hash)));
        self.answers.extend(answer);
    }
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
    pub(super) hash: BlobHash,
    chunks: Vec<ChunkHash>,
}

impl Hasher {
    /// Hashes files in an endless loop.
    pub(super) async fn run(self) {
        let mut after = None;
        let mut read = Vec::new();
        let mut reported_at = Instant::now();
        loop {
            let question = self.questions.lock().expect("no holder panics").next();
            if let Some((path, state)) = question {
                let content = self.read(&path, state).await;
                let mut questions = self.questions.lock().expect("no holder panics");
                questions.answer(path, state, content.map(|content| content.hash));
                continue;
            }
            let next = self.next(&mut after);
            let is_last = next.is_none() && after.is_none();
            if let Some((video, path, state)) = next {
                let content = self.read(&path, state).await;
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

    /// Pauses for [`IDLE`], or until there are new jobs that can't start without a hash.
    async fn wait_for_work(&self) {
        let queued = || self.catalog.read(|all| all.count_of_jobs(Phase::Waiting));
        let (before, until) = (queued(), Instant::now() + IDLE);
        while Instant::now() < until {
            tokio::time::sleep(POLL_INTERVAL).await;
            if queued() > before && !self.turn.has_renderer(now()) {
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
                if !video.is_unread() || !share.has(video.id) || is_busy(video) {
                    return None;
                }
                Some((video.id, path.clone(), video.state_in_place()?))
            });
            *after = last;
            found
        })
    }

    pub(super) async fn propose_change(&self, read: Vec<(VideoId, FileState, Content)>) {
        let hashed = |(video, state, content): &(VideoId, FileState, Content)| HashedFile {
            video: *video,
            state: *state,
            hash: content.hash,
        };
        let files = read.iter().map(hashed).collect();
        let command = Command::InPlace(Only(InPlaceCommand::Hashed { files }));
        if let Err(error) = self.catalog.propose(Caller::Node, command).await {
            // The files will be hashed again later.
            debug!(%error, "cannot record the hashes of files");
            return;
        }
        let blobs = self.blobs.clone();
        let keep = move || {
            for (_, state, Content { hash, chunks }) in read {
                blobs.keep_chunk_hashes(&hash, state.size_bytes, chunks);
            }
        };
        blocking(keep).await;
    }

    /// Hashes a file. Returns `None` if it cannot be read or no longer matches `expected`.
    pub(super) async fn read(&self, path: &str, expected: FileState) -> Option<Content> {
        let whole = self.root.join(path);
        let open = blocking(move || File::open(whole));
        let file = open.await.ok().map(Arc::new)?;
        let mut hasher = FileHasher::new(expected.size_bytes);
        let mut offset = 0;
        while offset < expected.size_bytes {
            let began = Instant::now();
            let slice = Arc::clone(&file);
            let read = blocking(move || read_slice(&slice, offset, hasher));
            let (length, rest) = match read.await {
                Ok((0, _)) => return None,
                Ok(read) => read,
                Err(error) => {
                    debug!(path, %error, "cannot read a file");
                    return None;
                }
            };
            hasher = rest;
            offset += length;
            let due = Duration::from_millis(length * 1000 / self.speed_bytes.max(1));
            tokio::time::sleep_until(began + due).await;
        }
        let (hash, chunks) = hasher.finish()?;
        let is_same = blocking(move || file.metadata().is_ok_and(|now| state(&now) == expected));
        is_same.await.then_some(Content { hash, chunks })
    }
}

/// Hashes the next bytes, without leaving them in the page cache.
fn read_slice(file: &File, offset: u64, mut hasher: FileHasher) -> io::Result<(u64, FileHasher)> {
    let mut buffer = vec![0; SLICE_BYTES];
    let length = file.read_at(&mut buffer, offset)?;
    hasher.update(&buffer[..length]);
    let length = length as u64;
    if let Some(length) = NonZeroU64::new(length) {
        let _ = rustix::fs::fadvise(file, offset, Some(length), Advice::DontNeed);
    }
    Ok((length, hasher))
}
