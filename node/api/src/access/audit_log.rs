//! Serves `/api/v1/trail`: the audit log.

use api_types::Page;
use api_types::library::trash::AuditEntry;
use api_types::problem::Problem;
use axum::extract::State;
use catalog::access::audit_action::Action;
use catalog::access::audit_log::{AuditCommand, Entry};
use catalog::access::caller::{Caller, Principal};
use catalog::upload::link::is_link_account;
use catalog::{Catalog, Command};
use node_publish::audit_archive::page::{self, Filter, Start};
use protocol::id::{BlobHash, ProjectId, UserId, VideoId};
use serde::Deserialize;

use super::permissions::Access;
use super::sign_in_log;
use crate::error::{Blocked, Error};
use crate::library::video;
use crate::server::extract::{Json, Query};
use crate::state::Api;

/// For this long after a download is logged, further range requests count as part of it.
const DOWNLOAD_LASTS: protocol::time::Span = protocol::time::Span::from_secs(3600);

/// Records a sensitive read in the audit log. Does nothing until the cluster has users.
pub(crate) async fn record(api: &Api, caller: Caller, audit: AuditCommand) -> Result<(), Error> {
    if !api.catalog.read(Catalog::has_users) {
        return Ok(());
    }
    let recorded = api
        .catalog
        .propose(caller, Command::AuditCommand(audit))
        .await;
    let is_machine = caller
        .by()
        .is_some_and(|by| matches!(by.who, Principal::Machine(_)));
    match recorded {
        // Allow the download without an audit log entry: an administrator on the local machine must
        // be able to rescue originals when there is no quorum.
        Err(error) if is_machine && matches!(audit, AuditCommand::Original { .. }) => {
            tracing::warn!(%error, "cannot record a download in the audit log");
        }
        recorded => {
            let is_download = matches!(audit, AuditCommand::Original { .. });
            let blocked = if is_download {
                Blocked::Download
            } else {
                Blocked::Read
            };
            recorded.map_err(|error| Error::from(error).during(blocked))?;
        }
    }
    Ok(())
}

/// Whether the audit log has a recent entry for this caller's download of an original.
pub(crate) fn has_download(api: &Api, who: Principal, video: VideoId) -> bool {
    let now = api.catalog.now();
    api.catalog.read(|catalog| {
        let entries = catalog.audit_entries_before(None);
        let mut recent = entries.take_while(|entry| now < entry.at + DOWNLOAD_LASTS);
        recent.any(|entry| {
            entry.video == Some(video)
                && entry.who == who
                && entry.action == Action::OriginalDownload.name()
        })
    })
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
pub(crate) struct ListQuery {
    /// Only changes in this project.
    #[param(value_type = Option<String>)]
    project: Option<ProjectId>,
    /// Only changes to this video.
    #[param(value_type = Option<String>)]
    video: Option<VideoId>,
    /// `true` lists only sign-ins, and `false` leaves them out. Only administrators can see them.
    sign_ins: Option<bool>,
    /// Only entries after this number, oldest first. Use this to tail the audit log.
    after: Option<u64>,
    /// Page size, 1 to 200; the default is 50.
    limit: Option<usize>,
    /// `next_cursor` of the previous page.
    cursor: Option<String>,
}

/// List audit log entries, newest first
///
/// A page can be empty even though more follow. The list ends only when `next_cursor` is `null`.
///
/// Managers see the entries of their projects. Administrators also see entries about the cluster,
/// but not those of a restricted project that they are not a member of. `total` counts the entries that
/// the caller can see. If the caller cannot see all entries, it excludes those that were archived
/// to the origin.
#[utoipa::path(get, path = "/api/v1/trail", tag = "history", params(ListQuery),
    responses((status = 200, body = Page<AuditEntry>), (status = 400, body = Problem)))]
pub(crate) async fn list(
    State(api): State<Api>,
    access: Access,
    Query(list): Query<ListQuery>,
) -> Result<Json<Page<AuditEntry>>, Error> {
    let ListQuery {
        project,
        video,
        sign_ins,
        after,
        limit,
        cursor,
    } = list;
    let limit = video::limit(limit)?;
    let cursor: Option<u64> = cursor
        .as_deref()
        .map(|text| text.parse().map_err(|_| Error::bad_cursor()))
        .transpose()?;
    let filter = Filter {
        permissions: access.0,
        project,
        video,
        sign_ins,
    };
    let start = match after {
        Some(after) => Start::After(cursor.unwrap_or(after)),
        None => Start::Before(cursor),
    };
    let found = page::read(&api.catalog, &api.edge.origin(), &filter, start, limit).await?;
    Ok(Json(api.catalog.read(|catalog| {
        Page {
            items: found
                .entries
                .iter()
                .map(|entry| shown(catalog, entry))
                .collect(),
            next_cursor: found.next.map(|number| number.to_string()),
            total: filter.count(catalog),
        }
    })))
}

/// The display name of the actor in an audit log entry.
pub(crate) fn name_of(catalog: &Catalog, who: &Principal) -> String {
    match who {
        &Principal::CLUSTER => "Reelmesh".to_owned(),
        Principal::Machine(node) => {
            let name = catalog.node(*node).map(|node| node.name.clone());
            format!(
                "a local user on {}",
                name.unwrap_or_else(|| format!("node {node}"))
            )
        }
        Principal::Guest { review_link, guest } => {
            let visit = catalog.visit(*review_link, *guest);
            let name = visit.map(|visit| visit.name.as_str());
            match name.filter(|name| !name.is_empty()) {
                Some(name) => format!("{name} (guest)"),
                None => "a guest".to_owned(),
            }
        }
        Principal::Account(account) => match catalog.account(account) {
            Some(account) => match account.user().and_then(|id| catalog.user(id)) {
                Some(user) => user.shown().to_owned(),
                None => account.name.clone(),
            },
            None if let Some(name) = catalog.former_name(account) => name.to_owned(),
            None if is_link_account(account) => "a deleted upload link".to_owned(),
            None => "a removed user".to_owned(),
        },
    }
}

fn user_of(catalog: &Catalog, account: &BlobHash) -> Option<UserId> {
    catalog.account(account)?.user()
}

fn shown(catalog: &Catalog, entry: &Entry) -> AuditEntry {
    let who = name_of(catalog, &entry.who);
    let user_id = match &entry.who {
        Principal::Account(account) => user_of(catalog, account),
        Principal::Machine(_) | Principal::Guest { .. } => None,
    };
    let username = user_id
        .and_then(|id| catalog.user(id))
        .map(|user| user.name.clone());

    let subject = catalog.subject_of(entry).to_owned();
    let sign_in = entry
        .sign_in
        .as_deref()
        .map(|details| sign_in_log::shown(catalog, details));
    let text = match (&sign_in, Action::named(&entry.action)) {
        (Some(sign_in), _) => sign_in_log::sentence(&who, sign_in),
        (None, Some(action)) => action.sentence(&who, &subject),
        (None, None) => format!("{who} {} {subject}", entry.action),
    };
    AuditEntry {
        number: entry.number,
        at: entry.at,
        text,
        who,
        username,
        user_id,
        action: entry.action.clone(),
        subject,
        project: entry.project,
        video: entry.video,
        seal: entry.seal.to_string(),
        sign_in,
    }
}
