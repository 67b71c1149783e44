//! Serves the API's downloads over QUIC, for the CLI on a long or lossy link.
//!
//! The QUIC port can be open to clients that a firewall or a reverse proxy keeps away from the HTTP
//! port. Each request therefore needs a ticket, which is available only over HTTP, and only files are
//! served.

use std::io;
use std::time::Duration;

use axum::Router;
use axum::body::Body;
use axum::http::{self, Method, StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use bytes::Bytes;
use futures::future::BoxFuture;
use futures::stream::{FuturesUnordered, StreamExt as _, TryStreamExt as _};
use node_base::runtime::{Reading, now};
use protocol::download::{BLOCK_BYTES, BLOCKS_AT_ONCE, Head, MESSAGE_MAX, Request};
use protocol::time::{Span, Timestamp};
use quinn::{Connection, VarInt};
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;
use tower::ServiceExt as _;
use tracing::debug;
use transport::{Handler, stream, window};

use super::local_client::Peer;

const TICKET_VALID_FOR: Span = Span::from_secs(24 * 3600);

/// A connection is closed after this long without a request, or without progress of a download.
const IDLE_TIMEOUT: Duration = Duration::from_secs(30);
const STALL_TIMEOUT: Duration = Duration::from_mins(10);

/// Blocks in flight on a short or slow path.
const BLOCKS_MIN: usize = 4;

/// The only route whose download is a `POST`.
const ZIP_PATH: &str = "/api/v1/archive";

/// Issues and verifies tickets. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Tickets {
    /// Secrets of which any one makes a ticket valid. The first is used for new tickets.
    secrets: Reading<Vec<[u8; 32]>>,
}

impl Tickets {
    pub const fn new(secrets: Reading<Vec<[u8; 32]>>) -> Self {
        Self { secrets }
    }

    pub fn issue(&self, now: Timestamp) -> Option<String> {
        let until_ms = (now + TICKET_VALID_FOR).as_millis();
        let signature = sign(self.secrets.read().first()?, until_ms);
        Some(format!("{until_ms}.{signature}"))
    }

    fn is_valid(&self, ticket: &str, now: Timestamp) -> bool {
        let parsed = ticket.split_once('.').and_then(|(until_ms, signature)| {
            let signature = blake3::Hash::from_hex(signature).ok()?;
            Some((until_ms.parse::<i64>().ok()?, signature))
        });

        // Comparing BLAKE3 hashes takes constant time.
        parsed.is_some_and(|(until_ms, signature)| {
            let secrets = self.secrets.read();
            now.as_millis() < until_ms && secrets.iter().any(|it| sign(it, until_ms) == signature)
        })
    }
}

fn sign(secret: &[u8; 32], until_ms: i64) -> blake3::Hash {
    let key = blake3::derive_key("reelmesh 2027 download ticket v1", secret);
    blake3::keyed_hash(&key, &until_ms.to_be_bytes())
}

/// The handler of the `DOWNLOAD` protocol.
#[derive(Debug)]
pub struct Server {
    /// The complete router.
    pub routes: Router,
    pub tickets: Tickets,
}

impl Server {
    async fn serve(&self, connection: &Connection) -> io::Result<()> {
        loop {
            let (mut send, mut receive) = timeout(IDLE_TIMEOUT, connection.accept_bi()).await??;
            let request = stream::read_frame(&mut receive, MESSAGE_MAX, IDLE_TIMEOUT).await;
            let request: Request = request.map_err(io::Error::other)?;
            if !self.tickets.is_valid(&request.ticket, now()) {
                return Err(io::Error::other("the ticket is invalid or has expired"));
            }

            let (parts, body) = self.respond(request, connection).await.into_parts();
            let headers = parts.headers.iter();
            let head = Head {
                status: parts.status.as_u16(),
                headers: headers
                    .map(|(name, value)| (name.to_string(), value.as_bytes().to_vec()))
                    .collect(),
            };
            let written = stream::write_frame(&mut send, &head, IDLE_TIMEOUT).await;
            written.map_err(io::Error::other)?;

            if parts.status.is_success() {
                send_body(connection, body).await?;
            }
        }
    }

    async fn respond(&self, request: Request, connection: &Connection) -> Response {
        let Some(mut request) = to_http(request) else {
            return StatusCode::BAD_REQUEST.into_response();
        };

        let caller = Peer::Network(connection.remote_address());
        request.extensions_mut().insert(caller);
        let Ok(response) = self.routes.clone().oneshot(request).await;

        let is_file = response.headers().contains_key(header::CONTENT_DISPOSITION);
        if response.status().is_success() && !is_file {
            return StatusCode::NOT_ACCEPTABLE.into_response();
        }
        response
    }
}

impl Handler for Server {
    fn accept(&self, connection: Connection, shutdown: CancellationToken) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            let served = shutdown.run_until_cancelled(self.serve(&connection)).await;
            if let Some(Err(error)) = served {
                debug!(caller = %connection.remote_address(), %error, "a download connection ended");
            }
            // Without its last block, the client knows that a body is incomplete.
            connection.close(VarInt::from_u32(0), b"");
        })
    }
}

/// `None` if the request is malformed, or could change something.
fn to_http(request: Request) -> Option<http::Request<Body>> {
    let method = request.form.as_ref().map_or(Method::GET, |_| Method::POST);
    let mut builder = http::Request::builder().method(method).uri(request.target);
    for (name, value) in request.headers {
        builder = builder.header(name, value);
    }
    let built = builder.body(request.form.map_or_else(Body::empty, Body::from));

    built.ok().filter(|request| {
        let path = request.uri().path();
        path == ZIP_PATH || (request.method() == Method::GET && path.starts_with("/api/v1/"))
    })
}

async fn send_body(connection: &Connection, body: Body) -> io::Result<()> {
    let mut chunks = body.into_data_stream().map_err(io::Error::other);
    let mut in_flight = FuturesUnordered::new();
    let mut rest = Bytes::new();

    for number in 0.. {
        let (mut block, mut room) = (Vec::new(), BLOCK_BYTES);
        while room > 0 {
            if rest.is_empty() {
                let Some(chunk) = chunks.try_next().await? else {
                    break;
                };
                rest = chunk;
            }
            let part = rest.split_to(rest.len().min(room));
            room -= part.len();
            block.push(part);
        }

        while in_flight.len() >= window::streams_to_send(connection, BLOCKS_MIN).min(BLOCKS_AT_ONCE)
        {
            timeout(STALL_TIMEOUT, in_flight.next()).await?;
        }
        let mut send = timeout(STALL_TIMEOUT, connection.open_uni()).await??;
        // Earlier blocks go first, so that they arrive in the order in which they are needed.
        send.set_priority(i32::MAX - number)?;
        timeout(STALL_TIMEOUT, send.write_all_chunks(&mut block)).await??;
        send.finish()?;
        in_flight.push(send.stopped());

        if room == BLOCK_BYTES {
            break;
        }
    }

    // The idle timeout must not start before the client has everything.
    while timeout(STALL_TIMEOUT, in_flight.next()).await?.is_some() {}
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_ticket_needs_a_known_secret_and_expires() {
        let of = |secrets: &'static [[u8; 32]]| Tickets::new(Reading::new(|| secrets.to_vec()));
        let (voter, other_voter) = (of(&[[1; 32], [2; 32]]), of(&[[1; 32], [3; 32]]));
        let now = Timestamp::from_millis(1000);
        let ticket = voter.issue(now).unwrap();

        assert!(other_voter.is_valid(&ticket, now));
        assert!(!of(&[[4; 32]]).is_valid(&ticket, now));
        assert!(!voter.is_valid(&ticket, now + TICKET_VALID_FOR));
        assert!(!voter.is_valid(&format!("9{ticket}"), now) && !voter.is_valid("", now));
    }

    #[test]
    fn only_reads_and_zip_files_are_forwarded() {
        let is_forwarded = |target: &str, form: Option<&str>| {
            let request = Request {
                ticket: String::new(),
                target: target.to_owned(),
                headers: Vec::new(),
                form: form.map(Into::into),
            };
            to_http(request).is_some()
        };

        assert!(is_forwarded("/api/v1/proxies/1/download", None));
        assert!(is_forwarded("/api/v1/archive", Some("")));
        assert!(!is_forwarded("/api/v1/tokens", Some("")));
        assert!(!is_forwarded("/metrics", None) && !is_forwarded("not a path", None));
    }
}
