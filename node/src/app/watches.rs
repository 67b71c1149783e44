//! Starts a service for each watched folder in this machine's section of the configuration file.

use std::path::Path;
use std::time::Duration;

use anyhow::Context;
use node_base::config::{self, Config};
use node_ingest::upload;
use node_ingest::watch_folder::{Options, Service, Status};
use node_storage::folders::Folders;
use protocol::id::BlobHash;
use protocol::time::Span;
use tokio::sync::watch;

/// Creates one service for each folder, with its status.
pub(super) fn open(
    config: &Config,
    node: &config::Node,
    data_dir: &Path,
    folders: &Folders,
    uploads: &upload::Handle,
) -> anyhow::Result<Vec<(Service, watch::Receiver<Status>)>> {
    let own = config.watches.iter().filter(|each| each.node == node.name);
    let mut services = Vec::new();
    for each in own {
        let journals = data_dir.join("watch");
        std::fs::create_dir_all(&journals)
            .with_context(|| format!("cannot create {}", journals.display()))?;
        // Name the journal by its folder, so that the order in the configuration file does not
        // matter.
        let name = BlobHash::of(each.path.as_os_str().as_encoded_bytes());
        let rescan: Span = each.rescan.into();
        let journal = journals.join(name.to_string());
        let mut filter = each.filter()?;
        filter.backlog.record = Some(journal.with_extension("upgraded"));
        let options = Options {
            path: each.path.clone(),
            pattern: each.glob()?.compile_matcher(),
            has_custom_pattern: each.has_custom_pattern(),
            filter,
            stable: each.stable.into(),
            rescan: Duration::from_millis(rescan.as_millis()),
            cards: each.cards,
            put_away: each.after == config::After::Move,
            guard: folders.guard(&each.path),
            project: each.project.clone(),
            tags: each.tags.clone(),
            journal,
        };
        services.push(Service::new(options, uploads.clone()));
    }
    Ok(services)
}
