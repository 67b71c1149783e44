//! Imports the files in an archive's folder that no index lists, because theirs is lost or damaged.

use catalog::Catalog;
use catalog::archive::{DeletionStage, FolderId, Owner};
use futures::TryStreamExt as _;
use node_base::listing::stable_files::is_unfinished;
use node_base::runtime::now;
use node_storage::archive::manifest::{self, Indexes};
use node_storage::archive::marker;
use node_storage::origin::{self, Found};
use protocol::archive_index::{CardInfo, FileInfo, FolderInfo, OwnerInfo};
use protocol::id::{BlobHash, ProjectId, VideoId};
use protocol::time::Timestamp;
use uuid::Uuid;

use super::import::{Import, UNKNOWN_XXH64, unreadable};
use crate::error::Error;

/// Names that file servers and Windows add to a folder.
const SYSTEM_FILES: [&str; 3] = ["@eaDir", "Thumbs.db", "desktop.ini"];

impl Import<'_> {
    /// `step` is the start of the folder's cursors.
    pub(super) async fn unindexed_files(
        &mut self,
        step: &str,
        path: &str,
        indexes: &Indexes,
    ) -> Result<(), Error> {
        // A cold index probably lists them, with their proper IDs and projects.
        if !indexes.cold.is_empty() {
            return Ok(());
        }
        let files = self
            .list_unindexed(path, indexes)
            .await
            .map_err(|error| unreadable(&error))?;
        if files.is_empty() {
            return Ok(());
        }

        let owner = marker::folder_owner(self.store, path)
            .await
            .map_err(|error| unreadable(&error))?;
        let archive = &self.request.archive;
        let Some(folder) = self
            .api
            .catalog
            .read(|all| describe_folder(all, archive, path, indexes, owner))
        else {
            self.fail(
                path,
                &"it has no valid index; upload its files, after extracting any `.tar` packs",
            );
            return Ok(());
        };
        let Some(selection) = self.select(&folder) else {
            return Ok(());
        };

        let claimed_ms = marker::folder_claimed_ms(self.store, path)
            .await
            .map_err(|error| unreadable(&error))?;
        for found in files {
            let cursor = format!("{step}.{}", BlobHash::of(found.key.as_bytes()));
            if selection.is_concealed() || self.begins(cursor) {
                let file = describe_file(&folder, &found.key[path.len() + 1..], &found, claimed_ms);
                Box::pin(self.unindexed_file(&folder, &found.key, file, indexes)).await?;
            }
        }

        Box::pin(self.card_attributes(&folder)).await;
        self.deselect(selection);
        Ok(())
    }

    /// In the order of their cursors.
    async fn list_unindexed(
        &self,
        path: &str,
        indexes: &Indexes,
    ) -> Result<Vec<Found>, origin::Error> {
        let has_own_history = match indexes.newest() {
            Some(index) if index.has_own_history || indexes.damaged.is_empty() => {
                index.has_own_history
            }
            _ => manifest::has_foreign_history(self.store, path).await?,
        };

        let mut files: Vec<Found> = self.store.walk(path)?.try_collect().await?;
        files.retain(|found| {
            found.key.get(path.len() + 1..).is_some_and(|name| {
                found.size_bytes > 0
                    && indexes.current(name).is_none()
                    && (has_own_history || !manifest::is_in_history(name))
                    && !is_system_path(name)
            })
        });
        files.sort_by_cached_key(|found| BlobHash::of(found.key.as_bytes()));
        Ok(files)
    }

    async fn unindexed_file(
        &mut self,
        folder: &FolderInfo,
        key: &str,
        mut file: FileInfo,
        indexes: &Indexes,
    ) -> Result<(), Error> {
        let name = file.name();
        let mut part = self.empty_part(folder.clone(), file.uploaded_at);
        let id = self.folder_id(&part).ok().flatten();
        if id.is_some_and(|id| self.api.catalog.read(|all| has_record(all, id, &name))) {
            return Ok(());
        }

        if self.hides_project(&part) {
            self.hidden_keys.insert(key.to_owned());
        }
        if self.refuse_hidden(&part, key, &file) {
            return Ok(());
        }

        if !self.request.dry_run {
            let Some(checksums) = self.checksums(key, file.size_bytes).await else {
                return Ok(());
            };
            (file.blake3, file.xxh64) = checksums;

            let earlier = indexes
                .get(&name)
                .filter(|listed| listed.file.blake3 == file.blake3);
            if let Some(listed) = earlier {
                // A rename has left it behind, so the catalogue usually has it under its new name.
                file = listed.file.clone();
                if self
                    .api
                    .catalog
                    .read(|all| all.original(file.video).is_some())
                {
                    // Its project is a guess, which must not count as a later move.
                    file.uploaded_at = part.recorded_at;
                }
                if self.announcements.lists(&file.blake3) {
                    return Ok(());
                }
            } else if let Some(video) = self.api.catalog.read(|all| known_video(all, folder, &file))
            {
                file.video = video;
            }
        }

        part.files.push(file);
        self.files(part).await
    }
}

/// Whether other software has added `path` to a folder.
pub(super) fn is_system_path(path: &str) -> bool {
    path.split('/')
        .any(|part| is_unfinished(part) || SYSTEM_FILES.contains(&part))
}

/// Whether the catalogue has a copy or a pending deletion with this name.
fn has_record(catalog: &Catalog, folder: FolderId, name: &str) -> bool {
    let deletion = catalog.last_deletion(folder, name);

    catalog.copy_named(folder, name).is_some()
        || deletion
            .is_some_and(|deletion| !deletion.is_done && deletion.stage != DeletionStage::Withdrawn)
}

/// The video that `file` is a copy of. It may have moved to a restricted project.
fn known_video(catalog: &Catalog, folder: &FolderInfo, file: &FileInfo) -> Option<VideoId> {
    catalog
        .videos_of_blob(&file.blake3)
        .filter(|video| video.in_place.is_none())
        .filter(|video| {
            video.project == folder.project
                || catalog
                    .project(video.project)
                    .is_some_and(|project| project.is_restricted)
        })
        .min_by_key(|video| video.project != folder.project)
        .map(|video| video.id)
}

/// When in doubt, it chooses a restricted project.
pub(super) fn describe_folder(
    catalog: &Catalog,
    archive: &str,
    path: &str,
    indexes: &Indexes,
    owner: Option<Owner>,
) -> Option<FolderInfo> {
    if let Some(index) = indexes
        .valid
        .values()
        .max_by_key(|index| index.folder.is_restricted)
    {
        return Some(index.folder.clone());
    }
    if let Some(folder) = catalog
        .folders_in_archive(archive)
        .find(|folder| folder.is_used && folder.path() == path)
    {
        return Some(manifest::Folder::of(catalog, folder).into_info());
    }

    let (project_name, name) = path.split_once('/')?;
    let owner = match owner? {
        Owner::Card(id) => OwnerInfo::Card(CardInfo {
            id,
            name: name.to_owned(),
            files: None,
        }),
        Owner::Day(date) => OwnerInfo::Day(date),
        // Only an index has a sequence's pattern and settings.
        Owner::Sequence(_) => return None,
    };

    let is_restricted = |id| {
        catalog
            .project(id)
            .map_or(id != ProjectId::LIBRARY, |project| project.is_restricted)
    };
    let project = catalog
        .folders_in_archive(archive)
        .filter(|folder| folder.is_used && folder.base.split('/').next() == Some(project_name))
        .map(|folder| folder.project)
        .max_by_key(|id| is_restricted(*id))
        .unwrap_or_else(|| match project_name {
            "Library" => ProjectId::LIBRARY,
            _ => ProjectId::from_uuid(Uuid::now_v7()),
        });

    Some(FolderInfo {
        base: path.to_owned(),
        number: 1,
        project,
        project_name: project_name.to_owned(),
        is_restricted: is_restricted(project),
        locked_until: None,
        owner,
    })
}

/// Its entry, without its hashes.
fn describe_file(
    folder: &FolderInfo,
    name: &str,
    found: &Found,
    claimed_ms: Option<i64>,
) -> FileInfo {
    // A card's file has the camera's time, which can be years before its upload. The current time
    // would let it replace a newer upload on its card.
    let archived_ms = found.modified_ms.max(claimed_ms.unwrap_or_default());
    let pack = name
        .rsplit('.')
        .nth(1)
        .and_then(|number| number.split('-').next()?.parse::<u64>().ok());

    FileInfo {
        path: name.to_owned(),
        number: 1,
        size_bytes: found.size_bytes,
        xxh64: UNKNOWN_XXH64.to_owned(),
        video: VideoId::from_uuid(Uuid::now_v7()),
        filename: name.rsplit('/').next().unwrap_or(name).to_owned(),
        uploaded_at: Timestamp::from_millis(archived_ms).min(now()),
        is_media: true,
        card_path: matches!(folder.owner, OwnerInfo::Card(_)).then(|| name.to_owned()),
        pack: pack.filter(|_| matches!(folder.owner, OwnerInfo::Sequence(_))),
        ..Default::default()
    }
}
