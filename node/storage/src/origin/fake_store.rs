//! An in-memory S3 server for tests, which can simulate the quirks of other stores.

#![allow(clippy::unwrap_used, reason = "only tests use it")]

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::Router;
use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::{Method, StatusCode, header};
use axum::response::{IntoResponse, Response};
use futures::StreamExt as _;
use node_base::config;
use rustls::pki_types::PrivateKeyDer;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::server::TlsStream;

use super::Origin;

/// How the store behaves.
#[derive(Debug, Clone, Default)]
pub struct Behaviour {
    /// Reads request bodies at this rate, like a slow connection.
    pub bytes_a_second: Option<u64>,
    /// Accepts requests but never answers.
    pub silent: bool,
    /// Does not support `DeleteObjects`.
    pub deletes_singly: bool,
    /// Keeps deleted objects as versions.
    pub keeps_versions: bool,
    /// Keys of unfinished multipart uploads.
    pub unfinished: Vec<String>,
    /// Keys of objects in an archive storage class, which are listed but can't be read.
    pub archived: Vec<String>,
}

#[derive(Debug, Default)]
struct Contents {
    objects: BTreeMap<String, Vec<u8>>,
    versions: Vec<String>,
    /// Method, path and query of each request.
    requests: Vec<String>,
}

/// The server; it stops with the runtime of its test.
#[derive(Debug, Clone)]
pub struct FakeStore {
    pub address: SocketAddr,
    behaviour: Arc<Behaviour>,
    contents: Arc<Mutex<Contents>>,
}

impl FakeStore {
    pub fn start(behaviour: Behaviour) -> Self {
        let listener = std::net::TcpListener::bind(("127.0.0.1", 0)).unwrap();
        listener.set_nonblocking(true).unwrap();
        let listener = tokio::net::TcpListener::from_std(listener).unwrap();
        let archived = behaviour.archived.iter();
        let contents = Contents {
            objects: archived.map(|key| (key.clone(), vec![0; 8])).collect(),
            ..Contents::default()
        };
        let store = Self {
            address: listener.local_addr().unwrap(),
            behaviour: Arc::new(behaviour),
            contents: Arc::new(Mutex::new(contents)),
        };
        let routes = Router::new().fallback(answer).with_state(store.clone());
        tokio::spawn(async move { axum::serve(listener, routes).await });
        store
    }

    /// Starts a store with TLS and a self-signed certificate, which is returned as PEM.
    pub fn start_with_tls() -> (Self, String) {
        drop(rustls::crypto::ring::default_provider().install_default());
        let made = rcgen::generate_simple_self_signed(vec!["127.0.0.1".to_owned()]).unwrap();
        let key = PrivateKeyDer::Pkcs8(made.signing_key.serialize_der().into());
        let config = rustls::ServerConfig::builder()
            .with_no_client_auth()
            .with_single_cert(vec![made.cert.der().clone()], key)
            .unwrap();
        let listener = std::net::TcpListener::bind(("127.0.0.1", 0)).unwrap();
        listener.set_nonblocking(true).unwrap();
        let store = Self {
            address: listener.local_addr().unwrap(),
            behaviour: Arc::default(),
            contents: Arc::default(),
        };
        let listener = Encrypted {
            tcp: tokio::net::TcpListener::from_std(listener).unwrap(),
            acceptor: TlsAcceptor::from(Arc::new(config)),
        };
        let routes = Router::new().fallback(answer).with_state(store.clone());
        tokio::spawn(async move { axum::serve(listener, routes).await });
        (store, made.cert.pem())
    }

    /// An `[origin]` section for this store, with the bucket `films`.
    pub fn section(&self) -> config::Origin {
        config::Origin {
            url: "s3://films".to_owned(),
            endpoint: format!("http://{}", self.address),
            retries: 0,
            ..config::Origin::default()
        }
    }

    pub fn origin(section: &config::Origin) -> Origin {
        // Pass credentials in the environment, so that the client does not look for them elsewhere.
        Origin::from_section(section, std::path::Path::new("/nowhere"), &keys).unwrap()
    }

    /// All requests so far, as `METHOD /path?query`.
    pub fn requests(&self) -> Vec<String> {
        self.contents.lock().unwrap().requests.clone()
    }

    pub fn keys(&self) -> Vec<String> {
        let contents = self.contents.lock().unwrap();
        contents.objects.keys().cloned().collect()
    }
}

/// Accepts TLS connections; those that fail their handshake are dropped.
struct Encrypted {
    tcp: tokio::net::TcpListener,
    acceptor: TlsAcceptor,
}

impl axum::serve::Listener for Encrypted {
    type Io = TlsStream<tokio::net::TcpStream>;
    type Addr = SocketAddr;

    async fn accept(&mut self) -> (Self::Io, Self::Addr) {
        loop {
            if let Ok((tcp, address)) = self.tcp.accept().await
                && let Ok(stream) = self.acceptor.accept(tcp).await
            {
                return (stream, address);
            }
        }
    }

    fn local_addr(&self) -> std::io::Result<Self::Addr> {
        self.tcp.local_addr()
    }
}

/// An environment with S3 credentials.
pub fn keys(name: &str) -> Option<String> {
    matches!(name, "AWS_ACCESS_KEY_ID" | "AWS_SECRET_ACCESS_KEY").then(|| "KEY".to_owned())
}

async fn answer(State(store): State<FakeStore>, request: Request) -> Response {
    let (parts, body) = request.into_parts();
    store
        .contents
        .lock()
        .unwrap()
        .requests
        .push(format!("{} {}", parts.method, parts.uri));
    let Some(bytes) = store.receive(body).await else {
        return StatusCode::BAD_REQUEST.into_response();
    };
    if store.behaviour.silent {
        std::future::pending::<()>().await;
    }
    let path = parts.uri.path().trim_start_matches("/films");
    let key = path.trim_start_matches('/').to_owned();
    let query = parts.uri.query().unwrap_or_default();
    store.serve(&parts.method, key, query, bytes)
}

impl FakeStore {
    async fn receive(&self, body: Body) -> Option<Vec<u8>> {
        let mut bytes = Vec::new();
        let mut chunks = body.into_data_stream();
        while let Some(chunk) = chunks.next().await {
            let chunk = chunk.ok()?;
            bytes.extend_from_slice(&chunk);
            if let Some(pace) = self.behaviour.bytes_a_second {
                let took = Duration::from_micros(chunk.len() as u64 * 1_000_000 / pace);
                tokio::time::sleep(took).await;
            }
        }
        Some(bytes)
    }

    fn serve(&self, method: &Method, key: String, query: &str, bytes: Vec<u8>) -> Response {
        let asks = |name: &str| {
            let mut pairs = query.split('&');
            pairs.any(|pair| pair.split('=').next() == Some(name))
        };
        let mut contents = self.contents.lock().unwrap();
        match method.as_str() {
            "PUT" => {
                contents.objects.insert(key, bytes);
                ([(header::ETAG, "\"tag\"")], "").into_response()
            }
            "DELETE" => {
                if contents.objects.remove(&key).is_some() && self.behaviour.keeps_versions {
                    contents.versions.push(key);
                }
                StatusCode::NO_CONTENT.into_response()
            }
            "POST" if asks("delete") => {
                if self.behaviour.deletes_singly {
                    let text = "<Error><Code>NotImplemented</Code><Message>A header you provided implies functionality that is not implemented.</Message></Error>";
                    return (StatusCode::NOT_IMPLEMENTED, text).into_response();
                }
                let text = String::from_utf8_lossy(&bytes).into_owned();
                let mut answer = String::from("<DeleteResult>");
                for part in text.split("<Key>").skip(1) {
                    let key = part.split("</Key>").next().unwrap_or_default().to_owned();
                    write!(answer, "<Deleted><Key>{key}</Key></Deleted>").unwrap();
                    if contents.objects.remove(&key).is_some() && self.behaviour.keeps_versions {
                        contents.versions.push(key);
                    }
                }
                (answer + "</DeleteResult>").into_response()
            }
            "GET" if asks("uploads") => self.uploads(query).into_response(),
            "GET" if asks("versions") => versions(&contents).into_response(),
            "GET" if asks("list-type") => list(&contents, query).into_response(),
            "GET" if self.is_archived(&key) => {
                let text = "<Error><Code>InvalidObjectState</Code></Error>";
                (StatusCode::FORBIDDEN, text).into_response()
            }
            _ => {
                let Some(bytes) = contents.objects.get(&key) else {
                    let text = "<Error><Code>NoSuchKey</Code></Error>";
                    return (StatusCode::NOT_FOUND, text).into_response();
                };
                let headers = [
                    (header::ETAG, "\"tag\""),
                    (header::LAST_MODIFIED, "Thu, 01 Jan 2026 00:00:00 GMT"),
                ];
                (headers, bytes.clone()).into_response()
            }
        }
    }

    fn is_archived(&self, encoded_key: &str) -> bool {
        let key = percent_encoding::percent_decode_str(encoded_key).decode_utf8_lossy();
        self.behaviour.archived.contains(&key.into_owned())
    }

    /// A page of `ListMultipartUploads`: sorted by key, starting after the marker.
    fn uploads(&self, query: &str) -> String {
        let value = |name: &str| {
            let mut pairs = query.split('&').filter_map(|pair| pair.split_once('='));
            let found = pairs.find(|(key, _)| *key == name)?.1;
            Some(
                percent_encoding::percent_decode_str(found)
                    .decode_utf8_lossy()
                    .into_owned(),
            )
        };
        let max = value("max-uploads").and_then(|max| max.parse().ok());
        let max: usize = max.unwrap_or(1000).min(1000);
        let after = value("key-marker").unwrap_or_default();
        let left: Vec<_> = (self.behaviour.unfinished.iter())
            .filter(|key| **key > after)
            .collect();
        let page = &left[..left.len().min(max)];
        let mut text = String::from("<ListMultipartUploadsResult>");
        for key in page {
            write!(text, "<Upload><Key>{key}</Key><UploadId>U-{key}</UploadId><Initiated>2026-01-01T00:00:00.000Z</Initiated></Upload>").unwrap();
        }
        let more = left.len() > page.len();
        write!(text, "<IsTruncated>{more}</IsTruncated>").unwrap();
        if let Some(last) = page.last().filter(|_| more) {
            write!(text, "<NextKeyMarker>{last}</NextKeyMarker><NextUploadIdMarker>U-{last}</NextUploadIdMarker>").unwrap();
        }
        text + "</ListMultipartUploadsResult>"
    }
}

fn versions(contents: &Contents) -> String {
    let mut text = String::from("<ListVersionsResult>");
    for key in &contents.versions {
        write!(text, "<Version><Key>{key}</Key><VersionId>1</VersionId><IsLatest>false</IsLatest></Version><DeleteMarker><Key>{key}</Key><VersionId>2</VersionId><IsLatest>true</IsLatest></DeleteMarker>").unwrap();
    }
    text + "</ListVersionsResult>"
}

fn list(contents: &Contents, query: &str) -> String {
    let prefix = query
        .split('&')
        .find_map(|pair| pair.strip_prefix("prefix="));
    let prefix = percent_encoding::percent_decode_str(prefix.unwrap_or_default());
    let prefix = prefix.decode_utf8_lossy().into_owned();
    let mut text = String::from("<ListBucketResult><IsTruncated>false</IsTruncated>");
    for (key, bytes) in contents
        .objects
        .iter()
        .filter(|(key, _)| key.starts_with(&prefix))
    {
        write!(text, "<Contents><Key>{key}</Key><LastModified>2026-01-01T00:00:00.000Z</LastModified><ETag>\"tag\"</ETag><Size>{}</Size></Contents>", bytes.len()).unwrap();
    }
    text + "</ListBucketResult>"
}
