//! Pure: where a file came from, which decides the files that it can be paired or joined with.

use std::collections::BTreeSet;

use protocol::id::{CardId, ProjectId};
use protocol::time::Span;
use protocol::upload::card;

use crate::Catalog;
use crate::library::video::Video;

/// Files without a known folder belong together only if they arrive within this time.
pub(crate) const SAME_DELIVERY: Span = Span::from_secs(12 * 3600);

/// What a path is relative to.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Root {
    Card(CardId),
    Storage(String),
    /// The clients' file systems. Over time, one path there can have unrelated files.
    Source(ProjectId),
    /// No folder is known, as for single files from a browser.
    Unknown(ProjectId),
}

/// A file or a folder. The name of an image sequence is its pattern.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Location {
    pub(crate) root: Root,
    pub(crate) path: String,
}

impl Location {
    pub(crate) fn new(root: Root, folder: &str, name: &str) -> Self {
        let path = if folder.is_empty() {
            name.to_owned()
        } else {
            format!("{folder}/{name}")
        };
        Self { root, path }
    }

    /// A file in a client's folder, which can have the separators of Windows.
    pub(crate) fn in_source(project: ProjectId, folder: &str, name: &str) -> Self {
        let root = if folder.is_empty() {
            Root::Unknown(project)
        } else {
            Root::Source(project)
        };
        Self::new(root, folder.replace('\\', "/").trim_end_matches('/'), name)
    }

    pub(crate) fn with_path(&self, path: &str) -> Self {
        Self::new(self.root.clone(), "", path)
    }

    /// `None` for the root.
    pub(super) fn parent(&self) -> Option<Self> {
        let folder = self.path.rsplit_once('/').map_or("", |(folder, _)| folder);
        (!self.path.is_empty()).then(|| self.with_path(folder))
    }

    pub(super) fn name(&self) -> &str {
        self.path.rsplit('/').next().unwrap_or_default()
    }

    pub(super) fn stem(&self) -> &str {
        let name = self.name();
        name.rsplit_once('.').map_or(name, |(stem, _)| stem)
    }

    pub(super) fn has_extension(&self, expected: &str) -> bool {
        card::has_extension(self.name(), &[expected])
    }
}

impl Root {
    /// Whether `sidecar` can belong to `file`, if their paths below this root fit.
    pub(super) fn relates(&self, sidecar: &Video, file: &Video) -> bool {
        let is_related = match self {
            Self::Card(_) | Self::Storage(_) => true,
            // Every card of a camera is mounted at the same path. Only its shots have no card path.
            Self::Source(_) => sidecar.slots.is_empty() || file.sequence.is_some(),
            Self::Unknown(_) => {
                let (one, other) = (sidecar.created_at, file.created_at);
                one.max(other) <= one.min(other) + SAME_DELIVERY
            }
        };
        is_related && sidecar.project == file.project
    }
}

impl Catalog {
    /// The locations of `file`, without the source paths that a newer file has come from since.
    pub(super) fn current_locations(&self, file: &Video) -> BTreeSet<Location> {
        let mut places = all(file);
        places.retain(|place| {
            let entries = self.index.sidecars.starting_with(place);
            let entries = entries.take_while(|(other, _)| other == place);
            let mut others = entries.filter_map(|(_, id)| self.video(*id));
            !others.any(|other| {
                other.created_at > file.created_at
                    && other.blob.is_some()
                    && other.blob != file.blob
            })
        });
        places
    }
}

/// All known locations of a file. Its folder in the library isn't one, because users can move it.
pub(super) fn all(file: &Video) -> BTreeSet<Location> {
    let mut found = BTreeSet::new();
    let mut name = file.filename.clone();

    if let Some(sequence) = file.sequence() {
        name = sequence.pattern.to_string();
        found.insert(match sequence.origin.source_storage() {
            Some(storage) => {
                Location::new(Root::Storage(storage.to_owned()), &sequence.folder, &name)
            }
            None => Location::in_source(file.project, &sequence.folder, &name),
        });
    }
    for slot in &file.slots {
        found.insert(Location::new(Root::Card(slot.card), "", &slot.path));
    }
    found.extend(in_storage(file));
    for folder in file.source_folders.as_slice() {
        found.insert(Location::in_source(file.project, folder, &name));
    }

    if found.is_empty() && file.detect.is_some() {
        found.insert(Location::in_source(file.project, "", &name));
    }
    found
}

pub(crate) fn in_storage(file: &Video) -> Option<Location> {
    let place = file.in_place.as_deref()?;
    Some(Location::new(
        Root::Storage(place.folder.clone()),
        "",
        &place.path,
    ))
}

/// Whether two records of a file agree in everything that pairing and its index depend on.
pub(super) fn pairs_alike(old: &Video, new: &Video) -> bool {
    let [old, new] = [old, new].map(|file| {
        let frames = file
            .sequence()
            .map(|shot| (&shot.origin, &shot.folder, &shot.pattern));
        let places = (&file.slots, &file.in_place, &file.source_folders, frames);
        (
            &file.filename,
            file.project,
            file.blob,
            file.detect,
            file.is_stored_only,
            places,
        )
    });
    old == new
}
