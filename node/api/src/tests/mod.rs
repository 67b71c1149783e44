//! Tests the API through its router, with an in-memory catalogue and a folder as origin.
//!
//! Pause time only after a test's last use of the origin. Tokio doesn't wait for the folder's own
//! threads, so their timeouts would expire at once.

mod access;
mod atomicity;
mod batches;
mod cards;
mod cluster;
mod declarations;
mod editing;
mod events;
mod ingest;
mod jobs;
mod library;
mod mail;
mod openapi;
mod outage;
mod playback;
mod pools;
mod requests;
mod retries;
mod review;
mod storage;
mod supervisor;
mod tls;
mod transcript;
mod ui;
mod wait;

use std::sync::Arc;
use std::time::Duration;

use api_types::problem::Problem;
use axum::Router;
use axum::body::Body;
use axum::http::{HeaderMap, Method, Request, StatusCode, header};
use bytes::Bytes;
use catalog::Catalog;
use coordinator::raft::Handle;
use http_body_util::BodyExt;
use node_publish::fixture;
use node_storage::blob;
use node_storage::edge::Edge;
use node_storage::origin::Origin;
use protocol::format_level::FormatLevel;
use protocol::id::{GenerationId, UploadId, VideoId};
use serde::de::DeserializeOwned;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;
use tower::ServiceExt;

use super::server;
use super::state::{Api, Live};

const ORIGINAL: &[u8] = b"0123456789";

struct Node {
    data: tempfile::TempDir,
    catalog: Handle,
    api: Api,
    uploads: watch::Sender<Arc<std::collections::BTreeMap<UploadId, u64>>>,
    router: Router,
}

struct Answer {
    status: StatusCode,
    headers: HeaderMap,
    body: Bytes,
}

impl Answer {
    fn header(&self, name: &str) -> &str {
        self.headers
            .get(name)
            .map_or("", |value| value.to_str().unwrap())
    }

    fn json<T: DeserializeOwned>(&self) -> T {
        serde_json::from_slice(&self.body)
            .unwrap_or_else(|error| panic!("{error}: {:?}", self.body))
    }

    fn check_problem(&self, status: u16, code: &str) {
        assert_eq!(self.header("content-type"), "application/problem+json");
        let problem: Problem = self.json();
        assert_eq!(
            (self.status.as_u16(), problem.status, problem.code.as_str()),
            (status, status, code)
        );
        assert!(
            problem.detail.ends_with('.') || problem.detail.contains(": "),
            "{}",
            problem.detail
        );
    }
}

impl Node {
    async fn new() -> Self {
        Self::with(tempfile::tempdir().unwrap(), fixture::library().await)
    }

    /// A node of a cluster whose upgrade from the last release isn't finalised.
    async fn at_previous_level() -> Self {
        use catalog::access::caller::Caller;
        use coordinator::raft;
        use protocol::id::{ClusterId, NodeId};
        use protocol::time::Timestamp;

        let data = tempfile::tempdir().unwrap();
        let clock = Arc::new(Timestamp::default);
        let options = raft::Options {
            cluster: Some(ClusterId::from_uuid(uuid::Uuid::from_u128(7 << 76))),
            first_level: FormatLevel::PREVIOUS,
            ..raft::Options::new(data.path().join("raft"), NodeId(1), clock)
        };
        let (catalog, _service) = raft::open(options, raft::NoPeers).await.unwrap();

        let node = catalog::cluster::node::Node {
            version: format!("test (levels 1-{})", FormatLevel::NEWEST),
            slots: 2,
            cpu_cores: 2,
            ..testkit::cluster::render_node(NodeId(1))
        };
        let announce = testkit::commands::announce(node);
        catalog.propose(Caller::Node, announce).await.unwrap();
        Self::with(data, catalog)
    }

    fn with(data: tempfile::TempDir, catalog: Handle) -> Self {
        let origin = Origin::open("file://./origin", data.path()).unwrap();
        let blobs = blob::Store::open(data.path().join("blobs")).unwrap();
        let (uploads, receiver) = watch::channel(Arc::default());
        let connection = catalog.clone();
        let live = Live {
            is_disconnected: node_base::runtime::Reading::new(move || connection.is_disconnected()),
            uploads: receiver,
            ..Live::none()
        };
        let api = Api::for_tests(
            catalog.clone(),
            Edge::in_memory(origin, 1 << 20),
            blobs,
            live,
            data.path().to_owned(),
            false,
        );
        let router = server::router(api.clone(), Router::new(), Router::new(), true);
        Self {
            data,
            catalog,
            api,
            uploads,
            router,
        }
    }

    /// Creates a playable video whose original is in the store.
    async fn ready(&self) -> (VideoId, GenerationId) {
        let (video, generation) = fixture::probed(&self.catalog, 1, "Reel é.mov", ORIGINAL).await;
        let spool = self.data.path().join("spooled");
        std::fs::write(&spool, ORIGINAL).unwrap();
        let hash = protocol::id::BlobHash::of(ORIGINAL);
        drop(self.api.blobs.adopt(&spool, &hash).unwrap());
        self.play(video).await;
        (video, generation)
    }

    /// Renders an analysed video.
    async fn play(&self, video: VideoId) {
        fixture::render(&self.catalog, video, &self.outbox()).await;
        self.publish_until(|c| c.video(video).unwrap().published.is_some())
            .await;
    }

    fn outbox(&self) -> std::path::PathBuf {
        self.data.path().join("outbox")
    }

    /// Publishes all units in the outbox, which finish in any order, and continues until `done`.
    async fn publish_until(&self, done: impl Fn(&Catalog) -> bool) {
        self.publish_with(Duration::ZERO, done).await;
    }

    /// Like [`Self::publish_until`], with a grace period for retired generations.
    async fn publish_with(&self, retired_grace: Duration, done: impl Fn(&Catalog) -> bool) {
        let options = node_publish::Options {
            outbox: self.outbox(),
            outbox_guard: node_storage::folders::Guard::default(),
            retired_grace,
            // A write that outlasts this service could replace the final playlist of the next one.
            growing: false,
            keep: node_publish::OnWritten::default(),
            statuses: self.api.live.vitals.clone(),
        };
        let service =
            node_publish::Service::new(options, self.catalog.clone(), self.api.edge.origin());
        let shutdown = CancellationToken::new();
        let running = tokio::spawn(service.run(shutdown.clone()));
        let mut changes = self.catalog.changes();
        let is_drained =
            |all: &Catalog| all.rendered_units_on(self.catalog.node()).next().is_none();
        while !self.catalog.read(|all| is_drained(all) && done(all)) {
            changes.changed().await.unwrap();
        }
        shutdown.cancel();
        running.await.unwrap();
    }

    async fn send(&self, request: Request<Body>) -> Answer {
        let response = self.router.clone().oneshot(request).await.unwrap();
        let (parts, body) = response.into_parts();
        Answer {
            status: parts.status,
            headers: parts.headers,
            body: body.collect().await.unwrap().to_bytes(),
        }
    }

    async fn call(
        &self,
        method: Method,
        path: &str,
        headers: &[(&str, &str)],
        body: &str,
    ) -> Answer {
        let mut request = Request::builder().method(method).uri(path);
        if !headers.iter().any(|(name, _)| *name == "host") {
            request = request.header(header::HOST, "localhost:8080");
        }
        for (name, value) in headers {
            request = request.header(*name, *value);
        }
        self.send(request.body(Body::from(body.to_owned())).unwrap())
            .await
    }

    async fn get(&self, path: &str) -> Answer {
        self.call(Method::GET, path, &[], "").await
    }

    async fn get_with(&self, path: &str, headers: &[(&str, &str)]) -> Answer {
        self.call(Method::GET, path, headers, "").await
    }

    async fn json(&self, method: Method, path: &str, body: &str) -> Answer {
        let headers = [("content-type", "application/json")];
        self.call(method, path, &headers, body).await
    }
}
