//! Pure: the groups within which files are joined: a card, or a folder outside any card.

use std::borrow::Cow;
use std::collections::BTreeMap;

use protocol::id::CardId;
use protocol::upload::Detect;
use protocol::upload::span;

use crate::Catalog;
use crate::library::in_place::Loss;
use crate::library::video::Video;
use crate::upload::sidecar::location::{self, Location, Root, SAME_DELIVERY};

/// Files that can be parts of the same recordings.
#[derive(Debug, Default)]
pub(super) struct Group<'a> {
    pub(super) card: Option<CardId>,
    /// Sorted by path.
    pub(super) files: Vec<(Cow<'a, str>, &'a Video)>,
    /// Whether no further file is known to be missing.
    pub(super) is_complete: bool,
}

impl Video {
    /// The location by which a file outside any card is joined, if its ingest asked for that.
    pub(super) fn joinable_location(&self) -> Option<Location> {
        let has_lost_path = self.in_place.as_deref().is_some_and(|place| {
            place.follows.is_some() || place.missing.is_some_and(|loss| loss.why == Loss::Replaced)
        });
        if self.detect.is_none() || !self.slots.is_empty() || has_lost_path {
            return None;
        }

        let place = location::in_storage(self).unwrap_or_else(|| {
            let oldest = self.source_folders.last().map_or("", String::as_str);
            Location::in_source(self.project, oldest, &self.filename)
        });
        let is_span = self.detects(Detect::SPANS) && span::is_relevant(&place.path);
        (is_span || self.track_name().is_some()).then_some(place)
    }

    /// The folder that has all files of its recording, for a joinable file outside any card.
    pub(crate) fn recording_folder(&self) -> Option<Location> {
        let place = self.joinable_location()?;
        Some(place.with_path(span::recording_folder(&place.path)))
    }

    /// Whether one of the paths by which it is joined passes `test`.
    pub(super) fn has_span_path(&self, test: fn(&str) -> bool) -> bool {
        self.detects(Detect::SPANS)
            && (self.slots.iter().any(|slot| test(&slot.path))
                || self
                    .joinable_location()
                    .is_some_and(|place| test(&place.path)))
    }
}

impl Catalog {
    /// The group of a file. A file on several cards belongs to the first of them.
    pub(super) fn group_of(&self, file: &Video) -> Group<'_> {
        match file.slots.first() {
            Some(slot) => self.card_group(slot.card),
            None => self.folder_group(file).unwrap_or_default(),
        }
    }

    pub(super) fn card_group(&self, card: CardId) -> Group<'_> {
        let files = self.files_of_card(card);
        let files: Vec<_> = files
            .map(|(path, file)| (Cow::Borrowed(path), &**file))
            .collect();

        let is_complete = self.card(card).is_some_and(|record| {
            let stored = u32::try_from(files.len() + record.empty.len()).unwrap_or(u32::MAX);
            record.files.is_none_or(|expected| stored >= expected)
        });
        Group {
            card: Some(card),
            files,
            is_complete,
        }
    }

    /// The files that came with `own`. Cameras reuse names and users reuse folders, so a repeated
    /// path starts another group.
    pub(super) fn folder_group(&self, own: &Video) -> Option<Group<'_>> {
        let folder = own
            .recording_folder()
            .filter(|_| self.level.joins_outside_cards())?;
        let ids = self.index.sidecars.joinable.get(&folder)?;
        let mut all: Vec<&Video> = ids
            .iter()
            .filter_map(|id| Some(&**self.video(*id)?))
            .collect();
        all.sort_by_key(|file| file.created_at);

        let mut by_path: BTreeMap<String, &Video> = BTreeMap::new();
        let mut has_own = false;
        let mut previous = all.first()?.created_at;
        for file in all {
            let path = file.joinable_location()?.path;
            let is_repeated = by_path.get(&path).is_some_and(|other| other.blob.is_some());
            let is_late = matches!(folder.root, Root::Unknown(_))
                && file.created_at > previous + SAME_DELIVERY;
            if is_repeated || is_late {
                if has_own {
                    break;
                }
                by_path.clear();
            }

            has_own |= file.id == own.id;
            previous = file.created_at;
            by_path.insert(path, file);
        }

        // A video that was probed before its ingest asked for joining stays as it is.
        by_path.retain(|_, file| file.probe.is_none() || file.spanned.is_some());

        // A folder has no file count, but the metadata of P2 clips counts their audio files.
        let metadata = by_path
            .values()
            .filter_map(|file| file.span().metadata.as_ref());
        let expected: usize = metadata.map(|clip| usize::from(clip.audio_files)).sum();
        let is_complete = by_path
            .keys()
            .filter(|path| span::is_clip_audio(path))
            .count()
            >= expected;

        let files = by_path
            .into_iter()
            .map(|(path, file)| (Cow::Owned(path), file));
        Some(Group {
            card: None,
            files: files.collect(),
            is_complete,
        })
    }
}
