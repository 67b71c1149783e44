//! An in-memory S3 server for tests, which can simulate the quirks of other stores.

#![allow(clippy::unwrap_used, reason = "only tests use it")]

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::request::Parts;
use axum::http::{HeaderValue, Method, StatusCode, header};
use axum::response::{IntoResponse, Response};
use futures::StreamExt as _;
use node_base::config;
use node_base::runtime::spawn;
use parking_lot::Mutex;
use rustls::pki_types::PrivateKeyDer;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::server::TlsStream;

use super::Origin;

const CLASS: &str = "x-amz-storage-class";
const TAG: [(header::HeaderName, &str); 1] = [(header::ETAG, "\"tag\"")];
const NO_CHECKSUM: &str = "<Error><Code>InvalidRequest</Code><Message>Content-MD5 OR x-amz-checksum- HTTP header is required for Put Object requests with Object Lock parameters</Message></Error>";
const OBJECT_LOCK: &str = "<ObjectLockConfiguration><Rule><DefaultRetention><Years>7</Years></DefaultRetention></Rule></ObjectLockConfiguration>";

/// How the store behaves.
#[derive(Debug, Clone, Default)]
#[expect(clippy::struct_excessive_bools, reason = "the quirks are independent")]
pub struct Behaviour {
    /// Reads request bodies at this rate, like a slow connection.
    pub bytes_a_second: Option<u64>,
    /// Accepts requests but never answers.
    pub silent: bool,
    /// Does not support `DeleteObjects`.
    pub deletes_singly: bool,
    /// Keeps deleted objects as versions.
    pub keeps_versions: bool,
    /// Has Object Lock with a default retention, so it refuses uploads without a checksum.
    pub locks_objects: bool,
    /// Keys of unfinished multipart uploads.
    pub unfinished: Vec<String>,
    /// Keys of objects in an archive storage class, which are listed but can't be read.
    pub archived: Vec<String>,
}

#[derive(Debug, Default)]
struct Contents {
    objects: BTreeMap<String, Object>,
    uploads: BTreeMap<String, Upload>,
    fails_next_copy: bool,
    hides_from_head: bool,
    versions: Vec<String>,
    /// Method, path and query of each request.
    requests: Vec<String>,
    restore_requests: Vec<String>,
}

#[derive(Debug, Default)]
struct Object {
    bytes: Vec<u8>,
    class: Option<String>,
    /// Whether its restore is still in progress; `None` if none was requested.
    is_restoring: Option<bool>,
}

/// A multipart upload.
#[derive(Debug, Default)]
struct Upload {
    class: Option<String>,
    parts: BTreeMap<u32, Vec<u8>>,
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
        let frozen = || Object::new(vec![0; 8], Some("GLACIER".to_owned()));
        let contents = Contents {
            objects: archived.map(|key| (key.clone(), frozen())).collect(),
            ..Contents::default()
        };
        let store = Self {
            address: listener.local_addr().unwrap(),
            behaviour: Arc::new(behaviour),
            contents: Arc::new(Mutex::new(contents)),
        };
        let routes = Router::new().fallback(answer).with_state(store.clone());
        spawn(async move { axum::serve(listener, routes).await });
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
        spawn(async move { axum::serve(listener, routes).await });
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

    /// An `[[archive]]` section for this store, with conditional puts.
    pub fn archive(&self, storage_class: &str) -> config::Archive {
        config::Archive {
            name: "vault".to_owned(),
            url: "s3://films".to_owned(),
            provider: config::Provider::Minio,
            endpoint: format!("http://{}", self.address),
            storage_class: storage_class.to_owned(),
            ..config::Archive::default()
        }
    }

    /// The storage class of an object; `None` for the standard class.
    pub fn class(&self, key: &str) -> Option<String> {
        self.contents.lock().objects[key].class.clone()
    }

    /// Changes the class of an object, like a lifecycle rule.
    pub fn set_class(&self, key: &str, class: &str) {
        let mut contents = self.contents.lock();
        contents.objects.get_mut(key).unwrap().class = Some(class.to_owned());
    }

    /// The bodies of all restore requests so far.
    pub fn restore_requests(&self) -> Vec<String> {
        self.contents.lock().restore_requests.clone()
    }

    pub fn complete_restores(&self) {
        for object in self.contents.lock().objects.values_mut() {
            object.is_restoring = object.is_restoring.and(Some(false));
        }
    }

    /// Makes the next server-side copy answer with status 200 and an error.
    pub fn fail_next_copy(&self) {
        self.contents.lock().fails_next_copy = true;
    }

    /// Answers every `HEAD` with 404, as if the object were written just afterwards.
    pub fn hide_from_head(&self) {
        self.contents.lock().hides_from_head = true;
    }

    /// The number of multipart uploads that were neither completed nor aborted.
    pub fn open_uploads(&self) -> usize {
        self.contents.lock().uploads.len()
    }

    pub fn origin(section: &config::Origin) -> Origin {
        // Pass credentials in the environment, so that the client does not look for them elsewhere.
        Origin::from_section(section, std::path::Path::new("/nowhere"), &keys).unwrap()
    }

    /// All requests so far, as `METHOD /path?query`.
    pub fn requests(&self) -> Vec<String> {
        self.contents.lock().requests.clone()
    }

    pub fn keys(&self) -> Vec<String> {
        let contents = self.contents.lock();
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
        .requests
        .push(format!("{} {}", parts.method, parts.uri));
    let Some(bytes) = store.receive(body).await else {
        return StatusCode::BAD_REQUEST.into_response();
    };
    if store.behaviour.silent {
        std::future::pending::<()>().await;
    }
    store.serve(&parts, bytes)
}

fn key_of(path: &str) -> String {
    let path = path.trim_start_matches('/').trim_start_matches("films");
    let key = percent_encoding::percent_decode_str(path.trim_start_matches('/'));
    key.decode_utf8_lossy().into_owned()
}

fn parameter(request: &Parts, name: &str) -> Option<String> {
    let pairs = request.uri.query()?.split('&');
    let mut pairs = pairs.map(|pair| pair.split_once('=').unwrap_or((pair, "")));
    let value = percent_encoding::percent_decode_str(pairs.find(|(key, _)| *key == name)?.1);
    Some(value.decode_utf8_lossy().into_owned())
}

fn header_of(request: &Parts, name: &str) -> Option<String> {
    Some(request.headers.get(name)?.to_str().ok()?.to_owned())
}

/// Parses a header such as `bytes=0-9`, for an object of `length` bytes.
fn range_of(request: &Parts, name: &str, length: usize) -> Option<std::ops::Range<usize>> {
    let value = header_of(request, name)?;
    let (first, last) = value.strip_prefix("bytes=")?.split_once('-')?;
    let end = last
        .parse()
        .map_or(length, |last: usize| length.min(last + 1));
    Some(end.min(first.parse().ok()?)..end)
}

fn error(status: StatusCode, code: &str) -> Response {
    (status, format!("<Error><Code>{code}</Code></Error>")).into_response()
}

impl Object {
    fn new(bytes: Vec<u8>, class: Option<String>) -> Self {
        Self {
            bytes,
            class,
            is_restoring: None,
        }
    }

    fn is_cold(&self) -> bool {
        config::Archive::COLD_CLASSES.contains(&self.class.as_deref().unwrap_or_default())
    }

    fn is_frozen(&self) -> bool {
        self.is_cold() && self.is_restoring != Some(false)
    }

    fn read(&self, request: &Parts) -> Response {
        if request.method == Method::GET && self.is_frozen() {
            return error(StatusCode::FORBIDDEN, "InvalidObjectState");
        }
        let length = self.bytes.len();
        let mut response = match range_of(request, "range", length) {
            Some(range) => {
                let text = format!("bytes {}-{}/{length}", range.start, range.end.max(1) - 1);
                let (headers, bytes) = ([(header::CONTENT_RANGE, text)], &self.bytes[range]);
                (StatusCode::PARTIAL_CONTENT, TAG, headers, bytes.to_vec()).into_response()
            }
            None => (TAG, self.bytes.clone()).into_response(),
        };
        let restore = self
            .is_restoring
            .map(|it| format!("ongoing-request=\"{it}\""));
        for (name, value) in [
            ("last-modified", Some("Thu, 01 Jan 2026 00:00:00 GMT")),
            (CLASS, self.class.as_deref()),
            ("x-amz-restore", restore.as_deref()),
        ] {
            if let Some(value) = value {
                response
                    .headers_mut()
                    .insert(name, HeaderValue::from_str(value).unwrap());
            }
        }
        response
    }

    fn restore(&mut self) -> Response {
        match self.is_restoring {
            _ if !self.is_cold() => error(StatusCode::FORBIDDEN, "InvalidObjectState"),
            Some(true) => error(StatusCode::CONFLICT, "RestoreAlreadyInProgress"),
            Some(false) => StatusCode::OK.into_response(),
            None => {
                self.is_restoring = Some(true);
                StatusCode::ACCEPTED.into_response()
            }
        }
    }
}

impl Contents {
    /// Writes or copies an object or a part, or completes or aborts a multipart upload.
    fn write(&mut self, request: &Parts, key: String, mut bytes: Vec<u8>) -> Response {
        if request.headers.contains_key(header::IF_NONE_MATCH) && self.objects.contains_key(&key) {
            return error(StatusCode::PRECONDITION_FAILED, "PreconditionFailed");
        }
        if let Some(source) = header_of(request, "x-amz-copy-source") {
            let source = match self.objects.get(&key_of(&source)) {
                None => return error(StatusCode::NOT_FOUND, "NoSuchKey"),
                Some(it) if it.is_frozen() => {
                    return error(StatusCode::FORBIDDEN, "InvalidObjectState");
                }
                Some(it) => &it.bytes,
            };
            let range = range_of(request, "x-amz-copy-source-range", source.len());
            bytes = source[range.unwrap_or(0..source.len())].to_vec();
            if std::mem::take(&mut self.fails_next_copy) {
                return error(StatusCode::OK, "InternalError");
            }
        }
        let done = (TAG, "<Result><ETag>tag</ETag></Result>").into_response();
        let Some(id) = parameter(request, "uploadId") else {
            self.objects
                .insert(key, Object::new(bytes, header_of(request, CLASS)));
            return done;
        };
        if request.method == Method::DELETE {
            self.uploads.remove(&id);
            return StatusCode::NO_CONTENT.into_response();
        }
        let Some(mut upload) = self.uploads.remove(&id) else {
            return error(StatusCode::NOT_FOUND, "NoSuchUpload");
        };
        if let Some(number) = parameter(request, "partNumber") {
            upload.parts.insert(number.parse().unwrap(), bytes);
            self.uploads.insert(id, upload);
        } else {
            let parts: Vec<Vec<u8>> = upload.parts.into_values().collect();
            self.objects
                .insert(key, Object::new(parts.concat(), upload.class));
        }
        done
    }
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

    fn serve(&self, request: &Parts, bytes: Vec<u8>) -> Response {
        let key = key_of(request.uri.path());
        let asks = |name: &str| parameter(request, name).is_some();
        let mut contents = self.contents.lock();
        if asks("restore") {
            let body = String::from_utf8_lossy(&bytes).into_owned();
            contents.restore_requests.push(body);
        }

        let is_locked = self.behaviour.locks_objects;
        let needs_checksum = !request.headers.contains_key("x-amz-checksum-sha256")
            && !request.headers.contains_key("x-amz-copy-source");
        match request.method.as_str() {
            "PUT" if is_locked && needs_checksum => {
                (StatusCode::BAD_REQUEST, NO_CHECKSUM).into_response()
            }
            "GET" if is_locked && asks("object-lock") => OBJECT_LOCK.into_response(),
            method if method == "PUT" || asks("uploadId") => contents.write(request, key, bytes),
            "POST" if asks("uploads") => {
                let id = uuid::Uuid::now_v7().to_string();
                let text = format!("<Result><UploadId>{id}</UploadId></Result>");
                contents.uploads.entry(id).or_default().class = header_of(request, CLASS);
                text.into_response()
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
            "GET" if asks("uploads") => self.uploads(request).into_response(),
            "GET" if asks("versions") => versions(&contents).into_response(),
            "GET" if asks("list-type") => list(&contents, request).into_response(),
            "HEAD" if contents.hides_from_head => StatusCode::NOT_FOUND.into_response(),
            _ => match contents.objects.get_mut(&key) {
                Some(object) if asks("restore") => object.restore(),
                Some(object) => object.read(request),
                None => error(StatusCode::NOT_FOUND, "NoSuchKey"),
            },
        }
    }

    /// A page of `ListMultipartUploads`: sorted by key, starting after the marker.
    fn uploads(&self, request: &Parts) -> String {
        let value = |name: &str| parameter(request, name);
        let max = value("max-uploads").and_then(|max| max.parse().ok());
        let max: usize = max.unwrap_or(1000).min(1000);
        let after = value("key-marker").unwrap_or_default();
        let left: Vec<_> = self
            .behaviour
            .unfinished
            .iter()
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

fn list(contents: &Contents, request: &Parts) -> String {
    let prefix = parameter(request, "prefix").unwrap_or_default();
    let mut text = String::from("<ListBucketResult><IsTruncated>false</IsTruncated>");
    for (key, object) in contents
        .objects
        .iter()
        .filter(|(key, _)| key.starts_with(&prefix))
    {
        write!(text, "<Contents><Key>{key}</Key><LastModified>2026-01-01T00:00:00.000Z</LastModified><ETag>\"tag\"</ETag><Size>{}</Size></Contents>", object.bytes.len()).unwrap();
    }
    text + "</ListBucketResult>"
}
