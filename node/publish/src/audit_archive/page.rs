//! Pages through the audit log, across the catalogue and the archive files.

use std::sync::Arc;

use catalog::Catalog;
use catalog::access::audit_log::Entry;
use catalog::access::users::Permissions;
use coordinator::raft::Handle;
use node_storage::origin::{Error, Origin};
use protocol::id::{ProjectId, VideoId};

/// Maximum number of archive files that one request reads.
const ARCHIVES_MAX: usize = 5;

/// Selects the entries that match the query and are visible to the caller.
#[derive(Debug)]
pub struct Filter {
    pub permissions: Arc<Permissions>,
    pub project: Option<ProjectId>,
    pub video: Option<VideoId>,
    /// Selects only sign-ins, or only the other entries.
    pub sign_ins: Option<bool>,
}

impl Filter {
    fn matches(&self, catalog: &Catalog, entry: &Entry) -> bool {
        // A sign-in is stored with the default project's id, but belongs to no project.
        let is_sign_in = entry.sign_in.is_some();
        let is_about = self
            .project
            .is_none_or(|project| project == entry.project && !is_sign_in)
            && self.sign_ins.is_none_or(|sign_ins| sign_ins == is_sign_in)
            && self.video.is_none_or(|video| Some(video) == entry.video);
        is_about && catalog.can_see_entry(&self.permissions, entry)
    }

    /// Whether the caller can see any entries. Only administrators and managers can.
    fn can_match(&self, catalog: &Catalog) -> bool {
        let permissions = &self.permissions;
        match self.project {
            Some(project) => permissions.is_admin || catalog.manages(permissions, project),
            None => catalog.manages_any_project(permissions),
        }
    }

    /// The number of matching entries. Archived entries are included only for an administrator to
    /// whom all entries in the catalogue are visible.
    pub fn count(&self, catalog: &Catalog) -> u64 {
        if !self.can_match(catalog) {
            return 0;
        }

        let matching = if self.video.is_some() {
            catalog
                .audit_entries_after(0)
                .filter(|entry| self.matches(catalog, entry))
                .count()
        } else {
            catalog.count_audit_entries(|entry| self.matches(catalog, entry))
        };

        let newest = catalog.audit_entries_after(0).next_back();
        match newest.filter(|_| {
            self.permissions.is_admin
                && self.sign_ins.is_none()
                && matching == catalog.audit_log_len()
        }) {
            Some(newest) => newest.number,
            None => matching as u64,
        }
    }

    fn pick<'a>(
        &self,
        catalog: &Catalog,
        entries: impl IntoIterator<Item = &'a Entry>,
        room: usize,
    ) -> Vec<Entry> {
        let entries = entries.into_iter();
        let matching = entries.filter(|entry| self.matches(catalog, entry));
        matching.take(room).cloned().collect()
    }
}

/// The entries collected for one page.
#[derive(Debug, Default)]
pub struct EntryPage {
    pub entries: Vec<Entry>,
    /// The entry number at which the next page continues. It can be set even for an empty page,
    /// because only a few archive files are read at a time.
    pub next: Option<u64>,
}

/// Where a page starts, and in which direction it is read.
#[derive(Debug, Clone, Copy)]
pub enum Start {
    /// Oldest first, after this entry number.
    After(u64),
    /// Newest first, before this entry number or from the newest entry.
    Before(Option<u64>),
}

/// Reads up to `limit` entries that match `filter`.
///
/// # Errors
/// The origin cannot be read.
pub async fn read(
    handle: &Handle,
    origin: &Origin,
    filter: &Filter,
    start: Start,
    limit: usize,
) -> Result<EntryPage, Error> {
    if !handle.read(|catalog| filter.can_match(catalog)) {
        return Ok(EntryPage::default());
    }

    // Fetch one extra entry to find out whether there is another page.
    let room = limit.saturating_add(1);
    let mut page = match start {
        Start::After(number) => oldest_first(handle, origin, filter, number, room).await?,
        Start::Before(number) => newest_first(handle, origin, filter, number, room).await?,
    };
    if page.entries.len() > limit {
        page.entries.truncate(limit);
        page.next = page.entries.last().map(|entry| entry.number);
    }
    Ok(page)
}

/// Up to `room` entries after the number `from`.
async fn oldest_first(
    handle: &Handle,
    origin: &Origin,
    filter: &Filter,
    mut from: u64,
    room: usize,
) -> Result<EntryPage, Error> {
    let mut found = EntryPage::default();
    for files_read in 0..=ARCHIVES_MAX {
        let left = room - found.entries.len();
        // Entries can be archived at any time. So use one catalogue read both to get the entries
        // and to check that they directly follow `from`.
        let (newer, is_next) = handle.read(|catalog| {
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
        if files_read == ARCHIVES_MAX {
            found.next = Some(from);
            break;
        }
        let entries = super::after(origin, from).await?;
        let Some(last) = entries.last() else {
            // The entries in the gap were deleted.
            found.entries.extend(newer);
            break;
        };
        from = last.number;
        let older = handle.read(|catalog| filter.pick(catalog, &entries, left));
        found.entries.extend(older);
        if found.entries.len() >= room {
            break;
        }
    }
    Ok(found)
}

/// Up to `room` entries before the number `before`, or the newest.
async fn newest_first(
    handle: &Handle,
    origin: &Origin,
    filter: &Filter,
    before: Option<u64>,
    room: usize,
) -> Result<EntryPage, Error> {
    let (entries, oldest) = handle.read(|catalog| {
        let oldest = catalog.audit_entries_after(0).next();
        let entries = catalog.audit_entries_before(before).map(AsRef::as_ref);
        let oldest = oldest.map_or(0, |entry| entry.number);
        (filter.pick(catalog, entries, room), oldest)
    });
    let mut found = EntryPage {
        entries,
        next: None,
    };
    let mut from = before.map_or(oldest, |before| before.min(oldest));
    for files_read in 0..=ARCHIVES_MAX {
        if found.entries.len() >= room || from <= 1 {
            break;
        }
        if files_read == ARCHIVES_MAX {
            found.next = Some(from);
            break;
        }
        let entries = super::before(origin, from).await?;
        let Some(last) = entries.last() else { break };
        from = last.number;
        let left = room - found.entries.len();
        let older = handle.read(|catalog| filter.pick(catalog, &entries, left));
        found.entries.extend(older);
    }
    Ok(found)
}
