//! Serves `/api/v1/trail`: the audit log.

use axum::extract::State;
use catalog::access::audit_action::Action;
use catalog::access::audit_log::{AuditCommand, Entry};
use catalog::access::caller::Caller;
use catalog::access::caller::Principal;
use catalog::{Catalog, Command};
use node_publish::audit_archive;
use protocol::cluster::format_level::Only;
use protocol::http::Page;
use protocol::http::library::trash::HistoryEntry;
use protocol::http::problem::Problem;
use protocol::id::{ProjectId, VideoId};
use serde::Deserialize;

use super::permissions::Access;
use crate::error::Error;
use crate::library::video;
use crate::server::extract::Query;
use crate::state::Api;

/// Maximum number of archive files that one request reads.
const ARCHIVES_MAX: usize = 5;
/// For this long after a download is logged, further range requests count as part of it.
const DOWNLOAD_LASTS: protocol::time::Span = protocol::time::Span::from_secs(3600);

/// Records a sensitive read in the audit log. Does nothing until the cluster has users.
pub(crate) async fn record(api: &Api, caller: Caller, note: AuditCommand) -> Result<(), Error> {
    if !api.catalog.read(Catalog::has_people) {
        return Ok(());
    }
    let noted = api
        .catalog
        .propose(caller, Command::AuditCommand(Only(note)))
        .await;
    let is_machine = caller
        .by()
        .is_some_and(|by| matches!(by.who, Principal::Machine(_)));
    match noted {
        // An administrator on the machine must be able to rescue originals without a quorum.
        Err(error) if is_machine && matches!(note, AuditCommand::Original { .. }) => {
            tracing::warn!(%error, "a download is missing from the audit log");
        }
        noted => {
            noted?;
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
/// but not those of a sealed project that they are not a member of. `total` counts the entries that
/// the caller can see. If the caller cannot see all entries, it excludes those that were archived
/// to the origin.
#[utoipa::path(get, path = "/api/v1/trail", tag = "history", params(ListQuery),
    responses((status = 200, body = Page<HistoryEntry>), (status = 400, body = Problem)))]
pub(crate) async fn list(
    State(api): State<Api>,
    access: Access,
    Query(list): Query<ListQuery>,
) -> Result<axum::Json<Page<HistoryEntry>>, Error> {
    let ListQuery {
        project,
        video,
        after,
        limit,
        cursor,
    } = list;
    let limit = video::limit(limit)?;
    let cursor: Option<u64> = (cursor.as_deref())
        .map(|text| text.parse().map_err(|_| Error::bad_cursor()))
        .transpose()?;
    let filter = Filter {
        access,
        project,
        video,
    };
    // Fetch one extra entry to find out whether there is another page.
    let room = limit + 1;
    let found = match after {
        Some(after) => oldest_first(&api, &filter, cursor.unwrap_or(after), room).await?,
        None => newest_first(&api, &filter, cursor, room).await?,
    };
    let mut items = found.entries;
    let has_more = items.len() > limit;
    items.truncate(limit);
    let last = items.last().filter(|_| has_more);
    let next = last.map(|entry| entry.number).or(found.unread);
    let total = api.catalog.read(|catalog| filter.count(catalog));
    Ok(axum::Json(Page {
        next_cursor: next.map(|number| number.to_string()),
        total,
        items,
    }))
}

/// Selects the entries that match the query and are visible to the caller.
struct Filter {
    access: Access,
    project: Option<ProjectId>,
    video: Option<VideoId>,
}

impl Filter {
    fn is_wanted(&self, catalog: &Catalog, entry: &Entry) -> bool {
        let is_about = self.project.is_none_or(|project| project == entry.project)
            && self.video.is_none_or(|video| Some(video) == entry.video);
        is_about && catalog.can_see_entry(&self.access.0, entry)
    }

    fn count(&self, catalog: &Catalog) -> u64 {
        let wanted = catalog
            .audit_entries_after(0)
            .filter(|entry| self.is_wanted(catalog, entry))
            .count();
        let newest = catalog.audit_entries_after(0).next_back();
        match newest.filter(|_| self.access.0.is_admin && wanted == catalog.audit_log_len()) {
            Some(newest) => newest.number,
            None => wanted as u64,
        }
    }

    fn pick<'a>(
        &self,
        catalog: &Catalog,
        entries: impl IntoIterator<Item = &'a Entry>,
        room: usize,
    ) -> Vec<HistoryEntry> {
        let entries = entries.into_iter();
        let wanted = entries.filter(|entry| self.is_wanted(catalog, entry));
        wanted
            .take(room)
            .map(|entry| shown(catalog, entry))
            .collect()
    }
}

/// The entries collected for one page.
#[derive(Default)]
struct EntryPage {
    entries: Vec<HistoryEntry>,
    /// The entry number at which the next page continues, if some archive files were not read.
    unread: Option<u64>,
}

/// Up to `room` entries after the number `from`.
async fn oldest_first(
    api: &Api,
    filter: &Filter,
    mut from: u64,
    room: usize,
) -> Result<EntryPage, Error> {
    let mut found = EntryPage::default();
    for read in 0..=ARCHIVES_MAX {
        let left = room - found.entries.len();
        // Entries can be archived concurrently, so check for a gap before them in the same
        // catalogue read.
        let (newer, is_next) = api.catalog.read(|catalog| {
            let mut entries = catalog
                .audit_entries_after(from)
                .map(AsRef::as_ref)
                .peekable();
            let first: Option<&&Entry> = entries.peek();
            let is_next = first.is_none_or(|first| first.number <= from.saturating_add(1));
            (filter.pick(catalog, entries, left), is_next)
        });
        if is_next {
            found.entries.extend(newer);
            break;
        }
        if read == ARCHIVES_MAX {
            found.unread = Some(from);
            break;
        }
        let entries = audit_archive::after(api.edge.origin(), from).await?;
        let Some(last) = entries.last() else {
            // The entries in the gap were deleted.
            found.entries.extend(newer);
            break;
        };
        from = last.number;
        let older = (api.catalog).read(|catalog| filter.pick(catalog, &entries, left));
        found.entries.extend(older);
        if found.entries.len() >= room {
            break;
        }
    }
    Ok(found)
}

/// Up to `room` entries before the number `before`, or the newest.
async fn newest_first(
    api: &Api,
    filter: &Filter,
    before: Option<u64>,
    room: usize,
) -> Result<EntryPage, Error> {
    let (entries, oldest) = api.catalog.read(|catalog| {
        let oldest = catalog.audit_entries_after(0).next();
        let entries = catalog.audit_entries_before(before).map(AsRef::as_ref);
        let oldest = oldest.map_or(0, |entry| entry.number);
        (filter.pick(catalog, entries, room), oldest)
    });
    let mut found = EntryPage {
        entries,
        unread: None,
    };
    let mut from = before.map_or(oldest, |before| before.min(oldest));
    for read in 0..=ARCHIVES_MAX {
        if found.entries.len() >= room || from <= 1 {
            break;
        }
        if read == ARCHIVES_MAX {
            found.unread = Some(from);
            break;
        }
        let entries = audit_archive::before(api.edge.origin(), from).await?;
        let Some(last) = entries.last() else { break };
        from = last.number;
        let left = room - found.entries.len();
        let older = (api.catalog).read(|catalog| filter.pick(catalog, &entries, left));
        found.entries.extend(older);
    }
    Ok(found)
}

/// The display name of the actor in an audit log entry.
pub(crate) fn name_of(catalog: &Catalog, who: &Principal) -> String {
    match who {
        &Principal::CLUSTER => "Reelmesh".to_owned(),
        Principal::Machine(node) => {
            let name = catalog.node(*node).map(|node| node.name.clone());
            format!(
                "a command on {}",
                name.unwrap_or_else(|| format!("node {node}"))
            )
        }
        Principal::Guest { share, guest } => {
            let visit = catalog.visit(*share, *guest);
            let name = visit.map(|visit| visit.name.as_str());
            match name.filter(|name| !name.is_empty()) {
                Some(name) => format!("{name} (guest)"),
                None => "a guest".to_owned(),
            }
        }
        Principal::Account(account) => match catalog.api_token(account) {
            Some(token) => match token.person.and_then(|id| catalog.person(id)) {
                Some(person) => person.shown().to_owned(),
                None => token.name.clone(),
            },
            None => "somebody who was removed".to_owned(),
        },
    }
}

fn shown(catalog: &Catalog, entry: &Entry) -> HistoryEntry {
    let who = name_of(catalog, &entry.who);
    let subject = catalog.subject_of(entry).to_owned();
    let text = match Action::named(&entry.action) {
        Some(action) => action.sentence(&who, &subject),
        None => format!("{who} {} {subject}", entry.action),
    };
    HistoryEntry {
        number: entry.number,
        at: entry.at,
        text,
        who,
        action: entry.action.clone(),
        subject,
        project: entry.project,
        video: entry.video,
        seal: entry.seal.to_string(),
    }
}
