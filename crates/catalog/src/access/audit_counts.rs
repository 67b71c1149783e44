//! Pure: counts the audit log's entries, in groups that the same users can see.

use std::sync::Arc;

use protocol::id::ProjectId;

use super::audit_log::Entry;
use crate::Catalog;
use crate::persistent::Map;

/// Everything that decides who can see an entry.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Group {
    project: ProjectId,
    action: Arc<str>,
    is_of_project: bool,
    is_sign_in: bool,
}

impl Group {
    fn of(entry: &Entry) -> Self {
        Self {
            project: entry.project,
            action: entry.action.as_str().into(),
            is_of_project: entry.is_of_project,
            is_sign_in: entry.sign_in.is_some(),
        }
    }
}

/// The number of each group's newest entry, and the group's size.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct AuditCounts(Map<Group, (u64, usize)>);

impl AuditCounts {
    pub(super) fn add_newest(&mut self, entry: &Entry) {
        let (newest, size) = self.0.entry(Group::of(entry)).or_default();
        *newest = entry.number;
        *size += 1;
    }

    pub(super) fn remove_oldest(&mut self, entry: &Entry) {
        let group = Group::of(entry);
        if let Some((newest, size)) = self.0.remove(&group)
            && size > 1
        {
            self.0.insert(group, (newest, size - 1));
        }
    }
}

impl Catalog {
    /// Counts the entries that pass `filter`. It sees only one entry of each group, so it must
    /// depend only on the project, the action and who can see the entry.
    pub fn count_audit_entries(&self, filter: impl Fn(&Entry) -> bool) -> usize {
        let log = &self.audit_log;
        log.counts
            .0
            .values()
            .filter(|(newest, _)| log.get(newest).is_some_and(|entry| filter(entry)))
            .map(|(_, size)| size)
            .sum()
    }
}
