//! Serves `POST /api/v1/originals/import`, which adds an archive's files to the library.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use api_types::problem::Problem;
use api_types::storage::import::{ArchiveImport, ImportArchive};
use axum::Extension;
use axum::extract::State;
use catalog::access::caller::Caller;
use catalog::archive::import::{IMPORTED_AT_ONCE, ImportFiles, Skip};
use catalog::archive::rename::Rename;
use catalog::archive::{ArchiveCommand, DeletionStage, FolderId};
use catalog::{Catalog, Command};
use futures::future::try_join_all;
use node_storage::archive::Announcements;
use node_storage::archive::manifest::{self, Indexes};
use node_storage::origin::{self, Origin};
use protocol::archive_index::{FileInfo, FolderInfo, Index};
use protocol::id::BlobHash;
use protocol::time::Timestamp;
use tokio::time::Instant;

use super::import_unindexed::describe_folder;
use super::take_over::check_owner;
use crate::error::Error;
use crate::server::extract::Json;
use crate::server::local_client::Local;
use crate::state::Api;

/// A request starts no further index after this time. Each request lists the indexes again, so it
/// works for longer if the listing is slow.
const WORK_FOR: Duration = Duration::from_secs(5);
const WORK_PER_LISTING: u32 = 4;
/// Number of reasons in a response, and of changes.
const ERRORS_LISTED: usize = 20;
/// Number of missing files among them, and of deleted ones.
const MISSING_LISTED: u64 = 5;
const COLD_WITHOUT_INDEX: &str = "it has no index, and is in cold storage; restore it with the provider's tools, and import again";
/// The catalogue requires an XXH64, but doesn't store it.
pub(super) const UNKNOWN_XXH64: &str = "0000000000000000";

/// The state of one request.
pub(crate) struct Import<'a> {
    pub(super) api: &'a Api,
    pub(super) caller: Caller,
    pub(super) request: &'a ImportArchive,
    pub(super) store: &'a Origin,
    pub(super) announcements: Announcements,
    pub(super) until: Instant,
    pub(super) result: ArchiveImport,
    /// The result for the files at `hidden_keys`, which the caller can't see.
    pub(super) hidden: ArchiveImport,
    pub(super) hidden_keys: BTreeSet<String>,
    /// Advice that isn't about a single file.
    pub(super) notes: BTreeSet<String>,
}

/// The effect of importing a file.
#[derive(Clone, Copy)]
enum Change {
    Add,
    /// The catalogue has the file, but not this copy of it.
    Relink,
    /// The catalogue has missed its move to a restricted project.
    Move,
}

/// Import the originals in an archive
///
/// The files stay in the archive, and their videos are rendered from there. Each request handles
/// one part: repeat it with `next_cursor` until that is `null`. Files that the library already has
/// are skipped, so an interrupted import can also start again.
#[utoipa::path(post, path = "/api/v1/originals/import", tag = "videos", operation_id = "originals_import",
    request_body = ImportArchive,
    responses((status = 200, body = ArchiveImport), (status = 404, body = Problem), (status = 409, body = Problem)))]
pub(crate) async fn import_archive(
    State(api): State<Api>,
    caller: Caller,
    local: Option<Extension<Local>>,
    Json(request): Json<ImportArchive>,
) -> Result<Json<ArchiveImport>, Error> {
    let name = request.archive.as_str();
    let is_cold = api
        .catalog
        .read(|all| all.archive_or_refuse(name).map(|it| it.details.is_cold))?;
    let archives = api.blobs.configured_archives();
    let Some((archives, target)) = archives.and_then(|it| Some((it, it.mounted(name)?))) else {
        return Err(api.catalog.read(|all| not_mounted(all, name)));
    };
    check_owner(&api, &target.store, local.is_some()).await?;

    let began = Instant::now();
    let listings = tokio::try_join!(
        manifest::all_folders(&target.store),
        Announcements::read(&target.store)
    );
    let (folders, announcements) = listings.map_err(|error| unreadable(&error))?;
    let report = archives.reports().into_iter().find(|it| it.name == name);
    let mut import = Import::new(
        &api,
        caller,
        &request,
        &target.store,
        announcements,
        is_cold,
    );
    import.result.archive_problem = report.and_then(|it| it.problem);

    let work_for = WORK_FOR.max(began.elapsed() * WORK_PER_LISTING);
    Box::pin(import.folders(&folders, work_for)).await?;
    Ok(Json(import.finish()))
}

impl<'a> Import<'a> {
    pub(crate) fn new(
        api: &'a Api,
        caller: Caller,
        request: &'a ImportArchive,
        store: &'a Origin,
        announcements: Announcements,
        is_cold: bool,
    ) -> Self {
        Self {
            api,
            caller,
            request,
            store,
            announcements,
            until: Instant::now() + WORK_FOR,
            result: ArchiveImport {
                is_cold,
                ..Default::default()
            },
            hidden: ArchiveImport::default(),
            hidden_keys: BTreeSet::new(),
            notes: BTreeSet::new(),
        }
    }

    /// Imports the folders at `paths`, from the request's cursor until `work_for` has passed.
    pub(crate) async fn folders(
        &mut self,
        paths: &BTreeSet<String>,
        work_for: Duration,
    ) -> Result<(), Error> {
        self.until = Instant::now() + work_for;

        // Files without an index come last, when their projects are known. A hash keeps the names of
        // restricted projects out of the cursor.
        let mut steps = BTreeMap::new();
        for path in paths {
            let hash = BlobHash::of(path.as_bytes());
            steps.insert(format!("indexed-{hash}"), (path, true));
            steps.insert(format!("unindexed-{hash}"), (path, false));
        }

        let cursor = self.request.cursor.as_deref().unwrap_or_default();
        let first = cursor.split('.').next().unwrap_or_default();
        for (step, (path, is_indexed)) in steps.split_off(first) {
            let is_new = self.begins(step.clone());
            if self.result.next_cursor.is_some() {
                break;
            }

            let indexes = Indexes::read(self.store, path)
                .await
                .map_err(|error| unreadable(&error))?;
            if is_indexed {
                if is_new {
                    self.report_unreadable(path, &indexes);
                }
                Box::pin(self.indexed_files(&step, &indexes)).await?;
            } else {
                Box::pin(self.unindexed_files(&step, path, &indexes)).await?;
                if let Some(index) = indexes.newest()
                    && let Some(selection) = self.select(&index.folder)
                {
                    Box::pin(self.card_attributes(&index.folder)).await;
                    self.deselect(selection);
                }
            }
        }
        Ok(())
    }

    /// Whether this request does the step at `cursor`. Call it in the order of the cursors.
    pub(super) fn begins(&mut self, cursor: String) -> bool {
        let first = self.request.cursor.as_deref().unwrap_or_default();
        if self.result.next_cursor.is_some() || cursor.as_str() < first {
            return false;
        }

        // Each request does at least one step.
        if cursor != first && Instant::now() >= self.until {
            self.result.next_cursor = Some(cursor);
        }
        self.result.next_cursor.is_none()
    }

    fn report_unreadable(&mut self, path: &str, indexes: &Indexes) {
        let folder = self
            .api
            .catalog
            .read(|all| describe_folder(all, &self.request.archive, path, indexes, None));
        let part = folder.map(|folder| self.empty_part(folder, Timestamp::default()));
        if part.is_some_and(|part| self.hides_project(&part)) {
            let keys = indexes.damaged.iter().chain(&indexes.cold);
            self.hidden_keys.extend(keys.cloned());
        }

        for key in &indexes.damaged {
            self.explain(
                key,
                &"it is not a valid index, so its files are imported by their names and contents",
            );
        }
        for key in &indexes.cold {
            self.fail(key, &"this index is in cold storage; restore it with the provider's tools, and import again");
        }
    }

    /// The newest index comes first, so that the newest file gets a card's path.
    async fn indexed_files(&mut self, step: &str, indexes: &Indexes) -> Result<(), Error> {
        for (&number, index) in indexes.valid.iter().rev() {
            // In this order, the cursors don't show which indexes have the requested name.
            if !self.begins(format!("{step}.{:010}", u32::MAX - number)) {
                continue;
            }
            let Some(selection) = self.select(&index.folder) else {
                continue;
            };

            let mut index = index.clone();
            index.files.retain(|file| {
                indexes
                    .get(&file.name())
                    .is_some_and(|listed| listed.is_current && listed.number == number)
            });
            self.index(index, indexes).await?;
            self.deselect(selection);
        }
        Ok(())
    }

    pub(super) fn empty_part(&self, folder: FolderInfo, recorded_at: Timestamp) -> ImportFiles {
        ImportFiles {
            archive: self.request.archive.clone(),
            folder,
            recorded_at,
            files: Vec::new(),
            empty: Vec::new(),
            requested_by: None,
        }
    }

    async fn index(&mut self, mut index: Index, indexes: &Indexes) -> Result<(), Error> {
        let none = self.empty_part(index.folder, index.recorded_at);
        index.files.sort_by_key(|file| Reverse(file.uploaded_at));
        for files in index.files.chunks(IMPORTED_AT_ONCE) {
            let mut part = none.clone();
            part.files = files.to_vec();
            Box::pin(self.correct_names(&part, indexes)).await?;
            self.files(part).await?;
        }
        let empty: Vec<String> = index
            .empty
            .into_keys()
            .filter(|_| !self.request.dry_run)
            .collect();
        for paths in empty.chunks(IMPORTED_AT_ONCE) {
            let mut part = none.clone();
            part.empty = paths.to_vec();
            part.empty = self
                .api
                .catalog
                .read(|all| all.empty_files_to_import(None, &part));
            if !part.empty.is_empty() {
                self.propose(part).await?;
            }
        }
        Ok(())
    }

    /// Follows the renames that a newer catalogue has made.
    async fn correct_names(&mut self, part: &ImportFiles, indexes: &Indexes) -> Result<(), Error> {
        let api = self.api;
        let catalog = &api.catalog;
        let dry_run = self.request.dry_run;
        let Ok(Some(folder)) = self.folder_id(part) else {
            return Ok(());
        };

        self.hide_files(part);
        for file in &part.files {
            let name = file.name();
            let key = format!("{}/{name}", part.folder_path());

            let eviction = catalog
                .read(|all| all.eviction_for(folder, file, &|name| indexes.get(name).is_some()));
            if let Some((rename, is_written)) = eviction.filter(|_| !dry_run) {
                // The index can be the one that is wrong, so only a hash takes a name from a written copy.
                if !is_written || self.has_contents(&key, file).await {
                    self.rename(rename).await?;
                }
            }

            if let Some(rename) = catalog.read(|all| all.correction_for(folder, file)) {
                let size_bytes = self
                    .store
                    .size(&key)
                    .await
                    .map_err(|error| unreadable(&error))?;
                if size_bytes != Some(file.size_bytes) {
                    continue;
                }

                self.result_for(&key).relinked.add_file(file.size_bytes);
                self.list_change("", &key, &format!("renamed from {}", rename.from));
                if !dry_run {
                    self.rename(rename).await?;
                }
            }
        }
        Ok(())
    }

    /// False too if it can't be read. The file is then reported, because its name stays taken.
    async fn has_contents(&self, key: &str, file: &FileInfo) -> bool {
        let found = manifest::checksums(self.store, key, file.size_bytes).await;
        matches!(found, Ok(Some((hash, _))) if hash == file.blake3)
    }

    async fn rename(&self, rename: Rename) -> Result<(), Error> {
        let command = Command::Archive(ArchiveCommand::Rename(Box::new(rename)));
        self.api.catalog.propose(Caller::Node, command).await?;
        Ok(())
    }

    /// The BLAKE3 and XXH64 of a file. Reports it as failed if it can't be read.
    pub(super) async fn checksums(
        &mut self,
        key: &str,
        size_bytes: u64,
    ) -> Option<(BlobHash, String)> {
        match manifest::checksums(self.store, key, size_bytes).await {
            Ok(Some(checksums)) => return Some(checksums),
            Ok(None) => self.fail(key, &COLD_WITHOUT_INDEX),
            Err(error) => self.fail(key, &error),
        }
        None
    }

    pub(crate) async fn files(&mut self, mut part: ImportFiles) -> Result<(), Error> {
        for file in &mut part.files {
            if file.xxh64.is_empty() {
                UNKNOWN_XXH64.clone_into(&mut file.xxh64);
            }
        }

        self.hide_files(&part);
        let (checks, folder) = (self.check(&part), part.folder_path());
        let folder_id = self.folder_id(&part).ok().flatten();
        let mut new = Vec::new();
        let mut must_restrict = false;
        for (file, check) in std::mem::take(&mut part.files).into_iter().zip(checks) {
            let key = format!("{folder}/{}", file.name());
            if matches!(check, Ok(()) | Err(Skip::Known)) {
                let warning = self
                    .api
                    .catalog
                    .read(|all| all.import_warning(&part, folder_id, &file));
                if let Some(warning) = warning {
                    self.list_change("Warning: ", &key, &warning);
                }
            }

            match check {
                Ok(()) | Err(Skip::NameTaken) if self.is_deleted_elsewhere(&part, &key, &file) => {
                    self.count_deleted(&key, &"another catalogue has deleted it permanently; to keep it, run `reelmesh originals import --include-deleted`");
                }
                Ok(()) => new.push((key, file)),
                // A real import corrects the names first.
                Err(Skip::NameTaken) if self.request.dry_run => new.push((key, file)),
                Err(Skip::Deleted) => self.count_deleted(&key, &Skip::Deleted),
                Err(Skip::Known) => {
                    must_restrict |= self.has_missed_restriction(&part, folder_id, &file);
                    self.result_for(&key).known += 1;
                }
                Err(reason) => self.fail(&key, &reason),
            }
        }
        let store = self.store;
        let sizes: Vec<_> = new.iter().map(|(key, _)| store.size(key)).collect();
        let sizes = try_join_all(sizes).await.map_err(|it| unreadable(&it))?;
        for ((key, file), size_bytes) in new.into_iter().zip(sizes) {
            match size_bytes {
                None => self.count_missing(&key),
                Some(size_bytes) if size_bytes == file.size_bytes => {
                    must_restrict |= self.has_missed_restriction(&part, folder_id, &file);
                    if self.refuse_hidden(&part, &key, &file) {
                        continue;
                    }

                    let cancels = self.request.include_deleted && !self.request.dry_run;
                    if cancels && self.announcements.contains(&key, &file.blake3) {
                        Announcements::cancel(store, &key, &file.blake3)
                            .await
                            .map_err(|error| unreadable(&error))?;
                    }
                    part.files.push(file);
                }
                Some(_) => self.fail(&key, &"its size differs from that in the index"),
            }
        }

        if must_restrict {
            Box::pin(self.restrict_again(part.folder.project)).await?;
        } else {
            self.note_lost_settings(&part);
        }

        let changes = self.changes(&part);
        let is_applied = !self.request.dry_run && !part.files.is_empty();
        if is_applied {
            self.propose(part.clone()).await?;
        }
        for ((file, change), check) in part.files.iter().zip(changes).zip(self.check(&part)) {
            let key = format!("{folder}/{}", file.name());
            if !is_applied || check == Err(Skip::Known) {
                self.count(&key, file, change, &part.folder.project_name);
            } else {
                let reason = check.err().unwrap_or(Skip::Invalid);
                self.fail(&key, &reason);
            }
        }
        Ok(())
    }

    fn has_missed_restriction(
        &self,
        part: &ImportFiles,
        folder: Option<FolderId>,
        file: &FileInfo,
    ) -> bool {
        self.api
            .catalog
            .read(|all| all.has_missed_restriction(part, folder, file))
    }

    /// Whether importing `file` would bring back a video that another catalogue has deleted.
    fn is_deleted_elsewhere(&self, part: &ImportFiles, key: &str, file: &FileInfo) -> bool {
        if self.request.include_deleted || !self.announcements.contains(key, &file.blake3) {
            return false;
        }

        let folder = self.folder_id(part).ok().flatten();
        self.api.catalog.read(|all| {
            let own = folder.and_then(|id| all.last_deletion(id, &file.name()));
            all.original(file.video).is_none()
                && own.is_none_or(|deletion| deletion.stage != DeletionStage::Withdrawn)
        })
    }

    pub(super) fn folder_id(&self, part: &ImportFiles) -> Result<Option<FolderId>, Skip> {
        self.api
            .catalog
            .read(|all| all.folder_to_import(None, part))
    }

    fn check(&self, part: &ImportFiles) -> Vec<Result<(), Skip>> {
        self.api.catalog.read(|all| all.check_import(None, part))
    }

    async fn propose(&self, mut part: ImportFiles) -> Result<(), Error> {
        let importer = self.prepare_importer(&part).await?;
        if importer != self.caller {
            part.requested_by = self.caller.by().map(|by| by.who);
        }

        let command = Command::Archive(ArchiveCommand::Import(Box::new(part)));
        self.api.catalog.propose(importer, command).await?;
        Ok(())
    }

    /// The change for each file of `part`, which has yet to be imported.
    fn changes(&self, part: &ImportFiles) -> Vec<Change> {
        let folder = self.folder_id(part).ok().flatten();

        self.api.catalog.read(|all| {
            let changes = part
                .files
                .iter()
                .map(|file| match all.original(file.video) {
                    None => Change::Add,
                    Some(_) if all.has_missed_move(part, folder, file) => Change::Move,
                    Some(_) => Change::Relink,
                });
            changes.collect()
        })
    }

    fn count(&mut self, key: &str, file: &FileInfo, change: Change, project: &str) {
        let result = self.result_for(key);
        if !result.projects.iter().any(|name| name == project) {
            result.projects.push(project.to_owned());
        }

        match change {
            Change::Add => {
                result.files += 1;
                result.size_bytes += file.size_bytes;
                result.restore_bytes += file.pack.map_or(0, |_| file.size_bytes);
            }
            Change::Relink => {
                result.known += 1;
                result.relinked.add_file(file.size_bytes);
            }
            Change::Move => {
                result.known += 1;
                result.moved.add_file(file.size_bytes);
                self.list_change(
                    "",
                    key,
                    &format!("moved to the restricted project {project}"),
                );
            }
        }
    }

    fn list_change(&mut self, prefix: &str, key: &str, change: &str) {
        let changes = &mut self.result_for(key).changes;
        if changes.len() < ERRORS_LISTED {
            changes.push(format!("{prefix}{key:.2000}: {change}"));
        }
    }

    pub(super) fn fail(&mut self, key: &str, reason: &dyn std::fmt::Display) {
        self.result_for(key).failed += 1;
        self.explain(key, reason);
    }

    fn count_missing(&mut self, key: &str) {
        self.result_for(key).missing += 1;
        if self.result_for(key).missing <= MISSING_LISTED {
            let reason = "it is missing, which is expected only if it was deleted permanently";
            self.explain(key, &reason);
        }
    }

    fn count_deleted(&mut self, key: &str, reason: &dyn std::fmt::Display) {
        self.result_for(key).deleted += 1;
        if self.result_for(key).deleted <= MISSING_LISTED {
            self.explain(key, reason);
        }
    }

    fn explain(&mut self, key: &str, reason: &dyn std::fmt::Display) {
        let errors = &mut self.result_for(key).errors;
        if errors.len() < ERRORS_LISTED {
            errors.push(format!("{key:.2000}: {reason}"));
        }
    }
}

pub(super) fn not_mounted(catalog: &Catalog, name: &str) -> Error {
    let nodes = catalog.archive(name).into_iter().flat_map(|it| &it.nodes);
    let nodes: Vec<&str> = nodes
        .filter_map(|id| Some(catalog.node(*id)?.name.as_str()))
        .collect();
    let remedy = if nodes.is_empty() {
        "No other node can either. Run `reelmesh doctor` to check it.".to_owned()
    } else {
        format!("Use one of these nodes: {}.", nodes.join(", "))
    };
    let detail = format!("This node can't read the archive {name}. {remedy}");
    Error::conflict("archive_not_readable", detail)
}

pub(super) fn unreadable(error: &origin::Error) -> Error {
    let detail = format!("The archive can't be read: {}.", error.reason());
    Error::conflict("archive_not_readable", detail)
}
