//! Starts uploads, watched folders and in-place media.

use std::collections::BTreeMap;
use std::sync::Arc;

use anyhow::Context;
use node_base::config::{self, Config};
use node_base::runtime::spawn;
use node_ingest::{sequence, upload, watch_folder};
use protocol::cluster::alpn;
use protocol::id::UploadId;
use tokio::sync::watch;

use super::Warnings;
use super::core::Core;
use crate::app::services::Services;
use crate::app::{environment, in_place, watches};

pub(crate) struct Ingest {
    pub(crate) uploads: upload::Handle,
    pub(crate) exchange: node_storage::offline::Exchange,
    pub(crate) received_bytes: watch::Receiver<Arc<BTreeMap<UploadId, u64>>>,
    pub(crate) watches: Vec<watch::Receiver<watch_folder::Status>>,
    pub(crate) warnings: Vec<Warnings>,
}

pub(crate) fn start(
    core: &Core,
    http_port: u16,
    services: &mut Services,
) -> anyhow::Result<Ingest> {
    let Core {
        config,
        node,
        catalog,
        originals,
        statuses,
        data_dir,
        ..
    } = core;
    let peers = upload::Peers {
        cluster: core.identity.cluster(),
        pool: core.net.pool(alpn::SPOOL)?,
        statuses: statuses.watch(),
        originals: originals.clone(),
        http_port,
    };
    let uploads = upload::Handle::open_with_peers(
        Some(peers),
        upload_options(config),
        upload::spool::Spool::open(data_dir.join("spool"))
            .context("cannot open the upload spool")?
            .guarded_by(core.folders.guard(&data_dir.join("spool"))),
        originals.store().clone(),
        core.view.clone(),
    )
    .context("cannot read the unfinished uploads")?;
    uploads.watch_statuses(statuses.watch());
    services.add_on_replica("uploads", |stop| {
        upload::Service::new(uploads.clone()).run(stop)
    });

    let client = node_cluster::rpc::Client {
        catalog: core.catalog.clone(),
        cluster: core.identity.cluster(),
        pool: core.net.pool(alpn::OFFLINE)?,
    };
    originals.copy_lists_with(node_storage::offline::ListPeers {
        client: client.clone(),
        statuses: statuses.watch(),
    });
    let sequences = sequence::Service::new(originals.clone(), statuses.watch());
    services.add_on_replica("image sequences", |stop| sequences.run(stop));
    let exchange =
        node_storage::offline::Exchange::new(client, statuses.watch(), originals.clone());
    services.add_on_replica("pending items", |stop| exchange.clone().run(stop));

    let mut watches = Vec::new();
    for (service, status) in watches::open(config, node, data_dir, &core.folders, &uploads)? {
        services.add_on_replica("watched folder", |stop| service.run(stop));
        watches.push(status);
    }

    let parts = in_place::Parts {
        catalog,
        originals,
        statuses: &statuses.watch(),
        environment: &environment,
    };
    let mut warnings = Vec::new();
    for (service, warning) in
        in_place::open(config, node, &parts).context("cannot open a bucket")?
    {
        services.add_on_replica("in-place media", |stop| service.run(stop));
        warnings.push(warning);
    }
    services.add_on_replica("in-place folders", |stop| {
        in_place::forget(catalog.clone(), in_place::names(config, node), stop)
    });
    Ok(Ingest {
        received_bytes: received_bytes(&uploads),
        exchange,
        uploads,
        watches,
        warnings,
    })
}

fn upload_options(config: &Config) -> upload::Options {
    upload::Options {
        copies: config.ingest.copies,
        reserve_bytes: config.limits.disk_reserve.as_bytes(),
        // Also allow the URLs of all nodes, because the web UI fails over to another node if its
        // own goes down.
        cors_origins: config
            .http
            .cors_origins
            .iter()
            .cloned()
            .chain(config.nodes.iter().filter_map(config::Node::page_url))
            .chain(
                config
                    .http
                    .public_url
                    .iter()
                    .map(|url| url.origin().to_owned()),
            )
            .collect(),
        require_token: config.requires_token(),
        access_while_disconnected: config.auth.access_while_disconnected().into(),
    }
}

/// Bytes on disk of each unfinished upload, for the web UI.
fn received_bytes(uploads: &upload::Handle) -> watch::Receiver<Arc<BTreeMap<UploadId, u64>>> {
    let mut progress = uploads.progress();
    let (sender, receiver) = watch::channel(Arc::default());
    spawn(async move {
        loop {
            let bytes = progress
                .borrow_and_update()
                .iter()
                .map(|(id, progress)| (*id, progress.received_bytes))
                .collect();
            if sender.send(Arc::new(bytes)).is_err() || progress.changed().await.is_err() {
                return;
            }
        }
    });
    receiver
}
