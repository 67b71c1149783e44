//! Starts the scheduled backups of the catalogue.

use std::sync::Arc;
use std::time::UNIX_EPOCH;

use crate::backups;
use node_base::config;
use node_base::runtime::now;
use node_telemetry::readings;
use protocol::time::Timestamp;
use tokio::sync::watch;

use super::Warnings;
use super::core::Core;
use crate::app::identity;
use crate::app::services::Services;

/// A node without a configuration file (`has_file`) is a trial, and gets no alert about the place of
/// its backups.
pub(crate) fn start(
    core: &Core,
    has_file: bool,
    services: &mut Services,
) -> anyhow::Result<Warnings> {
    let (sender, warnings) = watch::channel(Vec::new());
    if core.node.has_catalogue() && core.config.backup.is_enabled() {
        let is_alone = has_file && has_only_own_backups(&core.config);
        readings::update(|readings| readings.has_only_own_backups = is_alone);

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

/// Whether one node has all backups, in its data folder.
fn has_only_own_backups(config: &config::Config) -> bool {
    let nodes = config.nodes.iter().filter(|node| node.has_catalogue());
    nodes.count() == 1 && config.backup.folder.is_relative() && config.backup.archives.is_empty()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_single_node_needs_a_backup_outside_its_data_folder() {
        let mut config = config::Config::default();
        assert!(has_only_own_backups(&config));

        config.backup.folder = "/mnt/backup".into();
        assert!(!has_only_own_backups(&config));
    }
}
