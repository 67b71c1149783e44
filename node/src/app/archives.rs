//! Opens the archives of this machine, removes the uploads that crashes left in them, and extends
//! their restores.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::Context as _;
use coordinator::raft::Handle;
use node_base::config::{self, Config};
use node_base::runtime::{Reading, now};
use node_storage::archive::Archives;
use node_storage::bandwidth::Link;
use node_storage::origin::Origin;
use protocol::cluster::node_status::ArchiveReport;
use tokio_util::sync::CancellationToken;
use tracing::debug;

use super::environment;

const CLEAN_EVERY: Duration = Duration::from_hours(1);
/// Much shorter than the days for which Glacier keeps a restored file.
const EXTEND_EVERY: Duration = Duration::from_hours(24);
/// Time for the node to find its archives after it starts.
const START_AFTER: Duration = Duration::from_mins(1);

/// Opens the archives that `node` uses. They need not be reachable.
pub(super) fn open(
    config: &Config,
    node: &config::Node,
    catalog: &Handle,
    link: &Link,
) -> anyhow::Result<Archives> {
    let mut stores = Vec::new();
    for section in config.archives_on(node) {
        let link = section.is_remote_from(node).then(|| link.clone());
        let store = Origin::for_archive(&section, link, &environment)
            .with_context(|| format!("cannot open the archive {:?}", section.name))?;
        stores.push((section, store));
    }
    Ok(Archives::new(catalog.clone(), stores))
}

/// The archives' part of the status report. Tapes come last, because a report may not have room
/// for all of them.
pub(super) fn reports(config: &Config, archives: Archives) -> Reading<Vec<ArchiveReport>> {
    let tapes = config.archives.iter().filter(|it| it.cold);
    let tapes: BTreeSet<String> = tapes.map(|it| it.name.clone()).collect();
    Reading::new(move || {
        let mut reports = archives.reports();
        reports.sort_by_key(|it| it.transfers.is_empty() && tapes.contains(&it.name));
        reports
    })
}

pub(super) async fn clean(archives: Archives, stop: CancellationToken) {
    let remove_uploads = async {
        loop {
            for ArchiveReport { name, .. } in archives.reports() {
                if let Some(target) = archives.mounted(&name)
                    && let Err(error) = target.store.remove_abandoned_uploads(now()).await
                {
                    debug!(archive = name, %error, "cannot remove abandoned uploads from an archive");
                }
            }
            tokio::time::sleep(CLEAN_EVERY).await;
        }
    };
    let extend_restores = async {
        loop {
            archives.extend_restores().await;
            tokio::time::sleep(EXTEND_EVERY).await;
        }
    };

    let work = async {
        tokio::time::sleep(START_AFTER).await;
        let ((), ()) = tokio::join!(remove_uploads, extend_restores);
    };
    stop.run_until_cancelled(Box::pin(work)).await;
}
