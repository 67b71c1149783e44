//! Pure: selects the next files to copy, verify and delete in one folder of an archive.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::BTreeSet;

use catalog::Catalog;
use catalog::archive::rename::{Outdated, Promotion};
use catalog::archive::{ArchiveCopy, Deletion, Folder, FolderId};
use protocol::cluster::rendezvous;
use protocol::id::{BlobHash, NodeId, VideoId};

use super::manifest;

/// Limits of a batch. Its files count only when it is complete, so a crash repeats their reading.
const FILES_MAX: usize = 200;
const BYTES_MAX: u64 = 32 << 30;
/// Limit on the names in a batch's deletions, which must fit into a log entry.
const NAME_BYTES_MAX: usize = 32 << 10;

/// Work on one folder, which becomes one generation of its checksum files.
#[derive(Debug, Clone)]
pub(crate) struct Batch {
    pub(crate) folder: Folder,
    /// The ID that the archive's marker must have.
    pub(crate) archive_id: String,
    /// See [`Catalog::revision`].
    pub(crate) revision: u64,
    pub(crate) description: manifest::Folder,
    pub(crate) tasks: Vec<Task>,
    pub(crate) deletions: Vec<Deletion>,
    /// Whether the folder has no files after the deletions.
    pub(crate) empties_folder: bool,
    /// Set if the batch refreshes the folder, which it does only without tasks.
    pub(crate) outdated: Option<Outdated>,
    pub(crate) promotions: Vec<Promotion>,
    /// All written copies in the folder, if the batch verifies its indexes.
    pub(crate) recorded: Vec<manifest::File>,
    /// The copies in the folder that have the contents of a deletion, which may be their spare.
    pub(crate) survivors: Vec<Survivor>,
}

#[derive(Debug, Clone)]
pub(crate) struct Survivor {
    pub(crate) video: VideoId,
    pub(crate) blob: BlobHash,
    pub(crate) name: String,
}

/// One due copy.
#[derive(Debug, Clone)]
pub(crate) struct Task {
    pub(crate) video: VideoId,
    pub(crate) blob: BlobHash,
    pub(crate) size_bytes: u64,
    pub(crate) copy: ArchiveCopy,
    pub(crate) key: String,
    /// Whether another intact copy exists.
    pub(crate) has_source: bool,
    pub(crate) description: manifest::File,
}

impl Batch {
    /// The next work in a folder, without the originals in `skipped`; `None` if there is none.
    pub(crate) fn next(
        catalog: &Catalog,
        id: FolderId,
        skipped: &BTreeSet<VideoId>,
    ) -> Option<Self> {
        let folder = catalog.archive_folder(id)?;
        let (mut tasks, mut bytes) = (Vec::new(), 0);
        for (file, copy) in catalog
            .due_copies(id)
            .filter(|(it, _)| !skipped.contains(&it.id))
        {
            if tasks.len() == FILES_MAX || bytes >= BYTES_MAX {
                break;
            }
            bytes += file.size_bytes;
            tasks.push(Task {
                video: file.id,
                blob: file.blob?,
                size_bytes: file.size_bytes,
                copy: copy.clone(),
                key: catalog.archive_key(copy)?,
                has_source: catalog.can_repair_archives(file),
                description: manifest::File::of(catalog, file, copy),
            });
        }
        let mut name_bytes = 0;
        let deletions = catalog.due_deletions(id).take(FILES_MAX).take_while(|it| {
            name_bytes += it.name.len();
            name_bytes <= NAME_BYTES_MAX
        });
        let deletions: Vec<Deletion> = deletions.cloned().collect();
        let outdated = catalog.outdated_folder(id).filter(|_| tasks.is_empty());
        if tasks.is_empty() && deletions.is_empty() && outdated.is_none() {
            return None;
        }
        let is_last = catalog.due_deletions(id).nth(deletions.len()).is_none();
        let verifies_indexes =
            outdated.is_some() || tasks.iter().any(|task| task.copy.verified_at.is_some());
        let recorded = catalog
            .copies_in_folder(id)
            .take_while(|_| verifies_indexes)
            .filter(|(_, copy)| copy.verified_at.is_some())
            .map(|(file, copy)| manifest::File::of(catalog, file, copy));

        Some(Self {
            outdated,
            promotions: outdated.map_or_else(Vec::new, |_| catalog.promotions(id).collect()),
            recorded: recorded.collect(),
            survivors: survivors(catalog, folder, &deletions),
            archive_id: catalog.archive(&folder.archive)?.details.id.clone(),
            description: manifest::Folder::of(catalog, folder),
            revision: catalog.revision(),
            empties_folder: folder.is_closed && is_last,
            folder: folder.clone(),
            tasks,
            deletions,
        })
    }

    /// The path in the archive of the folder's file `name`.
    pub(crate) fn key(&self, name: &str) -> String {
        format!("{}/{name}", self.folder.path())
    }
}

fn survivors(catalog: &Catalog, folder: &Folder, deletions: &[Deletion]) -> Vec<Survivor> {
    if !catalog.renames_in(&folder.archive) {
        return Vec::new();
    }

    let mut found = Vec::new();
    for blob in deletions
        .iter()
        .map(|deletion| deletion.blob)
        .collect::<BTreeSet<_>>()
    {
        for file in catalog.originals_of_blob(&blob) {
            let copies = file
                .archive_copies()
                .filter(|copy| copy.folder == folder.id && copy.verified_at.is_some());
            found.extend(copies.map(|copy| Survivor {
                video: file.id,
                blob,
                name: copy.name(),
            }));
        }
    }
    found
}

/// The node that works on a folder, preferably one at a site that has its next file.
/// Nodes can disagree for a moment, which only duplicates work.
pub(crate) fn writer(catalog: &Catalog, id: FolderId, online: &BTreeSet<NodeId>) -> Option<NodeId> {
    let folder = catalog.archive_folder(id)?;
    let file = catalog.due_copies(id).next().map(|(file, _)| file);
    let project = file.map_or(folder.project, |file| file.project);
    let site = |node: NodeId| catalog.node(node).map(|node| &node.site);
    let holders: Vec<NodeId> = file
        .into_iter()
        .flat_map(catalog::library::video::Video::intact_copies)
        .collect();
    let nodes = catalog.archive_nodes(&folder.archive, project);
    nodes
        .filter(|node| online.contains(node))
        .min_by_key(|node| {
            let is_far = !holders.iter().any(|holder| site(*holder) == site(*node));
            (is_far, rendezvous::score(&id.to_be_bytes(), *node))
        })
}
