//! Collects the warnings about one storage, for `/readyz` and the log.

use super::{Service, remount};

impl Service {
    pub(super) fn warnings(&self) -> Vec<String> {
        let name = self.options.source.name();
        let mut warnings: Vec<String> =
            self.problem.iter().chain(&self.question).cloned().collect();
        if let Some(first) = self.refused.iter().chain(&self.unsupported).next() {
            let count = self.refused.len() + self.unsupported.len();
            warnings.push(format!(
                "{name} has files that were skipped because their names are invalid, such as {first:?} ({count} in total)."
            ));
        }
        let backlog = self.options.filter.backlog.notice(&self.backlog);
        warnings.extend(backlog.map(|notice| format!("{name} {notice}")));
        if let Some(first) = self.unreadable.first() {
            let count = self.unreadable.len();
            warnings.push(format!(
                "{name} has files or folders that cannot be read, such as {first:?} ({count} in total). Their videos are not marked as missing, and they are retried automatically. Check the storage, and that the node's user account has permission to read them."
            ));
        }
        {
            let requests = self.questions.lock();
            if let Some(first) = requests.archived.keys().next() {
                let count = requests.archived.len();
                warnings.push(format!(
                    "{name} has archived objects, such as {first:?} ({count} in total). Restore them to render their videos; they are checked every 6 hours."
                ));
            }
        }
        warnings.extend_from_slice(&self.shared.lock().warnings);
        let (configured, own) = (&self.options.configured, &self.options.name);
        let former = self
            .catalog
            .read(|all| remount::duplicated(all, configured, own));
        warnings.extend(former.map(|former| {
            format!(
                "{name} has the same files as the storage {former:?}, which is no longer configured, so they were imported again without their comments. If it is the same storage, set name = {former:?} in its [[in_place]] section of cluster.toml."
            )
        }));
        warnings
    }
}
