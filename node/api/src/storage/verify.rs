//! Serves `/api/v1/originals/verify`: starts verifications, and reports their results.
//!
//! A verification exists only in the memory of the node that started it. What it finds lasts:
//! damage is recorded in the catalogue, and each node stores the times of its own copies.

use std::collections::{BTreeSet, VecDeque};

use api_types::problem::Problem;
use api_types::storage::verify::{Verification, VerifyOriginals};
use axum::extract::State;
use axum::http::StatusCode;
use catalog::Catalog;
use catalog::access::caller::Caller;
use catalog::access::users::Permission;
use catalog::library::video::Video;
use node_base::runtime::spawn;
use parking_lot::Mutex;
use protocol::id::{BlobHash, VideoId};
use tokio::sync::watch;
use uuid::Uuid;

use super::selection;
use super::verify_run::{Run, Target};
use crate::access::permissions::Access;
use crate::cluster::membership;
use crate::error::Error;
use crate::server::extract::{Id, Json};
use crate::state::Api;

/// Number of verifications that a node keeps, and that can run on it at once.
const KEPT_MAX: usize = 64;
const RUNNING_MAX: usize = 16;
/// Files per read of the catalogue.
const BATCH: usize = 1000;

/// The recent verifications, oldest first.
#[derive(Debug, Default)]
pub(crate) struct Runs(Mutex<VecDeque<Entry>>);

#[derive(Debug)]
struct Entry {
    id: Uuid,
    /// Only this account can read the results, which name files.
    account: Option<BlobHash>,
    state: watch::Receiver<Verification>,
}

impl Runs {
    fn add(&self, entry: Entry) -> Result<(), Error> {
        let mut runs = self.0.lock();
        let is_finished = |entry: &Entry| entry.state.borrow().is_finished;
        if runs.iter().filter(|it| !is_finished(it)).count() >= RUNNING_MAX {
            let detail = "This node is running too many verifications. Try again later.";
            return Err(Error::unavailable("busy", detail));
        }
        if runs.len() >= KEPT_MAX
            && let Some(oldest) = runs.iter().position(is_finished)
        {
            runs.remove(oldest);
        }
        runs.push_back(entry);
        Ok(())
    }
}

/// Verify copies of originals
///
/// Reads the selected copies, and repairs damaged ones from another copy. Poll the same node for
/// the results. A selection needs the manager role, but editors can verify the nodes' copies of
/// `videos`, and check those in archives. A whole node or archive needs an administrator.
#[utoipa::path(post, path = "/api/v1/originals/verify", tag = "videos", operation_id = "verify_originals",
    request_body = VerifyOriginals,
    responses((status = 202, body = Verification), (status = 400, body = Problem), (status = 404, body = Problem)))]
pub(crate) async fn start(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Json(request): Json<VerifyOriginals>,
) -> Result<(StatusCode, Json<Verification>), Error> {
    let (id, account) = (Uuid::now_v7(), access.0.account);
    let prepared = selection::blocking(&api, move |api| prepare(api, caller, access, &request));
    let run = prepared.await?;
    run.state.send_modify(|state| state.id = id.to_string());
    let state = run.state.subscribe();
    let started = state.borrow().clone();
    api.transient
        .verifications
        .add(Entry { id, account, state })?;
    spawn(run.run());
    Ok((StatusCode::ACCEPTED, Json(started)))
}

/// Get the progress and results of a verification
///
/// Only the node that started it knows it, until that node restarts.
#[utoipa::path(get, path = "/api/v1/originals/verify/{id}", tag = "videos", operation_id = "get_verification",
    params(("id" = String, Path)),
    responses((status = 200, body = Verification), (status = 404, body = Problem)))]
pub(crate) async fn show(
    State(api): State<Api>,
    access: Access,
    Id(id): Id<Uuid>,
) -> Result<Json<Verification>, Error> {
    let runs = api.transient.verifications.0.lock();
    let own = runs
        .iter()
        .find(|it| it.id == id && it.account == access.0.account);
    let own = own.ok_or_else(Error::verification_not_found)?;
    let state = own.state.borrow().clone();
    Ok(Json(state))
}

/// Checks the request and the permissions, and counts the copies. Blocks.
fn prepare(
    api: &Api,
    caller: Caller,
    access: Access,
    request: &VerifyOriginals,
) -> Result<Box<Run>, Error> {
    let files = if let Some(selection) = &request.selection {
        let scope = selection::resolve(api, &access, selection)?;
        let files = selection::files(api, &access, &scope, |_| false);
        let ids: BTreeSet<VideoId> = files.into_iter().map(|(id, _)| id).collect();
        ids.into_iter().collect()
    } else if request.node.is_none() && request.archive.is_none() {
        let detail = "Give a `selection`, a `node` or an `archive`.";
        return Err(Error::bad_request("bad_selection", detail));
    } else if access.0.is_admin {
        all_originals(api)
    } else {
        let detail = "Only administrators can verify a whole node or archive.";
        return Err(Error::not_allowed(detail));
    };
    if let Some(name) = &request.archive {
        api.catalog
            .read(|catalog| catalog.archive_or_refuse(name).map(drop))?;
    }
    let node = request.node.as_deref();
    let target = Target {
        node: node.map(|name| membership::find(api, name)).transpose()?,
        archive: request.archive.clone(),
        reads_archives: request.include_archives || request.archive.is_some(),
        checks_archives: request.check_archives,
    };
    // An upload verifies the files that it finds in the cluster, so editors can name videos.
    let needed = request.selection.as_ref().map(|it| {
        if it.videos.is_empty() || target.reads_archives {
            Permission::Manage
        } else {
            Permission::Edit
        }
    });
    let mut state = Verification {
        dry_run: request.dry_run,
        ..Verification::default()
    };
    for batch in files.chunks(BATCH) {
        api.catalog.read(|catalog| {
            for file in batch.iter().filter_map(|id| catalog.original(*id)) {
                let lacks =
                    |act: &Permission| !selection::permits(catalog, &access, *act, file.project);
                if let Some(act) = needed.filter(lacks) {
                    return Err(selection::refusal(act));
                }
                count(catalog, &target, file, &mut state);
            }
            Ok(())
        })?;
    }
    Ok(Box::new(Run {
        api: api.clone(),
        caller,
        access,
        target,
        files,
        state: watch::Sender::new(state),
    }))
}

fn count(catalog: &Catalog, target: &Target, file: &Video, state: &mut Verification) {
    let has_frames_in_place = file
        .sequence()
        .is_some_and(|frames| frames.storage().is_some());
    if target.is_everywhere() && (file.state_in_place().is_some() || has_frames_in_place) {
        state.in_place_files += 1;
    }

    for _ in target.nodes(file) {
        state.total.add_file(file.size_bytes);
    }
    for copy in target.archive_copies(file) {
        state.total.add_file(file.size_bytes);
        let is_folder = catalog
            .archive(&copy.archive)
            .is_some_and(|archive| !archive.details.is_bucket);
        if target.reads_archives || (is_folder && target.inspects(catalog, file, copy)) {
            state.archive_bytes = state.archive_bytes.saturating_add(file.size_bytes);
        }
    }
}

fn all_originals(api: &Api) -> Vec<VideoId> {
    let mut ids = Vec::new();
    loop {
        let (after, known) = (ids.last().copied(), ids.len());
        api.catalog
            .read(|all| ids.extend(all.originals_after(after).take(BATCH).map(|it| it.id)));
        if ids.len() == known {
            return ids;
        }
    }
}
