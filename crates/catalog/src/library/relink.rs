//! Pure: keeps each in-place video linked to a file that contains its footage.
//!
//! Comments and subclips never move between videos. Instead, a video that has lost its file is
//! relinked to another file with the same content hash or essence hash. If that file already has a
//! video that no user has worked on, the newer video goes to the trash. Otherwise both videos stay
//! and share the file: one owns the path, and the other follows it.

use protocol::Record;
use protocol::id::{BlobHash, ProjectId, VideoId};
use protocol::name::TAGS_PER_VIDEO_MAX;
use protocol::upload::Intake;
use protocol::upload::card::check_path;

use super::in_place::{FoundFile, HashedFile, InPlace, Loss, Missing};
use super::tags::BINS_PER_VIDEO_MAX;
use super::trash::TrashCommand;
use super::video::Video;
use crate::Catalog;
use crate::context::Context;
use crate::editing::colour_transform::TransformScope;

/// Maximum number of videos with one hash that are compared. It bounds the time that a command takes.
const CANDIDATES_MAX: usize = 100;

/// The hashes that identify the footage in a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct Fingerprint {
    pub hash: BlobHash,
    /// Hash of the media data and its timing. Equals `hash` if the container isn't recognised.
    pub essence: BlobHash,
    /// Offset of the end of the last bytes that `essence` covers.
    pub essence_end: u64,
    /// Hash of the start of the file, up to the size of the previous file at its path.
    pub prefix: Option<BlobHash>,
}

/// A file that has no video yet. `file.video` is the id to use if it needs a new one.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct NewFile {
    pub file: FoundFile,
    /// `None` if the file has not been read.
    pub fingerprint: Option<Fingerprint>,
    #[since(5)]
    pub intake: Option<Box<Intake>>,
}

#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct NewFiles {
    pub folder: String,
    pub files: Vec<NewFile>,
}

/// What happens to a newer video of the same footage that no user has worked on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Duplicate {
    Trash,
    Keep,
}

impl Catalog {
    /// Relinks a video to a new or changed file, or creates one. Returns whether anything changed.
    pub(super) fn file_added(&mut self, context: &mut Context, folder: &str, new: NewFile) -> bool {
        let NewFile {
            file,
            fingerprint,
            intake,
        } = new;
        let intake = intake.as_deref();
        let (id, state) = (file.video, file.state);
        let previous = self.video_in_folder(folder, &file.path).cloned();
        let is_known = previous.as_ref().and_then(Video::state_in_place) == Some(state);
        let is_ignored = self.left_out(folder, &file.path) == Some(state);
        let is_invalid =
            check_path(&file.path).is_err() || intake.is_some_and(|intake| intake.check().is_err());
        if is_known || is_ignored || is_invalid {
            return false;
        }
        let owner = fingerprint.and_then(|fingerprint| {
            let owner = self.video_to_relink(context, folder, previous.as_ref(), &fingerprint)?;
            Some((owner, fingerprint))
        });
        let id = if let Some((mut owner, fingerprint)) = owner {
            let location = InPlace {
                folder: folder.to_owned(),
                path: file.path,
                modified_ns: state.modified_ns,
                is_hashed: true,
                essence: Some(fingerprint.essence),
                ..Default::default()
            };
            set_original(
                &mut owner,
                Some(fingerprint.hash),
                state.size_bytes,
                location,
            );
            let id = owner.id;
            self.take_path(context, owner);
            id
        } else {
            if let Some((intake, read)) = intake.zip(fingerprint)
                && previous.is_none()
                && self.ignore_duplicate(context.project(), folder, &file, intake, read.hash)
            {
                return true;
            }
            if !self.file_found(context, folder, file, intake) {
                return false;
            }
            if let Some(Fingerprint { hash, essence, .. }) = fingerprint {
                let hashed = HashedFile {
                    video: id,
                    state,
                    hash,
                    essence: Some(essence),
                };
                self.file_hashed(context, hashed);
            }
            id
        };
        if let Some(previous) = previous.filter(|previous| previous.id != id) {
            let prefix = fingerprint.and_then(|fingerprint| fingerprint.prefix);
            // A copy can preallocate its file, so an unfinished file isn't always a prefix.
            let is_unplayable = previous.probe.is_none() && previous.size_bytes <= state.size_bytes;
            let is_partial = prefix == previous.blob || is_unplayable;
            if is_partial && !self.is_in_use(&previous) && !has_labels(&previous) {
                self.discard(context, previous.id);
            }
            self.relink(context, previous.id, Duplicate::Trash);
        }
        self.relink(context, id, Duplicate::Trash);
        true
    }

    /// The existing video whose footage is in a file that has replaced `previous`.
    fn video_to_relink(
        &self,
        context: &Context,
        folder: &str,
        previous: Option<&Video>,
        fingerprint: &Fingerprint,
    ) -> Option<Video> {
        let Fingerprint { hash, essence, .. } = *fingerprint;
        let edited = previous.filter(|video| {
            // Videos that were hashed before format level 3 have no essence hash.
            let is_appended =
                fingerprint.prefix == video.blob && fingerprint.essence_end <= video.size_bytes;
            video.blob == Some(hash) || essence_of(video) == Some(essence) || is_appended
        });
        let missing = self.with_footage(hash, Some(essence)).into_iter();
        let missing = missing.filter(|video| {
            video.state_in_place().is_none() && self.can_read(video, folder, context.project())
        });
        let mut candidates = edited.into_iter().chain(missing);
        candidates
            .find(|video| self.can_switch(context, video, Some(hash)))
            .cloned()
    }

    /// Relinks the missing videos that have the same footage as `id`, which may be one of them.
    pub(super) fn relink(&mut self, context: &mut Context, id: VideoId, duplicate: Duplicate) {
        if !self.level.relinks_in_place_media() {
            return;
        }
        let video = self.video(id).filter(|video| is_linkable(video));
        let Some((hash, essence)) = video.and_then(|video| Some((video.blob?, essence_of(video))))
        else {
            return;
        };
        let videos = self.with_footage(hash, essence).into_iter();
        let missing = videos.filter(|video| video.state_in_place().is_none());
        let missing: Vec<Video> = missing.cloned().collect();
        for video in missing {
            let sources = self.with_footage(hash, essence).into_iter();
            let ignored = self.originals_of_blob(&hash).take(CANDIDATES_MAX);
            let source = sources
                .chain(ignored.filter(|source| self.is_ignored(source)))
                .find(|source| self.is_source(context, &video, source));
            if let Some(source) = source.cloned() {
                self.link(context, video, &source, duplicate);
            }
        }
    }

    /// Whether the file of `source` can be the original of the missing `video`.
    fn is_source(&self, context: &Context, video: &Video, source: &Video) -> bool {
        let location = source.in_place.as_deref();
        let Some(location) = location.filter(|location| location.missing.is_none()) else {
            return false;
        };
        // Silent or black recordings can have the same essence, and differ only in their timecode.
        let timecodes = timecode(video).zip(timecode(source));
        let is_other_take =
            video.blob != source.blob && timecodes.is_some_and(|(one, other)| one != other);
        !is_other_take
            && self.can_read(video, &location.folder, source.project)
            && self.can_switch(context, video, source.blob)
    }

    /// Makes the file of `source` the original of the missing `video`.
    fn link(
        &mut self,
        context: &mut Context,
        mut video: Video,
        source: &Video,
        duplicate: Duplicate,
    ) {
        let Some(mut location) = source.in_place.as_deref().cloned() else {
            return;
        };
        let is_older = (video.created_at, video.id) < (source.created_at, source.id);
        let is_needed =
            duplicate == Duplicate::Keep || self.is_in_use(&video) || has_labels(&video);
        if !is_older && !is_needed {
            // An unused copy was deleted.
            return;
        }
        let id = video.id;
        let is_trashed = self.video(source.id).is_none();
        let is_merged = !is_trashed
            && is_older
            && duplicate == Duplicate::Trash
            && !self.is_in_use(source)
            && self.can_merge(source, &video);
        if is_merged {
            video.labels.tags.extend(source.labels.tags.iter().cloned());
            video.labels.bins.extend(source.labels.bins.iter().copied());
            video.fields.extend((*source.fields).clone());
            video.merge_field_labels(source);
            video.annotation.merge(&source.annotation);
            self.discard(context, source.id);
        }
        if is_merged || is_trashed {
            location.follows = None;
            set_original(&mut video, source.blob, source.size_bytes, location);
            self.take_path(context, video);
        } else {
            let followers: Vec<VideoId> = self.index.in_place.followers(id).collect();
            for follower in followers.into_iter().chain([id]) {
                self.follow(context, follower, source);
            }
            // Scans only queue the videos that own a path.
            self.begin_render(context, id);
        }
    }

    /// Stores `video` as the owner of its path. A previous owner becomes replaced.
    fn take_path(&mut self, context: &mut Context, video: Video) {
        if let Some(location) = video.in_place.as_deref()
            && let Some(there) = self.index.in_place.find(&location.folder, &location.path)
            && there != video.id
        {
            self.file_lost(context, &location.folder, there, Loss::Replaced);
        }
        self.put_with_followers(context, video);
    }

    /// Stores a video whose file has changed, and updates the videos that share the file.
    pub(super) fn put_with_followers(&mut self, context: &mut Context, video: Video) {
        let followers: Vec<VideoId> = self.index.in_place.followers(video.id).collect();
        for follower in followers {
            self.follow(context, follower, &video);
        }
        self.put_and_reprobe(context, video);
    }

    fn follow(&mut self, context: &mut Context, id: VideoId, owner: &Video) {
        let (Ok(mut video), Some(location)) = (self.video_or_refuse(id), owner.in_place.as_deref())
        else {
            return;
        };
        if self.can_switch(context, &video, owner.blob) {
            let location = InPlace {
                follows: Some(owner.id),
                ..location.clone()
            };
            set_original(&mut video, owner.blob, owner.size_bytes, location);
        } else if let Some(location) = video.in_place.as_deref_mut() {
            location.follows = None;
            location.missing = Some(Missing {
                since: context.at,
                why: Loss::Replaced,
            });
        }
        self.put_and_reprobe(context, video);
    }

    /// Passes the file of a removed video on to the videos that shared it.
    pub(super) fn promote_follower(&mut self, removed: VideoId) {
        let followers: Vec<VideoId> = self.index.in_place.followers(removed).collect();
        let heir = followers.first().copied();
        for id in followers {
            if let Ok(mut video) = self.video_or_refuse(id)
                && let Some(location) = video.in_place.as_deref_mut()
            {
                location.follows = heir.filter(|heir| *heir != id);
                self.load_video(video);
            }
        }
    }

    /// Relinks a video that was restored from the trash, if another video now has its file.
    pub(crate) fn relink_restored(&mut self, context: &mut Context, id: VideoId) {
        self.relink(context, id, Duplicate::Keep);
    }

    /// The in-place videos with this content hash or essence hash, oldest first.
    fn with_footage(&self, hash: BlobHash, essence: Option<BlobHash>) -> Vec<&Video> {
        let same = self.videos_of_blob(&hash).take(CANDIDATES_MAX);
        let edited = essence.into_iter();
        let edited = edited.flat_map(|essence| self.index.in_place.with_essence(essence));
        let edited = edited.take(CANDIDATES_MAX).filter_map(|id| self.video(id));
        let mut videos: Vec<&Video> = same.chain(edited).map(AsRef::as_ref).collect();
        videos.retain(|video| is_linkable(video));
        videos.sort_by_key(|video| (video.created_at, video.id));
        videos.dedup_by_key(|video| video.id);
        videos
    }

    /// Whether `video` is in the trash and scans skip its file.
    fn is_ignored(&self, video: &Video) -> bool {
        let location = video.in_place.as_deref();
        let ignored = location.and_then(|location| self.left_out(&location.folder, &location.path));
        ignored.is_some() && ignored == video.state_in_place()
    }

    /// Whether `video` can use a file in `folder` that belongs to `project`. The paths on the storage
    /// of a restricted project aren't shown to other projects.
    fn can_read(&self, video: &Video, folder: &str, project: ProjectId) -> bool {
        let location = video.in_place.as_deref();
        video.project == project
            || location.is_some_and(|location| location.folder == folder)
            || !self.project(project).is_some_and(|one| one.is_restricted)
    }

    /// Whether the original of `video` can become `blob`. That takes the cluster's copies of the
    /// previous original from it, which must not happen to an upload or under a deletion lock.
    fn can_switch(&self, context: &Context, video: &Video, blob: Option<BlobHash>) -> bool {
        let locked_until = self.locked_until(video);
        video.blob == blob
            || (video.copies.is_empty() && video.archival.is_none())
            || (!self.was_also_uploaded(video)
                && locked_until.is_none_or(|until| until <= context.at))
    }

    /// Whether an upload was merged into the in-place `video`, has repaired it, or put it on a card.
    fn was_also_uploaded(&self, video: &Video) -> bool {
        self.level.has_intake()
            && (!video.merged_uploads.is_empty()
                || video.upload.is_some()
                || !video.slots.is_empty())
    }

    /// Whether `video` can replace the unused `duplicate` without any loss.
    pub(super) fn can_merge(&self, duplicate: &Video, video: &Video) -> bool {
        let has_proxies = |id| self.proxies_of_video(id).next().is_some();
        let has_audio = |id| self.audio_matches_of(id).next().is_some();
        let (one, other) = (&duplicate.labels, &video.labels);
        duplicate.project == video.project
            && (duplicate.failure.is_some() || video.failure.is_none())
            && (has_proxies(video.id) || !has_proxies(duplicate.id))
            && (has_audio(video.id) || !has_audio(duplicate.id))
            && one.tags.len() + other.tags.len() <= TAGS_PER_VIDEO_MAX
            && one.bins.len() + other.bins.len() <= BINS_PER_VIDEO_MAX
            && protocol::fields::merged(&duplicate.fields, &video.fields).is_some()
            && !duplicate.annotation.conflicts_with(&video.annotation)
    }

    fn is_in_use(&self, video: &Video) -> bool {
        self.has_work(video) || (self.level.joins_outside_cards() && !video.span().parts.is_empty())
    }

    /// Whether a user has worked on `video`, apart from labelling it, or another video depends on it.
    pub(super) fn has_work(&self, video: &Video) -> bool {
        self.has_own_work(video) || self.has_versions(video.id)
    }

    /// Like [`Self::has_work`], but ignores the video's version stack.
    pub(super) fn has_own_work(&self, video: &Video) -> bool {
        let id = video.id;
        self.comments_of_video(id).next().is_some()
            || self.has_trashed_items(id)
            || self.has_corrections(id)
            || self.subclips_of_video(id).next().is_some()
            || !self.approvals(id).is_empty()
            || !self.awaited(id).is_empty()
            || self.has_links(id)
            || self.is_in_stringout(id)
            || self
                .colour_transforms
                .contains_key(&TransformScope::Video(id))
            || video.has_own_grade()
            || (self.level.joins_outside_cards() && video.is_part())
            || !video.slots.is_empty()
            || self.was_also_uploaded(video)
            || self.index.in_place.followers(id).next().is_some()
    }

    pub(super) fn discard(&mut self, context: &mut Context, video: VideoId) {
        // This can only fail if the video doesn't exist.
        drop(self.change_trash(context, TrashCommand::Put { video }));
    }
}

/// Whether `video` is hashed in-place media that doesn't follow another video.
fn is_linkable(video: &Video) -> bool {
    let location = video.in_place.as_deref();
    location.is_some_and(|location| location.is_hashed && location.follows.is_none())
}

fn essence_of(video: &Video) -> Option<BlobHash> {
    video.in_place.as_deref()?.essence
}

fn timecode(video: &Video) -> Option<&str> {
    Some(&video.probe.as_deref()?.timecode.as_ref()?.text)
}

fn has_labels(video: &Video) -> bool {
    !video.labels.tags.is_empty()
        || !video.labels.bins.is_empty()
        || !video.fields.is_empty()
        || !video.annotation.is_empty()
}

fn set_original(video: &mut Video, blob: Option<BlobHash>, size_bytes: u64, location: InPlace) {
    if video.blob != blob {
        video.copies.clear();
        video.damaged_copies.clear();
    }
    video.blob = blob;
    video.size_bytes = size_bytes;
    video.in_place = Some(Box::new(location));
}
