//! Downloads each video in a bucket once, to hash and render it.
//!
//! The file stays on this node as a copy of the original until it is rendered, so that other nodes
//! fetch it from here instead of from the bucket.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use catalog::access::caller::Caller;
use catalog::cluster::membership::{AddCopy, ClusterCommand, DropCopy};
use catalog::library::in_place::{AT_ONCE, FileState, HashedFile, InPlaceCommand};
use catalog::library::video::{Status, Video};
use catalog::render::job::Phase;
use catalog::{Catalog, Command};
use coordinator::raft::{self, Handle};
use node_base::runtime::now;
use node_core::blob::bucket::Object;
use protocol::cluster::format_level::Only;
use protocol::id::{BlobHash, NodeId, VideoId};
use tracing::{debug, info, warn};

use super::bucket::{Bucket, File, choose};
use super::hash::HashRequests;
use super::work_sharing::Sharding;
use super::{PER_READ, is_queue_full};

/// Pause when there is nothing to read, or after an error.
const IDLE: Duration = Duration::from_secs(20);
/// Maximum number of downloaded files that are not rendered yet. Limits disk usage.
const AHEAD_MAX: usize = 8;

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
        let question = self.questions.lock().expect("no holder panics").next();
        if let Some((path, state)) = question {
            let hash = self.read(&path, state).await;
            let mut questions = self.questions.lock().expect("no holder panics");
            questions.answer(path, state, hash);
            return Ok(hash.is_some());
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
        let (wanted, _) = choose(&work.files, self.bucket.read_at_most_bytes);
        let mut wanted = wanted.iter().filter(|file| share.has(file.video));
        let next = wanted.find(|file| !self.failed.contains(&file.video));
        let Some(&File { video, state, .. }) = next else {
            self.failed.clear();
            return Ok(false);
        };
        let path = self.catalog.read(|all| {
            let video = all.video(video)?;
            Some(video.in_place.as_deref()?.path.clone())
        });
        let Some(path) = path else { return Ok(true) };
        let Some(hash) = self.read(&path, state).await else {
            self.failed.insert(video);
            return Ok(false);
        };
        let files = vec![HashedFile { video, state, hash }];
        self.propose_change(in_place(InPlaceCommand::Hashed { files }))
            .await?;
        let copy = AddCopy {
            video,
            blob: hash,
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
            told => told.map(drop),
        }
    }

    /// Downloads a file to this node and returns its hash, or `None` on failure.
    async fn read(&self, path: &str, state: FileState) -> Option<BlobHash> {
        let object = Object {
            bucket: self.bucket.origin.clone(),
            key: path.to_owned(),
            state,
        };
        match self.bucket.originals.import_object(&object).await {
            Ok(hash) => {
                info!(
                    path,
                    size_bytes = state.size_bytes,
                    "read a video from a bucket"
                );
                Some(hash)
            }
            Err(error) => {
                warn!(path, %error, "cannot read a video from a bucket");
                None
            }
        }
    }

    async fn work(&self) -> Work {
        let mut work = Work::default();
        let mut after: Option<String> = None;
        loop {
            let last = self.catalog.read(|catalog| {
                let videos = catalog.videos_in_folder(&self.folder, after.as_deref());
                let mut last = None;
                for video in videos.take(PER_READ) {
                    last = video.in_place.as_deref().map(|place| place.path.clone());
                    work.add(catalog, video, self.catalog.node());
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
        let is_done = !is_busy && matches!(video.status, Status::Ready | Status::Failed);
        if let Some(blob) = video.blob.filter(|_| video.copies.contains(&me)) {
            if !is_done {
                self.ahead += 1;
            } else if catalog.copies_wanted(video) == 0 && unfinished().next().is_none() {
                self.to_drop.push((video.id, blob));
            }
        }
        let Some(state) = video.state_in_place() else {
            return;
        };
        let is_new = video.probe.is_none() && video.failure.is_none();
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

const fn in_place(command: InPlaceCommand) -> Command {
    Command::InPlace(Only(command))
}
