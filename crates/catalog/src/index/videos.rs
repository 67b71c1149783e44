//! Pure: index of videos by name, original, upload, card and tag.

use std::sync::Arc;

use protocol::id::{BlobHash, CardId, ProjectId, UploadId, VideoId};
use protocol::media::probe::Probe;

use super::card_projects::CardProjectIndex;
use super::facet::facets;
use super::holdings::HoldingIndex;
use super::names::{NameEntry, NameIndex};
use super::prefixes::PrefixIndex;
use super::subtitles::SubtitleIndex;
use super::tags::TagIndex;
use super::unattached::UnattachedIndex;
use crate::library::video::Video;
use crate::persistent::{Map, Set};
use crate::shared::Shared;
use crate::upload::card::Slot;
use crate::upload::duplicate::index::{DuplicateIndex, Key};

/// Videos by name, original hash, size, upload, card and tag.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct VideoIndex {
    /// The videos that refer to a blob.
    pub(crate) by_hash: Set<(BlobHash, VideoId)>,
    /// Originals by size. This lets a client skip hashing a file for deduplication when no original
    /// has the same size.
    pub(crate) by_size: Set<(u64, VideoId)>,
    /// Size of the originals in each project.
    pub(crate) bytes: Map<ProjectId, u64>,
    /// The video that each upload created. Completed uploads stay here after their own records are
    /// deleted.
    pub(crate) by_upload: Map<UploadId, VideoId>,
    /// Files of cards, grouped by card and sorted by path.
    pub(crate) by_slot: Map<Slot, VideoId>,
    /// The number of entries that each card has in `by_slot`.
    pub(crate) files_on_card: Map<CardId, usize>,
    /// Pairs of a camera proxy or a part of a spanned recording, and the video that shows it.
    by_footage: Set<(VideoId, VideoId)>,
    /// Audio-only files.
    pub(crate) recordings: Set<VideoId>,
    pub(crate) subtitles: SubtitleIndex,
    pub(crate) tags: TagIndex,
    pub(crate) card_projects: CardProjectIndex,
    pub(crate) prefixes: PrefixIndex,
    pub(crate) unattached: UnattachedIndex,
    pub(crate) holdings: HoldingIndex,
    pub(crate) duplicates: DuplicateIndex,
    /// The index for video lists and for substring search in names.
    pub(crate) by_text: Shared<NameIndex>,
}

/// Index entries collected during a bulk load and not sorted yet.
#[derive(Debug, Default)]
pub(crate) struct Unsorted {
    by_hash: Vec<(BlobHash, VideoId)>,
    by_size: Vec<(u64, VideoId)>,
    duplicates: Vec<Key>,
}

impl VideoIndex {
    /// Adds a video during a bulk load. [`Self::sort`] must be called at the end.
    pub(crate) fn load(&mut self, new: &Video, unsorted: &mut Unsorted) {
        if new.is_listed() {
            let name = folded(&new.filename);
            self.by_text
                .append(named(new, name), new.status, &facets(new));
        }
        if let Some(blob) = new.blob {
            unsorted.by_hash.push((blob, new.id));
            unsorted.by_size.push((new.size_bytes, new.id));
        }
        self.by_upload
            .extend(new.upload.map(|upload| (upload, new.id)));
        self.update_card_paths(None, Some(new));
        self.update_recordings(None, Some(new));
        self.update_footage(None, Some(new));
        self.subtitles.updated(None, Some(new));
        self.tags.updated(None, Some(new));
        self.card_projects.updated(None, Some(new));
        self.prefixes.updated(None, Some(new));
        self.unattached.updated(None, Some(new));
        self.holdings.updated(None, Some(new));
        self.duplicates.load(new, &mut unsorted.duplicates);
        self.update_bytes(None, Some(new));
    }

    /// Completes the index after a bulk load.
    pub(crate) fn sort(&mut self, unsorted: Unsorted) {
        self.by_hash = unsorted.by_hash.into_iter().collect();
        self.by_size = unsorted.by_size.into_iter().collect();
        self.by_text.sort();
        self.duplicates.sort(unsorted.duplicates);
    }

    /// The videos that refer to `blob`.
    pub(crate) fn with_hash(&self, blob: BlobHash) -> impl Iterator<Item = VideoId> {
        let from = self.by_hash.range((blob, VideoId::LEAST)..);
        let same = from.take_while(move |(other, _)| *other == blob);
        same.map(|(_, id)| *id)
    }

    /// The other videos that show the frames of `file`.
    pub(crate) fn with_footage(&self, file: VideoId) -> impl Iterator<Item = VideoId> {
        self.by_footage
            .range((file, VideoId::LEAST)..)
            .map_while(move |(other, video)| (*other == file).then_some(*video))
    }

    /// Updates the index when `old` is replaced by `new`.
    pub(crate) fn updated(&mut self, old: Option<&Video>, new: Option<&Video>) {
        // Sidecar files of cards appear in no list of videos.
        let is_listed = |video: &&Video| video.is_listed();
        self.update_listings(old.filter(is_listed), new.filter(is_listed));
        self.update_card_paths(old, new);
        self.update_references(old, new);
        self.update_recordings(old, new);
        self.update_footage(old, new);
        self.subtitles.updated(old, new);
        self.tags.updated(old, new);
        self.card_projects.updated(old, new);
        self.prefixes.updated(old, new);
        self.unattached.updated(old, new);
        self.holdings.updated(old, new);
        self.duplicates.updated(old, new);
        self.update_bytes(old, new);
    }

    fn update_bytes(&mut self, old: Option<&Video>, new: Option<&Video>) {
        let share = |video: &Video| {
            let is_stored = !video.is_only_in_place() && video.size_bytes > 0;
            is_stored.then_some((video.project, video.size_bytes))
        };
        if old.and_then(share) == new.and_then(share) {
            return;
        }
        if let Some((project, size_bytes)) = new.and_then(share) {
            let bytes = self.bytes.entry(project).or_default();
            *bytes = bytes.saturating_add(size_bytes);
        }
        if let Some((project, size_bytes)) = old.and_then(share)
            && let Some(bytes) = self.bytes.get_mut(&project)
        {
            *bytes = bytes.saturating_sub(size_bytes);
            if *bytes == 0 {
                self.bytes.remove(&project);
            }
        }
    }

    fn update_listings(&mut self, old: Option<&Video>, new: Option<&Video>) {
        if let (Some(old), Some(new)) = (old, new)
            && old.filename == new.filename
            && old.created_at == new.created_at
            && length_ms(old) == length_ms(new)
            && old.media_bytes() == new.media_bytes()
            && (old.timecode_ms(), old.shot_at()) == (new.timecode_ms(), new.shot_at())
        {
            // The name and sort keys are unchanged, as in most updates, so only the status needs to
            // be reindexed.
            if old.status != new.status {
                let named = named(new, folded(&new.filename));
                self.by_text.move_to(&named, old.status, new.status);
            }
            let (before, after) = (facets(old), facets(new));
            if before != after {
                let named = named(new, folded(&new.filename));
                self.by_text.update_facets(&named, &before, &after);
            }
        } else {
            if let Some(old) = old {
                let named = named(old, folded(&old.filename));
                self.by_text.remove(&named, old.status, &facets(old));
            }
            if let Some(new) = new {
                let named = named(new, folded(&new.filename));
                self.by_text.insert(named, new.status, &facets(new));
            }
        }
    }

    fn update_card_paths(&mut self, old: Option<&Video>, new: Option<&Video>) {
        if old.map(|old| &old.slots) == new.map(|new| &new.slots) {
            return;
        }
        for slot in old.iter().flat_map(|old| &old.slots) {
            if self.by_slot.remove(slot).is_some()
                && let Some(files) = self.files_on_card.remove(&slot.card)
                && files > 1
            {
                self.files_on_card.insert(slot.card, files - 1);
            }
        }
        for (slot, id) in new
            .iter()
            .flat_map(|new| new.slots.iter().map(|slot| (slot, new.id)))
        {
            if self.by_slot.insert(slot.clone(), id).is_none() {
                *self.files_on_card.entry(slot.card).or_default() += 1;
            }
        }
    }

    /// Updates the lookups by blob, size and upload.
    fn update_references(&mut self, old: Option<&Video>, new: Option<&Video>) {
        let hash = |video: Option<&Video>| video.and_then(|video| Some((video.blob?, video.id)));
        if hash(old) != hash(new) {
            if let (Some(pair), Some(old)) = (hash(old), old) {
                self.by_hash.remove(&pair);
                self.by_size.remove(&(old.size_bytes, old.id));
            }
            if let (Some(pair), Some(new)) = (hash(new), new) {
                self.by_hash.insert(pair);
                self.by_size.insert((new.size_bytes, new.id));
            }
        }

        let upload =
            |video: Option<&Video>| video.and_then(|video| Some((video.upload?, video.id)));
        if upload(old) != upload(new) {
            if let Some((upload, _)) = upload(old) {
                self.by_upload.remove(&upload);
            }
            if let Some((upload, id)) = upload(new) {
                self.by_upload.insert(upload, id);
            }
        }
    }

    fn update_footage(&mut self, old: Option<&Video>, new: Option<&Video>) {
        for key in old.into_iter().flat_map(footage_keys) {
            self.by_footage.remove(&key);
        }
        self.by_footage
            .extend(new.into_iter().flat_map(footage_keys));
    }

    fn update_recordings(&mut self, old: Option<&Video>, new: Option<&Video>) {
        let recording = |video: Option<&Video>| {
            let video = video?;
            let is_audio = video.probe.as_deref().is_some_and(Probe::is_audio);
            is_audio.then_some(video.id)
        };
        let (old, new) = (recording(old), recording(new));
        if old != new {
            if let Some(old) = old {
                self.recordings.remove(&old);
            }
            self.recordings.extend(new);
        }
    }
}

fn footage_keys(video: &Video) -> impl Iterator<Item = (VideoId, VideoId)> {
    let parts = video.span().parts.iter().copied();
    parts
        .chain(video.shown_from)
        .map(move |file| (file, video.id))
}

/// A name in the form used for sorting and searching.
pub(crate) fn folded(name: &str) -> Arc<str> {
    protocol::name::folded(name).into()
}

fn named(video: &Video, name: Arc<str>) -> NameEntry {
    NameEntry {
        created_at: video.created_at,
        natural: protocol::name::natural_key(&name).into(),
        name,
        id: video.id,
        length_ms: length_ms(video),
        timecode_ms: video.timecode_ms(),
        shot_at: video.shot_at(),
        size_bytes: video.media_bytes(),
    }
}

/// Duration; zero until it is known.
fn length_ms(video: &Video) -> u32 {
    let probe = video.probe.as_deref();
    probe.map_or(0, |probe| {
        u32::try_from(probe.video.duration_ns / 1_000_000).unwrap_or(u32::MAX)
    })
}
