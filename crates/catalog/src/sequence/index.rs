//! Pure: index of sequences, their packs, and the WAV files that can be their audio.

use protocol::id::{GenerationId, ProjectId, VideoId};
use protocol::name::fold_for_search;
use protocol::sequence::name::Pattern;
use protocol::time::Timestamp;

use super::Origin;
use super::pack::{MERGE_FROM, PackState, SMALL_BYTES};
use crate::library::video::Video;
use crate::persistent::{Map, Set};
use crate::render::generation::Generation;

/// Where a folder and a pattern identify a sequence.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Scope {
    Project(ProjectId),
    Storage(String),
    /// The sequences that have left this storage. Neither a scan nor a client can open them.
    Stored(String),
}

/// Videos by project and name.
type Names = Set<(ProjectId, String, VideoId)>;

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct SequenceIndex {
    /// A move or a restore can give several sequences one identity. The newest gets the frames.
    identities: Map<(Scope, String, Pattern), Set<VideoId>>,
    /// The folder of each sequence, normalised for searching.
    folders: Map<VideoId, Box<str>>,
    /// All sequences, by the name of their shot in lower case.
    pub(super) shots: Names,
    /// The sequences that have a version number, by what their versions have in common.
    pub(super) versions: Names,
    /// The published WAV files, by their name in lower case.
    pub(super) audio: Names,
    /// The sequences whose next generation or probe can start.
    pub(super) due: Set<VideoId>,
    /// The sequences without a frame list, by the time at which they were last opened.
    pub(super) empty: Set<(Timestamp, VideoId)>,
    /// Packs by sequence and number.
    packs: Set<(VideoId, u64, VideoId)>,
    pub(super) pending: Set<(VideoId, u64, VideoId)>,
    pub(super) merged: Set<VideoId>,
    /// The number of small listed packs of each sequence.
    small: Map<VideoId, usize>,
    /// The sequences with enough of them for a merge.
    pub(super) mergeable: Set<VideoId>,
    /// The generations with inherited units that haven't been copied.
    pub(super) to_copy: Set<GenerationId>,
}

impl SequenceIndex {
    pub(super) fn find(&self, scope: Scope, folder: &str, pattern: &Pattern) -> Option<VideoId> {
        let key = (scope, folder.to_owned(), pattern.clone());
        self.identities.get(&key)?.last().copied()
    }

    /// The sequences whose folder contains `word`, which must be normalised for searching.
    pub(crate) fn with_folder(&self, word: &str) -> impl Iterator<Item = VideoId> {
        let found = self.folders.iter().filter(move |(_, it)| it.contains(word));
        found.map(|(id, _)| *id)
    }

    pub(super) fn in_scope(&self, scope: &Scope) -> impl Iterator<Item = VideoId> + use<'_> {
        let least = Pattern {
            prefix: String::new(),
            padding: 0,
            suffix: String::new(),
        };
        let scope = scope.clone();
        let from = self
            .identities
            .range((scope.clone(), String::new(), least)..);
        let own = from.take_while(move |((of, ..), _)| *of == scope);
        own.filter_map(|(_, ids)| ids.last().copied())
    }

    pub(super) fn packs_of(&self, sequence: VideoId) -> impl DoubleEndedIterator<Item = VideoId> {
        let all = (sequence, 0, VideoId::LEAST)..(sequence, u64::MAX, VideoId::LEAST);
        self.packs.range(all).map(|(.., id)| *id)
    }

    /// Updates the index when `old` is replaced by `new`.
    pub(crate) fn updated(&mut self, old: Option<&Video>, new: Option<&Video>) {
        for (video, is_present) in [(old, false), (new, true)] {
            let Some(video) = video else { continue };
            self.set_sequence(video, is_present);
            self.set_pack(video, is_present);
            if let Some(name) = super::names::wav_name(video) {
                let key = (video.project, name, video.id);
                set(&mut self.audio, key, is_present);
            }
        }
    }

    pub(crate) fn generation_updated(&mut self, id: GenerationId, new: Option<&Generation>) {
        let has_units = new.is_some_and(|new| new.units_to_copy().next().is_some());
        set(&mut self.to_copy, id, has_units);
    }

    fn set_sequence(&mut self, video: &Video, is_present: bool) {
        let Some(sequence) = video.sequence() else {
            return;
        };
        let (id, project) = (video.id, video.project);
        let (folder, pattern) = (&sequence.folder, &sequence.pattern);
        let scope = Scope::of(&sequence.origin, project);
        let key = (scope, folder.clone(), pattern.clone());
        let ids = self.identities.entry(key.clone()).or_default();
        set(ids, id, is_present);
        if ids.is_empty() {
            self.identities.remove(&key);
        }
        if is_present {
            self.folders.insert(id, fold_for_search(folder).into());
        } else {
            self.folders.remove(&id);
        }
        let shot = pattern.shot(folder).to_lowercase();
        set(&mut self.shots, (project, shot, id), is_present);
        if let Some(version) = pattern.version(folder) {
            set(&mut self.versions, (project, version.key, id), is_present);
        }
        let is_idle =
            video.failure.is_some() || (sequence.probed.is_some() && video.building.is_none());
        if sequence.is_outdated && sequence.contents.is_some() && is_idle {
            set(&mut self.due, id, is_present);
        }
        if sequence.contents.is_none() {
            set(&mut self.empty, (sequence.changed_at, id), is_present);
        }
    }

    fn set_pack(&mut self, file: &Video, is_present: bool) {
        let Some(pack) = file.pack() else { return };
        let key = (pack.sequence, pack.number, file.id);
        set(&mut self.packs, key, is_present);
        match pack.state {
            PackState::Pending => set(&mut self.pending, key, is_present),
            PackState::Merged { .. } => set(&mut self.merged, file.id, is_present),
            PackState::Listed if file.size_bytes < SMALL_BYTES => {
                let before = self.small.remove(&pack.sequence).unwrap_or(0);
                let small = before.saturating_add_signed(if is_present { 1 } else { -1 });
                self.small
                    .extend((small > 0).then_some((pack.sequence, small)));
                set(&mut self.mergeable, pack.sequence, small >= MERGE_FROM);
            }
            PackState::Listed | PackState::Uploading | PackState::Refused { .. } => {}
        }
    }
}

impl Scope {
    pub(super) fn of(origin: &Origin, project: ProjectId) -> Self {
        match origin {
            Origin::Uploaded | Origin::Watched => Self::Project(project),
            Origin::InPlace { storage } => Self::Storage(storage.clone()),
            Origin::Stored { storage } => Self::Stored(storage.clone()),
        }
    }
}

/// The videos of a project whose name starts with `prefix`, sorted by name and then by ID.
pub(super) fn starting_with<'a>(
    names: &'a Names,
    project: ProjectId,
    prefix: &'a str,
) -> impl Iterator<Item = (&'a str, VideoId)> {
    let from = names.range((project, prefix.to_owned(), VideoId::LEAST)..);
    let own = from.take_while(move |(of, name, _)| *of == project && name.starts_with(prefix));
    own.map(|(_, name, id)| (name.as_str(), *id))
}

/// The videos of a project with this name, oldest first.
pub(super) fn named<'a>(
    names: &'a Names,
    project: ProjectId,
    name: &'a str,
) -> impl Iterator<Item = VideoId> {
    starting_with(names, project, name).map_while(move |(other, id)| (other == name).then_some(id))
}

fn set<T: Ord + Clone>(items: &mut Set<T>, item: T, is_present: bool) {
    if is_present {
        items.insert(item);
    } else {
        items.remove(&item);
    }
}
