//! Reads the local renditions of other nodes.

use std::io;
use std::time::Duration;

use bytes::Bytes;
use futures::stream::{FuturesUnordered, StreamExt as _, TryStreamExt as _};
use protocol::cluster::rendition::{FileResponse, MESSAGE_MAX, ReadFile};
use protocol::id::NodeId;
use transport::stream;

use super::{OpenFile, chunks};
use crate::bandwidth::{Class, Direction, Link, Meter, Meters};
use node_cluster::rpc;

/// Timeout for the response of a node at the same site. It is short, because the origin is next.
const LOCAL_TIMEOUT: Duration = Duration::from_secs(2);
/// The same for a node at another site.
const REMOTE_TIMEOUT: Duration = Duration::from_secs(15);
/// The time that a node has for fetching the file. If the reader gave up sooner on a slow link, the
/// file would cross it twice.
const FETCH_TIMEOUT: Duration = Duration::from_secs(90);

#[derive(Debug)]
pub(super) struct Peers {
    client: rpc::Client,
    meters: Meters,
}

impl Peers {
    pub(super) fn new(client: rpc::Client, link: Link) -> Self {
        Self {
            client,
            meters: Meters::new(link),
        }
    }

    /// Asks all `nodes` at once, so that one that is down delays no file that another has.
    pub(super) async fn open(
        &self,
        nodes: &[NodeId],
        request: &ReadFile,
    ) -> Result<Option<OpenFile>, rpc::Error> {
        let mut requests = FuturesUnordered::new();
        for &node in nodes {
            requests.push(self.open_on(node, request));
        }
        let mut result = Ok(None);
        while let Some(response) = requests.next().await {
            match response {
                Ok(Some(file)) => return Ok(Some(file)),
                Ok(None) => {}
                Err(error) => result = Err(error),
            }
        }
        result
    }

    async fn open_on(
        &self,
        node: NodeId,
        request: &ReadFile,
    ) -> Result<Option<OpenFile>, rpc::Error> {
        let catalog = &self.client.catalog;
        let me = catalog.node();
        let is_remote = catalog.read(|catalog| catalog.sites_between(me, node).is_some());
        let within = if is_remote {
            REMOTE_TIMEOUT
        } else {
            LOCAL_TIMEOUT
        };
        let responds_within = request.fetch.map_or(within, |_| FETCH_TIMEOUT);
        let exchange = async {
            let connection = tokio::time::timeout(within, self.client.connect(node)).await;
            let connection = connection.map_err(|_| stream::Error::Deadline)??;
            let meter = self.meters.of(node, &connection);
            let (mut send, mut receive) = connection.open_bi().await?;
            stream::write_frame_at(transport::level(&connection), &mut send, request, within)
                .await?;
            drop(send.finish());
            let response: FileResponse =
                stream::read_frame(&mut receive, MESSAGE_MAX, responds_within).await?;
            Ok::<_, rpc::Error>((response, receive, meter))
        };
        let exchanged = tokio::time::timeout(responds_within, Box::pin(exchange)).await;
        let (response, receive, meter) = exchanged.map_err(|_| stream::Error::Deadline)??;
        let FileResponse::Found { size_bytes, length } = response else {
            return Ok(None);
        };
        let length = length.min(size_bytes);
        let stream = chunks(receive, length);
        let stream = stream.and_then(move |chunk| pace(meter.clone(), chunk));
        Ok(Some(OpenFile {
            size_bytes,
            length,
            stream: stream.boxed(),
        }))
    }
}

/// Passes on a received chunk once this site's bandwidth limit allows it.
async fn pace(meter: Meter, chunk: Bytes) -> io::Result<Bytes> {
    let mut left = chunk.len() as u64;
    meter.record(Direction::In, left);
    while left > 0 {
        left -= meter.credit(Direction::In, Class::Viewer, left).await;
    }
    Ok(chunk)
}
