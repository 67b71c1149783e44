//! Imports the image sequences of a watched folder.
//!
//! This runs beside the import of ordinary files, so that a large file doesn't delay new frames.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};

use catalog::access::caller::Caller;
use catalog::library::video::Video;
use catalog::sequence::Origin;
use catalog::sequence::pack::PackState;
use node_base::listing::frames::FrameFilter;
use node_base::runtime::{blocking, now};
use node_storage::sequence::Reader;
use protocol::id::{BlobHash, VideoId};
use protocol::sequence::list::FrameList;
use protocol::sequence::{FILE_MAX_BYTES, FrameNumber};
use protocol::time::Timestamp;
use protocol::upload::FileState;
use tokio::sync::watch;
use tokio::time::Instant;
use tracing::{info, warn};

use super::sent_frames::{self, Sent};
use super::{Options, Status, folder, import, pack};
use crate::render_folder::tracker::Check;
use crate::render_folder::{
    self, Key, NEEDS_UPGRADE, POLL_BUDGET, POLL_EVERY, Progress, RenderFolder,
};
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
            Ok(()) => self.folder.problems(),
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

    fn records(&self) -> PathBuf {
        self.options.journal.with_extension("sequences")
    }

    async fn poll(&mut self, now: Timestamp) -> Result<(), String> {
        if self.sent.is_none() {
            let records = self.records();
            let all = blocking(move || sent_frames::read_all(&records)).await;
            let all = all.map_err(|error| {
                format!(
                    "The records in {} cannot be read ({error}), so importing image sequences is paused. If you remove them, frames that are still in the watched folder are uploaded again.",
                    self.records().display()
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
        if !due.is_empty() && !catalogue.level().has_image_sequences() {
            return Err(NEEDS_UPGRADE.to_owned());
        }
        if !due.is_empty() && catalogue.is_disconnected() {
            return Err(DISCONNECTED.to_owned());
        }
        let (caller, began) = (
            Caller::Node.in_project(catalogue.node(), project),
            Instant::now(),
        );
        for key in due {
            let result = self.import(caller, &key, now).await;
            self.folder.finish(&key, result, now);
            if began.elapsed() > POLL_BUDGET {
                break;
            }
        }
        Ok(())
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
        let is_sent = move |number: FrameNumber, state: FileState| {
            let before = sent.and_then(|it| it.frames.get(&number));
            before.is_some_and(|it| it.matches(state))
        };
        let checked = self.folder.check(key, now, is_sent).await;
        let tracker = &self.folder.shots[key].tracker;
        let new = || {
            tracker
                .ready()
                .filter(|(number, state)| !is_sent(*number, *state))
        };
        let mut size_bytes = 0;
        let batch = new().filter(|it| it.1.size_bytes <= FILE_MAX_BYTES);
        let batch = batch.take(PACK_FRAMES).take_while(|(_, state)| {
            let has_room = size_bytes < PACK_BYTES;
            size_bytes += state.size_bytes;
            has_room
        });
        let batch: Vec<_> = batch.collect();
        if batch.is_empty() {
            if let Some((number, _)) = new().next() {
                let (path, limit) = (key.path(number), FILE_MAX_BYTES >> 30);
                return Err(format!(
                    "{path} is larger than {limit} GiB, so it was skipped."
                ));
            }
            let cleaned = self.clean_up(key, is_moving).await?;
            return Ok(if checked == Progress::Done {
                cleaned
            } else {
                checked
            });
        }
        let first = tracker.ready().next().map_or(0, |it| it.0);
        render_folder::check_length(first, tracker.ready().last().map_or(first, |it| it.0))?;
        let before = sent.cloned();
        let video = self.video(caller, key, before.as_ref()).await?;
        let frames = before.filter(|it| it.video == video).map(|it| it.frames);
        let mut frames = frames.unwrap_or_default();
        let files = batch.iter();
        let files =
            files.map(|(number, state)| (self.options.path.join(key.path(*number)), *state));
        let uploaded = pack::upload(&self.handle, caller, video, files.collect());
        if !Box::pin(uploaded).await.map_err(|error| error.sentence())? {
            self.folder.revisit(key, now);
            return Ok(Progress::Done);
        }
        let count = batch.len() as u64;
        info!(%video, count, "imported frames from a watched folder");
        self.status.send_modify(|status| status.taken += count);
        frames.extend(batch);
        self.record(key, Some(Sent { video, frames })).await?;
        // If the video is new because the old one was deleted, the other frames follow.
        Ok(Progress::More)
    }

    /// Finds or creates the video. A video that was moved to another project keeps getting frames.
    async fn video(
        &self,
        caller: Caller,
        key: &Key,
        sent: Option<&Sent>,
    ) -> Result<VideoId, String> {
        let catalogue = self.handle.catalogue();
        let known = || {
            let video = sent.map(|it| it.video);
            video.filter(|id| catalogue.read(|all| all.video(*id).is_some()))
        };
        let failed =
            |error: coordinator::raft::Error| format!("It can't be added to the library: {error}.");
        if known().is_none() {
            // A replica that is still catching up may lack the video.
            catalogue.linearize().await.map_err(failed)?;
        }
        if let Some(video) = known() {
            return Ok(video);
        }
        let folder = self.options.path.join(&key.folder);
        let folder = folder.to_string_lossy().trim_end_matches('/').to_owned();
        let opened = render_folder::open(catalogue, caller, folder, &key.pattern, Origin::Watched);
        let video = opened.await.map_err(failed)?;
        self.frames.add_sequence(&key.folder, &key.pattern);
        match import::add_tags(&self.handle, caller, &self.options.tags, video).await {
            Ok(true) => Ok(video),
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
        let count = sent.frames.len();
        sent.frames.retain(|number, _| !tracker.is_gone(*number));
        let files = tracker.ready().filter(|it| sent.frames.contains_key(&it.0));
        let files: Vec<_> = files.collect();
        let video = sent.video;
        // An empty record preserves the pattern for further frames, for as long as the folder exists.
        let whole = self.options.path.join(&key.folder);
        if sent.frames.is_empty() && !blocking(move || whole.is_dir()).await {
            self.record(key, None).await?;
        } else if sent.frames.len() < count {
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
            let mut packs = all.packs_of(video).filter_map(Video::pack);
            let is_refused = packs.any(|it| matches!(it.state, PackState::Refused { .. }));
            let is_pending = all.pending_packs_of(video).next().is_some();
            (is_pending, all.video(video).is_some() && !is_refused)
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
        let (records, owned) = (self.records(), key.clone());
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

fn hash_file(path: &Path) -> io::Result<BlobHash> {
    let mut hasher = blake3::Hasher::new();
    hasher.update_reader(File::open(path)?)?;
    Ok(hasher.finalize().into())
}

#[cfg(test)]
mod tests {
    use node_storage::blob::in_place::state;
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
