//! Closes connections whose certificates were verified before the node stopped trusting a CA.

use quinn::{Connection, VarInt};
use tokio::sync::watch;

/// QUIC application close code that makes the peer connect and authenticate again.
const CLOSE_DISTRUSTED: VarInt = VarInt::from_u32(14);

/// Changes whenever the node stops trusting a CA.
pub type Distrusted = watch::Sender<()>;

/// Returns once `connection` is closed. Subscribe to `distrusted` before the handshake, so that a
/// change during the handshake counts.
pub(crate) async fn close_on_change(connection: Connection, mut distrusted: watch::Receiver<()>) {
    tokio::select! {
        _ = connection.closed() => {}
        Ok(()) = distrusted.changed() => {
            connection.close(CLOSE_DISTRUSTED, b"the cluster's CA was rotated; connect again");
        }
    }
}
