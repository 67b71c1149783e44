//! Early rendering: makes videos playable while they are still being uploaded.
//!
//! The node that receives the upload does this on its own when it has a free slot, without
//! recording anything in the catalogue. The completed upload is probed and planned like any other.
//! If the catalogue then asks for a piece that was rendered early, the existing files are reused.

mod arriving;
mod table;

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, bail};
use catalog::Catalog;
use catalog::library::video;
use catalog::limits::fit_into_command;
use catalog::render::budget::{Footprint, Share};
use catalog::render::generation::Generation;
use coordinator::raft;
use node_base::runtime::{blocking, now};
use protocol::failure::Failure;
use protocol::id::{GenerationId, UploadId, VideoId};
use protocol::job::Unit;
use protocol::media::FrameRange;
use protocol::media::probe::Probe;
use protocol::worker::{LadderTask, Task, Urgency};
use tokio::sync::{Semaphore, watch};
use tokio::task::JoinSet;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use tracing::{debug, info};

use self::arriving::PartialUpload;
pub use self::arriving::{State, Upload};
pub use self::table::{EarlyRender, Table};
use self::table::{Found, Piece, link_files};
use super::rendering;
use crate::local_workers::{Admission, Input, LocalWorkers};
use crate::runner::Running;
use crate::task;

/// Bytes received on this node for each open upload. Changes with every chunk.
pub type Received = watch::Receiver<Arc<BTreeMap<UploadId, u64>>>;
/// Looks up an upload in progress on this node.
pub type Find = Arc<dyn Fn(UploadId) -> Option<Arc<dyn Upload>> + Send + Sync>;

/// Uploads that finish within this time are not worth rendering early.
const START_DELAY: Duration = Duration::from_secs(2);
/// Maximum number of uploads that are rendered concurrently. Each takes two workers, which mostly
/// wait for data.
const AT_ONCE: usize = 3;
/// Interval for polling whether a slot is free, or whether enough audio has been encoded.
const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// How long to keep the files once the video plays from the origin. Players may still request them.
const KEPT_FOR: Duration = Duration::from_mins(2);
/// How long to keep the files of a video that never plays from the origin.
const KEPT_MAX: Duration = Duration::from_mins(15);

/// Handle to this node's early renders. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Handle {
    videos: watch::Receiver<Table>,
}

/// Creates the channel from the service to the users of its renders.
pub fn channel() -> (watch::Sender<Table>, Handle) {
    let (sender, videos) = watch::channel(Table::default());
    (sender, Handle { videos })
}

impl Handle {
    /// A handle that never has any renders.
    pub fn none() -> Self {
        channel().1
    }

    pub fn table(&self) -> Table {
        Arc::clone(&self.videos.borrow())
    }

    /// Links the output of `task` into `folder` if this node rendered it during the upload of
    /// `video`. Waits if that render is still running.
    pub async fn take(&self, video: VideoId, task: &Task, folder: &Path) -> bool {
        let Task::Ladder(task) = task else {
            return false;
        };
        let mut videos = self.videos.clone();
        loop {
            let early = videos.borrow_and_update().get(&video).cloned();
            match early.map_or(Found::Nothing, |early| early.find(task)) {
                Found::Nothing => return false,
                Found::At(from) => {
                    let to = folder.to_owned();
                    return blocking(move || link_files(&from, &to)).await.is_ok();
                }
                Found::UnderWay => {
                    if videos.changed().await.is_err() {
                        return false;
                    }
                }
            }
        }
    }
}

/// The early rendering service.
#[derive(Debug)]
pub struct Service {
    context: Arc<Context>,
    received: Received,
    find: FindUpload,
}

struct FindUpload(Find);

impl std::fmt::Debug for FindUpload {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("FindUpload").finish_non_exhaustive()
    }
}

#[derive(Debug)]
struct Context {
    catalog: raft::Handle,
    workers: LocalWorkers,
    permits: Semaphore,
    videos: watch::Sender<Table>,
}

impl Service {
    /// Creates the service, and removes files left by an earlier process.
    ///
    /// # Errors
    /// The data folder cannot be used.
    pub fn new(
        options: &crate::Options,
        catalog: raft::Handle,
        running: watch::Receiver<Running>,
        received: Received,
        find: Find,
        videos: watch::Sender<Table>,
    ) -> Result<Self, crate::Error> {
        let context = Context {
            catalog,
            workers: LocalWorkers::new(options, "early", running)?,
            permits: Semaphore::new(AT_ONCE),
            videos,
        };
        Ok(Self {
            context: Arc::new(context),
            received,
            find: FindUpload(find),
        })
    }

    pub async fn run(mut self, shutdown: CancellationToken) {
        let mut followed: BTreeSet<UploadId> = BTreeSet::new();
        let mut tasks = JoinSet::new();
        while !shutdown.is_cancelled() {
            let open = Arc::clone(&self.received.borrow_and_update());
            followed.retain(|upload| open.contains_key(upload));
            for upload in open.keys() {
                // An upload that was just opened may not be found yet.
                if !followed.contains(upload)
                    && let Some(upload) = (self.find.0)(*upload)
                {
                    followed.insert(upload.id());
                    let (context, received) = (Arc::clone(&self.context), self.received.clone());
                    tasks.spawn(async move { context.follow(upload, received).await });
                }
            }
            tokio::select! {
                () = shutdown.cancelled() => {}
                Some(_) = tasks.join_next() => {}
                changed = self.received.changed() => if changed.is_err() {
                    shutdown.cancelled().await;
                },
            }
        }
        // Aborting the tasks also kills their workers.
        tasks.shutdown().await;
    }
}

impl Context {
    /// Renders the video of `upload` until it plays from the origin.
    async fn follow(&self, upload: Arc<dyn Upload>, received: Received) {
        tokio::time::sleep(START_DELAY).await;
        if upload.state() != State::Open {
            return;
        }
        let (video, folder) = (
            upload.video(),
            self.workers.folder.join(upload.id().to_string()),
        );
        let file = PartialUpload {
            path: folder.join("original"),
            upload,
            received,
        };
        match Box::pin(self.render(&file, &folder)).await {
            Ok(()) => self.wait_until_unused(&file).await,
            Err(error) => {
                debug!(%video, error = %format!("{error:#}"), "skipped rendering during upload");
            }
        }
        self.videos.send_if_modified(|videos| {
            videos.contains_key(&video) && Arc::make_mut(videos).remove(&video).is_some()
        });
        if let Err(error) = blocking(move || crate::outbox::remove(&folder)).await {
            debug!(%video, %error, "cannot remove the files rendered during upload");
        }
    }

    async fn render(&self, file: &PartialUpload, folder: &Path) -> anyhow::Result<()> {
        // An upload that began offline is rendered when it is complete.
        let video = file.upload.video();
        if self.catalog.read(|catalog| catalog.video(video).is_none()) {
            bail!("the upload is not in the catalogue");
        }
        if !file.can_be_read().await {
            bail!("the index is not at the start of the file");
        }
        let _permit = self.permits.acquire().await?;
        if !self.is_free_for(file).await {
            return Ok(());
        }
        let (from, to) = (file.upload.path(), file.path().to_owned());
        let prepare = {
            let folder = folder.to_owned();
            move || {
                crate::outbox::remove(&folder)?;
                fs::create_dir(&folder)?;
                fs::hard_link(from, to)
            }
        };
        blocking(prepare)
            .await
            .context("cannot link the upload's data")?;
        let probe = Arc::new(self.probe(file).await?);
        let generation = Arc::new(self.plan(file, &probe)?);
        let early = EarlyRender {
            probe,
            generation,
            folder: folder.to_owned(),
            pieces: Vec::new(),
            next: None,
        };
        self.change(file, |videos, video| {
            videos.insert(video, Arc::new(early.clone()));
        });
        let (render_video, audio) =
            tokio::join!(self.render_video(file, &early), self.audio(file, &early));
        render_video.and(audio)
    }

    fn change(
        &self,
        file: &PartialUpload,
        change: impl FnOnce(&mut BTreeMap<VideoId, Arc<EarlyRender>>, VideoId),
    ) {
        self.videos
            .send_modify(|videos| change(Arc::make_mut(videos), file.upload.video()));
    }

    /// Updates the video's entry, if it is still in the table.
    fn update_early(&self, file: &PartialUpload, change: impl FnOnce(&mut EarlyRender)) {
        self.change(file, |videos, video| {
            if let Some(early) = videos.get_mut(&video) {
                change(Arc::make_mut(early));
            }
        });
    }

    /// Waits until this node has a free slot; returns false if the upload ends first.
    async fn is_free_for(&self, file: &PartialUpload) -> bool {
        loop {
            if !file.is_open() {
                return false;
            }
            if self.workers.free_slots() > 0 {
                return true;
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    async fn probe(&self, file: &PartialUpload) -> anyhow::Result<Probe> {
        // Whether to keep the recording location is decided when the complete file is probed.
        let mut probe = self
            .workers
            .probe(&input(file), false)
            .await
            .map_err(described)?;
        let level = self.catalog.read(Catalog::level);
        fit_into_command(&mut probe, level);
        Ok(probe)
    }

    /// Plans the pieces as the catalogue would, but with all audio in a single piece.
    fn plan(&self, file: &PartialUpload, probe: &Probe) -> anyhow::Result<Generation> {
        let id = GenerationId::from_uuid(uuid::Uuid::now_v7());
        let video = file.upload.video();
        let planned = self.catalog.read(|catalog| {
            let known = catalog.video(video);
            known.filter(|known| known.status == video::Status::Uploading)?;
            Some(catalog.plan(id, video, now(), probe))
        });
        let mut generation = planned
            .context("the upload is no longer in progress")?
            .map_err(described)?;
        if generation.pieces.len() < 2 {
            bail!("the video cannot be split into pieces");
        }
        if !generation.audio.is_empty() {
            let end = probe.video.frames;
            generation.audio = vec![FrameRange { start: 0, end }];
        }
        Ok(generation)
    }

    async fn render_video(&self, file: &PartialUpload, early: &EarlyRender) -> anyhow::Result<()> {
        for number in 0..u32::try_from(early.generation.pieces.len())? {
            if !self.is_free_for(file).await {
                break;
            }
            let (probe, generation) = (&early.probe, &early.generation);
            let admission = self.admit(early, Unit::Piece(number)).await;
            let resources = admission.resources();
            let task = task::ladder(probe, generation, number, Urgency::Opening, &resources)
                .map_err(described)?;
            let next = Arc::new(task.clone());
            self.update_early(file, |early| early.next = Some(next));
            let folder = early.folder.join(Unit::Piece(number).to_string());
            let piece = self.piece(file, task, folder, admission).await;
            let piece = piece.map(Arc::new);
            if let Ok(piece) = &piece {
                self.wait_for_audio(file, early, piece.task.frames.end)
                    .await;
            }
            self.update_early(file, |early| {
                early.next = None;
                early.pieces.extend(piece.as_ref().ok().cloned());
            });
            if number == 0 && piece.is_ok() {
                info!(video = %file.upload.video(), "video is playable during upload");
            }
            piece?;
        }
        Ok(())
    }

    /// The node's assigned jobs can be using its cores, so a preview takes only those of one slot.
    async fn admit(&self, early: &EarlyRender, unit: Unit) -> Admission<'_> {
        let footprint = Footprint::of_unit(&early.generation, unit, &early.probe, 0);
        self.workers
            .admit(footprint, Share::one_of(self.workers.slots))
            .await
    }

    async fn piece(
        &self,
        file: &PartialUpload,
        task: LadderTask,
        folder: PathBuf,
        admission: Admission<'_>,
    ) -> anyhow::Result<Piece> {
        let request = Task::Ladder(task.clone());
        let manifest = self
            .workers
            .render(&input(file), &folder, request, admission.budget())
            .await;
        let manifest = manifest.map_err(described)?;
        Ok(Piece {
            task,
            folder,
            manifest,
        })
    }

    /// Waits until the audio is encoded up to `frame`, so that a playlist never has video without
    /// audio.
    async fn wait_for_audio(&self, file: &PartialUpload, early: &EarlyRender, frame: u64) {
        let target_ns = early.probe.video.frame_rate.frame_to_ns(frame);
        while file.is_open() && !early.generation.audio.is_empty() {
            let folder = early.audio();
            let tracks = blocking(move || rendering::tracks(&folder)).await;
            let ends = tracks.unwrap_or_default().into_iter().map(|track| {
                u128::from(track.duration()) * 1_000_000_000 / u128::from(track.timescale.max(1))
            });
            if ends.min().is_some_and(|end_ns| end_ns >= target_ns.into()) {
                return;
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// Encodes all audio in one run. Playlists list the segments written so far.
    async fn audio(&self, file: &PartialUpload, early: &EarlyRender) -> anyhow::Result<()> {
        if early.generation.audio.is_empty() {
            return Ok(());
        }
        let task =
            task::audio(&early.probe, &early.generation, 0, Urgency::Opening).map_err(described)?;
        let folder = early.audio();
        let new = folder.clone();
        blocking(move || fs::create_dir(new)).await?;
        let admission = self.admit(early, Unit::Audio(0)).await;
        let output = self
            .workers
            .run(&input(file), &folder, Task::Audio(task), admission.budget())
            .await;
        output.map(drop).map_err(described)
    }

    /// Waits until the files are no longer needed.
    async fn wait_until_unused(&self, file: &PartialUpload) {
        while file.is_open() {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        let video = file.upload.video();
        let ended = Instant::now();
        while ended.elapsed() < KEPT_MAX && file.upload.state() != State::Aborted {
            let table = Arc::clone(&self.videos.borrow());
            let Some(early) = table.get(&video) else {
                return;
            };
            let (is_there, is_overtaken) = self
                .catalog
                .read(|catalog| (catalog.video(video).is_some(), early.is_overtaken(catalog)));
            if is_overtaken {
                tokio::time::sleep(KEPT_FOR).await;
                return;
            }
            if !is_there {
                return;
            }
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
    }
}

fn input(file: &PartialUpload) -> Input<'_> {
    Input {
        path: file.path(),
        filename: file.upload.filename(),
        parts: Some(file),
    }
}

fn described(failure: Failure) -> anyhow::Error {
    let Failure {
        message, detail, ..
    } = failure;
    anyhow::Error::msg(detail).context(message)
}
