//! Serves only Raft until the replica has a format level at which services run.

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use coordinator::raft::Handle;
use node_cluster::{Peers, totp_secrets};
use protocol::format_level::FormatLevel;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

use super::api::Listeners;
use crate::app::data_folder::DataFolder;
use crate::app::net::Net;

/// Requests are queued for this long, as during any start, and refused afterwards.
const QUEUE_FOR: Duration = Duration::from_secs(5);

// Unauthenticated clients get these sentences, so only the log names nodes.
const UPGRADING: &str = "This node is upgrading the data of an earlier release, which needs a majority of the voters to run this version. Its log has the details.";
const JOINING: &str =
    "This node is waiting for the catalogue from the cluster's leader. Its log has the details.";

pub(super) async fn run(
    peers: Peers,
    net: &Net,
    folder: &DataFolder,
    listeners: &mut Listeners,
) -> anyhow::Result<()> {
    let catalog = peers.catalog.clone();
    let is_old = folder.level().context("cannot read the format level")? < FormatLevel::PREVIOUS;
    let reason = if is_old { UPGRADING } else { JOINING };

    let secrets = totp_secrets::Store::new(folder.path());
    let backup = Arc::new(move |catalog: &Handle| secrets.backup(catalog));
    let router = net.raft_router(peers);
    // The router refuses other protocols, whose connections are better left in the queue.
    let needs_peers = catalog.level() < FormatLevel::PREVIOUS;
    let mut migrated = pin!(async {
        // Dropping the router leaves the endpoint and its connections open for the next one.
        tokio::select! {
            biased;
            migrated = catalog.migrate(backup) => migrated.context("cannot upgrade the catalogue"),
            () = router.run(net.endpoint.clone(), CancellationToken::new()), if needs_peers => {
                anyhow::bail!("the QUIC endpoint was closed")
            }
        }
    });

    if let Ok(migrated) = timeout(QUEUE_FOR, &mut migrated).await {
        return migrated;
    }
    let Listeners { acceptor, socket } = listeners;
    acceptor
        .refuse_during(socket.as_ref(), reason, migrated)
        .await
}
