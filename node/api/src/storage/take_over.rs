//! Serves `POST /api/v1/originals/take-over`, which makes this cluster the owner of an archive.

use std::time::Duration;

use api_types::problem::Problem;
use api_types::storage::import::{ArchiveTakeover, TakeOverArchive};
use api_types::storage::originals::FileTotal;
use axum::Extension;
use axum::extract::State;
use catalog::access::caller::Caller;
use catalog::archive::ArchiveCommand;
use catalog::{Catalog, Command};
use node_base::runtime::now;
use node_storage::archive::{Announcements, Target, marker};
use node_storage::origin::Origin;
use protocol::cluster::node_status::StatusReport;
use protocol::time::Timestamp;
use tokio::time::{sleep, timeout};
use tracing::warn;

use super::import::{not_mounted, unreadable};
use crate::error::Error;
use crate::server::extract::Json;
use crate::server::local_client::Local;
use crate::state::Api;

/// Limit on the wait for the nodes, which read the owner of a read-only archive every few seconds.
const NOTICED_WITHIN: Duration = Duration::from_secs(15);
const POLL_EVERY: Duration = Duration::from_millis(100);

/// Take over an archive
///
/// Makes this cluster the archive's owner. The previous owner can then no longer change it. To
/// reconcile the catalogue with the archive, import it next, and then verify it.
#[utoipa::path(post, path = "/api/v1/originals/take-over", tag = "videos", operation_id = "originals_take_over",
    request_body = TakeOverArchive,
    responses((status = 200, body = ArchiveTakeover), (status = 404, body = Problem), (status = 409, body = Problem)))]
pub(crate) async fn take_over_archive(
    State(api): State<Api>,
    caller: Caller,
    local: Option<Extension<Local>>,
    Json(request): Json<TakeOverArchive>,
) -> Result<Json<ArchiveTakeover>, Error> {
    let name = request.archive.as_str();
    let id = api.catalog.read(|all| {
        all.archive_or_refuse(name)
            .map(|archive| archive.details.id.clone())
    })?;
    let archives = api.blobs.configured_archives();
    let Some((target, cluster)) = archives
        .and_then(|all| all.mounted(name))
        .zip(api.catalog.cluster())
    else {
        return Err(api.catalog.read(|all| not_mounted(all, name)));
    };

    let store = &target.store;
    let other_owner = check_owner(&api, store, local.is_some()).await?;
    let announcements = Announcements::read(store)
        .await
        .map_err(|error| unreadable(&error))?;
    let takeover = ArchiveTakeover {
        other_owner,
        pending_deletions: api.catalog.read(|all| pending_deletions(all, name)),
        deletions_held: api.catalog.read(Catalog::are_deletions_held),
        announced_deletions: announcements.count() as u64,
    };
    if request.dry_run {
        return Ok(Json(takeover));
    }

    if let Some(previous) = &takeover.other_owner {
        // The entry comes first, so that the owner never changes without one.

        let command = Command::Archive(ArchiveCommand::TakeOver(name.to_owned()));
        api.catalog.propose(caller, command).await?;

        marker::take_over(store, name, &id, cluster)
            .await
            .map_err(|error| {
                Error::conflict(
                    "archive_not_readable",
                    format!("The archive can't be taken over: {error}."),
                )
            })?;
        warn!(archive = name, previous, "took over an archive");
    }

    wait_until_noticed(&api, target).await;
    Ok(Json(takeover))
}

/// Returns the owner of an archive if that is another cluster. `is_trusted` is true for an
/// administrator, and for a client on the node's machine.
pub(super) async fn check_owner(
    api: &Api,
    store: &Origin,
    is_trusted: bool,
) -> Result<Option<String>, Error> {
    let own = api.catalog.cluster().map(|cluster| cluster.to_string());
    other_owner(store, own, is_trusted || api.require_token).await
}

/// A node that starts without its data disk has no users, so any client could otherwise read the
/// restricted projects of its former cluster.
async fn other_owner(
    store: &Origin,
    own: Option<String>,
    is_trusted: bool,
) -> Result<Option<String>, Error> {
    let owner = marker::owner(store)
        .await
        .map_err(|error| unreadable(&error))?;
    if owner == own {
        return Ok(None);
    }

    if is_trusted {
        Ok(owner)
    } else {
        Err(Error::not_local())
    }
}

fn pending_deletions(catalog: &Catalog, name: &str) -> FileTotal {
    let mut total = FileTotal::default();

    for deletion in catalog.pending_deletions() {
        if catalog
            .archive_folder(deletion.folder)
            .is_some_and(|folder| folder.archive == name)
        {
            total.add_file(deletion.size_bytes);
        }
    }
    total
}

/// Gives the nodes time to read the archive's new markers. After the limit, the next import or
/// verification says why the archive can't be used.
pub(super) async fn wait_until_noticed(api: &Api, target: &Target) {
    let _ = timeout(NOTICED_WITHIN, wait_until_writable(api, target)).await;
}

/// Waits until this node, and every other online node that has the archive, can change it.
async fn wait_until_writable(api: &Api, target: &Target) {
    while !target.is_writable() {
        sleep(POLL_EVERY).await;
    }

    let since = now();
    while !is_writable_everywhere(api, &target.section.name, since) {
        sleep(POLL_EVERY).await;
    }
}

fn is_writable_everywhere(api: &Api, name: &str, since: Timestamp) -> bool {
    let online = api.live.online();
    let mounted = api
        .catalog
        .read(|all| all.archive(name).map(|archive| archive.nodes.clone()))
        .unwrap_or_default();
    let reports = api.live.vitals.borrow();

    mounted.contains(&api.catalog.node())
        && mounted.intersection(&online).all(|node| {
            let report = reports.get(node);
            report.is_some_and(|report| shows_writable(report, name, since))
        })
}

/// An older report proves nothing, because its node may not have read the archive's owner by then.
fn shows_writable(report: &StatusReport, name: &str, since: Timestamp) -> bool {
    let mut archives = report.archives.iter();
    report.at > since && !archives.any(|archive| archive.name == name && archive.is_blocked)
}

#[cfg(test)]
mod tests {
    use protocol::cluster::node_status::ArchiveReport;

    use super::*;

    #[test]
    fn only_a_report_from_after_the_takeover_ends_the_wait() {
        let since = Timestamp::from_millis(10);

        for (at, is_blocked, expected) in [(9, false, false), (11, true, false), (11, false, true)]
        {
            let report = StatusReport {
                at: Timestamp::from_millis(at),
                archives: vec![ArchiveReport {
                    name: "nas".to_owned(),
                    is_blocked,
                    ..Default::default()
                }],
                ..Default::default()
            };
            assert_eq!(shows_writable(&report, "nas", since), expected);
        }
    }

    #[tokio::test]
    async fn an_unauthenticated_remote_client_cannot_use_the_archive_of_another_cluster() {
        let store = Origin::in_memory();
        store.put(".reelmesh/cluster", "old".into()).await.unwrap();

        for (own, is_trusted, expected) in [
            ("new", false, None),
            ("new", true, Some(Some("old".to_owned()))),
            ("old", false, Some(None)),
        ] {
            let found = other_owner(&store, Some(own.to_owned()), is_trusted).await;
            assert_eq!(found.ok(), expected);
        }
    }
}
