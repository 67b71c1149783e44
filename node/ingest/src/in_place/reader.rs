//! Downloads each video in a bucket once, to hash and render it.
//!
//! The file stays on this node as a copy of the original until it is rendered, so that other nodes
//! fetch it from here instead of from the bucket.

use std::collections::BTreeSet;
use std::io::{self, Read, Seek};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use catalog::access::caller::Caller;
use catalog::cluster::membership::{AddCopy, ClusterCommand, DropCopy};
use catalog::library::in_place::{AT_ONCE, InPlaceCommand};
use catalog::library::relink::Fingerprint;
use catalog::library::video::{Status, Video};
use catalog::render::job::Phase;
use catalog::{Catalog, Command};
use coordinator::raft::{self, Handle};
use node_base::runtime::{blocking, now};
use node_storage::blob::Pin;
use node_storage::blob::bucket::Object;
use parking_lot::Mutex;
use protocol::id::{BlobHash, NodeId, VideoId};
use protocol::upload::FileState;
use tokio::time::Instant;
use tracing::{debug, info, warn};

use super::bucket::{Bucket, File, choose};
use super::fingerprint::Fingerprinter;
use super::hash::{HashRequests, hashed_file};
use super::work_sharing::Sharding;
use super::{PER_READ, is_queue_full, timecode_track};

/// Pause when there is nothing to read, or after an error.
const IDLE: Duration = Duration::from_secs(20);
/// Maximum number of downloaded files that are not rendered yet. Limits disk usage.
const AHEAD_MAX: usize = 8;
/// Interval between checks whether an archived object has been restored.
const ARCHIVED_FOR: Duration = Duration::from_hours(6);

#[derive(Debug)]
pub(super) struct Reader {
    folder: String,
    bucket: Bucket,
    catalog: Handle,
    turn: Sharding,
    questions: Arc<Mutex<HashRequests>>,
    /// Files that could not be read; others are tried first.
    failed: BTreeSet<VideoId>,
}

/// The pending work for the bucket's videos.
#[derive(Debug, Default)]
struct Work {
    files: Vec<File>,
    /// Videos that were downloaded but not probed yet.
    to_render: Vec<VideoId>,
    /// Copies that are no longer needed.
    to_drop: Vec<(VideoId, BlobHash)>,
    /// Number of copies that are still needed.
    ahead: usize,
}

impl Reader {
    pub(super) const fn new(
        folder: String,
        bucket: Bucket,
        catalog: Handle,
        turn: Sharding,
        questions: Arc<Mutex<HashRequests>>,
    ) -> Self {
        Self {
            folder,
            bucket,
            catalog,
            turn,
            questions,
            failed: BTreeSet::new(),
        }
    }

    /// Downloads files from the bucket in an endless loop.
    pub(super) async fn run(mut self) {
        loop {
            match self.step().await {
                Ok(true) => {}
                Ok(false) => tokio::time::sleep(IDLE).await,
                Err(error) => {
                    debug!(%error, "cannot record the files read from a bucket");
                    tokio::time::sleep(IDLE).await;
                }
            }
        }
    }

    /// Downloads one file. Returns whether to continue without a pause.
    pub(super) async fn step(&mut self) -> Result<bool, raft::Error> {
        let question = {
            let mut questions = self.questions.lock();
            questions
                .archived
                .retain(|_, checked| checked.elapsed() < ARCHIVED_FOR);
            questions.next()
        };
        if let Some((path, state, previous_bytes)) = question {
            // Only the hash is needed, so the file isn't kept.
            let read = self.read(&path, state, previous_bytes).await;
            let fingerprint = read.map(|(fingerprint, _pin)| fingerprint);
            let mut questions = self.questions.lock();
            questions.answer(path, state, fingerprint);
            return Ok(fingerprint.is_some());
        }
        let work = self.work().await;
        let node = self.catalog.node();
        for (video, blob) in work.to_drop {
            let copy = DropCopy { video, blob, node };
            self.propose_change(Command::Cluster(ClusterCommand::DropCopy(copy)))
                .await?;
        }
        for videos in work.to_render.chunks(AT_ONCE) {
            let videos = videos.to_vec();
            self.propose_change(in_place(InPlaceCommand::Render { videos }))
                .await?;
        }
        let Some(share) = self.turn.share(now()) else {
            return Ok(false);
        };
        if work.ahead >= AHEAD_MAX || self.catalog.read(is_queue_full) {
            return Ok(false);
        }
        let (selected, _) = choose(&work.files, self.bucket.read_at_most_bytes);
        let mut selected = selected.iter().filter(|file| share.has(file.video));
        let next = selected.find(|file| !self.failed.contains(&file.video));
        let Some(&File { video, state, .. }) = next else {
            self.failed.clear();
            return Ok(false);
        };
        let path = self.catalog.read(|all| {
            let video = all.video(video)?;
            Some(video.in_place.as_deref()?.path.clone())
        });
        let Some(path) = path else { return Ok(true) };
        let Some((fingerprint, _pin)) = self.read(&path, state, None).await else {
            self.failed.insert(video);
            let is_archived = self.is_archived(&path);
            if is_archived {
                self.propose_change(in_place(InPlaceCommand::Archived(video)))
                    .await?;
            }
            // An archived object says nothing about the next one, so don't back off.
            return Ok(is_archived);
        };
        let files = vec![hashed_file(video, state, &fingerprint)];
        self.propose_change(in_place(InPlaceCommand::Hashed { files }))
            .await?;
        let copy = AddCopy {
            video,
            blob: fingerprint.hash,
            node,
        };
        self.propose_change(Command::Cluster(ClusterCommand::AddCopy(copy)))
            .await?;
        let videos = vec![video];
        self.propose_change(in_place(InPlaceCommand::Render { videos }))
            .await?;
        Ok(true)
    }

    async fn propose_change(&self, command: Command) -> Result<(), raft::Error> {
        match self.catalog.propose(Caller::Node, command).await {
            // The video was deleted or replaced in the meantime.
            Err(error @ raft::Error::Rejected(_)) => {
                debug!(%error, "a video in a bucket has changed");
                Ok(())
            }
            result => result.map(drop),
        }
    }

    fn is_archived(&self, path: &str) -> bool {
        let questions = self.questions.lock();
        questions.archived.contains_key(path)
    }

    /// Downloads a file to this node and returns its hashes, or `None` on failure.
    async fn read(
        &self,
        path: &str,
        state: FileState,
        previous_bytes: Option<u64>,
    ) -> Option<(Fingerprint, Pin)> {
        let object = Object {
            bucket: self.bucket.origin.clone(),
            key: path.to_owned(),
            state,
            archived: None,
        };
        match self.bucket.originals.import_object(&object).await {
            Ok(pin) => {
                let hash = pin.hash();
                info!(
                    path,
                    size_bytes = state.size_bytes,
                    "read a video from a bucket"
                );
                let file = self.bucket.originals.store().path(&hash);
                let hashed = blocking(move || hash_file(&file, previous_bytes, hash)).await;
                hashed
                    .inspect_err(|error| warn!(path, %error, "cannot read a downloaded video"))
                    .ok()
                    .map(|fingerprint| (fingerprint, pin))
            }
            Err(error) => {
                if object.is_archived().await {
                    let mut questions = self.questions.lock();
                    questions.archived.insert(path.to_owned(), Instant::now());
                } else {
                    warn!(path, %error, "cannot read a video from a bucket");
                }
                None
            }
        }
    }

    async fn work(&self) -> Work {
        let archived: BTreeSet<String> = {
            let questions = self.questions.lock();
            questions.archived.keys().cloned().collect()
        };
        let mut work = Work::default();
        let mut after: Option<String> = None;
        loop {
            let last = self.catalog.read(|catalog| {
                let videos = catalog.videos_in_folder(&self.folder, after.as_deref());
                let mut last = None;
                for video in videos.take(PER_READ) {
                    last = video
                        .in_place
                        .as_deref()
                        .map(|location| location.path.clone());
                    // Archived objects don't count towards the read budget.
                    if !(video.is_unread()
                        && last.as_ref().is_some_and(|path| archived.contains(path)))
                    {
                        work.add(catalog, video, self.catalog.node());
                    }
                }
                last
            });
            if last.is_none() {
                return work;
            }
            after = last;
            tokio::task::yield_now().await;
        }
    }
}

impl Work {
    fn add(&mut self, catalog: &Catalog, video: &Video, me: NodeId) {
        let unfinished = || {
            let jobs = catalog.jobs_of_video(video.id);
            jobs.filter(|job| matches!(job.state.phase(), Phase::Waiting | Phase::Running))
        };
        // On-demand renders don't hold up the next files, but may be reading this node's copy.
        let is_busy = unfinished().any(|job| !job.is_on_demand());
        let is_done =
            !is_busy && matches!(video.status, Status::Ready | Status::Failed | Status::Kept);
        if let Some(blob) = video.blob.filter(|_| video.copies.contains(&me)) {
            if !is_done {
                self.ahead += 1;
            } else if catalog.copies_required(video) == 0 && unfinished().next().is_none() {
                self.to_drop.push((video.id, blob));
            }
        }
        let Some(state) = video.state_in_place() else {
            return;
        };
        let is_new = video.is_media() && video.probe.is_none() && video.failure.is_none();
        if is_new && !video.is_unread() && !is_busy {
            self.to_render.push(video.id);
        }
        self.files.push(File {
            video: video.id,
            state,
            is_read: !video.is_unread(),
        });
    }
}

/// Computes the other hashes of a downloaded file whose content hash is `hash`.
fn hash_file(path: &Path, previous_bytes: Option<u64>, hash: BlobHash) -> io::Result<Fingerprint> {
    let mut file = std::fs::File::open(path)?;
    let size_bytes = file.metadata()?.len();
    let timecode = timecode_track::ranges(&mut file, size_bytes)?;
    file.rewind()?;
    let mut hasher = Fingerprinter::new(size_bytes, previous_bytes, timecode);
    let mut buffer = vec![0; 1 << 20];
    loop {
        match file.read(&mut buffer)? {
            0 => return Ok(hasher.finish(hash)),
            count => hasher.update(&buffer[..count]),
        }
    }
}

const fn in_place(command: InPlaceCommand) -> Command {
    Command::InPlace(command)
}
