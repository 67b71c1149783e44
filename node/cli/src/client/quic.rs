//! Downloads over QUIC from the nearest node, which is much faster than TCP on a lossy link.
//!
//! Whatever goes wrong before a download has begun, the caller repeats the request over HTTP.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use api_types::upload::quic::Quic;
use bytes::Bytes;
use futures::future::select_ok;
use futures::stream::{self, Stream, StreamExt as _, TryStreamExt as _};
use node_base::authority;
use node_base::runtime::spawn;
use parking_lot::Mutex;
use protocol::cluster::alpn;
use protocol::download::{BLOCK_BYTES, BLOCKS_AT_ONCE, Head, MESSAGE_MAX, Request};
use quinn::{Connection, VarInt};
use reqwest::{Response, header};
use transport::endpoint::{self, Outgoing};
use transport::{dial, stream as frames};

/// UDP counts as blocked if no node responds within this time, plus a few round trips.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);
const ROUND_TRIPS: u32 = 4;

/// A node can take long to respond, for example while it fetches an original from an archive.
const RESPONSE_TIMEOUT: Duration = super::DOWNLOAD_MAX;

/// The connections to the nearest node.
#[derive(Debug)]
pub(super) struct Downloads {
    endpoints: Outgoing,
    server_name: String,
    ticket: String,
    /// The node's host and port.
    address: String,
    timeout: Duration,
    idle: Arc<Mutex<Vec<Connection>>>,
}

impl Downloads {
    /// Connects to whichever of `addresses` responds first. `took` is the time of an HTTP request.
    pub(super) async fn connect(quic: Quic, addresses: &[String], took: Duration) -> Option<Self> {
        let tls = authority::client_config(&quic.authority_pem, alpn::DOWNLOAD.names()).ok()?;
        let mut downloads = Self {
            endpoints: Outgoing::new(tls),
            server_name: quic.server_name,
            ticket: quic.download_ticket?,
            address: String::new(),
            timeout: CONNECT_TIMEOUT + took * ROUND_TRIPS,
            idle: Arc::default(),
        };

        let dials = addresses.iter().map(|address| {
            let dial = downloads.dial(address);
            Box::pin(async move { dial.await.map(|it| (address, it)).ok_or(()) })
        });
        let (address, connection) = select_ok(dials).await.ok()?.0;
        downloads.address.clone_from(address);
        downloads.idle = Arc::new(Mutex::new(vec![connection]));
        Some(downloads)
    }

    async fn dial(&self, address: &str) -> Option<Connection> {
        let attempt = async |target: SocketAddr| match self.endpoints.endpoint(target)? {
            Some(from) => endpoint::handshake(from.connect(target, &self.server_name)?).await,
            None => Ok(None),
        };
        let connection = dial::connect(address, self.timeout, attempt).await.ok()?;

        connection.set_max_concurrent_uni_streams(VarInt::try_from(BLOCKS_AT_ONCE).ok()?);
        Some(connection)
    }

    /// Sends `request` for the API path `path`. Returns `None` if the node doesn't respond.
    pub(super) async fn send(&self, path: &str, request: &reqwest::Request) -> Option<Response> {
        let idle = self.idle.lock().pop();
        let connection = match idle.filter(|it| it.close_reason().is_none()) {
            Some(connection) => connection,
            None => self.dial(&self.address).await?,
        };

        let (mut send, mut receive) = connection.open_bi().await.ok()?;
        let message = self.message(path, request);
        let written = frames::write_frame(&mut send, &message, RESPONSE_TIMEOUT);
        written.await.ok()?;
        let head = frames::read_frame::<Head>(&mut receive, MESSAGE_MAX, RESPONSE_TIMEOUT);
        let head = head.await.ok()?;

        let mut response = http::Response::builder().status(head.status);
        for (name, value) in head.headers {
            response = response.header(name, value);
        }
        let body = if (200..300).contains(&head.status) {
            reqwest::Body::wrap_stream(body(connection, Arc::clone(&self.idle)))
        } else {
            self.idle.lock().push(connection);
            reqwest::Body::default()
        };
        Some(response.body(body).ok()?.into())
    }

    fn message(&self, path: &str, request: &reqwest::Request) -> Request {
        let url = request.url();
        let host = url.host_str().unwrap_or_default();
        let implicit = [
            (header::HOST, host),
            (header::USER_AGENT, super::USER_AGENT),
        ];
        let implicit = implicit.map(|(name, value)| (name.to_string(), value.into()));
        let headers = request.headers().iter();
        let headers = headers.map(|(name, value)| (name.to_string(), value.as_bytes().to_vec()));

        let path = path.split_once('?').map_or(path, |(path, _)| path);
        Request {
            ticket: self.ticket.clone(),
            target: format!("/api/v1{path}?{}", url.query().unwrap_or_default()),
            headers: headers.chain(implicit).collect(),
            form: request.body().and_then(|it| it.as_bytes()).map(Vec::from),
        }
    }
}

/// Receives a body, and then returns its connection to `idle`.
fn body(
    connection: Connection,
    idle: Arc<Mutex<Vec<Connection>>>,
) -> impl Stream<Item = io::Result<Bytes>> {
    // Each block has a task, so that a lost packet in one doesn't use up the connection's window.
    let streams = stream::repeat(connection.clone()).then(async |it| it.accept_uni().await);
    let blocks = streams.map(|accepted| {
        let read = spawn(async {
            accepted?
                .read_to_end(BLOCK_BYTES)
                .await
                .map_err(io::Error::other)
        });
        async { read.await?.map(Bytes::from) }
    });

    blocks
        .buffered(BLOCKS_AT_ONCE)
        .try_take_while(move |block| {
            if block.is_empty() {
                let mut idle = idle.lock();
                idle.push(connection.clone());
            }
            std::future::ready(Ok(!block.is_empty()))
        })
}
