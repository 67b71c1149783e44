//! The node's QUIC endpoint, the protocols it serves, and its connections to other nodes.

use std::sync::Arc;

use anyhow::Context;
use api_types::upload::quic::Quic;
use node_auth::public_certificate::{Certificate, HTTP3};
use node_base::authority::Identity;
use node_base::config;
use node_base::runtime::Reading;
use node_cluster::node_status;
use node_ingest::upload;
use node_storage::bandwidth::Link;
use node_storage::blob;
use node_storage::origin;
use protocol::cluster::alpn::{
    BANDWIDTH, CA, CHECK, CONFIG, DOWNLOAD, OFFLINE, ORIGIN, Protocol, RAFT, RENDITION, VERIFY,
};
use transport::Threads;

/// Maximum concurrent upload connections; each client has one.
const UPLOADS_MAX: usize = 1024;
/// Maximum connections from other nodes per protocol. Each node has one or two.
pub(crate) const PEERS_MAX: usize = 4096;
/// Maximum concurrent downloads over QUIC. Further clients use HTTP.
pub(crate) const DOWNLOADS_MAX: usize = 64;
/// Maximum connections from browsers and players.
pub(crate) const PAGES_MAX: usize = 4096;

/// The QUIC endpoint and what it needs to serve and dial connections.
pub(crate) struct Net {
    pub(crate) endpoint: quinn::Endpoint,
    /// Threads for the endpoint and for Raft.
    pub(crate) threads: Threads,
    identity: Arc<Identity>,
    name: String,
    site: String,
    totp_secrets: node_cluster::totp_secrets::Store,
    /// Certificate for browsers and players, if HTTP uses TLS.
    pub(crate) public: Option<Certificate>,
}

/// Adds the exchange of the items that are waiting to sync.
pub(crate) fn route_offline(
    router: transport::Router,
    peers: &node_cluster::Peers,
    exchange: node_storage::offline::Exchange,
) -> transport::Router {
    let peers = peers.clone();
    let admit = Box::new(move |connection: &quinn::Connection| peers.admit(connection));
    let server = node_cluster::rpc::Server::new(exchange, admit);
    router.route(OFFLINE.names(), server, PEERS_MAX)
}

impl Net {
    pub(crate) fn open(identity: &Arc<Identity>, node: &config::Node) -> anyhow::Result<Self> {
        use protocol::cluster::alpn::{BLOB, JOIN, LOG, RESULT, SPOOL, UPLOAD, VITALS};
        let address = node.quic;
        let protocols = [
            UPLOAD, RAFT, BLOB, VITALS, JOIN, SPOOL, LOG, RESULT, BANDWIDTH, RENDITION, VERIFY,
            OFFLINE, CA, CHECK, CONFIG, ORIGIN, DOWNLOAD,
        ]
        .map(Protocol::names);
        let mut tls = identity
            .server_config(protocols.concat())
            .context("cannot use this node's keys")?;
        let public = if node.has_tls() {
            let public = if node.has_auto_certificate() {
                Certificate::default()
            } else {
                Certificate::open(node.certificate(), &node.private_key)
                    .context("cannot use node.certificate and node.private_key")?
            };
            public.join(&mut tls);
            tls.alpn_protocols.push(HTTP3.to_vec());
            Some(public)
        } else {
            None
        };
        let threads = Threads::start().context("cannot start the network threads")?;
        let endpoint =
            transport::endpoint::bind_on(&threads, address, tls, identity.reset_secret())
                .with_context(|| format!("cannot listen on {address} (node.quic)"))?;
        Ok(Self {
            endpoint,
            threads,
            identity: Arc::clone(identity),
            name: node.name.clone(),
            site: node.site.clone(),
            totp_secrets: node_cluster::totp_secrets::Store::new(&node.data_dir),
            public,
        })
    }

    /// TLS settings for HTTP, or `None` for plain HTTP.
    pub(crate) fn http_tls(&self) -> anyhow::Result<Option<node_api::Tls>> {
        let Some(public) = &self.public else {
            return Ok(None);
        };
        Ok(Some(node_api::Tls {
            config: Arc::new(public.server_config()?),
            quic_port: self.quic()?.read().port,
        }))
    }

    /// A connection pool to other nodes for one protocol.
    pub(crate) fn pool(&self, protocol: Protocol) -> anyhow::Result<transport::Pool> {
        let tls = self.identity.peer_config(protocol.names())?;
        let (distrusted, endpoint) = (self.identity.distrusted(), self.endpoint.clone());
        Ok(transport::Pool::closing_on(
            Some(distrusted),
            endpoint,
            tls,
        )?)
    }

    /// A router that serves only Raft.
    pub(crate) fn raft_router(&self, peers: node_cluster::Peers) -> transport::Router {
        let server = Arc::new(node_cluster::Server::new(peers));
        transport::Router::default()
            .closing_on(self.identity.distrusted())
            .route(RAFT.names(), server, PEERS_MAX)
    }

    /// Maps each protocol to the service that handles it.
    pub(crate) fn router(
        &self,
        peers: &node_cluster::Peers,
        uploads: &upload::Handle,
        vitals: &node_status::Handle,
        (originals, link): (&blob::Fetcher, &Link),
        runner: &node_render::Handle,
        origin: &origin::Handle,
    ) -> transport::Router {
        use protocol::cluster::alpn::{BLOB, LOG, RESULT, SPOOL, UPLOAD, VITALS};
        let admit = || {
            let peers = peers.clone();
            Box::new(move |connection: &quinn::Connection| peers.admit(connection))
        };
        let admit_with_pool_workers = || {
            let peers = peers.clone();
            Box::new(move |connection: &quinn::Connection| {
                peers.admit_with_pool_workers(connection)
            })
        };
        let ca = Arc::new(node_cluster::ca_server::Server {
            identity: Arc::clone(&self.identity),
            peers: peers.clone(),
            totp_secrets: self.totp_secrets.clone(),
        });
        let mut router = self
            .raft_router(peers.clone())
            .route(CA.names(), ca, PEERS_MAX);
        if !peers.catalog.has_no_replica() {
            let arbiter = node_cluster::rpc::Server::new(link.clone(), admit_with_pool_workers());
            router = router.route(BANDWIDTH.names(), arbiter, PEERS_MAX);
            let (catalog, cluster) = (peers.catalog.clone(), peers.cluster);
            let server =
                origin::peer::Server::new(origin.clone(), catalog, cluster, link.clone(), admit());
            router = router.route(ORIGIN.names(), Arc::new(server), PEERS_MAX);

            let origin = origin.clone();
            let can_publish = Reading::new(move || origin.current().publish_problem().is_none());
            let receiver = runner.receiver(can_publish, admit_with_pool_workers());
            let receiver = receiver.with_link(link.clone());
            router = router.route(RESULT.names(), Arc::new(receiver), PEERS_MAX);
        }
        router
            .route(
                UPLOAD.names(),
                Arc::new(upload::quic::Server::new(uploads.clone())),
                UPLOADS_MAX,
            )
            .route(
                BLOB.names(),
                Arc::new(blob::Server {
                    fetcher: originals.clone(),
                    link: link.clone(),
                    admit: admit_with_pool_workers(),
                }),
                PEERS_MAX,
            )
            .route(
                SPOOL.names(),
                Arc::new(upload::peer::replica_server::Server {
                    handle: uploads.clone(),
                    admit: admit(),
                }),
                PEERS_MAX,
            )
            .route(
                VITALS.names(),
                Arc::new(node_status::Server {
                    handle: vitals.clone(),
                    catalog: peers.catalog.clone(),
                    admit: admit_with_pool_workers(),
                }),
                PEERS_MAX,
            )
            .route(
                LOG.names(),
                Arc::new(node_render::job_log::Server {
                    logs: runner.logs().clone(),
                    admit: admit(),
                }),
                PEERS_MAX,
            )
    }

    /// The parameters that clients need to connect to the endpoint.
    pub(crate) fn quic(&self) -> anyhow::Result<Reading<Quic>> {
        let bound = self
            .endpoint
            .local_addr()
            .context("cannot determine the QUIC endpoint's address")?;
        let identity = Arc::clone(&self.identity);
        let (name, site) = (self.name.clone(), self.site.clone());
        Ok(Reading::new(move || Quic {
            port: bound.port(),
            listens_on: Some(bound.ip()).filter(|ip| !ip.is_unspecified()),
            server_name: protocol::cluster::alpn::SERVER_NAME.to_owned(),
            authority_pem: identity.authority_pem(),
            node: Some(name.clone()),
            site: Some(site.clone()),
            ..Quic::default()
        }))
    }
}

/// Adds the services that verify this node's originals for other nodes.
pub(crate) fn route_verifier(
    router: transport::Router,
    peers: &node_cluster::Peers,
    originals: &blob::Fetcher,
) -> transport::Router {
    let blobs = originals.store().clone();
    let verifier = blob::replicate::verify::Verifier::new(peers.catalog.clone(), blobs);
    let admit = || {
        let peers = peers.clone();
        Box::new(move |connection: &quinn::Connection| peers.admit(connection))
    };
    let verifier = node_cluster::rpc::Server::new(verifier, admit());
    let checker = node_cluster::rpc::Server::new(originals.clone(), admit());
    router
        .route(VERIFY.names(), verifier, PEERS_MAX)
        .route(CHECK.names(), checker, PEERS_MAX)
}
