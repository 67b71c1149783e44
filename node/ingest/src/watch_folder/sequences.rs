//! Imports the image sequences of a watched folder.
//!
//! This runs beside the import of ordinary files, so that a large file doesn't delay new frames.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::Path;

use catalog::Catalog;
use catalog::access::caller::Caller;
use catalog::library::video::Video;
use catalog::sequence::Origin;
use catalog::sequence::pack::PackState;
use catalog::upload::duplicate::Incoming;
use node_base::file_hash::hash_file;
use node_base::listing::frames::FrameFilter;
use node_base::runtime::{blocking, now};
use node_storage::sequence::Reader;
use protocol::id::VideoId;
use protocol::sequence::list::FrameList;
use protocol::sequence::{FILE_MAX_BYTES, FrameNumber};
use protocol::time::Timestamp;
use protocol::upload::FileState;
use tokio::sync::watch;
use tokio::time::Instant;
use tracing::{info, warn};

use super::frame_checksums::FrameChecksums;
use super::sent_frames::{self, HashedFrame, Sent};
use super::shot_journal::ShotJournal;
use super::{Options, Status, folder, import, pack};
use crate::render_folder::duplicate::Comparison;
use crate::render_folder::tracker::{Check, Stamp};
use crate::render_folder::{self, Key, POLL_BUDGET, POLL_EVERY, Progress, RenderFolder};
use crate::upload::card_identity::offline_nodes;
use crate::upload::registry::Handle;

/// A pack takes no further frames once it has this size, or this many.
const PACK_BYTES: u64 = 256 << 20;
const PACK_FRAMES: usize = 5_000;

const DISCONNECTED: &str = "Image sequences can't be imported while this node is disconnected. They will be imported when it reconnects.";

/// Follows the sequences of one watched folder.
#[derive(Debug)]
pub(super) struct Sequences {
    options: Options,
    frames: FrameFilter,
    handle: Handle,
    status: watch::Sender<Status>,
    folder: RenderFolder,
    checksums: FrameChecksums,
    /// `None` unless the folder imports cards.
    pub(super) journal: Option<ShotJournal>,
    /// `None` until the records have been read.
    sent: Option<BTreeMap<Key, Sent>>,
    /// The sequences whose frames are being moved away, which changes their folders.
    moving: BTreeSet<Key>,
    /// The problems that this task has added to the status.
    problems: Vec<String>,
}

impl Sequences {
    /// Returns `None` unless the folder imports sequences.
    pub(super) fn new(
        options: &Options,
        handle: &Handle,
        status: &watch::Sender<Status>,
    ) -> Option<Self> {
        Some(Self {
            frames: options.filter.frames.clone()?,
            folder: RenderFolder::new(options.path.clone(), options.filter.clone()),
            options: options.clone(),
            handle: handle.clone(),
            status: status.clone(),
            checksums: FrameChecksums::default(),
            journal: None,
            sent: None,
            moving: BTreeSet::new(),
            problems: Vec::new(),
        })
    }

    /// Never completes.
    pub(super) async fn run(mut self) {
        loop {
            let began = Instant::now();
            self.step(now()).await;
            tokio::time::sleep_until(began + POLL_EVERY).await;
        }
    }

    pub(super) async fn step(&mut self, now: Timestamp) {
        let problems = match self.poll(now).await {
            Ok(()) => [self.folder.problems(), self.checksums.problems()].concat(),
            Err(sentence) => vec![sentence],
        };

        if problems == self.problems {
            return;
        }
        for sentence in problems.iter().filter(|it| !self.problems.contains(it)) {
            warn!(folder = %self.options.path.display(), "{sentence}");
        }
        self.status.send_modify(|status| {
            status.problems.retain(|it| !self.problems.contains(it));
            status.problems.extend(problems.iter().cloned());
        });
        self.problems = problems;
    }

    async fn poll(&mut self, now: Timestamp) -> Result<(), String> {
        if self.sent.is_none() {
            let records = self.options.sequence_records();
            let all = blocking(move || sent_frames::read_all(&records)).await;
            let all = all.map_err(|error| {
                format!(
                    "The records in {} cannot be read ({error}), so importing image sequences is paused. If you remove them, frames that are still in the watched folder are uploaded again.",
                    self.options.sequence_records().display()
                )
            })?;
            for key in all.keys() {
                self.frames.add_sequence(&key.folder, &key.pattern);
                self.folder.revisit(key, now);
            }
            self.sent = Some(all);
        }
        // The import of ordinary files reports a missing project and an unreadable folder.
        let Some(project) = self.options.project_in(self.handle.catalogue()) else {
            return Ok(());
        };
        if !self.frames.is_ready() || !self.folder.poll(now).await {
            return Ok(());
        }
        let (due, catalogue) = (self.folder.due(now), self.handle.catalogue());
        self.record_history(&due).await?;
        if !due.is_empty() && catalogue.is_disconnected() {
            return Err(DISCONNECTED.to_owned());
        }
        let (caller, began) = (
            Caller::Node.in_project(catalogue.node(), project),
            Instant::now(),
        );
        for key in due {
            let result = Box::pin(self.import(caller, &key, now)).await;
            self.folder.finish(&key, result, now);
            self.record_history(&[key]).await?;
            if began.elapsed() > POLL_BUDGET {
                break;
            }
        }
        Ok(())
    }

    /// Records the frames of the shots that are `due` or have changed. This precedes each import, so
    /// that a card can be verified after its frames are moved away.
    async fn record_history(&self, due: &[Key]) -> Result<(), String> {
        let Some(journal) = &self.journal else {
            return Ok(());
        };
        let due: BTreeSet<&Key> = due.iter().collect();
        let mut state = journal.lock().await?;

        for (key, shot) in &self.folder.shots {
            if key.folder.is_empty() || !shot.is_listed {
                continue;
            }

            let watched = state.shots.entry(key.clone()).or_default();
            watched.is_quiet = shot.tracker.is_quiet();
            if due.contains(key) || watched.changed_at != Some(shot.tracker.changed_at()) {
                journal.load(key, watched).await?;
                let is_refused = |number| self.checksums.refuses(key, number);
                watched.observe(
                    &shot.tracker,
                    self.sent(key),
                    is_refused,
                    self.options.put_away,
                );
            }
        }
        journal.save(&mut state.shots).await
    }

    /// Uploads the next pack of a sequence, or cleans up if all its frames are uploaded.
    async fn import(
        &mut self,
        caller: Caller,
        key: &Key,
        now: Timestamp,
    ) -> Result<Progress, String> {
        let is_moving = self.moving.remove(key);
        let sent = self.sent.as_ref().and_then(|all| all.get(key));
        let is_new = sent.is_none();
        let is_sent = move |number: FrameNumber, stamp: Stamp| {
            sent.is_some_and(|sent| sent.has(number, stamp))
        };
        let checked = self.folder.check(key, now, is_sent).await;
        self.checksums
            .forget_changed(key, &self.folder.shots[key].tracker);

        let similar = is_new.then(|| self.similar_sequences(caller, key));
        if let Some(similar) = similar.clone()
            && let Some(progress) = self.skip_duplicate(caller, key, similar, now).await?
        {
            return Ok(progress);
        }

        let batch = self.next_batch(key)?;
        if !batch.is_empty() {
            self.folder.hash(key, &batch, now).await;
            let frames = HashedFrame::among(&batch, &self.folder.shots[key].tracker);
            let frames = self.without_unchanged(key, frames).await?;
            if frames.is_empty() {
                return Ok(Progress::More);
            }
            let frames = self.verify(key, frames).await?;
            return self.upload(caller, key, frames, similar, now).await;
        }

        if self.checksums.refuses_any(key) {
            // Keep polling, because the checksum file may be corrected or removed.
            self.verify(key, Vec::new()).await?;
            let is_quiet = self.folder.shots[key].tracker.is_quiet();
            return Ok(if is_quiet { Progress::Later } else { checked });
        }

        let cleaned = self.clean_up(key, is_moving).await?;
        Ok(if checked == Progress::Done {
            cleaned
        } else {
            checked
        })
    }

    fn sent(&self, key: &Key) -> Option<&Sent> {
        self.sent.as_ref()?.get(key)
    }

    fn similar_sequences(&self, caller: Caller, key: &Key) -> Vec<VideoId> {
        let Some(intake) = self.options.intake_of(Path::new(&key.folder)) else {
            return Vec::new();
        };
        let filename = key.pattern.to_string();
        let folder = &intake.source_folder;

        self.handle.catalogue().read(|all| {
            // A shot follows its earlier versions to another project.
            let project = all.project_for_frames(caller, None, folder, &key.pattern);
            let projects = BTreeSet::from([caller.project(), project]).into_iter();
            projects
                .flat_map(|id| all.similar_sequences(&Incoming::shot(id, &filename, &intake)))
                .collect()
        })
    }

    /// Links a new shot to one of the `similar` sequences that has all its frames. Returns `None` if
    /// there is none.
    async fn skip_duplicate(
        &mut self,
        caller: Caller,
        key: &Key,
        mut similar: Vec<VideoId>,
        now: Timestamp,
    ) -> Result<Option<Progress>, String> {
        let folder = self.options.source_folder(Path::new(&key.folder));
        let catalogue = self.handle.catalogue();
        let own = catalogue.read(|all| {
            similar.retain(|&id| {
                all.video(id)
                    .is_some_and(|it| it.project == caller.project())
            });
            similar.retain(|&video| {
                !all.is_sequence_in_place(video)
                    || (all.takes_packs(video) && !has_refused_pack(all, video))
            });
            similar.sort_by_key(|video| all.is_sequence_in_place(*video));
            Some(
                all.find_sequence(caller.project(), &folder, &key.pattern)?
                    .id,
            )
        });

        let reader = Reader::new(self.handle.originals());
        let video = match self.folder.compare(key, similar, own, &reader, now).await {
            Comparison::New => return Ok(None),
            Comparison::Undecided(progress) => return Ok(Some(progress)),
            Comparison::Duplicate(video) => video,
        };
        info!(%video, folder = key.folder, "an image sequence is already in the library");

        // Frames that aren't recorded as sent are uploaded next, which stores or repairs the sequence.
        let mut sent = Sent::new(video);
        let offline = offline_nodes(catalogue);
        let needs_frames = catalogue.read(|all| {
            let sequence = all.video(video).and_then(|found| found.sequence());
            sequence.is_none_or(|sequence| sequence.storage().is_some())
                || all
                    .packs_of(video)
                    .any(|pack| all.needs_bytes(pack.id, &offline))
        });
        if !needs_frames {
            let tracker = &self.folder.shots[key].tracker;
            let frames: Vec<_> = tracker.ready_stamps().collect();
            sent.add(&HashedFrame::among(&frames, tracker));
        }

        self.register(caller, key, video).await?;
        self.record(key, Some(sent)).await?;
        Ok(Some(Progress::More))
    }

    /// The frames for the next pack. Fails if only frames that are too large are left.
    fn next_batch(&self, key: &Key) -> Result<Vec<(FrameNumber, Stamp)>, String> {
        let sent = self.sent(key);
        let mut batch = Vec::new();
        let mut size_bytes = 0;
        let mut too_large = None;

        for (number, stamp) in self.folder.shots[key].tracker.ready_stamps() {
            if size_bytes >= PACK_BYTES || batch.len() == PACK_FRAMES {
                break;
            }
            if sent.is_some_and(|sent| sent.has(number, stamp))
                || self.checksums.refuses(key, number)
            {
                continue;
            }
            if stamp.state.size_bytes > FILE_MAX_BYTES {
                too_large.get_or_insert(number);
            } else {
                size_bytes += stamp.state.size_bytes;
                batch.push((number, stamp));
            }
        }

        match too_large {
            Some(number) if batch.is_empty() => Err(format!(
                "{} is larger than {} GiB, so it was skipped.",
                key.path(number),
                FILE_MAX_BYTES >> 30
            )),
            _ => Ok(batch),
        }
    }

    /// Records the new change times of frames that were uploaded, and returns the other frames.
    async fn without_unchanged(
        &mut self,
        key: &Key,
        frames: Vec<HashedFrame>,
    ) -> Result<Vec<HashedFrame>, String> {
        let Some(sent) = self.sent(key) else {
            return Ok(frames);
        };
        let (unchanged, others): (Vec<_>, Vec<_>) = frames
            .into_iter()
            .partition(|frame| sent.has_content(frame));

        if !unchanged.is_empty() {
            let mut sent = sent.clone();
            sent.add(&unchanged);
            self.record(key, Some(sent)).await?;
        }
        Ok(others)
    }

    /// Leaves out the frames that don't match a checksum file.
    async fn verify(
        &mut self,
        key: &Key,
        frames: Vec<HashedFrame>,
    ) -> Result<Vec<HashedFrame>, String> {
        if !self.options.verifies_checksums() {
            return Ok(frames);
        }

        let mut checksums = std::mem::take(&mut self.checksums);
        let root = self.options.path.clone();
        let filter = self.options.filter.clone();
        let key = key.clone();
        let verified;
        (verified, self.checksums) =
            blocking(move || (checksums.verify(&root, &filter, &key, frames), checksums)).await;
        verified
    }

    async fn upload(
        &mut self,
        caller: Caller,
        key: &Key,
        frames: Vec<HashedFrame>,
        compared: Option<Vec<VideoId>>,
        now: Timestamp,
    ) -> Result<Progress, String> {
        if frames.is_empty() {
            return Ok(Progress::More);
        }
        let tracker = &self.folder.shots[key].tracker;
        let first = tracker.ready().next().map_or(0, |(number, _)| number);
        let last = tracker.ready().last().map_or(first, |(number, _)| number);
        render_folder::check_length(first, last)?;

        let has_diverged = Box::pin(self.has_diverged(key, &frames)).await?;
        let linked = self.sent(key).filter(|_| !has_diverged);
        let Some(video) = self.video(caller, key, linked, compared).await? else {
            return Ok(Progress::More);
        };
        let files: Vec<_> = frames
            .iter()
            .map(|frame| (self.options.path.join(key.path(frame.number)), *frame))
            .collect();
        let uploaded = pack::upload(&self.handle, caller, video, files);
        if !Box::pin(uploaded).await.map_err(|error| error.sentence())? {
            self.folder.revisit(key, now);
            return Ok(Progress::Done);
        }

        let count = frames.len() as u64;
        info!(%video, count, "imported frames from a watched folder");
        self.status.send_modify(|status| status.taken += count);

        // If the video is new because the old one was deleted, the other frames follow.
        let before = self.sent(key).filter(|sent| sent.video == video);
        let mut sent = before.cloned().unwrap_or_else(|| Sent::new(video));
        sent.add(&frames);
        self.record(key, Some(sent)).await?;
        Ok(Progress::More)
    }

    /// Whether the shot was a duplicate of a sequence from another path, which lacks one of `frames`.
    async fn has_diverged(&self, key: &Key, frames: &[HashedFrame]) -> Result<bool, String> {
        let intake = self.options.intake_of(Path::new(&key.folder));
        let Some((video, intake)) = self.sent(key).map(|sent| sent.video).zip(intake) else {
            return Ok(false);
        };
        let is_own = self
            .handle
            .catalogue()
            .read(|all| !all.is_from_other_path(video, &intake));
        if is_own {
            return Ok(false);
        }

        let reader = Reader::new(self.handle.originals());
        let list = reader.list(video).await.map_err(|error| {
            format!("Its frames can't be compared with the stored ones: {error}.")
        })?;
        Ok(frames
            .iter()
            .any(|frame| list.get(frame.number).and_then(|stored| stored.hash) != Some(frame.hash)))
    }

    /// Finds or creates the video. A video that was moved to another project keeps getting frames.
    /// Returns `None` if the shot has to be compared again, because another folder has just added one.
    async fn video(
        &self,
        caller: Caller,
        key: &Key,
        sent: Option<&Sent>,
        compared: Option<Vec<VideoId>>,
    ) -> Result<Option<VideoId>, String> {
        let catalogue = self.handle.catalogue();
        let known = || {
            let video = sent.map(|it| it.video);
            video.filter(|id| catalogue.read(|all| all.takes_packs(*id)))
        };
        let failed =
            |error: coordinator::raft::Error| format!("It can't be added to the library: {error}.");
        if known().is_none() {
            // A replica that is still catching up may lack the video.
            catalogue.linearize().await.map_err(failed)?;
        }
        if let Some(video) = known() {
            return Ok(Some(video));
        }
        let folder = self.options.source_folder(Path::new(&key.folder));
        let intake = self.options.intake_of(Path::new(&key.folder));
        let opened = render_folder::open(
            catalogue,
            caller,
            folder,
            &key.pattern,
            Origin::Watched,
            intake,
            compared,
        );
        let video = opened.await.map_err(failed)?;
        if let Some(video) = video {
            self.register(caller, key, video).await?;
        }
        Ok(video)
    }

    /// Remembers the shot's pattern, and adds the folder's tags to its video.
    async fn register(&self, caller: Caller, key: &Key, video: VideoId) -> Result<(), String> {
        self.frames.add_sequence(&key.folder, &key.pattern);
        match import::add_tags(&self.handle, caller, &self.options.tags, video).await {
            Ok(true) => Ok(()),
            Ok(false) => Err(DISCONNECTED.to_owned()),
            Err(error) => Err(error.sentence()),
        }
    }

    /// Once a sequence has stopped changing, forgets its deleted frames and moves the others away.
    async fn clean_up(&mut self, key: &Key, is_moving: bool) -> Result<Progress, String> {
        let tracker = &self.folder.shots[key].tracker;
        let sent = self.sent.as_ref().and_then(|all| all.get(key));
        let Some(mut sent) = sent.filter(|_| is_moving || tracker.is_quiet()).cloned() else {
            return Ok(Progress::Done);
        };

        let (is_in_place, is_pending) = self.handle.catalogue().read(|all| {
            let is_pending = all.pending_packs_of(sent.video).next().is_some();
            (all.is_sequence_in_place(sent.video), is_pending)
        });
        if is_in_place {
            if !is_pending {
                // The frames here or on the storage have changed during the import, so start again.
                self.record(key, None).await?;
            }
            return Ok(Progress::More);
        }

        let count = sent.count();
        sent.forget_deleted(tracker);
        let files: Vec<_> = tracker
            .ready_stamps()
            .filter(|(number, stamp)| sent.has(*number, *stamp))
            .map(|(number, stamp)| (number, stamp.state))
            .collect();
        let video = sent.video;
        // An empty record preserves the pattern for further frames, for as long as the folder exists.
        let whole = self.options.path.join(&key.folder);
        if sent.count() == 0 && !blocking(move || whole.is_dir()).await {
            self.record(key, None).await?;
        } else if sent.count() < count {
            self.record(key, Some(sent)).await?;
        }
        if !self.options.put_away || files.is_empty() {
            return Ok(Progress::Done);
        }

        let progress = self.put_away(key, video, files).await?;
        if progress == Progress::More {
            self.moving.insert(key.clone());
        }
        Ok(progress)
    }

    /// Moves uploaded frames to the folder for imported files. Damaged frames stay.
    async fn put_away(
        &self,
        key: &Key,
        video: VideoId,
        files: Vec<(FrameNumber, FileState)>,
    ) -> Result<Progress, String> {
        let (is_pending, is_usable) = self.handle.catalogue().read(|all| {
            let is_pending = all.pending_packs_of(video).next().is_some();
            (
                is_pending,
                all.takes_packs(video) && !has_refused_pack(all, video),
            )
        });
        if !is_usable {
            return Ok(Progress::Done);
        }
        if is_pending {
            return Ok(Progress::More);
        }

        let reader = Reader::new(self.handle.originals());
        let stored = Box::pin(reader.list(video)).await.map_err(|error| {
            format!("Its frames can't be verified, so they weren't moved away: {error}.")
        })?;

        let (root, key) = (self.options.path.clone(), key.clone());
        blocking(move || move_verified(&root, &key, &files, &stored)).await
    }

    /// If the disk fails, the change still applies until the next restart.
    async fn record(&mut self, key: &Key, sent: Option<Sent>) -> Result<(), String> {
        let (records, owned) = (self.options.sequence_records(), key.clone());
        let write = move || (sent_frames::write(&records, &owned, sent.as_ref()), sent);
        let (written, sent) = blocking(write).await;
        let all = self.sent.get_or_insert_default();
        all.remove(key);
        all.extend(sent.map(|it| (key.clone(), it)));
        written.map_err(|error| {
            format!("The record of its imported frames cannot be written: {error}.")
        })
    }
}

fn has_refused_pack(catalog: &Catalog, video: VideoId) -> bool {
    let mut packs = catalog.packs_of(video).filter_map(Video::pack);
    packs.any(|pack| matches!(pack.state, PackState::Refused { .. }))
}

/// Moves `files` away for the time of one poll, and fails at the first whose hash isn't in `stored`.
/// That frame isn't uploaded again, because the stored one may be newer. Blocks on the disk.
fn move_verified(
    root: &Path,
    key: &Key,
    files: &[(FrameNumber, FileState)],
    stored: &FrameList,
) -> Result<Progress, String> {
    let failed = |error: io::Error| {
        format!("Its frames were imported, but could not be moved away: {error}.")
    };
    // /proc lists paths with all symbolic links resolved.
    let root = root.canonicalize().map_err(failed)?;
    let writing = folder::being_written();
    let began = Instant::now();

    for &(number, state) in files {
        let path = root.join(key.path(number));
        let is_unchanged = || render_folder::check(&path, state) == Check::Complete;
        if writing.contains(&path) || !is_unchanged() {
            continue;
        }

        let hash = hash_file(&path).map_err(failed)?;
        if !is_unchanged() {
            continue;
        }
        if stored.get(number).and_then(|frame| frame.hash) != Some(hash) {
            return Err(format!(
                "{} doesn't match the stored frame, so the remaining frames weren't moved away. To import them again, update their modification times with `touch`.",
                key.path(number)
            ));
        }

        folder::put_away(&path).map_err(failed)?;
        if began.elapsed() > POLL_BUDGET {
            return Ok(Progress::More);
        }
    }

    Ok(Progress::Done)
}

#[cfg(test)]
mod tests {
    use node_storage::blob::in_place::state;
    use protocol::id::BlobHash;
    use protocol::sequence::list::{Frame, Location};

    use super::*;

    #[test]
    fn only_a_frame_with_the_stored_hash_is_moved() {
        let good = render_folder::sample_png(9);
        let mut faulty = good.clone();
        faulty[45] ^= 1;
        let key = Key {
            folder: String::new(),
            pattern: "a.####.png".parse().unwrap(),
        };

        for (content, is_moved) in [(Some(&good), true), (Some(&faulty), false), (None, false)] {
            let dir = tempfile::tempdir().unwrap();
            let path = dir.path().join("a.1001.png");
            std::fs::write(&path, &good).unwrap();
            let files = [(1001, state(&path.metadata().unwrap()))];
            let mut stored = FrameList::new(key.pattern.clone());
            stored.merge(content.map(|bytes| Frame {
                number: 1001,
                size_bytes: bytes.len() as u64,
                hash: Some(BlobHash::of(bytes)),
                location: Location::Packed { pack: 0, offset: 0 },
            }));

            let result = move_verified(dir.path(), &key, &files, &stored);

            assert_eq!((result.is_ok(), path.exists()), (is_moved, !is_moved));
        }
    }
}
