//! Archiving removes the nodes' copies of an original only when enough archives have verified it.

use super::*;

impl Step<'_> {
    pub(super) fn check_archives(&self, rules: &mut Rules) {
        if !matches!(self.command, Some(Command::Archive(_))) {
            return;
        }
        for old in self.before.originals_after(None) {
            let new = self.after.original(old.id);
            // Other checks cover deletions, such as that of an abandoned sequence.
            if new.is_none_or(|new| old.copies.iter().all(|node| new.copies.contains(node))) {
                continue;
            }
            let copies = old.archival.iter().flat_map(|it| &it.copies);
            let is_recent = |at| self.after.at().since(at) <= Span::from_secs(86_400);
            let verified =
                copies.filter(|it| it.is_intact() && it.checked_at.is_some_and(is_recent));
            let archives: BTreeSet<&String> = verified.map(|it| &it.archive).collect();
            let required = self.before.archives_required(old.project);
            let is_safe = old.leaves_nodes() && archives.len() >= required;
            rules.push((is_safe, Broken::FreedWithoutArchives));
        }
    }
}
