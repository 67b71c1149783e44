//! Exchanges the chunks of an upload with another node.

pub(super) mod handover;
pub mod replica_server;
pub(super) mod replicate;

use protocol::cluster::alpn::peer_name;
use protocol::id::NodeId;
use protocol::upload::Refused;
use quinn::{RecvStream, SendStream};

use super::registry::Inner;

#[derive(Debug, Clone, PartialEq, Eq)]
struct Peer {
    node: NodeId,
    address: String,
}

/// Why a chunk could not be fetched or replicated.
#[derive(Debug, thiserror::Error)]
enum PeerError {
    #[error(transparent)]
    Dial(#[from] transport::DialError),
    #[error(transparent)]
    Connection(#[from] quinn::ConnectionError),
    #[error(transparent)]
    Frame(#[from] transport::stream::Error),
    #[error(transparent)]
    Read(#[from] quinn::ReadToEndError),
    #[error(transparent)]
    Write(#[from] quinn::WriteError),
    #[error(transparent)]
    Refused(#[from] Refused),
    #[error(transparent)]
    Here(#[from] super::Error),
    #[error("the node sent a response that does not match the request")]
    Wrong,
    #[error("the node did not respond in time")]
    Silent,
}

impl Peer {
    async fn open_stream(&self, inner: &Inner) -> Result<(SendStream, RecvStream), PeerError> {
        let peers = inner.peers.as_ref().ok_or(PeerError::Wrong)?;
        let name = peer_name(self.node, peers.cluster);
        let connection = peers.pool.connection(&self.address, &name).await?;
        Ok(connection.open_bi().await?)
    }
}
