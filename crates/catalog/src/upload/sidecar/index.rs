//! Pure: index of sidecar files and their media by location, and of the work that is due.

use protocol::id::VideoId;

use super::location::{self, Location, Root};
use super::{checksum, grade};
use crate::index::{link, unlink};
use crate::library::video::Video;
use crate::persistent::{Map, Set};

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct SidecarIndex {
    /// The locations that the indexes of cards and of in-place files don't have.
    pub(super) by_location: Set<(Location, VideoId)>,
    /// The entries of `by_location` that are image sequences.
    sequences: Set<(Location, VideoId)>,
    /// Grade files and their paths, by folder and folded name without the extension.
    pub(super) grades: Map<(Location, String), Set<(VideoId, String)>>,
    /// Checksum files and their paths, by the folder that they describe.
    pub(super) checksums: Map<Location, Set<(VideoId, String)>>,
    /// The files outside cards that may be joined, by the folder of their recording.
    pub(crate) joinable: Map<Location, Set<VideoId>>,
    pub(super) due_grades: Set<VideoId>,
    pub(super) due_checksums: Set<VideoId>,
}

impl SidecarIndex {
    /// Updates the index when the record `old` of the file `id` is replaced by `new`.
    pub(crate) fn updated(&mut self, id: VideoId, old: Option<&Video>, new: Option<&Video>) {
        let pairing = new.and_then(|file| file.pairing.as_deref());
        set(
            &mut self.due_grades,
            id,
            pairing.is_some_and(|state| state.grade.is_due),
        );
        set(
            &mut self.due_checksums,
            id,
            pairing.is_some_and(|state| state.checksum.is_due),
        );

        if old
            .zip(new)
            .is_some_and(|(old, new)| location::pairs_alike(old, new))
        {
            return;
        }
        if let Some(old) = old {
            self.set_file(old, false);
        }
        if let Some(new) = new {
            self.set_file(new, true);
        }
    }

    fn set_file(&mut self, file: &Video, is_present: bool) {
        if let Some(folder) = file.recording_folder() {
            set_link(&mut self.joinable, folder, file.id, is_present);
        }

        for place in location::all(file) {
            let entry = || (file.id, place.path.clone());
            if let Some(key) = grade::key(file, &place) {
                set_link(&mut self.grades, key, entry(), is_present);
            }
            if let Some(base) = checksum::base(file, &place) {
                set_link(&mut self.checksums, base, entry(), is_present);
            }
            if file.sequence.is_some() {
                set(&mut self.sequences, (place.clone(), file.id), is_present);
            }
            if file.sequence.is_some() || matches!(place.root, Root::Source(_) | Root::Unknown(_)) {
                set(&mut self.by_location, (place, file.id), is_present);
            }
        }
    }

    /// The entries of `by_location` whose path starts with that of `prefix`.
    pub(super) fn starting_with<'a>(
        &'a self,
        prefix: &'a Location,
    ) -> impl Iterator<Item = &'a (Location, VideoId)> {
        self.below(prefix, false)
    }

    /// Like [`Self::starting_with`], but can leave out all files except image sequences.
    pub(super) fn below<'a>(
        &'a self,
        prefix: &'a Location,
        only_sequences: bool,
    ) -> impl Iterator<Item = &'a (Location, VideoId)> {
        let entries = if only_sequences {
            &self.sequences
        } else {
            &self.by_location
        };

        let rest = entries.range((prefix.clone(), VideoId::LEAST)..);
        rest.take_while(move |(place, _)| {
            place.root == prefix.root && place.path.starts_with(&prefix.path)
        })
    }
}

fn set<T: Ord + Clone>(values: &mut Set<T>, value: T, is_present: bool) {
    if is_present {
        values.insert(value);
    } else {
        values.remove(&value);
    }
}

fn set_link<K: Ord + Clone, V: Ord + Clone>(
    map: &mut Map<K, Set<V>>,
    key: K,
    value: V,
    is_present: bool,
) {
    if is_present {
        link(map, key, value);
    } else {
        unlink(map, &key, &value);
    }
}
