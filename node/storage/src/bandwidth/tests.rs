//! Tests of the limit with nodes on loopback, and with an origin.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use catalog::Command;
use catalog::access::caller::Caller;
use catalog::cluster::node::Node;
use coordinator::raft::Handle;
use futures::future::join_all;
use node_base::authority::Identity;
use protocol::cluster::alpn::{BANDWIDTH, BLOB, Protocol};
use protocol::cluster::settings::Settings;
use protocol::cluster::site::Site;
use protocol::id::{BlobHash, NodeId};
use quinn::Endpoint;
use testkit::cluster::voter;
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;
use transport::{Pool, Router, bind};

use super::{Class, Direction, Link, REFRESH_EVERY};
use crate::blob::{self, Fetcher, Store, fixture};
use crate::origin::fake_store::{Behaviour, FakeStore};
use crate::origin::{Headers, Origin};
use node_cluster::rpc;

const MB: u64 = 1_000_000;

/// Only node 1 accepts connections. Nodes 1 and 2 are in lyon, and node 3 is in berlin.
struct World {
    dir: tempfile::TempDir,
    identity: Identity,
    endpoint: Endpoint,
    bytes_per_s: u64,
}

impl World {
    fn new(bytes_per_s: u64) -> Self {
        let dir = tempfile::tempdir().unwrap();
        let identity = Identity::open(&dir.path().join("tls")).unwrap();
        let tls = identity.server_config([BANDWIDTH.names(), BLOB.names()].concat());
        let address = "127.0.0.1:0".parse().unwrap();
        let endpoint = bind(address, tls.unwrap(), identity.reset_secret()).unwrap();
        Self {
            dir,
            identity,
            endpoint,
            bytes_per_s,
        }
    }

    fn pool(&self, protocol: Protocol) -> Pool {
        let tls = self.identity.peer_config(protocol.names()).unwrap();
        Pool::patient(Some(self.endpoint.clone()), tls).unwrap()
    }

    async fn node(&self, id: NodeId) -> (Handle, Link) {
        let catalog = Handle::in_memory(id);
        for (id, site) in [(1, "lyon"), (2, "lyon"), (3, "berlin")] {
            let port = if id == 1 {
                self.endpoint.local_addr().unwrap().port()
            } else {
                1
            };
            let node = Box::new(Node {
                site: site.to_owned(),
                address: format!("127.0.0.1:{port}"),
                ..voter(NodeId(id))
            });
            let announced = catalog.propose(Caller::Node, Command::AnnounceNode { node });
            announced.await.unwrap();
        }
        set_sites(&catalog, &["berlin", "lyon"], self.bytes_per_s).await;
        let client = rpc::Client {
            catalog: catalog.clone(),
            cluster: self.identity.cluster(),
            pool: self.pool(BANDWIDTH),
        };
        (catalog, Link::start(client))
    }

    fn serve(&self, router: Router) -> CancellationToken {
        let shutdown = CancellationToken::new();
        tokio::spawn(router.run(self.endpoint.clone(), shutdown.clone()));
        shutdown
    }
}

async fn set_sites(catalog: &Handle, names: &[&str], bytes_per_s: u64) {
    let site = |name: &&str| Site {
        name: (*name).to_owned(),
        time_zone: "UTC".to_owned(),
        bytes_per_s: Some(bytes_per_s),
        has_origin: false,
        schedule: Vec::new(),
    };
    let settings = Settings {
        sites: names.iter().map(site).collect(),
        ..Settings::default()
    };
    let set = catalog.propose(Caller::Node, Command::SetSettings { settings });
    set.await.unwrap();
}

/// Takes credit for `bytes`, and returns how long that took in milliseconds.
async fn transfer(link: &Link, direction: Direction, class: Class, mut bytes: u64) -> u128 {
    let start = Instant::now();
    while bytes > 0 {
        bytes -= link.credit(direction, class, bytes).await;
    }
    start.elapsed().as_millis()
}

#[tokio::test(start_paused = true)]
async fn classes_take_turns_in_each_direction_until_the_limit_is_removed() {
    let world = World::new(125_000);
    let (catalog, link) = world.node(NodeId(1)).await;
    let transfers = [
        (Direction::Out, Class::Original, 30_000),
        (Direction::Out, Class::Proxy, 20_000),
        (Direction::Out, Class::Viewer, 10_000),
        (Direction::In, Class::Original, 10_000),
    ];
    let run = |(direction, class, _)| transfer(&link, direction, class, 1_250_000);
    let times = join_all(transfers.map(run)).await;
    for (took_ms, (_, class, expected_ms)) in times.into_iter().zip(transfers) {
        assert!(
            took_ms.abs_diff(expected_ms) < 200,
            "{class:?}: {took_ms} ms"
        );
    }
    set_sites(&catalog, &[], 0).await;
    sleep(2 * REFRESH_EVERY).await;
    assert_eq!(
        transfer(&link, Direction::Out, Class::Original, MB).await,
        0
    );
}

#[tokio::test(start_paused = true)]
async fn a_slow_read_from_the_origin_is_paced_and_does_not_time_out() {
    let world = World::new(125_000);
    let (_catalog, link) = world.node(NodeId(1)).await;
    let origin = Origin::in_memory();
    origin.put("a", vec![7; 5_000_000].into()).await.unwrap();
    let (origin, start) = (origin.with_link(link.clone()), Instant::now());
    let read = super::timeout(Duration::from_secs(20), origin.get("a", 5 * MB));
    assert_eq!(read.await.unwrap().unwrap().len(), 5_000_000);
    // 40 s for the payload, and 4 % for headers.
    assert_eq!(start.elapsed().as_secs(), 41);
    assert!(link.traffic().received_bytes_per_s.abs_diff(125_000) < 2_500);
}

#[tokio::test]
async fn writes_to_a_folder_and_a_bucket_are_paced() {
    let world = World::new(2 * MB);
    let (_catalog, link) = world.node(NodeId(1)).await;
    let bytes: Bytes = (0..700_000_u32).map(|n| (n % 251) as u8).collect();
    let source = world.dir.path().join("source");
    std::fs::write(&source, &bytes).unwrap();
    let headers = Headers {
        content_type: "video/mp4",
        cache_control: "no-cache",
    };
    let store = FakeStore::start(Behaviour::default());
    let folder = Origin::open("file://./origin", world.dir.path()).unwrap();
    for origin in [folder, FakeStore::origin(&store.section())] {
        let (origin, start) = (origin.with_link(link.clone()), Instant::now());
        origin.put_file("a/b.mp4", &source, headers).await.unwrap();
        assert!(start.elapsed() > Duration::from_millis(250));
        assert!(origin.get("a/b.mp4", MB).await.unwrap() == bytes);
    }
    let files = std::fs::read_dir(world.dir.path().join("origin/a"));
    assert_eq!(files.unwrap().count(), 1, "no temporary file is left");
}

#[tokio::test]
async fn two_nodes_share_one_bucket_and_the_second_takes_over() {
    let world = World::new(MB);
    let (_, first) = world.node(NodeId(1)).await;
    let (_, second) = world.node(NodeId(2)).await;
    let server = rpc::Server::new(first.clone(), Box::new(|_| Some(NodeId(2))));
    let shutdown = world.serve(Router::default().route(BANDWIDTH.names(), server, 8));
    let send = |link| transfer(link, Direction::Out, Class::Proxy, 300_000);
    let times = join_all([&first, &second].map(send)).await;
    assert!(times.iter().any(|&took_ms| took_ms > 500), "{times:?}");
    shutdown.cancel();
    assert!(send(&second).await > 200);
}

#[tokio::test]
async fn an_original_crosses_the_link_within_the_limit() {
    let world = World::new(20 * MB);
    let bytes: Vec<u8> = (0..9_000_000_u32).map(|n| (n % 251) as u8).collect();
    let hash = BlobHash::of(&bytes);
    let store = |name: &str| Store::open(world.dir.path().join(name).join("blobs")).unwrap();
    let (holder, source) = (store("holder"), world.dir.path().join("source"));
    std::fs::write(&source, &bytes).unwrap();
    drop(holder.adopt(&source, &hash).unwrap());
    let server = blob::Server {
        fetcher: Fetcher::alone(holder, Handle::in_memory(NodeId(1))),
        // Only the receiving site limits the transfer.
        link: Link::unlimited(),
        admit: Box::new(|_| Some(NodeId(3))),
    };
    let shutdown = world.serve(Router::default().route(BLOB.names(), Arc::new(server), 8));
    let (catalog, link) = world.node(NodeId(3)).await;
    let (cluster, pool) = (world.identity.cluster(), world.pool(BLOB));
    let fetcher = Fetcher::new(store("mine"), catalog.clone(), cluster, pool, 0);
    let (fetcher, start) = (fetcher.unwrap().with_link(link.clone()), Instant::now());
    drop(fetcher.keep_from(hash, 9 * MB, NodeId(1)).await.unwrap());
    assert!(start.elapsed() > Duration::from_millis(380));
    assert!(fetcher.store().verify(&hash).unwrap());

    // Proxies fill the link, so the copy gets its turn only once a render needs the original too.
    fetcher.store().lose(&hash);
    for command in fixture::upload(1, hash, 9 * MB, NodeId(1)).1 {
        catalog.propose(Caller::Node, command).await.unwrap();
    }
    let proxies =
        join_all([u64::MAX; 2].map(|bytes| transfer(&link, Direction::In, Class::Proxy, bytes)));
    let ensure = async {
        sleep(Duration::from_millis(100)).await;
        fetcher.ensure(hash).await
    };
    let both = futures::future::try_join(fetcher.keep(hash), ensure);
    tokio::select! {
        _ = proxies => unreachable!("these transfers never end"),
        fetched = tokio::time::timeout(Duration::from_mins(1), both) => drop(fetched.unwrap().unwrap()),
    }
    assert!(fetcher.store().verify(&hash).unwrap());
    shutdown.cancel();
}
