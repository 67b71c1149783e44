//! Remembers the proxy rules of the file that `reelmesh apply` last sent to this node, so that the
//! next file can remove them.
//!
//! [`settings::RECORD`] can't store them: it describes the node's own file, so the next start would
//! delete the rules that aren't in that file.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;

use catalog::Catalog;
use coordinator::raft::Handle;
use node_base::config::shared::{RULES, Shared};
use node_base::runtime::blocking;
use protocol::id::RuleId;
use serde_json::Value;
use tracing::warn;

use crate::settings;

const RECORD: &str = "applied-rules.json";

/// The rules' IDs by their keys in [`Shared`]. The ID protects a later rule with the same name.
type Record = BTreeMap<String, RuleId>;

/// Returns entries that delete the rules which were in the last applied file, but aren't in `file`.
pub async fn removed(catalog: &Handle, data_dir: &Path, file: &Shared) -> Shared {
    if !settings::is_whole_file(file) {
        return Shared::new();
    }

    // Without a readable record, all rules are kept.
    let bytes = tokio::fs::read(data_dir.join(RECORD)).await;
    let record: Record = serde_json::from_slice(&bytes.unwrap_or_default()).unwrap_or_default();

    let applied: Shared = catalog.read(|catalog| {
        record
            .into_iter()
            .filter(|(key, id)| rule_id(catalog, key) == Some(*id))
            .map(|(key, _)| (key, Value::Null))
            .collect()
    });
    settings::removed_rules(&applied, file)
}

/// Records the rules of `file`, which has been applied.
pub async fn save(catalog: &Handle, data_dir: &Path, file: &Shared) {
    if !settings::is_whole_file(file) {
        return;
    }

    let record: Record = catalog.read(|catalog| {
        file.keys()
            .filter_map(|key| Some((key.clone(), rule_id(catalog, key)?)))
            .collect()
    });

    let path = data_dir.join(RECORD);
    let write = move || -> io::Result<()> {
        durable::replace(&path, &serde_json::to_vec_pretty(&record)?, 0o666)
    };
    // The request has taken effect, so it must not fail.
    if let Err(error) = blocking(write).await {
        warn!(%error, "cannot save the record of applied rules");
    }
}

fn rule_id(catalog: &Catalog, key: &str) -> Option<RuleId> {
    let rule = catalog.rule_called(key.strip_prefix(RULES)?)?;
    Some(rule.id)
}
