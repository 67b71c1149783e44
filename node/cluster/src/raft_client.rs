//! Sends Raft requests to peers, one stream per request to avoid head-of-line blocking.

use std::collections::BTreeMap;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use coordinator::raft::{CallError, Network, Peer};
use futures::future::{BoxFuture, Either, select};
use node_base::authority::Identity;
use parking_lot::Mutex;
use protocol::cluster::alpn::{SERVER_NAME, peer_name};
use protocol::cluster::raft::{Answer, MESSAGE_MAX, Request};
use protocol::cluster::refusal::Refusal;
use protocol::id::{ClusterId, NodeId};
use quinn::Connection;
use tokio::sync::watch;
use tokio::time::timeout;
use tracing::error;

use transport::pool::refusal;
use transport::{DialError, Pool, stream};

/// The reason why the cluster rejected this node, or `None` if it does not.
pub type RefusalReason = watch::Receiver<Option<Refusal>>;

/// Wildcard id that matches any node of the cluster at the given address.
pub const ANY: NodeId = NodeId(0);

/// In TLS 1.3, a peer rejects a client's certificate only after the client's handshake has ended.
const REJECTED_WITHIN: Duration = Duration::from_millis(500);

/// Client for all peers. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Client {
    pool: Pool,
    cluster: ClusterId,
    trouble: Arc<watch::Sender<Option<Refusal>>>,
    /// The peers' addresses in the configuration file.
    configured: Arc<Mutex<BTreeMap<NodeId, String>>>,
    /// Signs and verifies the proofs of voters; `None` on a pool worker.
    identity: Option<Arc<Identity>>,
}

impl Client {
    pub fn new(pool: Pool, cluster: ClusterId) -> (Self, RefusalReason) {
        let (trouble, seen) = watch::channel(None);
        let client = Self {
            pool,
            cluster,
            trouble: Arc::new(trouble),
            configured: Arc::default(),
            identity: None,
        };
        (client, seen)
    }

    /// The client of a permanent node, which can become a voter or follow one.
    pub fn of_node(pool: Pool, identity: Arc<Identity>) -> (Self, RefusalReason) {
        let (mut client, seen) = Self::new(pool, identity.cluster());
        client.identity = Some(identity);
        (client, seen)
    }

    /// Also dials each peer at its address in `addresses`, if that differs from the one in the Raft
    /// membership. Only a leader can update the membership, so voters that have all moved could
    /// otherwise never elect one. A wrong address is harmless, because the certificate names the
    /// node.
    pub fn set_configured_addresses(&self, addresses: BTreeMap<NodeId, String>) {
        *self.configured.lock() = addresses;
    }

    /// Dials both addresses at once, because a vote times out before a dial to a silent address.
    async fn connect(&self, peer: &Peer, name: &str) -> Result<Connection, DialError> {
        let configured = {
            let addresses = self.configured.lock();
            let address = addresses.get(&peer.node);
            address.filter(|address| **address != peer.address).cloned()
        };
        let recorded = pin!(self.pool.connection(&peer.address, name));
        let Some(address) = configured else {
            return recorded.await;
        };
        let configured = pin!(self.pool.connection(&address, name));
        match select(recorded, configured).await {
            Either::Left((Ok(connection), _)) | Either::Right((Ok(connection), _)) => {
                Ok(connection)
            }
            Either::Left((Err(error), configured)) => configured.await.or(Err(error)),
            Either::Right((Err(_), recorded)) => recorded.await,
        }
    }

    /// Whether this node and `peer` can't connect because one doesn't trust the other's CA.
    pub(super) async fn has_other_ca(&self, peer: &Peer) -> bool {
        let name = peer_name(peer.node, self.cluster);
        let connection = match self.connect(peer, &name).await {
            Ok(connection) => connection,
            Err(DialError::Foreign { why, .. }) => return is_about_ca(&why),
            Err(_) => return false,
        };
        let Ok(closed) = timeout(REJECTED_WITHIN, connection.closed()).await else {
            return false;
        };
        if let Some(refused) = refusal(&closed) {
            self.unreachable(&refused);
            return false;
        }
        is_about_ca(&closed.to_string())
    }

    async fn exchange(
        &self,
        peer: &Peer,
        request: &Request,
        deadline: Duration,
        sent: &AtomicBool,
    ) -> Result<Answer, CallError> {
        let name = match peer.node {
            ANY => SERVER_NAME.to_owned(),
            node => peer_name(node, self.cluster),
        };
        let connection = self
            .connect(peer, &name)
            .await
            .map_err(|error| self.unreachable(&error))?;
        let opened = connection.open_bi().await;
        let (mut send, mut receive) = opened.map_err(|error| match refusal(&error) {
            Some(refused) => self.unreachable(&refused),
            None => CallError::Unreachable(error.to_string()),
        })?;
        sent.store(true, Ordering::Relaxed);
        let lost = |error: stream::Error| match connection.close_reason().as_ref().and_then(refusal)
        {
            Some(refused) => self.unreachable(&refused),
            None => CallError::Lost(error.to_string()),
        };
        stream::write_frame(&mut send, request, deadline)
            .await
            .map_err(lost)?;
        // Errors are ignored: if the stream was reset, reading the answer fails.
        drop(send.finish());
        stream::read_frame(&mut receive, MESSAGE_MAX, deadline)
            .await
            .map_err(lost)
    }

    fn unreachable(&self, error: &DialError) -> CallError {
        if let DialError::Unwanted { why } = error {
            self.trouble.send_if_modified(|known| {
                let news = known.as_ref() != Some(why);
                if news {
                    // A pool worker recovers from this by joining again.
                    if *why != Refusal::RemovedFromPool {
                        error!("the cluster rejected this node: {why}");
                    }
                    *known = Some(why.clone());
                }
                news
            });
        }
        CallError::Unreachable(error.to_string())
    }
}

/// Whether a TLS error is about a certificate's issuer. A wrong clock or a swapped address is not.
fn is_about_ca(why: &str) -> bool {
    let why = why.to_lowercase().replace(' ', "");
    why.contains("invalidpeercertificate") && !why.contains("expired") && !why.contains("notvalid")
}

impl Network for Client {
    fn call(
        &self,
        peer: Peer,
        request: Request,
        deadline: Duration,
    ) -> BoxFuture<'static, Result<Answer, CallError>> {
        let client = self.clone();
        Box::pin(async move {
            let sent = AtomicBool::new(false);
            match timeout(deadline, client.exchange(&peer, &request, deadline, &sent)).await {
                Ok(result) => result,
                Err(_) if sent.load(Ordering::Relaxed) => {
                    Err(CallError::Lost("the request timed out".to_owned()))
                }
                Err(_) => Err(CallError::Unreachable(format!(
                    "timed out connecting to {}",
                    peer.address
                ))),
            }
        })
    }

    fn voter_signatures(&self) -> Vec<Vec<u8>> {
        let identity = self.identity.as_deref();
        identity.map(Identity::voter_signatures).unwrap_or_default()
    }

    fn is_signed_voter(&self, node: NodeId, signatures: &[Vec<u8>]) -> bool {
        let identity = self.identity.as_deref();
        identity.is_some_and(|identity| identity.is_signed_voter(node, signatures))
    }
}

#[cfg(test)]
mod tests {
    use protocol::cluster::alpn::RAFT;
    use tokio_util::sync::CancellationToken;
    use transport::{Router, Threads, endpoint};

    use super::*;

    #[test]
    fn a_wrong_clock_or_address_is_not_another_ca() {
        let check = |why| is_about_ca(&format!("invalid peer certificate: {why}"));
        assert_eq!(["UnknownIssuer", "BadSignature"].map(check), [true; 2]);
        let others = ["Expired", "NotValidYet", "certificate not valid for name"];
        assert_eq!(others.map(check), [false; 3]);
    }

    /// `cluster recover` relies on this error to see that such a node is running.
    #[tokio::test]
    async fn a_node_of_an_older_release_is_incompatible() {
        let dir = tempfile::tempdir().unwrap();
        let identity = Identity::open(dir.path()).unwrap();
        let threads = Threads::start().unwrap();
        let tls = identity
            .server_config(vec![b"reelmesh-raft/5".to_vec()])
            .unwrap();
        let loopback = ([127, 0, 0, 1], 0).into();
        let server = endpoint::bind_on(&threads, loopback, tls, identity.reset_secret()).unwrap();
        let address = server.local_addr().unwrap().to_string();
        tokio::spawn(Router::default().run(server, CancellationToken::new()));

        let pool = Pool::patient(None, identity.peer_config(RAFT.names()).unwrap()).unwrap();
        let dialled = pool.connection(&address, SERVER_NAME).await;

        assert_eq!(dialled.unwrap_err(), DialError::Incompatible { address });
    }
}
