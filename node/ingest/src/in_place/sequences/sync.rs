//! Brings the video of one in-place sequence in line with its files.

use catalog::Command;
use catalog::access::caller::Caller;
use catalog::library::in_place::{IgnoredFile, InPlaceCommand, incoming_file};
use catalog::library::video::Video;
use catalog::sequence::{Contents, Origin, SequenceCommand};
use node_base::listing::frames::join;
use protocol::id::{BlobHash, ProjectId, VideoId};
use protocol::sequence::list::FrameList;
use protocol::time::Timestamp;
use protocol::upload::{FileState, Intake};
use tracing::info;

use super::{Error, Sequences, Storage, list};
use crate::in_place::{bucket, is_queue_full, report};
use crate::render_folder::duplicate::Comparison;
use crate::render_folder::tracker::Stamp;
use crate::render_folder::{self, Key, Progress};

/// The catalogue's record of a sequence.
struct Known {
    video: VideoId,
    list: Option<(BlobHash, Contents)>,
    is_missing: bool,
}

impl Known {
    fn of(video: &Video) -> Option<Self> {
        let sequence = video.sequence()?;
        Some(Self {
            video: video.id,
            list: video.blob.zip(sequence.contents.clone()),
            is_missing: sequence.is_missing,
        })
    }
}

impl Sequences {
    fn known(&self, key: &Key) -> Option<Known> {
        self.lists
            .catalog
            .read(|all| Known::of(all.sequence_in_place(&self.name, &key.folder, &key.pattern)?))
    }

    pub(super) async fn sync(&mut self, key: &Key, now: Timestamp) -> Result<Progress, Error> {
        let Some(known) = self.known(key) else {
            return self.add(key, now).await;
        };
        let video = known.video;
        let tracker = &self.folder.shots[key].tracker;
        if tracker.is_empty() {
            if tracker.is_quiet() && !known.is_missing {
                self.locate(video, None).await?;
            }
            self.synced.insert(key.clone(), known.list.map(|it| it.0));
            return Ok(Progress::Done);
        }
        if known.is_missing {
            self.locate(video, Some(key.folder.clone())).await?;
        }
        let (blob, old) = match (self.lists.load(video).await, known.list) {
            (Err(_), Some((lost, contents))) if !self.is_held(video, now) => {
                return self.rebuild(key, video, lost, &contents, now).await;
            }
            (loaded, _) => loaded?,
        };
        // An upload may have stored the sequence while its list was being read.
        if !self
            .lists
            .catalog
            .read(|all| all.is_sequence_in_place(video))
        {
            return Ok(Progress::More);
        }

        let is_listed = |number, stamp: Stamp| list::has(&old, number, stamp.state);
        let checked = self.folder.check(key, now, is_listed).await;
        let is_hashing = self.hash_packed(key, &old, now).await;
        let progress = if is_hashing { Progress::More } else { checked };
        let tracker = &self.folder.shots[key].tracker;
        if let Some(new) = list::updated(&old, tracker) {
            self.check_limits(old.size_bytes(), &new)?;
            let old = blob.map(|_| &*old);
            self.lists.save(video, blob, old, new).await?;
            return Ok(Progress::More);
        }
        if !self.is_held(video, now) && blob.is_some() {
            // Only this node has the list, and the catalogue doesn't know that.
            let same = FrameList::clone(&old);
            self.lists.save(video, blob, Some(&old), same).await?;
        }
        let mut files = old.frames.iter().filter(|it| it.has_file());
        let is_folder = matches!(self.storage, Storage::Folder { .. });
        if is_folder && tracker.is_quiet() && files.any(|it| it.hash.is_none()) {
            self.unhashed_at.insert(video, now);
            self.unhashed.lock().insert(video);
        }
        self.synced.insert(key.clone(), blob);
        Ok(progress)
    }

    /// Hashes the files of packed frames, so that an abandoned upload can't hide a new render.
    /// Returns whether there were any to hash.
    async fn hash_packed(&mut self, key: &Key, old: &FrameList, now: Timestamp) -> bool {
        let tracker = &self.folder.shots[key].tracker;
        let frames: Vec<_> = tracker
            .ready_stamps()
            .filter(|&(number, _)| list::is_packed(old, number) && tracker.hash(number).is_none())
            .collect();

        self.folder.hash(key, &frames, now).await;
        !frames.is_empty()
    }

    /// Whether a running node has the list.
    fn is_held(&self, video: VideoId, now: Timestamp) -> bool {
        self.lists.catalog.read(|all| {
            let video = all.video(video);
            video.is_some_and(|it| it.intact_copies().any(|node| self.turn.is_up(node, now)))
        })
    }

    /// Finds the video of a sequence that has moved here, or creates one when a frame is ready.
    async fn add(&mut self, key: &Key, now: Timestamp) -> Result<Progress, Error> {
        let catalog = self.lists.catalog.clone();
        let shot = &self.folder.shots[key];
        let ignored =
            catalog.read(|all| all.ignored_sequence(&self.name, &key.folder, &key.pattern));
        let total = list::total(shot.tracker.files());
        if total.size_bytes == 0 || ignored.is_some_and(|it| it.matches(total)) {
            return Ok(Progress::Done);
        }
        if let Some(video) = self.moved_to(key).await {
            self.locate(video, Some(key.folder.clone())).await?;
            self.remember(key);
            return Ok(Progress::More);
        }
        if self.was_deleted_elsewhere(key, total) {
            // If the video is restored, it has to find its frames here.
            return Ok(Progress::Later);
        }
        // An archive must not fill the job queue, but a shot that is being rendered can't wait.
        if !shot.is_live && catalog.read(is_queue_full) {
            return Ok(Progress::Later);
        }
        let progress = self.folder.check(key, now, |_, _| false).await;
        let empty = FrameList::new(key.pattern.clone());
        let Some(list) = list::updated(&empty, &self.folder.shots[key].tracker) else {
            return Ok(progress);
        };
        self.check_limits(0, &list)?;
        let project = report::project(&catalog, self.project.as_deref());
        let project = project.map_err(|error| Error::Refused(format!("The storage {error}.")))?;

        let intake = Intake {
            detect: self.filter.detect,
            ..Intake::default()
        };
        let uploads = self.similar_uploads(key, total, project, &intake);
        match self
            .folder
            .compare(key, uploads, None, &self.lists.reader, now)
            .await
        {
            Comparison::New => {}
            Comparison::Undecided(progress) => return Ok(progress),
            Comparison::Duplicate(video) => {
                info!(%video, folder = key.folder, "an image sequence is already in the library");
                self.ignore(key, total).await?;
                return Ok(Progress::Done);
            }
        }

        let caller = Caller::Node.in_project(catalog.node(), project);
        let (folder, storage) = (key.folder.clone(), self.name.clone());
        let origin = Origin::InPlace { storage };
        let intake = Some(intake);
        let opened =
            render_folder::open(&catalog, caller, folder, &key.pattern, origin, intake, None);
        let Some(video) = opened.await? else {
            return Ok(Progress::More);
        };
        self.remember(key);
        self.lists.save(video, None, None, list).await?;
        info!(%video, folder = key.folder, pattern = %key.pattern, "found an image sequence");
        Ok(Progress::More)
    }

    /// The intact uploaded sequences of which the shot at `key` can be a duplicate.
    pub(super) fn similar_uploads(
        &self,
        key: &Key,
        total: FileState,
        project: ProjectId,
        intake: &Intake,
    ) -> Vec<VideoId> {
        let path = join(&key.folder, &key.pattern.to_string());
        let shot = incoming_file(project, &self.name, &path, total, intake);
        self.lists.catalog.read(|all| {
            let mut similar = all.similar_sequences(&shot);
            similar.retain(|&video| {
                !all.is_sequence_in_place(video)
                    && all.packs_of(video).next().is_some()
                    && !all.packs_of(video).any(|pack| all.lacks_original(pack))
            });
            similar
        })
    }

    /// Makes scans skip the shot at `key` until its frames change.
    async fn ignore(&self, key: &Key, total: FileState) -> Result<(), Error> {
        let command = Command::InPlace(InPlaceCommand::Ignore(IgnoredFile {
            folder: self.name.clone(),
            path: format!("{}/{}", key.folder, key.pattern),
            state: total,
        }));
        self.lists.catalog.propose(Caller::Node, command).await?;
        Ok(())
    }

    /// Whether the frames at `key` are those of a deleted video, whose folder has been moved.
    fn was_deleted_elsewhere(&self, key: &Key, total: FileState) -> bool {
        let suffix = format!("/{}", key.pattern);
        let has_frames = |folder: &str| {
            let (folder, pattern) = (folder.to_owned(), key.pattern.clone());
            let shot = self.folder.shots.get(&Key { folder, pattern });
            shot.is_some_and(|it| list::total(it.tracker.files()).matches(total))
        };
        self.lists.catalog.read(|all| {
            let same = all
                .ignored_files(&self.name)
                .filter(|(_, state)| *state == total);
            let mut folders = same.filter_map(|(path, _)| path.strip_suffix(suffix.as_str()));
            folders.any(|folder| !has_frames(folder))
        })
    }

    /// The video whose frames have left their folder and are now at `key`.
    async fn moved_to(&self, key: &Key) -> Option<VideoId> {
        let candidates: Vec<VideoId> = self
            .folder
            .shots
            .iter()
            .filter(|(other, it)| {
                it.is_listed && it.tracker.is_empty() && other.pattern == key.pattern
            })
            .filter_map(|(other, _)| Some(self.known(other)?.video))
            .collect();
        for video in candidates {
            if let Ok((_, list)) = self.lists.load(video).await
                && list::is_moved(&list, &self.folder.shots[key].tracker)
            {
                return Some(video);
            }
        }
        None
    }

    /// Replaces a list that no running node has. Newer files follow in the next poll.
    async fn rebuild(
        &mut self,
        key: &Key,
        video: VideoId,
        lost: BlobHash,
        contents: &Contents,
        now: Timestamp,
    ) -> Result<Progress, Error> {
        // The newest frame in the lost list was complete, so older files aren't being written.
        let is_older = |_, stamp: Stamp| stamp.state.modified_ns <= contents.modified_ns;
        self.folder.check(key, now, is_older).await;
        let tracker = &self.folder.shots[key].tracker;
        let (list, is_same) = list::recovered(&key.pattern, contents, tracker);
        let old = is_same.then(|| list.clone());
        self.lists
            .save(video, Some(lost), old.as_ref(), list)
            .await?;
        info!(%video, "rebuilt the frame list of an image sequence");
        Ok(Progress::More)
    }

    async fn locate(&self, video: VideoId, folder: Option<String>) -> Result<(), Error> {
        let command = SequenceCommand::Locate { video, folder };
        self.lists
            .catalog
            .propose(Caller::Node, command.into())
            .await?;
        Ok(())
    }

    /// Fails if the list is too long, or if growing from `old_bytes` exceeds a bucket's read budget.
    fn check_limits(&self, old_bytes: u64, new: &FrameList) -> Result<(), Error> {
        if let Some(range) = new.range() {
            render_folder::check_length(range.first, range.last).map_err(Error::Refused)?;
        }
        let added_bytes = new.size_bytes().saturating_sub(old_bytes);
        let Storage::Bucket(bucket) = &self.storage else {
            return Ok(());
        };
        let sequence_bytes: u64 = self.lists.catalog.read(|all| {
            all.sequences_in_storage(&self.name)
                .map(Video::media_bytes)
                .sum()
        });
        let video_bytes = self.shared.lock().video_bytes;
        let needed_bytes = video_bytes + sequence_bytes + added_bytes;
        if added_bytes == 0 || needed_bytes <= bucket.read_at_most_bytes {
            return Ok(());
        }
        Err(Error::Refused(format!(
            "Rendering it would exceed the read budget. To allow this, set read_at_most to at least \"{}\" for this bucket in cluster.toml.",
            bucket::whole(needed_bytes)
        )))
    }
}
