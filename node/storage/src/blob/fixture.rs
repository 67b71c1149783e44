//! Test fixture: fills a catalogue with nodes and originals, and connects the nodes.

use std::sync::Arc;

use catalog::access::caller::Caller;
use catalog::cluster::node::Node;
use catalog::{Command, Reply};
use coordinator::raft::Handle;
use node_base::authority::Identity;
use protocol::cluster::alpn::{BLOB, Protocol};
use protocol::id::{BlobHash, NodeId, UploadId, VideoId};
use protocol::time::Timestamp;
use testkit::cluster::voter;
use testkit::commands;
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;
use transport::{Pool, Router};

use super::{Fetcher, Server, Store};
use crate::bandwidth::Link;

/// Returns the command that announces a voter named `n{id}`.
pub fn announce(id: NodeId, address: &str) -> Command {
    let node = Node {
        name: format!("n{id}"),
        address: address.to_owned(),
        ..voter(id)
    };
    commands::announce(node)
}

/// Adds a video whose original is on `node`. Its ids are derived from `number`.
pub fn upload(
    number: u64,
    blob: BlobHash,
    size_bytes: u64,
    node: NodeId,
) -> (VideoId, [Command; 2]) {
    let at = Timestamp::from_millis(1);
    let upload = UploadId::derived(at, number, 1);
    let video = VideoId::derived(at, number, 2);
    let open = commands::open_upload(upload, video, "a.mov", size_bytes, node);
    let complete = commands::complete_upload(upload, blob, node);
    (video, [open, complete])
}

/// Stores `bytes` as an original, and returns its hash.
pub fn adopt(store: &Store, bytes: &[u8]) -> BlobHash {
    let (from, hash) = (store.root().with_file_name("new"), BlobHash::of(bytes));
    std::fs::write(&from, bytes).expect("the folder is writable");
    drop(store.adopt(&from, &hash).expect("the store is writable"));
    hash
}

/// Proposes `command` as the node itself, and panics if it is rejected.
pub async fn propose(catalog: &Handle, command: Command) -> Reply {
    let reply = catalog.propose(Caller::Node, command).await;
    reply.expect("the command is accepted")
}

/// Binds a QUIC endpoint for `protocol` to a free loopback port. Also returns its address.
pub fn endpoint(identity: &Identity, protocol: Protocol) -> (quinn::Endpoint, String) {
    let tls = identity.server_config(protocol.names()).expect("valid");
    let endpoint = transport::bind(([127, 0, 0, 1], 0).into(), tls, identity.reset_secret());
    let endpoint = endpoint.expect("a port is free");
    let address = endpoint.local_addr().expect("it is bound").to_string();
    (endpoint, address)
}

/// A fetcher that connects to other nodes from `endpoint`.
pub fn fetcher(
    store: Store,
    catalog: Handle,
    identity: &Identity,
    endpoint: quinn::Endpoint,
) -> Fetcher {
    let tls = identity.peer_config(BLOB.names()).expect("valid");
    let pool = Pool::patient(Some(endpoint), tls).expect("valid");
    Fetcher::new(store, catalog, identity.cluster(), pool, 0).expect("the store is writable")
}

/// Serves the originals of `fetcher`, and treats every peer as node 2.
pub fn serve(
    fetcher: Fetcher,
    endpoint: quinn::Endpoint,
    stop: CancellationToken,
) -> JoinHandle<()> {
    let server = Server {
        fetcher,
        link: Link::unlimited(),
        admit: Box::new(|_| Some(NodeId(2))),
    };
    let router = Router::default().route(BLOB.names(), Arc::new(server), 100);
    tokio::spawn(router.run(endpoint, stop))
}
