//! Builds the state of the HTTP API, and starts the HTTP and QUIC servers.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;

use anyhow::Context;
use api_types::upload::quic::{NodeName, Quic};
use catalog::cluster::node::Role;
use metrics_exporter_prometheus::PrometheusHandle;
use node_api::cluster::membership::Membership;
use node_api::cluster::origin_sweep::SweepSettings;
use node_api::server::{download, h3, thin_worker};
use node_api::upload::{quic, tus};
use node_api::{Acceptor, Api, ApiState, Live, Pages, Transient};
use node_auth::oidc;
use node_auth::public_certificate::HTTP3;
use node_base::config::Node;
use node_base::local_socket::Socket;
use node_base::runtime::{Reading, now};
use node_cluster::totp_secrets;
use protocol::cluster::alpn;
use tokio::net::TcpListener;
use tokio::sync::watch;
use tracing::warn;

use super::Warnings;
use super::cluster::Cluster;
use super::core::Core;
use super::ingest::Ingest;
use super::notify;
use super::publish::Publish;
use super::render::Render;
use crate::app::services::Services;
use crate::app::{deliveries, environment, net};

/// The HTTP port and the local socket. Both open first, so that a request during startup waits
/// instead of failing.
pub(crate) struct Listeners {
    pub(crate) acceptor: Acceptor,
    pub(crate) socket: Option<Socket>,
}

impl Listeners {
    pub(crate) async fn open(address: SocketAddr) -> anyhow::Result<Self> {
        let listener = TcpListener::bind(address).await.with_context(|| {
            format!("cannot listen on {address} (node.http); check whether another node is running")
        })?;
        let acceptor = Acceptor::start(listener).context("cannot accept connections")?;
        let socket = Socket::open(acceptor.address())
            .inspect_err(|error| {
                warn!(%error, "cannot open the local admin socket; CLI commands on this machine will have to authenticate like remote ones");
            })
            .ok();
        Ok(Self { acceptor, socket })
    }
}

/// The handles of the services that the API exposes.
pub(crate) struct Handles {
    pub(crate) backups: Warnings,
    pub(crate) mail: Warnings,
    pub(crate) metrics: PrometheusHandle,
    pub(crate) cluster: Cluster,
    pub(crate) ingest: Ingest,
    pub(crate) render: Render,
    pub(crate) publish: Publish,
}

pub(crate) fn start(
    core: &Core,
    listeners: Listeners,
    handles: Handles,
    config_path: Option<PathBuf>,
    services: &mut Services,
) -> anyhow::Result<()> {
    let Listeners { acceptor, socket } = listeners;
    let peers = node_cluster::Peers {
        cluster: core.identity.cluster(),
        catalog: core.catalog.clone(),
    };
    let uploads = handles.ingest.uploads.clone();
    let mut protocols = core.net.router(
        &peers,
        &uploads,
        &core.statuses,
        (&core.originals, &core.link),
        &handles.render.runner,
        &core.origin,
    );

    protocols = route_renditions(protocols, core, peers.clone());

    let config_file = node_cluster::membership::config_file::Server {
        peers: peers.clone(),
        path: config_path,
    };
    protocols = protocols.route(alpn::CONFIG.names(), Arc::new(config_file), net::PEERS_MAX);
    protocols = route_join(protocols, core);

    if core.node.has_catalogue() {
        protocols = net::route_verifier(protocols, &peers, &core.originals);
    }
    protocols = net::route_offline(protocols, &peers, handles.ingest.exchange.clone());
    let (certificate, certificate_warnings) = watch::channel(Vec::new());
    let mut api = state(core, handles, certificate_warnings)?;
    api.warnings.push(start_ca(core, services)?);
    services.add("node addresses", |stop| {
        api.pages.clone().follow(core.catalog.clone(), stop)
    });
    let api = Api::from(api);
    services.add_on_replica("alerts", |stop| {
        let conditions = core.render_status.conditions.clone();
        node_api::cluster::alerts::run(api.clone(), conditions, stop)
    });
    services.add_on_replica("load history", |stop| {
        node_api::cluster::load::run(api.clone(), stop)
    });
    let routes = if core.node.has_catalogue() {
        let loopback = acceptor.address().ip().is_loopback();
        let (tickets, quic) = download_tickets(core)?;
        let routes = node_api::router(
            api.clone(),
            tus::router(uploads),
            quic::router(quic),
            loopback,
        );

        let server = Arc::new(download::Server {
            routes: routes.clone(),
            tickets,
        });
        protocols = protocols.route(alpn::DOWNLOAD.names(), server, net::DOWNLOADS_MAX);
        routes
    } else {
        thin_worker::router(api.clone())
    };
    if let Some(public) = core.net.public.clone() {
        let server = Arc::new(h3::Server::new(routes.clone()));
        protocols = protocols.route(vec![HTTP3.to_vec()], server, net::PAGES_MAX);
        super::https::start(core, public, certificate, services)?;
    }
    // QUIC stops last, because the other services use it to hand over their work.
    services.add_first("quic", |stop| {
        protocols.run(core.net.endpoint.clone(), stop)
    });
    let server = node_api::Server {
        acceptor,
        socket,
        api,
        routes,
        tls: core.net.http_tls()?,
    };
    services.add("http", |stop| server.run(stop));
    Ok(())
}

fn state(core: &Core, handles: Handles, certificate: Warnings) -> anyhow::Result<ApiState> {
    let Core {
        config,
        catalog,
        identity,
        statuses,
        ..
    } = core;
    let Handles {
        backups,
        mail,
        metrics,
        cluster,
        ingest,
        render,
        publish,
    } = handles;
    let url = |node: &Node| Some((node.name.clone(), node.page_url()?));
    let public = core.net.public.as_ref();
    let certified = public.and_then(|public| public.url_by_name(&core.node));
    let pages = Pages::new(config.nodes.iter().filter_map(url))
        .certified_as(certified)
        .with_https(public.is_some());
    let (contact, connection) = (catalog.clone(), catalog.clone());
    Ok(ApiState {
        web_ui: node_api::WebUi::new(crate::app::web_ui::FILES),
        catalog: core.view.clone(),
        edge: core.edge.clone(),
        blobs: core.originals.store().clone(),
        uploads: Some(ingest.uploads),
        inspector: Some(render.inspector),
        originals: core.originals.clone(),
        transcripts: core.transcripts.clone(),
        live: Live {
            node: core.catalog.node(),
            is_disconnected: Reading::new(move || connection.is_disconnected()),
            uploads: ingest.received_bytes,
            jobs: render.runner.progress(),
            vitals: statuses.watch(),
            watches: ingest.watches,
            early: render.uploading,
            so_far: render.rendering,
        },
        metrics,
        data_dir: core.data_dir.clone(),
        deliveries: config.delivery_folders.clone(),
        delivery_folders: deliveries::paths(config, &core.node),
        disk_floor_bytes: config.limits.disk_reserve.as_bytes(),
        membership: membership(core),
        pages: pages.behind(config.http.public_url.clone()),
        raise_level_after: config.cluster.raise_level_after(),
        require_token: config.requires_token(),
        keep_location: config.render.keep_location,
        oidc: oidc::Provider::new(config.oidc.clone()),
        mailer: notify::mailer(config, &environment),
        stale_for: config.auth.access_while_disconnected().into(),
        offline_sign_in: config.auth.offline_sign_in.into(),
        last_backup: core.last_backup.subscribe(),
        out_of_contact: Reading::new(move || contact.out_of_contact_for()),
        trouble: core.refusal.clone(),
        file: cluster.file,
        unannounced: cluster.unannounced,
        nodes_with_other_origin: publish.nodes_with_other_origin,
        warnings: [
            ingest.warnings,
            publish.warnings,
            vec![backups, mail, certificate],
        ]
        .concat(),
        logs: node_render::job_log::Reader {
            logs: render.runner.logs().clone(),
            catalog: catalog.clone(),
            peers: Some((identity.cluster(), core.net.pool(alpn::LOG)?)),
        },
        sweeping: SweepSettings {
            sweeper: publish.sweeper,
            grace: config.origin.sweep_grace.into(),
        },
        passwords: core
            .passwords
            .clone()
            .among(catalog.node(), statuses.watch()),
        delivery: publish.signing,
        transient: Transient::default(),
    })
}

/// The tickets for downloads over QUIC, and the response of `GET /quic` with one. All voters share a
/// secret, so they accept each other's tickets. A learner has only its own.
fn download_tickets(core: &Core) -> anyhow::Result<(download::Tickets, Reading<Quic>)> {
    let identity = Arc::clone(&core.identity);
    let tickets = download::Tickets::new(Reading::new(move || {
        let shared = identity.signing_seed().ok().into_iter();
        shared.chain([identity.reset_secret()]).collect()
    }));

    let (catalog, identity) = (core.catalog.clone(), Arc::clone(&core.identity));
    let other_voters = move || {
        let (me, shares_secret) = (catalog.node(), identity.has_authority_key());
        catalog.read(|all| {
            let voters = all.permanent_members().filter(|it| it.role == Role::Voter);
            let others = voters.filter(|it| shares_secret && it.id != me && !it.draining);
            others.map(|node| node.address.clone()).collect()
        })
    };

    let (quic, issuer) = (core.net.quic()?, tickets.clone());
    let catalog = core.catalog.clone();
    let quic = Reading::new(move || Quic {
        names: catalog.read(node_names),
        download_ticket: issuer.issue(now()),
        download_nodes: other_voters(),
        ..quic.read()
    });
    Ok((tickets, quic))
}

fn node_names(catalog: &catalog::Catalog) -> BTreeMap<String, NodeName> {
    let names = catalog.permanent_members().map(|node| {
        let (name, site) = (node.name.clone(), node.site.clone());
        (node.id.pseudonym(), NodeName { name, site })
    });
    names.collect()
}

fn membership(core: &Core) -> Reading<Membership> {
    let identity = Arc::clone(&core.identity);
    Reading::new(move || Membership {
        authority: identity.authority_hash(),
        admits: identity.has_authority_key(),
    })
}

/// Starts the services that keep this node's certificates, CA key and TOTP secrets up to date.
fn start_ca(core: &Core, services: &mut Services) -> anyhow::Result<Warnings> {
    let (sender, warnings) = watch::channel(Vec::new());
    let service = node_cluster::ca::Service {
        identity: Arc::clone(&core.identity),
        client: node_cluster::rpc::Client {
            catalog: core.catalog.clone(),
            cluster: core.identity.cluster(),
            pool: core.net.pool(alpn::CA)?,
        },
        warnings: sender,
    };
    let store = totp_secrets::Store::new(&core.data_dir);
    let client = service.client.clone();
    services.add("TOTP secrets", |stop| {
        totp_secrets::replicate::run(store, client, stop)
    });
    services.add("CA", |stop| service.run(stop));
    Ok(warnings)
}

fn route_join(router: transport::Router, core: &Core) -> transport::Router {
    let server = node_cluster::membership::join::Server {
        identity: Arc::clone(&core.identity),
        catalog: core.catalog.clone(),
        secret_file: core.config.cluster.join_secret_path(),
    };
    router.route(alpn::JOIN.names(), Arc::new(server), net::PEERS_MAX)
}

fn route_renditions(
    router: transport::Router,
    core: &Core,
    peers: node_cluster::Peers,
) -> transport::Router {
    let server = node_storage::renditions::Server {
        store: core.renditions.store().clone(),
        edge: core.edge.clone(),
        link: core.link.clone(),
        is_allowed: node_storage::renditions::access_as_origin(
            core.origin.clone(),
            core.catalog.clone(),
            peers.cluster,
        ),
        admit: Box::new(move |connection| peers.admit(connection)),
    };
    let names = alpn::RENDITION.names();
    router.route(names, Arc::new(server), net::PEERS_MAX)
}
