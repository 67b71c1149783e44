//! Protocol of status reports: one frame to the leader, one frame back.

use std::time::Duration;

use coordinator::raft;
use futures::future::BoxFuture;
use node_base::runtime::now;
use protocol::cluster::alpn::peer_name;
use protocol::cluster::node_status::{StatusReport, VitalsReply};
use protocol::id::{ClusterId, NodeId};
use quinn::Connection;
use tokio_util::sync::CancellationToken;
use tracing::debug;
use transport::{Admit, DialError, Handler, Pool, stream};

use super::Handle;

/// Maximum size of a report, which takes a few hundred bytes plus more for each link and GPU.
const REPORT_MAX: usize = 16 << 10;
/// Maximum size of a reply.
pub(super) const FLEET_MAX: usize = protocol::frame::BODY_MAX;
const FRAME_WITHIN: Duration = Duration::from_secs(2);

/// Why a report was not delivered.
#[derive(Debug, thiserror::Error)]
pub(super) enum Error {
    #[error(transparent)]
    Dial(#[from] DialError),
    #[error(transparent)]
    Connection(#[from] quinn::ConnectionError),
    #[error(transparent)]
    Stream(#[from] stream::Error),
}

/// Sends a report to the leader, unless this node is the leader; returns the leader's reports.
pub(super) async fn report(
    catalog: &raft::Handle,
    cluster: ClusterId,
    pool: &Pool,
    vitals: &StatusReport,
) -> Result<Option<VitalsReply>, Error> {
    let leader = catalog.leader().filter(|&leader| leader != catalog.node());
    let members = catalog.members();
    let Some(leader) = members.iter().find(|member| Some(member.node) == leader) else {
        return Ok(None);
    };
    let answer = exchange(catalog, cluster, pool, leader.node, &leader.address, vitals).await?;
    Ok(Some(answer.0))
}

/// Sends a report to one node and records that node's clock. Returns the reports in its reply, and
/// the round-trip time.
pub(super) async fn exchange(
    catalog: &raft::Handle,
    cluster: ClusterId,
    pool: &Pool,
    to: NodeId,
    address: &str,
    vitals: &StatusReport,
) -> Result<(VitalsReply, Duration), Error> {
    let name = peer_name(to, cluster);
    let connection = pool.connection(address, &name).await?;
    let (mut send, mut receive) = connection.open_bi().await?;
    let level = transport::level(&connection);
    stream::write_frame_at(level, &mut send, vitals, FRAME_WITHIN).await?;
    drop(send.finish());
    let statuses: VitalsReply = stream::read_frame(&mut receive, FLEET_MAX, FRAME_WITHIN).await?;
    catalog.record_clock(to, statuses.now);
    Ok((statuses, connection.rtt()))
}

/// Receives the reports of other nodes.
pub struct Server {
    pub handle: Handle,
    pub catalog: raft::Handle,
    pub admit: Admit,
}

impl std::fmt::Debug for Server {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Server").finish_non_exhaustive()
    }
}

impl Server {
    async fn serve(&self, connection: Connection) {
        let Some(node) = (self.admit)(&connection) else {
            return;
        };
        let level = transport::level(&connection);
        while let Ok((mut send, mut receive)) = connection.accept_bi().await {
            let exchange = async {
                let vitals: StatusReport =
                    stream::read_frame(&mut receive, REPORT_MAX, FRAME_WITHIN).await?;
                let now = now();
                // A node can only report about itself.
                if vitals.node == node {
                    self.handle.take(vitals, now);
                }
                let statuses = self.handle.answer(&self.catalog, node, now);
                stream::write_frame_at(level, &mut send, &statuses, FRAME_WITHIN).await?;
                drop(send.finish());
                Ok::<_, stream::Error>(())
            };
            if let Err(error) = exchange.await {
                debug!(%node, %error, "cannot receive a report");
            }
        }
    }
}

impl Handler for Server {
    fn accept(&self, connection: Connection, shutdown: CancellationToken) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            shutdown.run_until_cancelled(self.serve(connection)).await;
        })
    }
}
