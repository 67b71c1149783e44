//! Serves the requests that drain an archive into another one, and that remove it.

use api_types::problem::Problem;
use api_types::storage::archives::{
    ArchiveDrain, ArchiveRemoval, DrainArchive, LostArchiveFile, RemoveArchive,
};
use api_types::storage::originals::{ArchiveState, SkippedOriginal};
use axum::extract::State;
use catalog::access::caller::Caller;
use catalog::archive::{ArchiveCommand, Drain, FILES_AT_ONCE, Removal};
use catalog::library::video::Video;
use catalog::{Catalog, Command};
use protocol::id::VideoId;

use super::{archives, selection};
use crate::access::permissions::Access;
use crate::error::{Error, sentence};
use crate::server::extract::Json;
use crate::state::Api;
use crate::view::archive as view;

/// Maximum number of files that one request queues. A transaction blocks all readers.
const QUEUED_MAX: usize = 10_000;
/// Maximum number of files that a response names.
const LISTED_MAX: usize = 100;

/// Copy all originals in an archive to another one
///
/// This includes the trash and restricted projects, and deletes nothing. Repeat it with `dry_run`
/// for the progress. It fails with `cold_restore_unconfirmed` unless `max_cold_bytes` covers the
/// files that must be restored from cold archives.
#[utoipa::path(post, path = "/api/v1/originals/archives/drain", tag = "videos", operation_id = "drain_archive",
    request_body = DrainArchive,
    responses((status = 200, body = ArchiveDrain), (status = 404, body = Problem), (status = 409, body = Problem)))]
pub(crate) async fn drain_archive(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Json(request): Json<DrainArchive>,
) -> Result<Json<ArchiveDrain>, Error> {
    if request.archive == request.to {
        let detail = "An archive can't be drained into itself. Name another one.";
        return Err(Error::bad_request("bad_selection", detail));
    }

    let planned = selection::blocking(&api, move |api| plan_drain(api, &access, &request));
    let (commands, drain) = planned.await?;
    api.catalog.propose_all(caller, commands).await?;
    Ok(Json(drain))
}

/// Remove an archive
///
/// The catalogue forgets the archive and its copies, and no file is deleted. Without `lost`, this
/// fails while originals depend on the archive.
#[utoipa::path(post, path = "/api/v1/originals/archives/remove", tag = "videos", operation_id = "remove_archive",
    request_body = RemoveArchive,
    responses((status = 200, body = ArchiveRemoval), (status = 404, body = Problem), (status = 409, body = Problem)))]
pub(crate) async fn remove_archive(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Json(request): Json<RemoveArchive>,
) -> Result<Json<ArchiveRemoval>, Error> {
    let name = request.archive.clone();
    let assessed = selection::blocking(&api, move |api| assess_removal(api, &access, &name));
    let removal = assessed.await?;
    if request.dry_run {
        return Ok(Json(removal));
    }

    if request.lost && is_readable(&api, &request.archive) {
        let detail = "The archive isn't lost, because a node can still read it. Drain it, or remove its section from cluster.toml and restart the nodes.";
        return Err(Error::conflict("archive_not_lost", detail));
    }

    let command = ArchiveCommand::Remove(Removal {
        archive: request.archive,
        is_lost: request.lost,
    });
    api.catalog
        .propose(caller, Command::Archive(command))
        .await?;
    Ok(Json(removal))
}

fn plan_drain(
    api: &Api,
    access: &Access,
    request: &DrainArchive,
) -> Result<(Vec<Command>, ArchiveDrain), Error> {
    let target = api
        .catalog
        .read(|catalog| catalog.archive_or_refuse(&request.to).cloned())?;
    let mut drain = ArchiveDrain::default();
    let mut files = Vec::new();

    for_each_original(api, &request.archive, &mut |catalog, file| {
        let mut skip = |reason: String| {
            drain.skipped.add_file(file.size_bytes);
            if drain.skipped_files.len() < LISTED_MAX
                && selection::sees(catalog, access, file.project)
            {
                drain.skipped_files.push(SkippedOriginal {
                    id: file.id,
                    filename: file.filename.clone(),
                    reason,
                });
            }
        };
        let is_copying = file
            .archive_copies()
            .any(|copy| copy.archive == target.name && !copy.is_intact());

        match catalog.needs_draining(file, &target) {
            Err(refusal) => skip(sentence(&refusal)),
            Ok(false) if view::state(file, Some(&target.name)) == Some(ArchiveState::Damaged) => {
                skip("Its copy in the other archive is damaged. Verify that archive.".to_owned());
            }
            Ok(false) if is_copying => drain.copying.add_file(file.size_bytes),
            Ok(false) => drain.copied.add_file(file.size_bytes),
            Ok(true) => {
                if catalog.would_start_cold_restore(file) {
                    drain.cold_bytes += file.size_bytes;
                }
                if files.len() == QUEUED_MAX {
                    drain.remaining.add_file(file.size_bytes);
                } else {
                    drain.queued.add_file(file.size_bytes);
                    files.extend((!request.dry_run).then_some(file.id));
                }
            }
        }
    })?;

    if !request.dry_run && drain.cold_bytes > request.max_cold_bytes {
        let detail = format!(
            "This restores files from cold storage, which can take hours and cost money. To confirm, set `max_cold_bytes` to {}.",
            drain.cold_bytes
        );
        return Err(Error::conflict("cold_restore_unconfirmed", detail));
    }

    let live = api.live.snapshot();
    for name in [&request.archive, &request.to] {
        if !is_readable(api, name) {
            drain
                .problems
                .push(format!("No online node can read the archive {name}."));
        }
        let reported = api
            .catalog
            .read(|catalog| archives::reported_problems(catalog, &live, access, name));
        drain.problems.extend(reported);
    }

    let commands = files.chunks(FILES_AT_ONCE).map(|files| {
        Command::Archive(ArchiveCommand::Drain(Drain {
            from: request.archive.clone(),
            to: request.to.clone(),
            files: files.to_vec(),
        }))
    });
    Ok((commands.collect(), drain))
}

fn assess_removal(api: &Api, access: &Access, name: &str) -> Result<ArchiveRemoval, Error> {
    let mut removal = ArchiveRemoval::default();

    for_each_original(api, name, &mut |catalog, file| {
        removal.stored.add_file(file.size_bytes);
        if !catalog.depends_on_archive(file, name) {
            return;
        }
        if file.intact_archives().iter().any(|other| *other != name) {
            removal.at_risk.add_file(file.size_bytes);
            return;
        }

        removal.lost.add_file(file.size_bytes);
        if removal.lost_files.len() < LISTED_MAX && selection::sees(catalog, access, file.project) {
            removal.lost_files.push(LostArchiveFile {
                id: file.id,
                filename: file.filename.clone(),
            });
        }
    })?;

    Ok(removal)
}

/// Visits the originals in an archive in batches, because reading the catalogue blocks a thread.
fn for_each_original(
    api: &Api,
    name: &str,
    visit: &mut dyn FnMut(&Catalog, &Video),
) -> Result<(), Error> {
    let ids = api.catalog.read(|catalog| {
        catalog
            .archive_or_refuse(name)
            .map(|_| catalog.originals_in_archive(name))
    })?;
    let ids: Vec<VideoId> = ids.into_iter().collect();

    for batch in ids.chunks(FILES_AT_ONCE) {
        api.catalog.read(|catalog| {
            for file in batch.iter().filter_map(|id| catalog.original(*id)) {
                visit(catalog, file);
            }
        });
    }
    Ok(())
}

fn is_readable(api: &Api, name: &str) -> bool {
    let online = api.live.online();

    api.catalog.read(|catalog| {
        let archive = catalog.archive(name);
        archive.is_some_and(|archive| archive.nodes.iter().any(|node| online.contains(node)))
    })
}
