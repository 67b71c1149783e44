//! Opens the catalogue, the stores and the network, which all other services use.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::Context;
use coordinator::raft;
use node_auth::password::Passwords;
use node_base::authority::Identity;
use node_base::config::{self, Config};
use node_base::runtime::{Reading, now};
use node_cluster::node_status::{self, sample::Share};
use node_storage::archive::Archives;
use node_storage::bandwidth::Link;
use node_storage::blob;
use node_storage::edge::{self, Edge};
use node_storage::folders::Folders;
use node_storage::origin::{self, peer::Route};
use node_storage::renditions::{self, Renditions};
use protocol::cluster::alpn;
use protocol::cluster::node_status::Fingerprints;
use protocol::cluster::origin::{MoveReport, OriginReport};
use protocol::time::Timestamp;
use tokio::sync::watch;
use tracing::error;

use super::api::Listeners;
use crate::app::data_folder::DataFolder;
use crate::app::identity::{mark_log_created, raft_options};
use crate::app::net::Net;
use crate::app::services::Services;
use crate::app::{archives, binary_upgrade, contacts, environment, replica, slots};

/// The configuration and handles that services share.
pub(crate) struct Core {
    /// The configuration, with the origin where it was when the node started.
    pub(crate) config: Config,
    /// This machine's section of the configuration, with the slots that its hardware allows.
    pub(crate) node: config::Node,
    pub(crate) share: Share,
    pub(crate) data_dir: PathBuf,
    pub(crate) folders: Arc<Folders>,
    pub(crate) identity: Arc<Identity>,
    pub(crate) net: Net,
    pub(crate) catalog: raft::Handle,
    /// The replica plus the items that are waiting to sync. Only the API and ingest use it.
    pub(crate) view: raft::Handle,
    pub(crate) refusal: node_cluster::RefusalReason,
    pub(crate) originals: blob::Fetcher,
    pub(crate) link: Link,
    pub(crate) origin: origin::Handle,
    pub(crate) origin_opener: origin::Opener,
    pub(crate) origin_warnings: super::Warnings,
    /// This node's part in a move of the origin.
    pub(crate) origin_move: watch::Sender<Option<MoveReport>>,
    /// Empty on a worker.
    pub(crate) archives: Archives,
    pub(crate) edge: Edge,
    pub(crate) renditions: Renditions,
    pub(crate) transcripts: node_transcripts::Handle,
    pub(crate) statuses: node_status::Handle,
    pub(crate) render_status: node_status::Rendering,
    pub(crate) passwords: Passwords,
    /// Time of this node's last scheduled backup.
    pub(crate) last_backup: watch::Sender<Option<Timestamp>>,
}

pub(crate) async fn start(
    mut config: Config,
    node: config::Node,
    fingerprints: Fingerprints,
    folder: &DataFolder,
    identity: Arc<Identity>,
    listeners: &mut Listeners,
    services: &mut Services,
) -> anyhow::Result<Core> {
    let data_dir = folder.path().to_owned();
    let net = Net::open(&identity, &node)?;
    let (catalog, refusal) =
        start_catalogue(&config, &node, folder, &identity, &net, services).await?;
    let peers = node_cluster::Peers {
        cluster: identity.cluster(),
        catalog: catalog.clone(),
    };
    Box::pin(super::migration::run(peers, &net, folder, listeners)).await?;

    let opener = origin_opener(&config, &node, &data_dir, &catalog, &identity, &net)?;
    let (link, moved) = (
        opener.link.clone(),
        catalog.read(|all| all.origin().moved.clone()),
    );
    config.origin = opener.configured.after(&moved)?;

    let folders = Folders::open(
        &config,
        &node,
        &data_dir,
        catalog.clone(),
        identity.cluster(),
    );
    let folders = Arc::new(Box::pin(folders).await?);
    let reserve_bytes = config.limits.disk_reserve.as_bytes();
    let originals = blob::Fetcher::new(
        open_blobs(&node, &data_dir, &folders)?,
        catalog.clone(),
        identity.cluster(),
        net.pool(alpn::BLOB)?,
        reserve_bytes,
    )
    .context("cannot open the folder of originals")?
    .with_link(link.clone());
    let archives = archives::open(&config, &node, &catalog, &link)?;
    originals.store().read_archives(archives.clone());
    let capacity = super::storage::limit(&node, &originals).await?;
    let origin = folders.guard_origin(opener.current(&moved).context("cannot open the origin")?);
    let (follower, origin) = origin::Follower::new(opener.clone(), catalog.clone(), origin);
    let origin_warnings = follower.warnings();
    services.add("origin", |stop| follower.run(stop));
    let edge = Edge::open(origin.clone(), edge_options(&config, &node, &data_dir))
        .context("cannot open the cache")?;
    let (replaced, installed) = watch::channel(None);
    let passwords = Passwords::default();
    let share = Share::of_process();
    let publisher = origin.clone();
    let (mut status_service, statuses) = node_status::Service::new(node_status::Options {
        catalog: catalog.clone(),
        cluster: identity.cluster(),
        pool: net.pool(alpn::VITALS)?,
        data_dir: data_dir.clone(),
        reserve_bytes,
        link: originals.link(),
        speeds: originals.speeds(),
        cache: cache_bytes(edge.clone()),
        work: node.work.clone(),
        installed,
        site_traffic: {
            let link = link.clone();
            Reading::new(move || link.traffic())
        },
        wrong_passwords: {
            let passwords = passwords.clone();
            Reading::new(move || passwords.wrong())
        },
        publish_problem: Reading::new(move || publisher.current().publish_problem()),
        share,
    })?;
    let local = renditions::Store::open(&data_dir, folders.guard(&data_dir.join("renditions")))
        .context("cannot open the local renditions")?;
    let renditions = open_renditions(local, &catalog, &identity, &net, &link, &statuses)?;
    let renditions = renditions.with_origin(origin.clone());
    let edge = edge.with_renditions(renditions.clone());
    let (origin_move, moving) = watch::channel(None);
    status_service.report_origin(origin_report(origin.clone(), renditions.clone(), moving));
    status_service.report_settings(fingerprints);
    status_service.report_archives(archives::reports(&config, archives.clone()));
    let guard = folders.guard(originals.store().root());
    status_service.report_sharers(Reading::new(move || guard.sharers()));
    status_service.report_capacity(capacity);
    let render_status = status_service.rendering();
    services.add("node status", |stop| status_service.run(stop));
    services.add("binary upgrade", |stop| {
        binary_upgrade::watch(replaced, stop)
    });

    let node = config::Node {
        slots: slots::bounded(node.slots, share.cores, share.total_memory_bytes()),
        ..node
    };
    Ok(Core {
        view: catalog.with_local_view(),
        transcripts: node_transcripts::Handle::new(
            catalog.clone(),
            edge.clone(),
            originals.clone(),
        ),
        config,
        node,
        share,
        data_dir,
        folders,
        identity,
        net,
        catalog,
        refusal,
        originals,
        link,
        origin,
        origin_opener: opener,
        origin_warnings,
        origin_move,
        archives,
        edge,
        renditions,
        statuses,
        render_status,
        last_backup: watch::Sender::default(),
        passwords,
    })
}

/// Starts this node's replica, or its feed from another node if it has no catalogue.
async fn start_catalogue(
    config: &Config,
    node: &config::Node,
    folder: &DataFolder,
    identity: &Arc<Identity>,
    net: &Net,
    services: &mut Services,
) -> anyhow::Result<(raft::Handle, node_cluster::RefusalReason)> {
    let (client, refusal) =
        node_cluster::Client::of_node(net.pool(alpn::RAFT)?, Arc::clone(identity));
    let remote = raft::RemoteOptions {
        node: identity.node(),
        cluster: Some(identity.cluster()),
        clock: Arc::new(now),
        contacts: contacts::find(folder.path(), config, node),
        remember: contacts::remember(folder.path()),
    };
    let (catalog, service) = if node.has_catalogue() {
        Box::pin(replica::request(folder.path(), remote, client.clone())).await?;
        let opened = open_replica(node, folder, identity, net, client.clone()).await?;
        client.set_configured_addresses(opened.0.read(|it| contacts::configured(config, it)));
        opened
    } else {
        raft::open_remote(remote, client.clone())
    };
    services.add_with_timeout("catalogue", raft::STOP_WITHIN, |stop| service.run(stop));
    let exclusion = node_cluster::membership::exclusion::Service::new(
        catalog.clone(),
        client,
        refusal.clone(),
        folder.path(),
    );
    services.add("removal check", |stop| exclusion.run(stop));
    Ok((catalog, refusal))
}

/// Also starts the site's link, which all transfers share.
fn origin_opener(
    config: &Config,
    node: &config::Node,
    data_dir: &Path,
    catalog: &raft::Handle,
    identity: &Identity,
    net: &Net,
) -> anyhow::Result<origin::Opener> {
    let link = Link::start(node_cluster::rpc::Client {
        catalog: catalog.clone(),
        cluster: identity.cluster(),
        pool: net.pool(alpn::BANDWIDTH)?,
    });
    let peers = Route::members(catalog.clone(), identity.cluster());
    let pools = [net.pool(alpn::ORIGIN)?, net.pool(alpn::ORIGIN)?];

    Ok(origin::Opener {
        configured: config.configured_origin(),
        node: node.name.clone(),
        data_dir: data_dir.to_owned(),
        environment,
        route: Route::new(peers, pools, &link),
        link,
        reserve_bytes: config.limits.disk_reserve.as_bytes(),
    })
}

fn origin_report(
    origin: origin::Handle,
    renditions: Renditions,
    moving: watch::Receiver<Option<MoveReport>>,
) -> Reading<OriginReport> {
    Reading::new(move || {
        let copies = renditions.second_copies();
        OriginReport {
            second_copies_bytes: copies.stored_bytes,
            missing_copies_bytes: copies.missing_bytes,
            moving: moving.borrow().clone(),
            through: origin.through(),
        }
    })
}

fn open_blobs(
    node: &config::Node,
    data_dir: &Path,
    folders: &Folders,
) -> anyhow::Result<blob::Store> {
    // Without the catalogue, this node cannot know which originals in `blobs` count as
    // replicas. Originals fetched for its renders are removed once they are no longer needed.
    let name = if node.has_catalogue() {
        "blobs"
    } else {
        replica::FETCHED
    };
    let root = data_dir.join(name);

    let store = blob::Store::open(&root).context("cannot open the folder of originals")?;
    Ok(store.guarded_by(folders.guard(&root)))
}

fn cache_bytes(edge: Edge) -> Reading<u64> {
    Reading::new(move || {
        let (memory, disk) = edge.used_bytes();
        memory.saturating_add(disk)
    })
}

fn open_renditions(
    store: renditions::Store,
    catalog: &raft::Handle,
    identity: &Identity,
    net: &Net,
    link: &Link,
    statuses: &node_status::Handle,
) -> anyhow::Result<Renditions> {
    let client = node_cluster::rpc::Client {
        catalog: catalog.clone(),
        cluster: identity.cluster(),
        pool: net.pool(alpn::RENDITION)?,
    };
    Ok(Renditions::new(
        store,
        client,
        link.clone(),
        statuses.watch(),
    ))
}

/// Opens this node's replica of the catalogue, waiting for space if the disk is full.
async fn open_replica(
    node: &config::Node,
    folder: &DataFolder,
    identity: &Identity,
    net: &Net,
    client: node_cluster::Client,
) -> anyhow::Result<(raft::Handle, raft::Service)> {
    loop {
        let options = raft_options(node, folder, identity, &net.threads)?;
        match raft::open(options, client.clone()).await {
            Err(error) if error.is_disk_full() => {
                error!(%error, "the data disk is full; waiting for free space");
                raft::wait_for_space(folder.path()).await;
            }
            opened => {
                let opened = opened.context("cannot open the catalogue")?;
                mark_log_created(folder.path())?;
                return Ok(opened);
            }
        }
    }
}

/// An origin in a local folder needs neither a disk cache nor prefetching.
fn edge_options(config: &Config, node: &config::Node, data_dir: &Path) -> edge::Options {
    let delivery = &config.delivery;
    let near = config.origin.is_near(&node.name);
    let budget_bytes = delivery.cache_disk.as_bytes();
    edge::Options {
        memory_bytes: delivery.cache_memory.as_bytes(),
        disk: (!near && budget_bytes > 0).then(|| edge::Disk {
            folder: data_dir.join("cache"),
            budget_bytes,
            reserve_bytes: config.limits.disk_reserve.as_bytes(),
        }),
        ahead: if near {
            0
        } else {
            usize::from(delivery.read_ahead)
        },
    }
}
