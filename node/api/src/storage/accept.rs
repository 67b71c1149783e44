//! Serves the request that accepts an archive whose storage has lost its marker.

use std::fmt::Display;

use api_types::problem::Problem;
use api_types::storage::archives::{AcceptArchive, ArchiveAcceptance};
use axum::extract::State;
use catalog::Command;
use catalog::access::caller::Caller;
use catalog::archive::ArchiveCommand;
use node_storage::archive::accept::Recorded;
use tracing::warn;

use super::import::{not_mounted, unreadable};
use super::{selection, take_over};
use crate::error::Error;
use crate::server::extract::Json;
use crate::state::Api;

/// Accept an archive that has lost its marker
///
/// Looks up a sample of the recorded files at the archive's URL, and writes its markers again if at
/// least half of them exist. Verify the archive next. Until a copy is checked, no other copy is
/// removed because of it.
#[utoipa::path(post, path = "/api/v1/originals/archives/accept", tag = "videos", operation_id = "accept_archive",
    request_body = AcceptArchive,
    responses((status = 200, body = ArchiveAcceptance), (status = 404, body = Problem), (status = 409, body = Problem)))]
pub(crate) async fn accept_archive(
    State(api): State<Api>,
    caller: Caller,
    Json(request): Json<AcceptArchive>,
) -> Result<Json<ArchiveAcceptance>, Error> {
    let name = request.archive.clone();
    let recorded = selection::blocking(&api, move |api| {
        Ok(api.catalog.read(|all| Recorded::of(all, &name))?)
    });
    let recorded = recorded.await?;
    let name = request.archive.as_str();
    let archives = api.blobs.configured_archives();
    let target = archives.and_then(|all| all.configured(name));
    let Some((target, cluster)) = target.zip(api.catalog.cluster()) else {
        return Err(api.catalog.read(|all| not_mounted(all, name)));
    };

    let had_marker = recorded.is_marked(target, cluster).await.map_err(refusal)?;
    let present = recorded.count_present(target).await;
    let acceptance = ArchiveAcceptance {
        had_marker,
        sampled_files: recorded.sampled_files() as u64,
        found_files: present.map_err(|error| unreadable(&error))? as u64,
    };
    // An empty mount point must never become the archive.
    if acceptance.found_files * 2 < acceptance.sampled_files {
        return Err(refusal(format!(
            "only {} of {} sampled files are at its URL. Check that the storage is mounted, and that the URL names the folder with the projects",
            acceptance.found_files, acceptance.sampled_files
        )));
    }
    if request.dry_run {
        return Ok(Json(acceptance));
    }

    if !had_marker {
        // The entry comes first, so that the copies are in doubt before they count again.
        let command = Command::Archive(ArchiveCommand::Accept(name.to_owned()));
        api.catalog.propose(caller, command).await?;

        let marked = recorded.mark(target, cluster).await;
        marked.map_err(|error| {
            refusal(format!(
                "cannot write to {}: {}. Give the node's user write access to all its folders",
                target.store.url(),
                error.reason()
            ))
        })?;
        warn!(archive = name, "accepted an archive without its marker");
    }

    take_over::wait_until_noticed(&api, target).await;
    Ok(Json(acceptance))
}

fn refusal(reason: impl Display) -> Error {
    let detail = format!("The archive can't be accepted: {reason}.");
    Error::conflict("archive_not_readable", detail)
}
