//! Starts a service for each in-place media folder and bucket of this machine.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::time::Duration;

use coordinator::raft::Handle;
use node_base::config::{self, Config, Role};
use node_cluster::node_status::Table;
use node_ingest::in_place::{Bucket, Folder, Options, Service, Source, unregister_other_folders};
use node_storage::blob::Fetcher;
use node_storage::blob::in_place::InPlace;
use node_storage::origin::{self, Origin};
use protocol::id::BlobHash;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;
use tracing::debug;

/// Time until the next attempt if the cluster has no leader.
const RETRY: Duration = Duration::from_secs(10);

/// Dependencies of the in-place services.
pub(super) struct Parts<'a> {
    pub(super) catalog: &'a Handle,
    pub(super) originals: &'a Fetcher,
    pub(super) statuses: &'a watch::Receiver<Table>,
    pub(super) environment: origin::Environment<'a>,
}

/// A service and a receiver for its warnings.
type ServiceWithWarnings = (Service, watch::Receiver<Vec<String>>);

/// Creates one service for each folder or bucket, with a receiver for its warnings.
///
/// # Errors
///
/// The credentials of a bucket cannot be read.
pub(super) fn open(
    config: &Config,
    node: &config::Node,
    parts: &Parts<'_>,
) -> Result<Vec<ServiceWithWarnings>, origin::Error> {
    let blobs = parts.originals.store();
    let mut in_place = InPlace {
        folders: BTreeMap::new(),
        buckets: BTreeMap::new(),
        catalog: parts.catalog.clone(),
    };
    let mut services = Vec::new();
    for each in config.in_place.iter().filter(|each| each.is_on(node)) {
        let source = if let Some(bucket) = &each.bucket {
            let origin = open_bucket(bucket, &node.data_dir, parts.environment)?;
            in_place.buckets.insert(each.name(), origin.clone());
            Source::Bucket(Bucket {
                origin,
                read_at_most_bytes: bucket.read_at_most.as_bytes(),
                originals: parts.originals.clone(),
            })
        } else {
            let path = each.path.clone().unwrap_or_default();
            in_place.folders.insert(each.name(), path.clone());
            Source::Folder(Folder::new(path, each.speed.as_bytes()))
        };
        let mut filter = each.filter().map_err(|error| origin::Error::Described {
            text: error.to_string(),
        })?;
        let record = format!("{}.upgraded", BlobHash::of(each.name().as_bytes()));
        filter.backlog.record = Some(node.data_dir.join("watch").join(record));
        let options = Options {
            name: each.name(),
            source,
            filter,
            configured: config.in_place.iter().map(config::InPlace::name).collect(),
            project: each.project.clone(),
            is_expected: node.role != Role::Worker || each.node.is_some(),
        };
        let (catalog, statuses) = (parts.catalog.clone(), parts.statuses.clone());
        let (service, warnings) = Service::new(options, catalog, blobs.clone(), statuses);
        services.push((service.with_sequences(parts.originals), warnings));
    }
    blobs.read_in_place(in_place);
    Ok(services)
}

/// Opens a bucket with its own credentials, if it has some. Sends no request yet.
pub(super) fn open_bucket(
    bucket: &config::Bucket,
    data_dir: &Path,
    environment: origin::Environment<'_>,
) -> Result<Origin, origin::Error> {
    let environment = bucket.environment(environment);
    Origin::from_section(&bucket.store(), data_dir, &environment)
}

/// Names of the folders of a machine.
pub(super) fn names(config: &Config, node: &config::Node) -> BTreeSet<String> {
    let own = config.in_place.iter().filter(|each| each.is_on(node));
    own.map(config::InPlace::name).collect()
}

/// Tells the cluster once which folders this machine no longer has.
pub(super) async fn forget(catalog: Handle, names: BTreeSet<String>, stop: CancellationToken) {
    let work = async {
        while let Err(error) = unregister_other_folders(&catalog, &names).await {
            debug!(%error, "cannot update this node's in-place folders in the catalogue yet; retrying");
            tokio::time::sleep(RETRY).await;
        }
    };
    stop.run_until_cancelled(work).await;
    // Wait for shutdown instead of returning, because the node stops if any service ends early.
    stop.cancelled().await;
}
