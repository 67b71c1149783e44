//! HTTP client for object stores, with their CA and a timeout for stalled transfers.
//!
//! There is no timeout for whole requests. reqwest's read timeout starts with the request and does
//! not restart while the body is sent, so a large object could never be uploaded over a slow
//! connection.

use std::pin::{Pin, pin};
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::{Duration, Instant};

use bytes::Bytes;
use futures::future::BoxFuture;
use futures::{FutureExt as _, TryStreamExt as _};
use http_body_util::BodyExt as _;
use hyper::body::{Body, Frame, SizeHint};
use node_base::config;
use node_base::config::Span;
use object_store::client::{
    HttpClient, HttpConnector, HttpError, HttpErrorKind, HttpRequest, HttpResponse,
    HttpResponseBody, HttpService,
};
use object_store::{ClientConfigKey, ClientOptions};
use reqwest::header::{HeaderValue, IF_MATCH, IF_NONE_MATCH};
use tokio::time::Sleep;

use super::Error;
use super::concurrency::{ConcurrencyLimit, CountedBody, SentCounter};
use super::pacing::SharedLink;
use crate::bandwidth::Class;

/// Time limit for establishing a connection.
pub(super) const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

/// Minimum size of a large request body. Smaller ones, such as playlists, are not queued behind
/// large ones.
const LARGE_BYTES: usize = 256 << 10;

/// Minimum throughput, in bytes per second, that is assumed for data in the kernel's send buffer.
const SLOWEST_BYTES: usize = 16 << 10;

/// The kernel closes a connection on which no data was acknowledged for this long.
const DEAD_AFTER: Duration = Duration::from_secs(30);

tokio::task_local! {
    /// Makes the completion of an S3 multipart upload fail if the object exists. `object_store` has
    /// no option for that, and passes no extensions to that request.
    pub(super) static CREATES_ONLY: bool;
    /// Makes it fail unless the object has this entity tag.
    pub(super) static REPLACES_ONLY: Option<String>;
}

/// Creates clients for one store.
#[derive(Debug, Clone)]
pub(super) struct Connector {
    certificates: Vec<reqwest::Certificate>,
    /// Maximum time without progress.
    stall_timeout: Duration,
    flow: Arc<ConcurrencyLimit>,
    pub(super) link: SharedLink,
}

impl Connector {
    /// # Errors
    /// `ca_file` cannot be read.
    pub(super) fn new(section: &config::Origin) -> Result<Self, Error> {
        // Ignore the error if a TLS crypto provider is already installed: all callers install the
        // same one.
        drop(rustls::crypto::ring::default_provider().install_default());
        Ok(Self {
            certificates: certificates(&section.ca_file)?,
            stall_timeout: section.request_timeout.into(),
            flow: Arc::new(ConcurrencyLimit::new(section.requests_at_once)),
            link: SharedLink::default(),
        })
    }

    /// Creates a client for requests that `object_store` does not support.
    ///
    /// # Errors
    /// The certificates are invalid.
    pub(super) fn plain(&self) -> Result<reqwest::Client, Error> {
        self.client(true, CONNECT_TIMEOUT)
            .map_err(|error| Error::Described {
                text: format!("origin.ca_file cannot be used: {}", error.without_url()),
            })
    }

    fn client(&self, allow_http: bool, connect: Duration) -> reqwest::Result<reqwest::Client> {
        reqwest::Client::builder()
            .user_agent(concat!("reelmesh/", env!("CARGO_PKG_VERSION")))
            // On one HTTP/2 connection, a single lost packet would stall all objects.
            .http1_only()
            .https_only(!allow_http)
            .connect_timeout(connect)
            .tcp_user_timeout(self.stall_timeout.max(DEAD_AFTER))
            .tls_certs_merge(self.certificates.iter().cloned())
            .build()
    }
}

impl HttpConnector for Connector {
    fn connect(&self, options: &ClientOptions) -> object_store::Result<HttpClient> {
        let value = |key| options.get_config_value(&key);
        let allow_http = value(ClientConfigKey::AllowHttp).is_some_and(|allowed| allowed == "true");
        // Use the connect timeout that `object_store` asks for. It is short for the cloud metadata
        // service, so that a machine without one does not wait long.
        let connect = value(ClientConfigKey::ConnectTimeout).and_then(|text| text.parse().ok());
        let connect = connect.map_or(CONNECT_TIMEOUT, |connect: Span| connect.into());
        let client = self.client(allow_http, connect);
        let client = client.map_err(|error| object_store::Error::Generic {
            store: "HTTP client",
            source: Box::new(error.without_url()),
        })?;
        Ok(HttpClient::new(Client {
            http: client,
            stall_timeout: self.stall_timeout,
            flow: Arc::clone(&self.flow),
            link: self.link.clone(),
        }))
    }
}

fn certificates(path: &str) -> Result<Vec<reqwest::Certificate>, Error> {
    if path.is_empty() {
        return Ok(Vec::new());
    }
    let pem = node_base::text_file::read_pem(path).map_err(|source| Error::File {
        path: path.into(),
        source,
    })?;
    match reqwest::Certificate::from_pem_bundle(&pem) {
        Ok(certificates) if !certificates.is_empty() => Ok(certificates),
        _ => Err(Error::Described {
            text: format!("origin.ca_file: {path} does not contain a PEM certificate"),
        }),
    }
}

#[derive(Debug)]
struct Client {
    http: reqwest::Client,
    stall_timeout: Duration,
    flow: Arc<ConcurrencyLimit>,
    link: SharedLink,
}

impl HttpService for Client {
    fn call<'life0, 'async_trait>(
        &'life0 self,
        request: HttpRequest,
    ) -> BoxFuture<'async_trait, Result<HttpResponse, HttpError>>
    where
        'life0: 'async_trait,
        Self: 'async_trait,
    {
        self.send(request).boxed()
    }
}

impl Client {
    async fn send(&self, request: HttpRequest) -> Result<HttpResponse, HttpError> {
        let (parts, body) = request.into_parts();
        let url = reqwest::Url::parse(&parts.uri.to_string());
        let url = url.map_err(|error| HttpError::new(HttpErrorKind::Unknown, error))?;
        let mut request = reqwest::Request::new(parts.method, url);
        *request.headers_mut() = parts.headers;
        let size = body.content_length();
        // The task can also fetch credentials, so look for the upload's ID.
        let has_upload = parts
            .uri
            .query()
            .is_some_and(|query| query.contains("uploadId="));
        if has_upload && CREATES_ONLY.try_with(|it| *it).unwrap_or(false) {
            let any = HeaderValue::from_static("*");
            request.headers_mut().insert(IF_NONE_MATCH, any);
        }
        if has_upload
            && request.method() == reqwest::Method::POST
            && let Ok(Some(tag)) = REPLACES_ONLY.try_with(Clone::clone)
            && let Ok(tag) = HeaderValue::from_str(&tag)
        {
            request.headers_mut().insert(IF_MATCH, tag);
        }
        let class: Option<Class> = parts.extensions.get().copied();
        let class = class.unwrap_or_else(|| self.link.default_class());
        let moved = SentCounter::default();
        let body = if let Some(bytes) = body.as_bytes() {
            bytes.clone().into()
        } else {
            let chunks: Vec<Bytes> = body.into_data_stream().try_collect().await?;
            let credits = self.link.credits(class, size);
            reqwest::Body::wrap(CountedBody::new(chunks, moved.clone(), credits))
        };
        *request.body_mut() = Some(body);
        // The uploads that hold the permits may be queued behind this one.
        let has_priority = class == Class::Viewer && self.link.limit().is_some();
        let permit = if size >= LARGE_BYTES && !has_priority {
            Some(self.flow.enter().await)
        } else {
            None
        };
        let began = Instant::now();
        let answer = self.answer(request, size, &moved).await;
        if let Some(permit) = permit {
            self.flow.leave(permit, began.elapsed());
        }
        let answer = answer.ok_or_else(|| Stalled::error(self.stall_timeout))?;
        let answer: hyper::http::Response<reqwest::Body> = answer.map_err(classify_error)?.into();
        Ok(answer.map(|body| {
            HttpResponseBody::new(TimedBody {
                body,
                stall_timeout: self.stall_timeout,
                waits: None,
            })
        }))
    }
}

impl Client {
    /// Waits for the response; `None` if the store does not answer or the body makes no progress.
    ///
    /// The kernel buffers megabytes and does not report their progress. So a large body that seems
    /// to stall is given more time for as long as the store answers other requests.
    async fn answer(
        &self,
        request: reqwest::Request,
        size: usize,
        moved: &SentCounter,
    ) -> Option<reqwest::Result<reqwest::Response>> {
        let mut url = request.url().clone();
        url.set_query(None);
        let patience = Duration::from_secs((size / SLOWEST_BYTES) as u64);
        let (mut seen, mut waited) = (0, Duration::ZERO);
        let mut call = pin!(self.http.execute(request));
        loop {
            if let Some(answer) = moved
                .unless_stalled(self.stall_timeout, call.as_mut())
                .await
            {
                return Some(answer);
            }
            let count = moved.count();
            waited = if count == seen {
                waited
            } else {
                Duration::ZERO
            } + self.stall_timeout;
            seen = count;
            if size < LARGE_BYTES || waited > patience {
                return None;
            }
            // Probe without credentials: even a rejection shows that the store is responding.
            let response = self
                .http
                .head(url.clone())
                .timeout(self.stall_timeout)
                .send();
            tokio::select! {
                answer = call.as_mut() => return Some(answer),
                response = response => if response.is_err() {
                    return None;
                },
            }
        }
    }
}

/// Error for a transfer that made no progress for this long.
#[derive(Debug, thiserror::Error)]
#[error("timed out: no data was transferred for {0:?}")]
struct Stalled(Duration);

impl Stalled {
    fn error(limit: Duration) -> HttpError {
        HttpError::new(HttpErrorKind::Timeout, Self(limit))
    }
}

/// A response body with a time limit for each read.
struct TimedBody {
    body: reqwest::Body,
    stall_timeout: Duration,
    waits: Option<Pin<Box<Sleep>>>,
}

impl Body for TimedBody {
    type Data = Bytes;
    type Error = HttpError;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, HttpError>>> {
        if let Poll::Ready(frame) = Pin::new(&mut self.body).poll_frame(context) {
            self.waits = None;
            return Poll::Ready(frame.map(|frame| frame.map_err(classify_error)));
        }
        let stall_timeout = self.stall_timeout;
        let waits = self
            .waits
            .get_or_insert_with(|| Box::pin(tokio::time::sleep(stall_timeout)));
        ready!(waits.as_mut().poll(context));
        Poll::Ready(Some(Err(Stalled::error(stall_timeout))))
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}

/// Classifies the error, because `object_store` decides by its kind whether to retry.
fn classify_error(error: reqwest::Error) -> HttpError {
    // Remove the URL from the error, because it may contain a signature.
    let error = error.without_url();
    let kind = if error.is_timeout() {
        HttpErrorKind::Timeout
    } else if error.is_connect() {
        HttpErrorKind::Connect
    } else if error.is_decode() {
        HttpErrorKind::Decode
    } else {
        let sources = std::iter::successors(std::error::Error::source(&error), |e| e.source());
        let mut kinds = sources.filter_map(kind);
        kinds.next().unwrap_or(HttpErrorKind::Unknown)
    };
    HttpError::new(kind, error)
}

fn kind(error: &(dyn std::error::Error + 'static)) -> Option<HttpErrorKind> {
    use std::io::ErrorKind;
    if let Some(error) = error.downcast_ref::<hyper::Error>() {
        if error.is_closed() || error.is_incomplete_message() || error.is_body_write_aborted() {
            return Some(HttpErrorKind::Request);
        }
        return error.is_timeout().then_some(HttpErrorKind::Timeout);
    }
    match error.downcast_ref::<std::io::Error>()?.kind() {
        ErrorKind::TimedOut => Some(HttpErrorKind::Timeout),
        ErrorKind::ConnectionAborted
        | ErrorKind::ConnectionReset
        | ErrorKind::BrokenPipe
        | ErrorKind::UnexpectedEof => Some(HttpErrorKind::Interrupted),
        _ => None,
    }
}
