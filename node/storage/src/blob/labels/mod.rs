//! Label files: `HASH.json` next to each original, with the names under which it is used.
//!
//! They identify the originals if the catalogue is lost. Earlier releases ignore them, because they
//! list only files whose name is a hash.

pub mod named_folder;
pub mod sequences;
pub mod service;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use catalog::Catalog;
use catalog::library::video::Video;
use catalog::sequence::pack::PackState;
use catalog::transcript::Basis;
use protocol::id::{BlobHash, CardId, ClusterId, ProjectId, VideoId};
use protocol::time::Timestamp;
use serde::{Deserialize, Serialize};

/// The contents of a label file.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Label {
    pub files: Vec<Entry>,
}

/// One use of an original. A video that is on several cards has an entry for each.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Entry {
    pub name: String,
    pub id: VideoId,
    /// Name of the project.
    pub project: String,
    pub card: Option<CardEntry>,
    /// The cluster that wrote the entry. A restore creates a new cluster.
    pub cluster: ClusterId,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sequence: Option<SequencePart>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_in_trash: bool,
    /// Whether the project is restricted.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_restricted: bool,
    /// The end of its deletion lock, in the catalogue's time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub locked_until: Option<Timestamp>,
    /// For a subtitle file, the videos that a user has attached it to, each with its language.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub attached_to: BTreeMap<VideoId, Option<String>>,
}

/// The image sequence that a pack or a frame list belongs to.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct SequencePart {
    pub id: VideoId,
    pub pattern: String,
    pub folder: String,
    /// The frames of a higher number win. `None` for the frame list.
    pub pack: Option<u64>,
}

/// The location of a file on a camera card.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct CardEntry {
    pub id: CardId,
    /// `None` if the card was deleted before the label was written.
    pub name: Option<String>,
    pub path: String,
}

impl Label {
    /// The path of the label file for the original at `blob`.
    pub(super) fn path(blob: &Path) -> PathBuf {
        blob.with_extension("json")
    }

    /// Reads the label of the original at `blob`. It is empty if its file is missing or invalid.
    pub(crate) fn read(blob: &Path) -> io::Result<Self> {
        match fs::read(Self::path(blob)) {
            Ok(text) => Ok(serde_json::from_slice(&text).unwrap_or_default()),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Self::default()),
            Err(error) => Err(error),
        }
    }

    /// The videos and card files that `current` lacks, without those in the trash.
    fn missing_from(&self, current: &[Entry]) -> Vec<Entry> {
        self.files
            .iter()
            .filter(|old| !old.is_in_trash && old.sequence.is_none())
            .filter(|old| {
                !current
                    .iter()
                    .any(|new| new.replaces(old) && !new.is_on_other_card(old))
            })
            .cloned()
            .collect()
    }

    /// Replaces the entries of `cluster` with `current`. Entries of other clusters are kept unless
    /// they are duplicates, because a restored catalogue can be older than they are.
    fn updated(&self, cluster: ClusterId, current: &[Entry]) -> Self {
        let mut files = current.to_vec();
        // A card leaves the catalogue when its last file is moved to the trash.
        for card in files.iter_mut().filter_map(|entry| entry.card.as_mut()) {
            if card.name.is_none() {
                let mut known = self.files.iter().filter_map(|entry| entry.card.as_ref());
                let known = known.find(|known| known.id == card.id);
                card.name = known.and_then(|known| known.name.clone());
            }
        }
        let is_kept =
            |old: &&Entry| old.cluster != cluster && !current.iter().any(|new| new.replaces(old));
        files.extend(self.files.iter().filter(is_kept).cloned());
        Self { files }
    }
}

impl Entry {
    /// Cards often have the same name. A card's ID changes only when it moves to another project.
    fn is_on_other_card(&self, old: &Self) -> bool {
        let has_moved = self.id == old.id && self.project != old.project;
        let cards = self.card.as_ref().zip(old.card.as_ref());

        !has_moved && cards.is_some_and(|(new, old)| new.id != old.id)
    }

    /// Whether this is the same use as `old`, or the same file uploaded again.
    fn replaces(&self, old: &Self) -> bool {
        match (&self.card, &old.card) {
            (_, None) => {
                self.id == old.id || (self.name == old.name && self.project == old.project)
            }
            (Some(new), Some(old)) => {
                new.path == old.path && (new.id == old.id || new.name == old.name)
            }
            (None, Some(_)) => false,
        }
    }
}

/// The packs of a sequence sort by name in the order in which they must be extracted.
fn name_of(catalog: &Catalog, video: &Video) -> String {
    if video.sequence().is_some() {
        return format!("{}.framelist", video.filename);
    }
    let pack = video.pack().and_then(|pack| {
        let sequence = catalog.original(pack.sequence)?;
        Some(format!("{}.{:08}.tar", sequence.filename, pack.number))
    });
    pack.unwrap_or_else(|| video.filename.clone())
}

/// `None` for ordinary files, and for refused packs, whose files never became frames.
fn sequence_part(catalog: &Catalog, video: &Video) -> Option<SequencePart> {
    let (whole, pack) = match video.pack() {
        Some(pack) if matches!(pack.state, PackState::Refused { .. }) => return None,
        Some(pack) => (catalog.original(pack.sequence)?, Some(pack.number)),
        None => (video, None),
    };
    let sequence = whole.sequence()?;
    Some(SequencePart {
        id: whole.id,
        pattern: sequence.pattern.to_string(),
        folder: sequence.folder.clone(),
        pack,
    })
}

/// Lists the uses of an original in the catalogue, including those in the trash.
fn entries(catalog: &Catalog, cluster: ClusterId, hash: &BlobHash) -> Vec<Entry> {
    let mut entries = Vec::new();
    for video in catalog.originals_of_blob(hash) {
        let project = match catalog.project(video.project) {
            Some(project) => project.name.clone(),
            // The default project has no record until the first user is created.
            None if video.project == ProjectId::LIBRARY => "Library".to_owned(),
            None => video.project.to_string(),
        };
        let entry = |card| Entry {
            name: name_of(catalog, video),
            id: video.id,
            project: project.clone(),
            card,
            cluster,
            sequence: sequence_part(catalog, video),
            is_in_trash: catalog.trashed(video.id).is_some(),
            is_restricted: catalog.is_restricted(video.project),
            locked_until: catalog.locked_until(video),
            attached_to: catalog
                .attachments_of_file(video.id)
                .filter(|attachment| attachment.basis == Basis::Request && !attachment.is_removed)
                .map(|attachment| (attachment.video, attachment.language.clone()))
                .collect(),
        };
        if video.slots.is_empty() {
            entries.push(entry(None));
        }
        entries.extend(video.slots.iter().map(|slot| {
            entry(Some(CardEntry {
                id: slot.card,
                name: catalog.card(slot.card).map(|card| card.name.clone()),
                path: slot.path.clone(),
            }))
        }));
    }
    entries
}
