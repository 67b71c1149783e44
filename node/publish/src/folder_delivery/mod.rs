//! Delivers finished edit proxies, subclips and checksum files into a folder.
//!
//! The files follow the folder structure of their cards. Several nodes can deliver into one folder.
//! They divide the files among themselves, and take over any that another node does not finish.

pub mod desired;
pub mod folder;
pub mod plan;

mod changes;
mod checksum_file;
mod claims;
mod copy;
mod kept;
mod moved;
mod names;
mod queue;
mod remove;
mod replace;
mod warnings;
mod write;

use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use catalog::Catalog;
use catalog::editing::file::Replacer;
use catalog::editing::proxy::Proxy;
use changes::ChangeTracker;
use checksum_file::Next;
use claims::PeerClaims;
use coordinator::raft::Handle;
use copy::RenderedFile;
use desired::{DesiredFiles, Rules};
use folder::{Folder, Location, is_full};
use media::checksum::Algorithm;
use node_base::config::{FileKind, NameConflicts};
use node_base::delivery_journal::Journals;
use node_base::delivery_journal::record::{Entry, File, Source, Subject, original_key};
use node_base::runtime::{blocking, now, spawn};
use node_cluster::node_status::Table;
use node_storage::blob;
use node_storage::edge::Edge;
use node_storage::mount::Mount;
use parking_lot::Mutex;
use plan::{Plan, Write};
use protocol::id::{BlobHash, NodeId, VideoId};
use protocol::time::{Span, Timestamp};
use queue::{Queue, Step, turn};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;
use tokio_util::task::AbortOnDropHandle;
use tracing::{debug, info};
use warnings::{Cause, Problems};
use write::PartialFile;

/// Maximum interval between two checks of the folder.
const POLL_EVERY: Span = Span::from_secs(60);

/// A node that has not reported for this long counts as stopped, and the others take over its
/// files.
const GONE_AFTER: Span = Span::from_secs(30);

/// Maximum interval between checks of the other nodes while a step is waiting for one of them.
const NODES_EVERY: Span = Span::from_secs(10);

/// Minimum interval between two plans while steps are due.
const PLAN_EVERY: Span = Span::from_secs(5);

/// Delay after a change in the catalogue, to batch several changes.
const COLLECT: Duration = Duration::from_secs(1);

/// The longest time that a step waits for an original's checksum, before other steps get their turn.
const HASHING_TURN: Duration = Duration::from_secs(1);

/// Settings of one delivery folder.
#[derive(Debug, Clone)]
pub struct Options {
    pub location: Location,
    /// Names of all nodes that deliver into the folder.
    pub nodes: Vec<String>,
    /// Status reports of all nodes. If `None`, all nodes are assumed to be running.
    pub statuses: Option<watch::Receiver<Table>>,
    /// Names of nodes that may use the same storage for a separate delivery. Their journals are
    /// ignored.
    pub others: BTreeSet<String>,
    /// Name of a project, if only its videos are delivered.
    pub project: Option<String>,
    pub preset: Option<String>,
    pub files: BTreeSet<FileKind>,
    pub name_conflicts: NameConflicts,
}

/// Why a file was not delivered.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("another node is writing it")]
    Busy,
    #[error("the disk is full. Free up some space")]
    Full,
    #[error("another file already has the same name. Rename or remove that file")]
    InTheWay,
    #[error("the copy in the origin is damaged. Delete it in Reelmesh and create it again")]
    Damaged,
    #[error(
        "verification failed, because the data read back differs from the data written. Check the disk"
    )]
    Unreliable,
    #[error("the origin cannot be read ({0})")]
    Origin(String),
    #[error("an original from the card cannot be read: {0}")]
    Original(#[from] blob::reading::Error),
    #[error("there was a disk error ({0})")]
    Io(io::Error),
}

impl From<io::Error> for Error {
    fn from(error: io::Error) -> Self {
        if is_full(&error) {
            Self::Full
        } else {
            Self::Io(error)
        }
    }
}

/// Delivers into one folder.
#[derive(Debug)]
pub struct Service {
    options: Options,
    catalog: Handle,
    edge: Edge,
    originals: blob::Fetcher,
    news: ChangeTracker,
    replacer: Replacer,
    rules: Option<Rules>,
    desired: DesiredFiles,
    state: Arc<Mutex<State>>,
    queue: Queue,
    /// Names of the nodes that deliver into the folder and have stopped.
    stopped: BTreeSet<String>,
    began_at: Option<Timestamp>,
    /// When the folder was last checked, and when the newest plan was made.
    polled_at: Option<Timestamp>,
    planned_at: Option<Timestamp>,
    is_outdated: bool,
    /// Whether the newest plan writes files whose old copies have to be removed afterwards.
    is_moving: bool,
    /// The outdated files that the last plan left out, and those that it moves.
    withheld: BTreeSet<Write>,
    outdated_copies: BTreeSet<Source>,
    /// Whether the node was disconnected during the last step.
    is_offline: bool,
    /// The checksum that is being computed for a card.
    hashing: Option<(BlobHash, Hashing)>,
    troubles: Problems,
}

type Hashing = AbortOnDropHandle<Result<String, blob::reading::Error>>;

/// The known state of the folder.
#[derive(Debug, Default)]
struct State {
    journals: Journals,
    others: PeerClaims,
    /// Files that other nodes are writing.
    busy: BTreeSet<Subject>,
    /// The size of this node's list of [`kept`] files, which shows when a user has edited it.
    kept_bytes: u64,
    is_opened: bool,
}

impl Service {
    /// Creates the service. Also returns a receiver for its current warnings.
    pub fn new(
        options: Options,
        catalog: &Handle,
        edge: Edge,
        originals: blob::Fetcher,
    ) -> (Self, watch::Receiver<Vec<String>>) {
        let catalog = catalog.with_local_view();
        let (troubles, warnings) = Problems::new(&options.location.path);
        let state = State {
            journals: Journals::without(options.others.clone()),
            ..State::default()
        };
        let service = Self {
            news: ChangeTracker::new(&catalog),
            stopped: BTreeSet::new(),
            began_at: None,
            options,
            catalog,
            edge,
            originals,
            rules: None,
            desired: DesiredFiles::default(),
            state: Arc::new(Mutex::new(state)),
            queue: Queue::default(),
            polled_at: None,
            planned_at: None,
            is_outdated: true,
            is_moving: false,
            replacer: Replacer::default(),
            withheld: BTreeSet::new(),
            outdated_copies: BTreeSet::new(),
            is_offline: false,
            hashing: None,
            troubles,
        };
        (service, warnings)
    }

    /// Runs until `shutdown`.
    pub async fn run(mut self, shutdown: CancellationToken) {
        let mut changes = self.catalog.changes();
        // Steps run one at a time, so a hung mount blocks only one thread and only this folder.
        let mount = Mount::new(&self.options.location.path);
        let warnings = self.troubles.sender();
        let monitor = mount.warn_while_hung(|change| warnings.send_modify(change));
        let work = async {
            loop {
                changes.mark_unchanged();
                while self.step(now()).await {}
                let changed = async {
                    // An error means that the catalogue has closed, so the node is about to shut
                    // down.
                    if changes.changed().await.is_err() {
                        std::future::pending::<()>().await;
                    }
                };
                drop(tokio::time::timeout(self.pause(now()), changed).await);
                tokio::time::sleep(COLLECT).await;
            }
        };
        let both = async { tokio::join!(work, monitor) };
        Box::pin(shutdown.run_until_cancelled(both)).await;
    }

    /// Time until the next step or check is due, if nothing changes.
    fn pause(&self, now: Timestamp) -> Duration {
        let due = self.queue.due().map(|due| due.since(now).min(NODES_EVERY));
        due.unwrap_or(POLL_EVERY).into()
    }

    /// Updates the set of nodes that have stopped.
    fn watch_nodes(&mut self, now: Timestamp) {
        let began = *self.began_at.get_or_insert(now);
        let Some(statuses) = &self.options.statuses else {
            return;
        };
        let reports = statuses.borrow().clone();
        let me = &self.options.location.node;
        let stopped = self.catalog.read(|all| {
            let has_stopped = |name: &&String| {
                let node = all.members().find(|node| node.name == **name);
                let report = node.and_then(|node| reports.get(&node.id));
                let heard = report.map_or(began, |report| report.at.max(began));
                *name != me && now.since(heard) >= GONE_AFTER
            };
            let stopped = self.options.nodes.iter().filter(has_stopped);
            stopped.cloned().collect()
        });
        if stopped != self.stopped {
            self.stopped = stopped;
            self.is_outdated = true;
        }
    }

    /// Runs one step that is due. Returns false if there is none.
    pub async fn step(&mut self, now: Timestamp) -> bool {
        let is_offline = self.catalog.is_disconnected();
        self.is_outdated |= std::mem::replace(&mut self.is_offline, is_offline) != is_offline;
        let is_poll_due = self.polled_at.is_some_and(|at| now.since(at) >= POLL_EVERY);
        if is_poll_due && self.has_current_withheld_file() {
            self.news.forget();
        }
        self.follow().await;
        if let Some(rules) = self.rules.as_ref().filter(|_| !is_offline) {
            replace::request(&self.catalog, rules, &mut self.replacer).await;
        }
        self.watch_nodes(now);
        let is_due = self.queue.due().is_some_and(|due| due <= now);
        let is_seen =
            |every: Span, at: Option<Timestamp>| at.is_some_and(|at| now.since(at) < every);
        let may_plan = !is_due || !is_seen(PLAN_EVERY, self.planned_at);
        if self.rules.is_none()
            || !is_due && !self.is_outdated && is_seen(POLL_EVERY, self.polled_at)
        {
            return false;
        }
        self.polled_at = Some(now);
        let Some(folder) = self.open(now).await else {
            return false;
        };
        if self.is_outdated && may_plan {
            self.plan(&folder, now).await;
        }
        let Some(step) = self.queue.next(now) else {
            return false;
        };
        let version = self.journal_version();
        match self.execute(folder, &step, now).await {
            Ok(true) => {
                self.is_outdated |= self.is_moving && self.journal_version() != version;
                self.queue.done(&step, now);
                self.troubles.done(step.path_stem());
            }
            Ok(false) => self.queue.requeue(step, now),
            Err(Error::Busy) => self.queue.wait(step, now),
            Err(error) => {
                if let Some(cause) = Cause::of(&error) {
                    let why = error.to_string();
                    self.troubles.report(cause, why, Some(step.path_stem()));
                }
                self.queue.failed(step, now);
            }
        }
        true
    }

    /// A number that grows with every change to the journals.
    fn journal_version(&self) -> u64 {
        self.state.lock().journals.delivered().next()
    }

    /// Applies changes in the catalogue to the set of desired files.
    async fn follow(&mut self) {
        let project = match &self.options.project {
            None => Some(None),
            Some(name) => self
                .catalog
                .read(|all| all.configured_project(name).map(Some)),
        };
        let Some(project) = project else {
            // Leave the folder unchanged: the project may only have been renamed.
            let name = self.options.project.as_deref().unwrap_or_default();
            let why = format!(
                "project {name:?} doesn't exist. Create it, or correct `project` in this [[deliver]] section of cluster.toml"
            );
            self.troubles.report(Cause::Project, why, None);
            self.rules = None;
            return;
        };
        self.troubles.end(Cause::Project);
        let restricted = self.catalog.read(|all| {
            let restricted = all
                .projects()
                .filter(|one| one.is_restricted && project != Some(one.id));
            restricted.map(|one| one.id).collect()
        });
        let rules = Rules {
            project,
            restricted,
            preset: self.options.preset.clone(),
            files: self.options.files.clone(),
            nearby: self.nearby_nodes(),
        };
        if self.rules.as_ref() != Some(&rules) {
            self.news.forget();
            self.replacer = Replacer::default();
        }
        self.is_outdated |= self
            .news
            .update(&self.catalog, &rules, &mut self.desired)
            .await;
        self.rules = Some(rules);
    }

    /// The nodes at this site, if their files take long to reach the origin.
    fn nearby_nodes(&self) -> BTreeSet<NodeId> {
        if !self.is_offline && !self.edge.is_origin_far() {
            return BTreeSet::new();
        }

        let me = self.catalog.node();
        self.catalog.read(|all| {
            let nodes = all.permanent_members().map(|node| node.id);
            nodes
                .filter(|node| all.sites_between(me, *node).is_none())
                .collect()
        })
    }

    /// Opens the folder and reads the journals and claims of other nodes.
    async fn open(&mut self, now: Timestamp) -> Option<Folder> {
        let (location, state) = (self.options.location.clone(), Arc::clone(&self.state));
        let stopped = self.stopped.clone();
        let opened = blocking(move || {
            let folder = location.open()?;
            let is_changed = state.lock().inspect(&folder, &stopped, now)?;
            Ok::<_, folder::Error>((folder, is_changed))
        });
        match opened.await {
            Ok((folder, is_changed)) => {
                self.troubles.end(Cause::Folder);
                self.is_outdated |= is_changed;
                Some(folder)
            }
            Err(error) => {
                self.troubles.report(Cause::Folder, error.to_string(), None);
                None
            }
        }
    }

    async fn plan(&mut self, folder: &Folder, now: Timestamp) {
        // A node that has just started may lack the newest videos, and would remove their files.
        // So may a disconnected one, which therefore only adds its site's new proxies.
        if !self.is_offline
            && let Err(error) = self.catalog.linearize().await
        {
            debug!(%error, "skipped planning a delivery folder, because the catalogue may be outdated");
            return;
        }
        let root = match folder.root.below("") {
            Ok(root) => root,
            Err(error) => {
                let why = folder::Error::from(error).to_string();
                self.troubles.report(Cause::Folder, why, None);
                return;
            }
        };
        self.follow().await;
        self.desired.trashed = self.catalog.read(|all| {
            let in_place = all.trash().filter(|one| one.video.in_place.is_some());
            in_place.map(|one| one.video.id).collect()
        });
        self.desired.vanished = self.vanished_videos();
        let (desired, state) = (std::mem::take(&mut self.desired), Arc::clone(&self.state));
        let conflicts = self.options.name_conflicts;
        let (plan, desired) = blocking(move || {
            let exists = folder::subfolder_test(&root);
            let plan = plan::plan(
                &desired,
                state.lock().journals.delivered(),
                conflicts,
                &exists,
            );
            (plan, desired)
        })
        .await;
        self.desired = desired;
        let Plan {
            mut writes,
            withheld,
            outdated_copies,
            mut moved,
            unwanted,
            is_moving,
        } = plan;
        self.is_moving = is_moving;
        self.outdated_copies = outdated_copies;
        let withheld: BTreeSet<Write> = withheld.into_iter().collect();
        for write in withheld.difference(&self.withheld) {
            let path = write.path_stem.as_str();
            info!(
                path,
                "an outdated file is not delivered until it is rendered again"
            );
        }
        self.withheld = withheld;
        if !self.is_offline {
            match self.restricted_files(folder, &unwanted).await {
                Ok(paths) => moved.extend(paths),
                Err(error) => {
                    let why = folder::Error::from(error).to_string();
                    self.troubles.report(Cause::Folder, why, None);
                    return;
                }
            }
        }
        let pending = self.catalog.pending().videos();
        moved.extend(
            unwanted
                .into_iter()
                .filter(|path| self.is_gone(path, &pending)),
        );
        moved.sort_unstable();
        moved.dedup();
        if self.is_offline {
            moved.clear();
            self.keep_additions(&mut writes);
        }
        // Removals go first, because they free space.
        let removals = moved.into_iter().map(|path| Step::Remove { path });
        let steps: Vec<Step> = removals
            .chain(writes.into_iter().map(Step::Write))
            .collect();
        let open: BTreeSet<&str> = steps.iter().map(Step::path_stem).collect();
        self.troubles.retain(|stem| open.contains(stem));
        let running = self.options.nodes.iter();
        let running = running.filter(|node| !self.stopped.contains(*node));
        let running: Vec<String> = running.cloned().collect();
        let me = &self.options.location.node;
        self.queue
            .fill(now, steps, |step| turn(&step.share(), me, &running));
        self.planned_at = Some(now);
        self.is_outdated = false;
    }

    /// The `unwanted` files to remove because their project is restricted. Warns about those that
    /// are [`kept`].
    async fn restricted_files(
        &mut self,
        folder: &Folder,
        unwanted: &[String],
    ) -> io::Result<Vec<String>> {
        let restricted = unwanted.iter().filter(|path| self.is_restricted(path));
        let restricted: BTreeSet<String> = restricted.cloned().collect();

        let list = kept::name(&folder.node);
        let (own, name, paths) = (folder.own.below("")?, list.clone(), restricted.clone());
        let kept = blocking(move || kept::update(&own, &name, &paths)).await?;
        self.troubles.set_kept(kept.len(), &list);
        Ok(restricted.difference(&kept).cloned().collect())
    }

    fn is_restricted(&self, path: &str) -> bool {
        let state = self.state.lock();
        let file = state.journals.delivered().file(path);
        file.zip(self.rules.as_ref())
            .is_some_and(|(file, rules)| self.catalog.read(|all| rules.restricts(all, file)))
    }

    /// Undoing a change of a project's LUT makes a file current again, but has no effect to follow.
    fn has_current_withheld_file(&self) -> bool {
        let catalog = self.catalog.read(Catalog::clone);
        self.withheld.iter().any(|write| match write.source {
            Source::Proxy { generation, .. } | Source::Subclip { generation } => {
                !catalog.is_outdated(generation)
            }
            Source::Card(_) => false,
        })
    }

    fn vanished_videos(&self) -> BTreeSet<VideoId> {
        let state = self.state.lock();
        let files = state.journals.delivered().files();
        let videos = files.filter_map(|(_, file)| match file.subject {
            Subject::Proxy { video, .. } => Some(video),
            Subject::Subclip { .. } | Subject::ChecksumFile { .. } => None,
        });

        let unwanted = videos.filter(|video| !self.desired.videos.contains_key(video));
        self.catalog
            .read(|all| unwanted.filter(|id| all.original(*id).is_none()).collect())
    }

    /// Keeps the writes of proxies from this site that replace no file. The other side of an outage can
    /// share the folder, and may have replaced or removed any other file.
    fn keep_additions(&self, writes: &mut Vec<Write>) {
        let nearby = self.nearby_nodes();
        let state = self.state.lock();
        let files = state.journals.delivered().files();
        let taken: BTreeSet<&str> = files.map(|(path, _)| plan::path_stem(path)).collect();

        self.catalog.read(|all| {
            writes.retain(|write| {
                let Source::Proxy { proxy, .. } = write.source else {
                    return false;
                };
                let is_from_here = |proxy: &Proxy| {
                    let receiver = all.video(proxy.video).and_then(|it| it.received_by);
                    proxy.rendered.is_none() || receiver.is_some_and(|it| nearby.contains(&it))
                };
                all.proxy(proxy).is_some_and(|it| is_from_here(it))
                    && !taken.contains(&*write.path_stem)
            });
        });
    }

    /// The catalogue can lack the `pending` videos for a while after an outage.
    fn is_gone(&self, path: &str, pending: &BTreeSet<VideoId>) -> bool {
        let state = self.state.lock();
        let file = state
            .journals
            .delivered()
            .file(path)
            .filter(|file| match file.subject {
                Subject::Proxy { video, .. } | Subject::Subclip { video, .. } => {
                    !pending.contains(&video)
                }
                Subject::ChecksumFile { .. } => pending.is_empty(),
            });
        file.is_some_and(|file| self.catalog.read(|all| desired::is_gone(all, file)))
    }

    /// Runs a step and returns whether it is finished. A checksum file takes several calls.
    async fn execute(
        &mut self,
        folder: Folder,
        step: &Step,
        now: Timestamp,
    ) -> Result<bool, Error> {
        let write = match step {
            Step::Write(write) => write,
            Step::Remove { path } => {
                let (path, state) = (path.clone(), Arc::clone(&self.state));
                blocking(move || remove::remove(&folder, &mut state.lock().journals, &path))
                    .await?;
                return Ok(true);
            }
        };
        {
            let state = self.state.lock();
            let delivered = state.journals.delivered();
            if delivered.has(&write.path_stem, &write.subject, &write.source) {
                return Ok(true);
            }
            if state.busy.contains(&write.subject) {
                return Err(Error::Busy);
            }
        }
        let (Source::Proxy { generation, .. } | Source::Subclip { generation }) = write.source
        else {
            return self.write_list(folder, write, now).await;
        };
        let Some(generation) = self.catalog.read(|all| all.generation(generation).cloned()) else {
            return Ok(true);
        };

        // The project may have been restricted since the plan was made.
        let is_excluded = self.catalog.read(|all| {
            let found = all.video(generation.video).zip(self.rules.as_ref());
            found.is_some_and(|(video, rules)| !rules.includes(video))
        });
        if is_excluded {
            return Ok(true);
        }
        // The file may also have become outdated.
        if self.catalog.read(|all| all.is_outdated(generation.id))
            && !self.outdated_copies.contains(&write.source)
        {
            self.news.forget();
            return Ok(true);
        }
        let made = RenderedFile::find(&self.edge, &generation).await?;
        let path = format!("{}.{}", write.path_stem, made.ending());
        let (size_bytes, blake3) = (made.object.size_bytes, made.object.blake3);
        let begun = self.begin(folder, write, &path, size_bytes, blake3).await?;
        let Some(writing) = begun else {
            return Ok(true);
        };
        let (writing, copied) = made.copy(&self.edge, writing).await;
        self.finish(writing, copied).await?;
        info!(path, size_bytes, "file delivered");
        Ok(true)
    }

    /// Hashes the next original of a card, or writes its checksum file once all are hashed.
    async fn write_list(
        &mut self,
        folder: Folder,
        write: &Write,
        now: Timestamp,
    ) -> Result<bool, Error> {
        let (Some(card), Some(rules)) = (write.subject.card(), &self.rules) else {
            return Ok(true);
        };
        let originals = self
            .catalog
            .read(|all| desired::originals(all, rules, card));
        let originals = originals.filter(|all| desired::source(all) == write.source);
        let Some(originals) = originals else {
            // The card has changed; the next plan will handle it.
            return Ok(true);
        };
        let node = folder.node.clone();
        let next = checksum_file::next(
            &originals,
            self.state.lock().journals.delivered(),
            &node,
            now,
        );
        let text = match next {
            Next::List(text) => Bytes::from(text),
            Next::Hash { blake3, size_bytes } => {
                let Some((blake3, hash)) = self.hash(blake3, size_bytes).await? else {
                    return Ok(false);
                };
                let change = (original_key(&blake3), Some(Entry::Original(hash)));
                let state = Arc::clone(&self.state);
                blocking(move || {
                    let mut state = state.lock();
                    state.journals.record(&folder.own, &node, vec![change])
                })
                .await?;
                return Ok(false);
            }
        };
        let path = format!("{}.mhl", write.path_stem);
        let (size_bytes, blake3) = (text.len() as u64, BlobHash::of(&text));
        let begun = self.begin(folder, write, &path, size_bytes, blake3).await?;
        if let Some(mut writing) = begun {
            let (writing, written) = blocking(move || {
                let written = writing.write(&[text]);
                (writing, written)
            })
            .await;
            self.finish(writing, written.map_err(Error::from)).await?;
            info!(path, size_bytes, "checksum file delivered");
        }
        Ok(true)
    }

    /// Waits briefly for the checksum that is being computed, and starts with `blob` if there is none.
    /// It is computed in the background, so that new proxies are delivered meanwhile.
    async fn hash(
        &mut self,
        blob: BlobHash,
        size_bytes: u64,
    ) -> Result<Option<(BlobHash, String)>, Error> {
        let originals = self.originals.clone();
        let (blob, task) = self.hashing.get_or_insert_with(|| {
            let task = spawn(async move {
                let original = originals.open(blob, size_bytes).await?;
                original.digest(Algorithm::Xxh128).await
            });
            (blob, AbortOnDropHandle::new(task))
        });

        let blob = *blob;
        let Ok(ended) = tokio::time::timeout(HASHING_TURN, task).await else {
            return Ok(None);
        };
        self.hashing = None;
        Ok(Some((blob, ended.map_err(io::Error::other)??)))
    }

    async fn begin(
        &self,
        folder: Folder,
        write: &Write,
        path: &str,
        size_bytes: u64,
        blake3: BlobHash,
    ) -> Result<Option<PartialFile>, Error> {
        let file = File {
            subject: write.subject.clone(),
            source: write.source,
            size_bytes,
            blake3,
            modified_ns: 0,
            was_there: false,
        };
        let (path, state) = (path.to_owned(), Arc::clone(&self.state));
        blocking(move || PartialFile::begin(folder, &mut state.lock().journals, &path, file)).await
    }

    async fn finish(&self, writing: PartialFile, written: Result<(), Error>) -> Result<(), Error> {
        let state = Arc::clone(&self.state);
        blocking(move || {
            let journals = &mut state.lock().journals;
            match written {
                Ok(()) => writing.finish(journals),
                Err(error) => {
                    writing.abandon(journals);
                    Err(error)
                }
            }
        })
        .await
    }
}

impl State {
    /// Reads the journals and the claims of other nodes. Returns whether a new plan is needed.
    fn inspect(
        &mut self,
        folder: &Folder,
        stopped: &BTreeSet<String>,
        now: Timestamp,
    ) -> io::Result<bool> {
        let mut is_changed = self.journals.refresh(&folder.own)?;
        if !self.is_opened {
            self.journals.compact(&folder.own, &folder.node)?;
            is_changed |= self.journals.refresh(&folder.own)?;
            self.is_opened = true;
        }
        let list = folder.own.inspect(&kept::name(&folder.node))?;
        let kept_bytes = list.map_or(0, |list| list.len());
        is_changed |= std::mem::replace(&mut self.kept_bytes, kept_bytes) != kept_bytes;

        self.busy = self
            .others
            .inspect(folder, &mut self.journals, stopped, now)?;
        Ok(is_changed)
    }
}

#[cfg(test)]
mod fixture;
#[cfg(test)]
mod tests;
