//! In-place media: adds files on external storage to the library without copying them.
//!
//! The files are never modified. Of the nodes that can read a folder, one lists its files and
//! reports changes to the catalogue. All of them read the files, to render and to hash them.

mod bucket;
mod compare;
mod essence;
mod fingerprint;
mod folder;
mod hash;
mod plan;
mod reader;
mod remount;
mod report;
mod retry;
mod sequences;
mod source;
mod timecode_track;
mod warnings;
mod work_sharing;

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::Arc;
use std::time::Duration;

pub use bucket::{Bucket, FileTotals, videos};
use catalog::access::caller::Caller;
use catalog::library::in_place::{AT_ONCE, InPlaceCommand, Mount};
use catalog::library::video::Video;
use catalog::render::job::Class;
use catalog::{Catalog, Command};
use compare::{KnownFile, Listing, compare};
use coordinator::raft::{self, Handle};
pub use folder::Folder;
use futures::future::{BoxFuture, OptionFuture};
use hash::{HashRequests, Hasher};
use node_base::listing::filter::Filter;
use node_base::runtime::{blocking, now};
use node_cluster::node_status::Table;
use node_storage::blob::{Fetcher, Store};
use node_storage::mount;
use node_storage::origin;
use parking_lot::Mutex;
use plan::Plan;
use protocol::id::VideoId;
use protocol::time::Timestamp;
use protocol::upload::{Detect, FileState};
use reader::Reader;
use sequences::Sequences;
pub use source::Source;
use tokio::sync::watch;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use tracing::warn;
use work_sharing::Sharding;

use crate::selection;

/// Maximum number of files in one folder.
const FILES_MAX: usize = 2_000_000;
/// Interval between steps. Each step queues a few more of the pending videos for rendering.
const STEP_EVERY: Duration = Duration::from_secs(2);
/// Retry delay if the folder or the catalogue is unavailable.
const RETRY_AFTER: Duration = Duration::from_secs(5);
/// Videos are only queued for probing while in-place media has fewer queued jobs than this, so that
/// a whole archive doesn't fill the job queue.
const WAITING_MAX: usize = 200;
/// Files to fetch per read of the catalogue. Limited because a read blocks changes to the
/// catalogue.
const PER_READ: usize = 2_000;

/// Settings of one external storage.
#[derive(Debug)]
pub struct Options {
    /// Name of the storage, unique in the cluster.
    pub name: String,
    pub source: Source,
    pub filter: Filter,
    /// Names of all storages in the configuration, on any node.
    pub configured: BTreeSet<String>,
    /// Name of the project that new videos are added to. Defaults to the library.
    pub project: Option<String>,
    /// Whether this machine is expected to have the folder. Worker nodes may be at another site.
    pub is_expected: bool,
}

/// Why the catalogue is out of date for a folder. Each message completes a sentence that starts
/// with the folder's name.
#[derive(Debug, thiserror::Error)]
enum Error {
    #[error(
        "cannot be read: {0}. Check that it is mounted and that the node's user account has permission to read it"
    )]
    Unreadable(#[from] io::Error),
    #[error("cannot be listed: {}", .0.reason())]
    Unreachable(#[from] origin::Error),
    #[error(
        "is empty, but previously contained files. If it is a mount point, check that it is mounted"
    )]
    Empty,
    #[error(
        "has new files that can't be added, because project {0:?} doesn't exist. Create it, or correct `project` in this [[in_place]] section of cluster.toml"
    )]
    NoProject(String),
    #[error("can't be imported, because its record in the data folder is unusable: {0}")]
    Backlog(io::Error),
    #[error("can't be imported: {0}")]
    Plan(#[from] ingest_plan::Error),
    #[error("can't be synced with the library at the moment: {0}")]
    Catalog(#[from] raft::Error),
}

/// Keeps the catalogue in sync with one folder or bucket.
#[derive(Debug)]
pub struct Service {
    options: Options,
    catalog: Handle,
    blobs: Store,
    turn: Sharding,
    questions: Arc<Mutex<HashRequests>>,
    plan: Plan,
    /// The error from the last listing, if any.
    problem: Option<String>,
    /// A request to the administrator to raise a bucket's read budget.
    question: Option<String>,
    /// When the next listing is due.
    due: Option<Instant>,
    /// Videos that have not been probed yet, newest file last.
    waiting: Vec<VideoId>,
    /// Files whose names are not valid for a video.
    refused: BTreeSet<String>,
    /// Keys in a bucket that can't be read because of their names.
    unsupported: Vec<String>,
    /// Files and folders that the last scan could not read.
    unreadable: BTreeSet<String>,
    /// Files from before the upgrade that aren't imported.
    backlog: Vec<String>,
    /// Files whose failed videos have been retried.
    retried: BTreeSet<String>,
    /// The task for image sequences, until it is started.
    sequences: Option<Box<Sequences>>,
    shared: Arc<Mutex<sequences::Shared>>,
    warnings: watch::Sender<Vec<String>>,
}

impl Service {
    /// Creates the service, and a receiver for its current warnings.
    pub fn new(
        options: Options,
        catalog: Handle,
        blobs: Store,
        statuses: watch::Receiver<Table>,
    ) -> (Self, watch::Receiver<Vec<String>>) {
        let (warnings, receiver) = watch::channel(Vec::new());
        let turn = Sharding {
            folder: options.name.clone(),
            catalog: catalog.clone(),
            statuses,
        };
        let service = Self {
            options,
            catalog,
            blobs,
            turn,
            questions: Arc::default(),
            plan: Plan::default(),
            problem: None,
            question: None,
            due: None,
            waiting: Vec::new(),
            refused: BTreeSet::new(),
            unsupported: Vec::new(),
            unreadable: BTreeSet::new(),
            backlog: Vec::new(),
            retried: BTreeSet::new(),
            sequences: None,
            shared: Arc::default(),
            warnings,
        };
        (service, receiver)
    }

    /// Also follows image sequences, if the options enable them.
    #[must_use]
    pub fn with_sequences(mut self, originals: &Fetcher) -> Self {
        if self.options.filter.frames.is_some() {
            let (turn, shared) = (self.turn.clone(), Arc::clone(&self.shared));
            let sequences = Sequences::new(&self.options, turn, originals.clone(), shared);
            self.sequences = Some(Box::new(sequences));
        }
        self
    }

    /// Runs until `shutdown`.
    pub async fn run(mut self, shutdown: CancellationToken) {
        let reading = self.reading();
        let monitor = self.monitor();
        let sequences = OptionFuture::from(self.sequences.take().map(|it| Box::pin(it.run())));
        let work = async {
            loop {
                self.step(now()).await;
                tokio::time::sleep(STEP_EVERY).await;
            }
        };
        let all = async { tokio::join!(work, reading, monitor, sequences) };
        Box::pin(shutdown.run_until_cancelled(all)).await;
    }

    /// The background task that reports a hung folder, and unregisters this node from it so that
    /// other nodes render its files. The next listing registers the node again.
    fn monitor(&self) -> BoxFuture<'static, ()> {
        let Source::Folder(Folder { root, .. }) = &self.options.source else {
            return Box::pin(std::future::ready(()));
        };
        let mount = mount::Mount::new(root);
        let (catalog, warnings) = (self.catalog.clone(), self.warnings.clone());
        let folder = self.options.name.clone();
        Box::pin(async move {
            let unregister = async {
                loop {
                    mount.wait_until_hung(true).await;
                    if let Err(error) = register(&catalog, &folder, false).await {
                        warn!(folder, %error, "cannot report a hung folder to the cluster");
                    }
                    tokio::time::sleep(RETRY_AFTER).await;
                }
            };
            let report = mount.warn_while_hung(|change| warnings.send_modify(change));
            tokio::join!(unregister, report);
        })
    }

    /// The background task that hashes the files. Never completes.
    fn reading(&self) -> BoxFuture<'static, ()> {
        let folder = self.options.name.clone();
        let (catalog, turn) = (self.catalog.clone(), self.turn.clone());
        let questions = Arc::clone(&self.questions);
        match &self.options.source {
            Source::Folder(Folder {
                root, speed_bytes, ..
            }) => Box::pin(
                Hasher {
                    folder,
                    root: root.clone(),
                    speed_bytes: *speed_bytes,
                    catalog,
                    blobs: self.blobs.clone(),
                    turn,
                    questions,
                }
                .run(),
            ),
            Source::Bucket(bucket) => {
                Box::pin(Reader::new(folder, bucket.clone(), catalog, turn, questions).run())
            }
        }
    }

    /// Does the work that is due and updates the warnings.
    pub async fn step(&mut self, now: Timestamp) {
        if self.questions.lock().take_finished() {
            self.due = None;
        }
        let is_listed = self.is_due();
        let result = self.try_step(now).await;
        // Keep the previous warning unless this step listed the folder or failed.
        if is_listed || result.is_err() {
            let name = self.options.source.name();
            self.problem = result.err().map(|error| format!("{name} {error}."));

            let problem = self.problem.as_deref().map(|it| it.trim_end_matches('.'));
            let result = problem.map_or(Ok(()), |text| Err(anyhow::anyhow!("{text}")));
            health::report(&format!("in-place scan of {name}"), result);
        }
        let warnings = self.warnings();
        self.warnings.send_if_modified(|before| {
            if *before == warnings {
                return false;
            }
            for sentence in warnings
                .iter()
                .filter(|sentence| !before.contains(sentence))
            {
                warn!("{sentence}");
            }
            *before = warnings;
            true
        });
    }

    fn is_due(&self) -> bool {
        self.due.is_none_or(|due| due <= Instant::now())
    }

    async fn try_step(&mut self, now: Timestamp) -> Result<(), Error> {
        if self.is_due() {
            let began = Instant::now();
            let listed = self.list(now).await;
            let pause = if listed.is_ok() {
                self.options.source.pause_after(began.elapsed())
            } else {
                RETRY_AFTER
            };
            self.due = Some(Instant::now() + pause);
            listed?;
        }
        match self.options.source {
            Source::Folder(_) => self.render_next().await,
            // The bucket's reader queues each video for rendering once it has read it.
            Source::Bucket(_) => Ok(()),
        }
    }

    /// Reports to the catalogue whether this node can read the folder, and which files have
    /// changed.
    async fn list(&mut self, now: Timestamp) -> Result<(), Error> {
        let name = &self.options.name;
        let had_files = self.catalog.read(|all| {
            all.videos_in_folder(name, None).next().is_some()
                || all.sequences_in_storage(name).next().is_some()
        });
        let found = self.options.source.check(had_files).await;
        register(&self.catalog, name, found.is_ok()).await?;
        if found.is_err() && !self.options.is_expected {
            return Ok(());
        }
        found?;
        if self
            .turn
            .share(now)
            .is_some_and(work_sharing::Shard::is_first)
        {
            self.compare(now).await
        } else {
            self.waiting.clear();
            self.refused.clear();
            self.unsupported.clear();
            self.unreadable.clear();
            self.backlog.clear();
            Ok(())
        }
    }

    async fn propose_change(&self, command: InPlaceCommand) -> Result<(), raft::Error> {
        let result = self
            .catalog
            .propose(Caller::Node, Command::InPlace(command));
        result.await.map(drop)
    }

    async fn compare(&mut self, now: Timestamp) -> Result<(), Error> {
        // Wait until the catalogue is up to date. A node that has just started may not have the
        // newest videos yet, and would add them again.
        self.catalog.linearize().await?;
        self.open_backlog(now).await?;
        let known = self.known().await;
        if let Some(frames) = &self.options.filter.frames {
            let present = known.iter().filter(|(_, one)| !one.is_missing);
            frames.set_ordinary(present.map(|(path, _)| path.as_str()));
            // The first listing of a bucket can come before the task for sequences has named them.
            self.catalog.read(|all| {
                for sequence in all
                    .sequences_in_storage(&self.options.name)
                    .chain(all.sequences_stored_from(&self.options.name))
                    .filter_map(Video::sequence)
                {
                    frames.add_sequence(&sequence.folder, &sequence.pattern);
                }
            });
        }
        let (mut listing, known) = self.list_files(now, known).await?;
        if let Some(objects) = listing.sequences.take() {
            let mut shared = self.shared.lock();
            shared.video_bytes = listing.files.values().map(|it| it.state.size_bytes).sum();
            shared.objects = Some(objects);
        }
        self.refused.retain(|path| listing.files.contains_key(path));
        self.unsupported = std::mem::take(&mut listing.unsupported);
        self.unreadable.clone_from(&listing.unreadable);
        let compared = blocking(move || (compare(&known, &listing), known, listing));
        let (mut changes, mut known, listing) = compared.await;
        self.hash_first(&mut changes, &listing).await;
        let unsure = self.open_files(std::mem::take(&mut changes.unsure)).await;
        {
            let mut questions = self.questions.lock();
            let requests = unsure.into_iter().map(|(path, state)| {
                let previous_bytes = known.get(&path).map(|one| one.state.size_bytes);
                (path, (state, previous_bytes))
            });
            let unreadable = questions.replace(requests.collect());
            self.unreadable.extend(unreadable);
            questions.answers.retain(|path, (state, _)| {
                let found = listing.files.get(path);
                found.is_some_and(|found| found.state == *state)
            });
        }
        let has_new = self.report_changes(changes, &listing).await?;
        let failed = known.iter().filter(|(_, one)| one.has_failed_to_read);
        let failed = failed
            .map(|(path, one)| (path.clone(), one.state))
            .collect();
        self.retry_readable(failed).await;
        if has_new {
            // Read the catalogue again, which also adds the new videos to the list of videos to
            // probe.
            known = self.known().await;
        }
        if let Source::Bucket(bucket) = &self.options.source {
            let questions = self.questions.lock();
            known.retain(|path, _| !questions.archived.contains_key(path));
            self.question = bucket::question(bucket, &known);
        }
        Ok(())
    }

    async fn open_backlog(&self, now: Timestamp) -> Result<(), Error> {
        let backlog = self.options.filter.backlog.clone();
        if backlog.is_open() {
            return Ok(());
        }

        // The items tell it, because this node may have joined after the upgrade.
        let name = &self.options.name;
        let has_scanned = self.catalog.read(|all| {
            all.videos_in_folder(name, None)
                .any(|video| !video.detects(Detect::DOCUMENTS))
                || all
                    .sequences_in_storage(name)
                    .any(|video| !video.detects(Detect::DOCUMENTS))
        });
        let opened = blocking(move || backlog.open(has_scanned, now));
        opened.await.map_err(Error::Backlog)
    }

    /// Reads the folder's videos from the catalogue, and refreshes the list of videos to probe.
    async fn known(&mut self) -> BTreeMap<String, KnownFile> {
        let mut known = BTreeMap::new();
        let mut waiting: Vec<(i64, VideoId)> = Vec::new();
        let mut after: Option<String> = None;
        loop {
            let count = known.len();
            self.catalog.read(|catalog| {
                let videos = catalog.videos_in_folder(&self.options.name, after.as_deref());
                for video in videos.take(PER_READ) {
                    let Some(location) = video.in_place.as_deref() else {
                        continue;
                    };
                    let state = FileState {
                        size_bytes: video.size_bytes,
                        modified_ns: location.modified_ns,
                    };
                    let is_missing = location.missing.is_some();
                    let is_new = video.probe.is_none() && video.failure.is_none();
                    if is_new && video.is_media() && !is_missing {
                        waiting.push((location.modified_ns, video.id));
                    }
                    let one = KnownFile {
                        video: video.id,
                        state,
                        hash: video.blob.filter(|_| location.is_hashed),
                        is_missing,
                        has_failed_to_read: !is_missing && retry::has_failed_to_read(video),
                    };
                    known.insert(location.path.clone(), one);
                }
            });
            if known.len() == count {
                break;
            }
            after = known.last_key_value().map(|(path, _)| path.clone());
            tokio::task::yield_now().await;
        }
        waiting.sort_unstable();
        self.waiting = waiting.into_iter().map(|(_, video)| video).collect();
        known
    }

    /// Lists the selected files, with the hashes computed to identify them. Also returns `known`.
    async fn list_files(
        &mut self,
        now: Timestamp,
        known: BTreeMap<String, KnownFile>,
    ) -> Result<(Listing, BTreeMap<String, KnownFile>), Error> {
        // The filter only applies to new files. Existing videos keep theirs.
        let filter = &self.options.filter;
        let kept = known
            .keys()
            .filter(|path| filter.skips(path))
            .cloned()
            .collect();
        let mut listing = self.options.source.list(now, filter, kept).await?;

        let detect = filter.detect;
        // The plan sees no frames, so it would take a shot's audio for the sidecar of a video.
        let frames = filter.frames.clone().filter(|_| detect.has(Detect::AUDIO));
        let mut plan = std::mem::take(&mut self.plan);
        let backlog = filter.backlog.clone();
        let (plan, mut listing, known, held) = blocking(move || {
            let selected = plan.select(detect, &mut listing.files, |path| {
                known.contains_key(path)
                    || frames.as_ref().is_some_and(|frames| frames.is_audio(path))
            });
            let held = listing.files.extract_if(.., |path, file| {
                let was_ignored = |role| selection::was_ignored(&backlog, path, role);
                file.is_old && !known.contains_key(path) && plan.role(path).is_some_and(was_ignored)
            });
            let held: Vec<String> = held.map(|(path, _)| path).collect();
            selected.map(|()| (plan, listing, known, held))
        })
        .await?;
        self.plan = plan;
        self.backlog = held;

        let questions = self.questions.lock();
        listing.read.clone_from(&questions.answers);
        Ok((listing, known))
    }

    /// Queues the next videos for probing, newest first, if there is room for them.
    async fn render_next(&mut self) -> Result<(), Error> {
        if self.waiting.is_empty() || self.catalog.read(is_queue_full) {
            return Ok(());
        }
        let rest = self.waiting.len().saturating_sub(AT_ONCE / 2);
        let mut videos = self.waiting.split_off(rest);
        videos.reverse();
        self.propose_change(InPlaceCommand::Render { videos })
            .await?;
        Ok(())
    }
}

/// Whether in-place media has [`WAITING_MAX`] queued jobs. The jobs of uploads don't count: they go
/// first by priority, and a probe is enough to make a video playable on demand.
fn is_queue_full(catalog: &Catalog) -> bool {
    let classes = [Class::Interactive, Class::Audio, Class::Bulk].into_iter();
    let jobs = classes.flat_map(|class| catalog.waiting_jobs(class, usize::MAX));
    let videos = jobs.filter_map(|job| catalog.video(job.video));
    let in_place = videos.filter(|video| {
        video.in_place.is_some() || video.sequence().is_some_and(|it| it.storage().is_some())
    });
    in_place.take(WAITING_MAX).count() == WAITING_MAX
}

/// Records in the catalogue whether this node can read `folder`, if that has changed.
async fn register(catalog: &Handle, folder: &str, is_mounted: bool) -> Result<(), raft::Error> {
    let node = catalog.node();
    let is_known = catalog.read(|all| {
        let folder = all.folder(folder);
        folder.is_some_and(|folder| folder.nodes.contains(&node))
    });
    if is_known != is_mounted {
        let mount = Mount {
            folder: folder.to_owned(),
            node,
            is_mounted,
        };
        let command = Command::InPlace(InPlaceCommand::Mount(mount));
        catalog.propose(Caller::Node, command).await?;
    }
    Ok(())
}

/// Unregisters this node from the folders that are no longer in its configuration.
///
/// # Errors
/// The cluster has no leader.
pub async fn unregister_other_folders(
    catalog: &Handle,
    names: &BTreeSet<String>,
) -> Result<(), raft::Error> {
    let node = catalog.node();
    let others: Vec<String> = catalog.read(|all| {
        let folders = all.folders().filter(|one| one.nodes.contains(&node));
        let others = folders.filter(|one| !names.contains(&one.name));
        others.map(|folder| folder.name.clone()).collect()
    });
    for folder in others {
        register(catalog, &folder, false).await?;
    }
    Ok(())
}

#[cfg(test)]
mod tests;
