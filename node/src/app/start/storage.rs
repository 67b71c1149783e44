//! Starts the services that verify, replicate and delete originals, that free disk space, and that
//! index transcripts.

use std::fs::File;

use anyhow::Context as _;
use node_base::runtime::{Reading, blocking, now};
use node_storage::archive;
use node_storage::blob;
use node_storage::{deletion_guard, empty_trash};
use protocol::cluster::node_status::Capacity;

use super::core::Core;
use crate::app::archives;
use crate::app::services::Services;

/// Applies the node's capacity to its store, and returns it for the status reports.
pub(super) async fn limit(
    node: &node_base::config::Node,
    originals: &blob::Fetcher,
) -> anyhow::Result<Reading<Option<Capacity>>> {
    let store = originals.store().clone();
    if let Some(capacity) = node.capacity {
        let (store, catalog) = (store.clone(), originals.catalog().clone());
        let limited = blocking(move || store.limit(capacity.as_bytes(), catalog)).await;
        limited.context("cannot measure the folder of originals")?;
    }
    Ok(Reading::new(move || store.capacity()))
}

pub(crate) fn start(
    core: &Core,
    search: Option<File>,
    services: &mut Services,
) -> anyhow::Result<()> {
    let Core {
        catalog,
        originals,
        statuses,
        ..
    } = core;
    let blobs = originals.store();
    let (folders, reports) = (core.folders.clone(), statuses.watch());
    services.add("folders", |stop| async move {
        folders.run(reports, stop).await;
    });
    services.add_on_replica("scrub", |stop| {
        blob::scrub::run(catalog.clone(), originals.clone(), now, stop)
    });
    services.add_on_replica("label originals", |stop| {
        blob::labels::service::run(
            core.view.clone(),
            blobs.clone(),
            core.identity.cluster(),
            core.config.limits.disk_reserve.as_bytes(),
            stop,
        )
    });
    services.add_on_replica("register originals", |stop| {
        blob::register::run(catalog.clone(), blobs.clone(), statuses.watch(), stop)
    });
    let verifier = node_cluster::rpc::Client {
        catalog: catalog.clone(),
        cluster: core.identity.cluster(),
        pool: core.net.pool(protocol::cluster::alpn::VERIFY)?,
    };
    let sweep = deletion_guard::sweep::Options {
        catalog: catalog.clone(),
        blobs: blobs.clone(),
        found_folder: core.data_dir.join("found"),
        statuses: statuses.watch(),
        verifier: verifier.clone(),
    };
    services.add("sweep originals", |stop| {
        Box::pin(deletion_guard::sweep::run(sweep, search, stop))
    });
    services.add_on_replica("confirm time", |stop| {
        deletion_guard::leader::run(catalog.clone(), stop)
    });
    originals.check_copies_with(node_cluster::rpc::Client {
        catalog: catalog.clone(),
        cluster: core.identity.cluster(),
        pool: core.net.pool(protocol::cluster::alpn::CHECK)?,
    });
    let replication = blob::replicate::Options {
        catalog: catalog.clone(),
        fetcher: originals.clone(),
        statuses: statuses.watch(),
        link: core.link.clone(),
        verifier,
    };
    services.add_on_replica("replicate originals", |stop| {
        blob::replicate::run(replication, stop)
    });
    services.add_on_replica("audit originals", |stop| {
        blob::replicate::audit::run(catalog.clone(), blobs.clone(), stop)
    });
    let archiving = archive::Options {
        archives: core.archives.clone(),
        cluster: core.identity.cluster(),
        fetcher: originals.clone(),
        statuses: statuses.watch(),
    };
    services.add_on_replica("archives", |stop| Box::pin(archive::run(archiving, stop)));
    services.add_on_replica("clean archives", |stop| {
        archives::clean(core.archives.clone(), stop)
    });
    services.add_on_replica("trash", |stop| empty_trash::run(catalog.clone(), stop));
    services.add_on_replica("storage history", |stop| {
        node_storage::usage_history::run(catalog.clone(), statuses.watch(), stop)
    });
    services.add_on_replica("storage policies", |stop| {
        node_storage::policies::run(catalog.clone(), stop)
    });
    let folder = core.data_dir.join("search");
    services.add_on_replica("index transcripts", |stop| {
        let options = node_transcripts::Options { folder };
        node_transcripts::Service::new(options, core.transcripts.clone()).run(stop)
    });
    services.add("trim cache", |stop| core.edge.clone().run(stop));
    Ok(())
}
