//! Serves `POST /api/v1/originals/import`, which adds an archive's files to the library.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::time::Duration;

use axum::extract::State;
use catalog::access::caller::Caller;
use catalog::archive::ArchiveCommand;
use catalog::archive::import::{IMPORTED_AT_ONCE, ImportFiles, Skip};
use catalog::{Catalog, Command};
use futures::future::try_join_all;
use node_storage::archive::manifest;
use node_storage::origin::{self, Origin};
use protocol::archive_index::{FileInfo, Index};
use protocol::http::problem::Problem;
use protocol::http::storage::import::{ArchiveImport, ImportArchive};
use protocol::id::BlobHash;
use protocol::name::is_same;
use tokio::time::Instant;

use crate::error::Error;
use crate::server::extract::Json;
use crate::state::Api;

/// A request starts no further index after this time. Each request lists the indexes again, so it
/// works for longer if the listing is slow.
const WORK_FOR: Duration = Duration::from_secs(5);
const WORK_PER_LISTING: u32 = 4;
/// Number of reasons in a response.
const ERRORS_LISTED: usize = 20;
/// Number of missing files among them.
const MISSING_LISTED: u64 = 5;

/// The state of one request.
struct Import<'a> {
    api: &'a Api,
    caller: Caller,
    request: &'a ImportArchive,
    store: &'a Origin,
    result: ArchiveImport,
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
    let report = archives.reports().into_iter().find(|it| it.name == name);
    let mut import = Import {
        api: &api,
        caller,
        request: &request,
        store: &target.store,
        result: ArchiveImport {
            is_cold,
            archive_problem: report.and_then(|it| it.problem),
            ..Default::default()
        },
    };
    let began = Instant::now();
    let indexes = manifest::all_indexes(import.store)
        .await
        .map_err(|it| unreadable(&it))?;
    let until = Instant::now() + WORK_FOR.max(began.elapsed() * WORK_PER_LISTING);
    // The newest index of a folder comes first, so that the newest file gets a card's path. A hash
    // keeps the names of sealed projects out of the cursor.
    let indexes = indexes.into_iter().map(|(folder, number, key)| {
        let folder = BlobHash::of(folder.as_bytes());
        (format!("{folder}.{:010}", u32::MAX - number), key)
    });
    let mut indexes: BTreeMap<String, String> = indexes.collect();
    let indexes = indexes.split_off(request.cursor.as_deref().unwrap_or_default());
    for (cursor, key) in indexes {
        if Instant::now() > until {
            import.result.next_cursor = Some(cursor);
            break;
        }
        match manifest::read_index(import.store, &key)
            .await
            .map_err(|it| unreadable(&it))?
        {
            Some(index) => import.index(index).await?,
            None => import.fail(&key, &"it is not a valid index"),
        }
    }
    Ok(Json(import.result))
}

impl Import<'_> {
    async fn index(&mut self, mut index: Index) -> Result<(), Error> {
        let project = self.request.project.as_deref();
        if project.is_some_and(|name| !is_same(name, &index.folder.project_name)) {
            return Ok(());
        }
        let none = ImportFiles {
            archive: self.request.archive.clone(),
            folder: index.folder,
            recorded_at: index.recorded_at,
            files: Vec::new(),
            empty: Vec::new(),
        };
        index.files.sort_by_key(|file| Reverse(file.uploaded_at));
        for files in index.files.chunks(IMPORTED_AT_ONCE) {
            let mut part = none.clone();
            part.files = files.to_vec();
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
                .read(|all| all.empty_files_to_import(self.caller.by(), &part));
            if !part.empty.is_empty() {
                self.propose(part).await?;
            }
        }
        Ok(())
    }

    async fn files(&mut self, mut part: ImportFiles) -> Result<(), Error> {
        let (checks, folder) = (self.check(&part), part.folder_path());
        let mut new = Vec::new();
        for (file, check) in std::mem::take(&mut part.files).into_iter().zip(checks) {
            let key = format!("{folder}/{}", file.name());
            match check {
                Ok(()) => new.push((key, file)),
                Err(Skip::Known) => self.result.known += 1,
                Err(Skip::Hidden) => {}
                Err(reason) => self.fail(&key, &reason),
            }
        }
        let store = self.store;
        let sizes: Vec<_> = new.iter().map(|(key, _)| store.size(key)).collect();
        let sizes = try_join_all(sizes).await.map_err(|it| unreadable(&it))?;
        for ((key, file), size_bytes) in new.into_iter().zip(sizes) {
            match size_bytes {
                None => self.count_missing(&key),
                Some(size_bytes) if size_bytes == file.size_bytes => part.files.push(file),
                Some(_) => self.fail(&key, &"its size differs from that in the index"),
            }
        }
        let is_applied = !self.request.dry_run && !part.files.is_empty();
        if is_applied {
            self.propose(part.clone()).await?;
        }
        for (file, check) in part.files.iter().zip(self.check(&part)) {
            if !is_applied || check == Err(Skip::Known) {
                self.count(file, &part.folder.project_name);
            } else {
                let reason = check.err().unwrap_or(Skip::Invalid);
                self.fail(&format!("{folder}/{}", file.name()), &reason);
            }
        }
        Ok(())
    }

    fn check(&self, part: &ImportFiles) -> Vec<Result<(), Skip>> {
        self.api
            .catalog
            .read(|all| all.check_import(self.caller.by(), part))
    }

    async fn propose(&self, part: ImportFiles) -> Result<(), Error> {
        let command = Command::Archive(ArchiveCommand::Import(Box::new(part)));
        self.api.catalog.propose(self.caller, command).await?;
        Ok(())
    }

    fn count(&mut self, file: &FileInfo, project: &str) {
        let result = &mut self.result;
        result.files += 1;
        result.size_bytes += file.size_bytes;
        result.restore_bytes += file.pack.map_or(0, |_| file.size_bytes);
        if !result.projects.iter().any(|name| name == project) {
            result.projects.push(project.to_owned());
        }
    }

    fn fail(&mut self, key: &str, reason: &dyn std::fmt::Display) {
        self.result.failed += 1;
        self.explain(key, reason);
    }

    fn count_missing(&mut self, key: &str) {
        self.result.missing += 1;
        if self.result.missing <= MISSING_LISTED {
            let reason = "it is missing, which is expected only if it was deleted permanently";
            self.explain(key, &reason);
        }
    }

    fn explain(&mut self, key: &str, reason: &dyn std::fmt::Display) {
        if self.result.errors.len() < ERRORS_LISTED {
            self.result.errors.push(format!("{key:.2000}: {reason}"));
        }
    }
}

fn not_mounted(catalog: &Catalog, name: &str) -> Error {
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

fn unreadable(error: &origin::Error) -> Error {
    let detail = format!("The archive can't be read: {}.", error.reason());
    Error::conflict("archive_not_readable", detail)
}
