//! Watched folders: imports files that have stopped changing.
//!
//! The folder is polled, because network mounts send no change notifications. Every file becomes an
//! ordinary upload, so data imported before a crash is not read again.

mod batch;
mod card_names;
mod card_shots;
mod cards;
mod checksums;
mod deferred;
pub mod folder;
mod frame_checksums;
mod import;
pub mod imported_files;
pub mod journal;
mod manifest;
mod pack;
mod plan;
mod sent_frames;
mod sequences;
mod shot_history;
mod shot_journal;
mod sources;

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use cards::Identified;
use catalog::access::caller::Caller;
use coordinator::raft;
use futures::future::OptionFuture;
use globset::GlobMatcher;
use import::{ReadyFile, Taken};
use imported_files::{Change, File, ImportedFiles};
use journal::Journal;
use node_base::checksum_files::{self, ChecksumFiles};
use node_base::listing;
use node_base::listing::deliveries::Deliveries;
use node_base::listing::filter::Filter;
use node_base::listing::skipped::Reason;
use node_base::listing::stable_files::{self, FileStamp, StabilityTracker};
use node_base::runtime::{blocking, now};
use node_storage::mount::Mount;
use plan::Plan;
use protocol::cluster::node_status::ProblemKind;
use protocol::id::{ProjectId, VideoId};
use protocol::time::{Backoff, Span, Timestamp};
use protocol::upload::Detect;
use protocol::upload::card::{self, CardLocation};
use sequences::Sequences;
use shot_journal::ShotJournal;
use tokio::sync::watch;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use tracing::{info, warn};

use super::upload::Error;
use crate::upload::card_identity::{file_at, stored_id};
use crate::upload::registry::Handle;

/// Time per poll that can be spent on files that may be duplicates, so that they do not delay new
/// files.
const KNOWN_WITHIN: Duration = Duration::from_secs(10);

/// How long a file that was moved away is watched for more data from a writer on another machine.
const ASIDE_WATCHED: Span = Span::from_secs(3600);

/// Backoff before a failed file is retried, up to about 17 hours.
const BACKOFF: Backoff<Span> = Backoff::new(Span::from_secs(60), Span::from_secs(60 * 1024));

/// Maximum number of problems kept in the status.
const PROBLEMS_MAX: usize = 20;

/// Settings of one watched folder.
#[derive(Debug, Clone)]
pub struct Options {
    pub path: PathBuf,
    pub pattern: GlobMatcher,
    /// Whether `pattern` differs from its default.
    pub has_custom_pattern: bool,
    pub filter: Filter,
    pub stable: Span,
    pub rescan: Duration,
    pub cards: bool,
    pub put_away: bool,
    /// Pauses the imports while moving files could harm another folder.
    pub guard: node_storage::folders::Guard,
    /// Name of the project to import into; `None` means the library.
    pub project: Option<String>,
    /// Tags to apply to imported videos.
    pub tags: Vec<String>,
    /// Path of the journal of imported files.
    pub journal: PathBuf,
}

impl Options {
    /// Whether a file that doesn't match a checksum file is refused.
    fn verifies_checksums(&self) -> bool {
        self.filter.detect.has(Detect::CHECKSUMS)
    }

    /// Whether a file is moved away as soon as it is imported. Checksum files follow later.
    fn moves(&self, path: &Path) -> bool {
        self.put_away && checksum_files::base(path).is_none()
    }

    /// Whether the file at this relative path is the audio of an image sequence.
    fn is_sequence_audio(&self, path: &Path) -> bool {
        let found = self.filter.frames.as_ref().zip(path.to_str());
        found.is_some_and(|(frames, path)| frames.is_audio(path))
    }

    /// The folder for the records of image sequences.
    fn sequence_records(&self) -> PathBuf {
        self.journal.with_extension("sequences")
    }

    /// The project to import into, if it exists.
    fn project_in(&self, catalogue: &raft::Handle) -> Option<ProjectId> {
        match &self.project {
            None => Some(ProjectId::LIBRARY),
            Some(name) => catalogue.read(|all| all.configured_project(name)),
        }
    }
}

/// Status of a watched folder, for the web UI and the CLI.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Status {
    pub path: String,
    /// Matching files that have not been imported yet.
    pub waiting: u64,
    /// Files imported since the node started.
    pub taken: u64,
    /// Messages in full sentences, the newest last.
    pub problems: Vec<String>,
}

/// Watches one folder.
#[derive(Debug)]
pub struct Service {
    options: Options,
    handle: Handle,
    status: watch::Sender<Status>,
    steady: StabilityTracker,
    lists: ChecksumFiles,
    deliveries: Deliveries,
    plan: Plan,
    /// The imported files whose videos may have no folder; `None` before the first poll.
    backfill: Option<Vec<PathBuf>>,
    /// The folders that are cards; `None` until the first of their files is ready.
    cards: BTreeMap<PathBuf, Option<Identified>>,
    shots: ShotJournal,
    /// Skipped files that have already been logged.
    skipped: BTreeMap<PathBuf, Reason>,
    /// The current problems about media that isn't imported.
    ignored: Vec<String>,
    /// Held uploads that have already been reported.
    held: BTreeSet<VideoId>,
    /// Files whose import failed: their attributes at that time, the number of attempts, and the
    /// time of the next retry.
    failed: BTreeMap<PathBuf, (FileStamp, u32, Timestamp)>,
    /// The identity used for imports: this node, acting in the folder's project. Set before each
    /// poll.
    caller: Caller,
}

impl Service {
    pub fn new(options: Options, handle: Handle) -> (Self, watch::Receiver<Status>) {
        let (status, receiver) = watch::channel(Status {
            path: options.path.display().to_string(),
            ..Status::default()
        });
        let shots = ShotJournal::new(options.sequence_records());
        let service = Self {
            options,
            handle,
            status,
            steady: StabilityTracker::default(),
            lists: ChecksumFiles::default(),
            deliveries: Deliveries::default(),
            plan: Plan::default(),
            backfill: None,
            caller: Caller::Node,
            cards: BTreeMap::new(),
            shots,
            skipped: BTreeMap::new(),
            ignored: Vec::new(),
            held: BTreeSet::new(),
            failed: BTreeMap::new(),
        };
        (service, receiver)
    }

    /// Runs until `shutdown`.
    pub async fn run(mut self, shutdown: CancellationToken) {
        let journal = self.options.journal.clone();
        let backlog = self.options.filter.backlog.clone();
        let open = move || {
            backlog.open(Journal::exists(&journal), now())?;
            Journal::open(&journal)
        };
        let mut journal = match blocking(open).await {
            Ok(journal) => journal,
            Err(error) => {
                let path = self.options.journal.display();
                let sentence = format!(
                    "The journal {path} cannot be read ({error}), so importing is paused. Repair or remove the journal. If you remove it, files that are still in the folder may be imported again."
                );
                warn!("{sentence}");
                let text = sentence.trim_end_matches('.').to_owned();
                health::report_ability(ProblemKind::Task, "watch folder", Some(text));
                self.report_problem(sentence);
                shutdown.cancelled().await;
                return;
            }
        };
        // Steps run one at a time, so a hung mount blocks only this folder.
        let (mount, status) = (Mount::new(&self.options.path), self.status.clone());
        let monitor = mount
            .warn_while_hung(|change| status.send_modify(|status| change(&mut status.problems)));
        let sequences = OptionFuture::from(self.sequences().map(|it| Box::pin(it.run())));
        let work = async {
            loop {
                self.step(&mut journal, now()).await;
                tokio::time::sleep(self.options.rescan).await;
            }
        };
        let all = async { tokio::join!(work, monitor, sequences) };
        Box::pin(shutdown.run_until_cancelled(all)).await;
    }

    /// The task that imports image sequences, if they are enabled.
    fn sequences(&self) -> Option<Sequences> {
        let mut sequences = Sequences::new(&self.options, &self.handle, &self.status)?;
        sequences.journal = self.options.cards.then(|| self.shots.clone());
        Some(sequences)
    }

    /// Polls the folder once and imports files that are ready into the folder's project.
    pub async fn step(&mut self, journal: &mut Journal, now: Timestamp) {
        if let Err(overlap) = self.options.guard.admit() {
            self.report_problem(format!("Importing is paused, because {overlap}."));
            return;
        }
        let Some(project) = self.options.project_in(self.handle.catalogue()) else {
            let path = self.options.path.display();
            let name = self.options.project.as_deref().unwrap_or_default();
            self.report_problem(format!(
                "Files in {path} can't be imported, because project {name:?} doesn't exist. Create it, or correct `project` in this [[watch]] section of cluster.toml."
            ));
            return;
        };
        let node = self.handle.catalogue().node();
        self.caller = Caller::Node.in_project(node, project);
        if let Some(frames) = &self.options.filter.frames {
            let present = journal
                .known()
                .files()
                .filter(|(_, it)| it.gone_since.is_none());
            frames.set_ordinary(present.filter_map(|(path, _)| path.to_str()));
        }
        self.backfill_sources(journal.known()).await;

        let Some(mut all) = Box::pin(self.list()).await else {
            return;
        };
        Box::pin(self.follow(project, journal, &all, now)).await;
        Box::pin(self.finish_deferred(journal, &mut all, now)).await;

        Box::pin(self.import_ready(project, journal, &all, now)).await;
        Box::pin(self.put_away_checksum_files(journal, &all, now)).await;
    }

    /// Lists and plans the folder, and reports newly skipped files. Returns `None` if it cannot be read.
    async fn list(&mut self) -> Option<BTreeMap<PathBuf, FileStamp>> {
        let root = self.options.path.clone();
        let cards: Vec<PathBuf> = self.cards.keys().cloned().collect();
        let mut deliveries = std::mem::take(&mut self.deliveries);
        let mut plan = std::mem::take(&mut self.plan);
        let options = self.options.clone();
        let scan = move || {
            let marker = options.journal.with_extension("mounted");
            let all = folder::check_mounted(&root, &marker).and_then(|()| {
                listing::list(&root, listing::FILES_MAX, &mut deliveries, &options.filter)
            });
            if let Ok(all) = &all {
                plan.update(&options, &all.files);
            }
            let gone = cards.into_iter().filter(|card| !root.join(card).is_dir());
            let gone: Vec<PathBuf> = gone.collect();
            (all.map(|all| (all, gone)), deliveries, plan)
        };
        let found;
        (found, self.deliveries, self.plan) = blocking(scan).await;
        let task = format!("watch folder {}", self.options.path.display());
        let unreadable = format!(
            "The watched folder {} cannot be read",
            self.options.path.display()
        );
        match found {
            Ok((all, gone)) => {
                health::report(&task, anyhow::Ok(()));
                self.forget_problems(&unreadable);
                self.cards.retain(|card, _| !gone.contains(card));
                self.report_skipped(all.skipped);
                Some(all.files)
            }
            Err(error) => {
                let sentence = format!(
                    "{unreadable}: {error}. Check that it is mounted and that this node has permission to read it."
                );
                self.report_problem(sentence);
                // Its files belong to other users, so the usual remedy would be wrong.
                health::report_error(&task, anyhow::anyhow!("cannot list it: {error}"));
                None
            }
        }
    }

    fn report_skipped(&mut self, mut skipped: BTreeMap<PathBuf, Reason>) {
        skipped.retain(|_, reason| match reason {
            Reason::Delivered => false,
            Reason::Taken => !self.options.put_away,
            _ => true,
        });
        for (path, reason) in &skipped {
            if self.skipped.get(path) != Some(reason) && *reason != Reason::Sequence {
                let (folder, path) = (self.options.path.display(), path.display());
                warn!(%folder, %path, reason = reason.text(), "skipped a file in a watched folder");
                if *reason == Reason::Unreadable {
                    self.report_problem(format!(
                        "{path} cannot be read. Check the storage, and that this node has permission to read it."
                    ));
                }
            }
        }
        for (path, reason) in &self.skipped {
            if *reason == Reason::Unreadable && !skipped.contains_key(path) {
                self.forget_problems(&format!("{} cannot be read.", path.display()));
            }
        }
        self.skipped = skipped;
    }

    async fn import_ready(
        &mut self,
        project: ProjectId,
        journal: &mut Journal,
        all: &BTreeMap<PathBuf, FileStamp>,
        now: Timestamp,
    ) {
        let mut ready = self.steady.handle(now, self.options.stable, all.clone());
        let unsettled = checksum_files::unsettled(all, &ready);
        ready.retain(|(path, _)| !unsettled.iter().any(|base| path.starts_with(base)));
        if self.options.cards {
            ready = stable_files::whole_cards(all, ready);
        }
        self.failed.retain(|path, _| all.contains_key(path));
        self.detect_cards(all);
        self.report_ignored(journal.known(), all);

        if self.lists_shots()
            && let Err(sentence) = Box::pin(self.update_shots(journal.known(), all, now)).await
        {
            self.report_problem(sentence);
        }

        // All files of a card are imported, whatever the pattern.
        let filter = |path: &Path, stamp: &FileStamp| {
            (self.is_on_card(path) || self.plan.selects(&self.options, path, stamp))
                && stamp.size_bytes > 0
                && !journal.known().has(path, stamp)
        };
        let waiting = all
            .iter()
            .filter(|(path, stamp)| filter(path, stamp))
            .count();
        ready.retain(|(path, stamp)| filter(path, stamp) && !self.is_backing_off(path, stamp, now));
        self.status.send_modify(|status| {
            status.waiting = u64::try_from(waiting).unwrap_or(u64::MAX);
        });
        if ready.is_empty() {
            return;
        }
        let folders = ready
            .iter()
            .filter_map(|(path, _)| stable_files::card(path));
        for folder in folders.collect::<BTreeSet<_>>() {
            self.identify(folder, project, journal.known(), all, now)
                .await;
            Box::pin(self.count_files(folder, project, all)).await;
        }
        let root = self.options.path.clone();
        let mut lists = std::mem::take(&mut self.lists);
        let stamps = if self.options.verifies_checksums() {
            all.clone()
        } else {
            BTreeMap::new()
        };
        let (writing, root, lists, findings) = blocking(move || {
            // /proc lists paths with all symbolic links resolved.
            let root = fs::canonicalize(&root).unwrap_or(root);
            let findings = lists.refresh(&root, &stamps);
            (folder::being_written(), root, lists, findings)
        })
        .await;
        self.lists = lists;
        for sentence in findings.gaps.into_iter().chain(findings.warnings) {
            warn!(folder = %self.options.path.display(), "{sentence}");
            self.report_problem(sentence);
        }
        let mut ready: Vec<ReadyFile> = ready
            .into_iter()
            .map(|(path, stamp)| ReadyFile {
                whole: root.join(&path),
                checksum: self.lists.checksum(&path),
                location: self.location(&path),
                intake: self.plan.intake(&path, self.location(&path).is_some()),
                may_be_known: self.may_be_known(journal.known(), &stamp),
                path,
                stamp,
            })
            .filter(|file| !writing.contains(&file.whole))
            .collect();
        Box::pin(self.expect_new_files(&ready)).await;
        let mut batched = Box::pin(self.import_batches(journal.known(), &ready)).await;
        ready.sort_by_key(|file| (!batched.contains_key(&file.path), file.may_be_known));

        let mut known_since = None;
        let mut touched: BTreeSet<PathBuf> = BTreeSet::new();
        for file in ready {
            let stored = batched.remove(&file.path);
            if stored.is_none()
                && file.may_be_known
                && known_since.get_or_insert_with(Instant::now).elapsed() > KNOWN_WITHIN
            {
                break;
            }
            match self
                .import_and_tag(journal.known(), all, &file, stored)
                .await
            {
                Ok((taken, is_deferred)) => {
                    touched.extend(stable_files::card(&file.path).map(Path::to_owned));
                    self.taken(journal, file, taken, is_deferred, now).await;
                }
                Err(error) => self.schedule_retry(file.path, file.stamp, &error, now),
            }
        }
        self.register_empty_files(all, &touched).await;
    }

    /// Tracks files that were moved within the folder, and moves imported files back into it if
    /// they were still being written.
    async fn follow(
        &self,
        project: ProjectId,
        journal: &mut Journal,
        all: &BTreeMap<PathBuf, FileStamp>,
        now: Timestamp,
    ) {
        // If imported files are moved away, a file that reappears was put there deliberately and is
        // imported again.
        let exists = |video| !self.options.put_away && self.exists(video);
        let changes = journal.known().listed(all, now, exists);
        let before = (!changes.is_empty()).then(|| card_names::folders(journal.known()));
        self.record(journal, changes);
        if let Some(before) = before {
            let after = card_names::folders(journal.known());
            self.rename_cards(project, &before, after).await;
        }
        let aside: Vec<(PathBuf, PathBuf, FileStamp)> = journal
            .known()
            .files()
            .filter(|(_, file)| {
                let since = file.gone_since;
                since.is_some_and(|since| since + ASIDE_WATCHED > now)
            })
            .filter_map(|(path, file)| {
                let path = self.options.path.join(path);
                Some((path, file.aside.clone()?, file.stamp))
            })
            .collect();
        if aside.is_empty() {
            return;
        }
        let back = move || {
            let changed = aside.into_iter().filter(|(path, aside, stamp)| {
                let found = fs::metadata(aside).map(|found| listing::stamp(&found));
                found.is_ok_and(|found| !found.is_like(stamp)) && !path.exists()
            });
            let moved = changed.filter(|(path, aside, _)| fs::rename(aside, path).is_ok());
            moved.map(|(path, ..)| path).collect::<Vec<_>>()
        };
        for path in blocking(back).await {
            info!(path = %path.display(), "a file was still being written when it was imported, importing it again");
        }
    }

    fn record(&self, journal: &mut Journal, changes: Vec<Change>) {
        // Continue even if this fails: the content of the files is recognised after a restart.
        if let Err(error) = journal.record(changes) {
            warn!(%error, "cannot write the journal of a watched folder");
            self.report_problem(format!(
                "The journal of imported files cannot be written: {error}."
            ));
        }
    }

    /// Registers the empty files of cards, which are not uploaded.
    async fn register_empty_files(
        &self,
        all: &BTreeMap<PathBuf, FileStamp>,
        cards: &BTreeSet<PathBuf>,
    ) {
        let empty = all.iter().filter(|(path, stamp)| {
            stamp.size_bytes == 0
                && stable_files::card(path).is_some_and(|card| cards.contains(card))
        });
        for location in empty.filter_map(|(path, _)| self.location(path)) {
            // A stored file can be empty for a moment, while another program rewrites it.
            let stored = self.handle.catalogue().read(|catalog| {
                let card = stored_id(catalog, location.card, self.caller.project());
                file_at(catalog, card, &location.path)
            });
            if stored.is_none()
                && let Err(error) = self.handle.file(self.caller, None, &location).await
            {
                warn!(path = location.path, %error, "cannot register an empty file on its card");
            }
        }
    }

    /// Records which folders are cards: those with media.
    fn detect_cards(&mut self, all: &BTreeMap<PathBuf, FileStamp>) {
        if !self.options.cards {
            return;
        }
        let with_shots: BTreeSet<&Path> = self
            .skipped
            .iter()
            .filter(|(_, reason)| **reason == Reason::Sequence)
            .filter_map(|(path, _)| stable_files::card(path))
            .collect();

        for (path, stamp) in all {
            if let Some(folder) = stable_files::card(path)
                && !self.cards.contains_key(folder)
                && self
                    .plan
                    .makes_card(&self.options, path, stamp, with_shots.contains(folder))
            {
                self.cards.insert(folder.to_owned(), None);
            }
        }
    }

    fn is_on_card(&self, path: &Path) -> bool {
        stable_files::card(path).is_some_and(|card| self.cards.contains_key(card))
    }

    /// Reports the media that stays in the folder: the backlog, and camera raw outside a card.
    fn report_ignored(&mut self, known: &ImportedFiles, all: &BTreeMap<PathBuf, FileStamp>) {
        let mut backlog = Vec::new();
        let mut raw = None;
        for (path, stamp) in all {
            if stamp.size_bytes == 0 || self.is_on_card(path) || known.get(path).is_some() {
                continue;
            }
            if self.plan.is_backlog(&self.options, path, stamp) {
                backlog.push(path.display().to_string());
            } else if self.options.takes_raw(path) {
                raw.get_or_insert(path);
            }
        }

        let raw = raw.map(|path| {
            format!(
                "has camera raw files that were not imported, such as {}. Set `cards = true` for it in cluster.toml, and copy each card into a subfolder.",
                path.display()
            )
        });
        let folder = self.options.path.display();
        let notices = self
            .options
            .filter
            .backlog
            .notice(&backlog)
            .into_iter()
            .chain(raw);
        let notices: Vec<String> = notices
            .map(|notice| format!("The watched folder {folder} {notice}"))
            .collect();
        if notices == self.ignored {
            return;
        }

        for notice in std::mem::replace(&mut self.ignored, notices.clone()) {
            self.forget_problems(&notice);
        }
        for notice in notices {
            warn!("{notice}");
            self.report_problem(notice);
        }
    }

    /// Path of a file on its card. A file whose path cannot be stored is imported without a card.
    fn location(&self, path: &Path) -> Option<CardLocation> {
        let folder = stable_files::card(path)?;
        let inside = path.strip_prefix(folder).ok()?.to_str()?;
        card::check_path(inside).ok()?;
        let identified = self.cards.get(folder)?.as_ref()?;
        Some(CardLocation {
            card: identified.card,
            name: folder.to_string_lossy().into_owned(),
            path: inside.to_owned(),
            files: identified.file_count,
            expected: None,
        })
    }

    fn is_backing_off(&self, path: &Path, stamp: &FileStamp, now: Timestamp) -> bool {
        let failed = self.failed.get(path);
        failed.is_some_and(|(before, _, until)| before == stamp && now < *until)
    }

    fn schedule_retry(&mut self, path: PathBuf, stamp: FileStamp, error: &Error, now: Timestamp) {
        let sentence = format!("{} was not imported: {}", path.display(), error.sentence());
        warn!(folder = %self.options.path.display(), "{sentence}");
        self.report_problem(sentence);
        let times = match self.failed.get(&path) {
            Some((before, times, _)) if *before == stamp => times + 1,
            _ => 1,
        };

        let wait = BACKOFF.delay(times - 1);
        self.failed.insert(path, (stamp, times, now + wait));
    }

    fn report_problem(&self, sentence: String) {
        self.status.send_modify(|status| {
            status.problems.retain(|known| *known != sentence);
            status.problems.push(sentence);
            let surplus = status.problems.len().saturating_sub(PROBLEMS_MAX);
            status.problems.drain(..surplus);
        });
    }

    /// Removes the earlier messages about the file `name`.
    fn forget_problems(&self, name: &str) {
        self.status.send_modify(|status| {
            status.problems.retain(|problem| !problem.starts_with(name));
        });
    }

    async fn taken(
        &mut self,
        journal: &mut Journal,
        file: ReadyFile,
        taken: Taken,
        is_deferred: bool,
        now: Timestamp,
    ) {
        let ReadyFile {
            path, whole, stamp, ..
        } = file;
        let video = taken.video.map(tracing::field::display);
        if taken.is_new {
            info!(path = %path.display(), video, "imported a file from a watched folder");
        } else {
            info!(path = %path.display(), video, "a file in a watched folder was already imported");
        }
        self.failed.remove(&path);
        self.forget_problems(&path.display().to_string());
        self.status.send_modify(|status| {
            status.taken += u64::from(taken.is_new);
            status.waiting = status.waiting.saturating_sub(1);
        });
        let before = journal.known().get(&path).cloned();
        let known = File {
            stamp,
            content: Some(taken.content),
            video: taken.video,
            card: taken.card,
            is_deferred,
            ..File::default()
        };
        let moved = taken.from.map(|path| Change { path, file: None });
        let change = Change {
            path: path.clone(),
            file: Some(known.clone()),
        };
        self.record(journal, moved.into_iter().chain([change]).collect());
        if let Some(before) = before {
            self.replace_unfinished_copy(&path, &before, taken.content)
                .await;
        }
        if self.options.moves(&path) && !is_deferred {
            self.put_away(journal, path, whole, known, now).await;
        }
    }

    /// Moves an imported file from `whole`, its full path, to the folder for imported files.
    async fn put_away(
        &self,
        journal: &mut Journal,
        path: PathBuf,
        whole: PathBuf,
        mut known: File,
        now: Timestamp,
    ) {
        match blocking(move || folder::put_away(&whole)).await {
            Ok(aside) => {
                known.gone_since = Some(now);
                known.aside = Some(aside);
                let file = Some(known);
                self.record(journal, vec![Change { path, file }]);
            }
            Err(error) => self.report_problem(format!(
                "{} was imported, but could not be moved to the folder {:?}: {error}.",
                path.display(),
                listing::TAKEN
            )),
        }
    }
}

#[cfg(test)]
mod tests;
