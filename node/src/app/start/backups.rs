//! Starts the scheduled backups of the catalogue.

use std::sync::Arc;
use std::time::UNIX_EPOCH;

use crate::backups;
use node_base::config;
use node_base::runtime::now;
use protocol::time::Timestamp;
use tokio::sync::watch;

use super::Warnings;
use super::core::Core;
use crate::app::identity;
use crate::app::services::Services;

pub(crate) fn start(core: &Core, services: &mut Services) -> anyhow::Result<Warnings> {
    let (sender, warnings) = watch::channel(Vec::new());
    if core.node.has_catalogue() && core.config.backup.is_enabled() {
        let created = identity::began_at(&core.data_dir)?.duration_since(UNIX_EPOCH);
        let created_ms = i64::try_from(created.unwrap_or_default().as_millis());
        let options = backups::Options {
            newest: core.last_backup.clone(),
            catalog: core.catalog.clone(),
            cluster: core.identity.cluster(),
            config: core.config.clone(),
            node: config::Node {
                data_dir: core.data_dir.clone(),
                ..core.node.clone()
            },
            created_at: Timestamp::from_millis(created_ms.unwrap_or_default()),
            clock: Arc::new(now),
        };
        services.add("backups", |stop| {
            backups::run(options, core.archives.clone(), sender, stop)
        });
    }
    Ok(warnings)
}
