//! Tests API tokens through the whole router: creating, sending and revoking them, and their
//! quotas.

mod tickets;
mod unauthenticated;
mod upload_links;

use api_types::Page;
use api_types::access::api_token::{ApiToken, NewApiToken};
use api_types::library::video::Video;
use api_types::problem::Problem;
use api_types::upload::Upload;
use api_types::upload::quic::Quic;
use axum::Router;
use axum::body::Body;
use axum::http::{HeaderMap, HeaderValue, Request, StatusCode, header};
use axum::response::Response;
use coordinator::raft::Handle as Catalog;
use http_body_util::BodyExt;
use node_ingest::upload::spool::Spool;
use node_ingest::upload::{self, Options};
use node_storage::blob::Store;
use node_storage::edge::Edge;
use node_storage::origin::Origin;
use protocol::api_token::{ParseSecretError, Secret};
use protocol::id::NodeId;
use serde::de::DeserializeOwned;
use tower::ServiceExt;

use super::{COOKIE, bearer_token};
use crate::server;
use crate::server::local_client::Peer;
use crate::state::{Api, Live};
use crate::upload::{quic, tus};

struct Node {
    _data: tempfile::TempDir,
    router: Router,
    catalog: Catalog,
}

impl Node {
    fn new(require_token: bool) -> Self {
        let data = tempfile::tempdir().unwrap();
        let catalog = Catalog::in_memory(NodeId(1));
        let origin = Origin::open("file://./origin", data.path()).unwrap();
        let blobs = Store::open(data.path().join("blobs")).unwrap();
        let options = Options {
            reserve_bytes: 0,
            require_token,
            ..Options::default()
        };
        let spool = Spool::open(data.path().join("spool")).unwrap();
        let uploads = upload::Handle::open(options, spool, blobs.clone(), catalog.clone()).unwrap();
        let edge = Edge::in_memory(origin, 1 << 20);
        let path = data.path().to_owned();
        let api = Api::for_tests(
            catalog.clone(),
            edge,
            blobs,
            Live::none(),
            path,
            require_token,
        );
        let quic = node_base::runtime::Reading::new(|| Quic {
            port: 7443,
            ..Quic::default()
        });
        let router = server::router(api, tus::router(uploads), quic::router(quic), true);
        Self {
            _data: data,
            router,
            catalog,
        }
    }

    /// Sends `"POST /path"` from the address `caller`, or over the Unix socket if it is [`SOCKET`].
    async fn ask(
        &self,
        caller: &str,
        line: &str,
        headers: &[(&str, &str)],
        body: &str,
    ) -> Response {
        let (method, path) = line.split_once(' ').unwrap();
        let mut request = Request::builder().method(method).uri(path);
        if !headers.iter().any(|(name, _)| *name == "host") {
            request = request.header("host", "localhost");
        }
        for (name, value) in headers {
            request = request.header(*name, *value);
        }
        let mut request = request.body(Body::from(body.to_owned())).unwrap();
        request.extensions_mut().insert(if caller == SOCKET {
            Peer::Socket
        } else {
            Peer::Network(format!("{caller}:5555").parse().unwrap())
        });
        self.router.clone().oneshot(request).await.unwrap()
    }

    async fn token(&self, name: &str, quota: &str) -> String {
        let body = format!(r#"{{"name":"{name}","quota_bytes":{quota}}}"#);
        self.create_token(&body).await
    }

    async fn token_with_role(&self, role: &str) -> String {
        let body = format!(r#"{{"name":"{role}","access":{{"role":"{role}"}}}}"#);
        self.create_token(&body).await
    }

    async fn create_token(&self, body: &str) -> String {
        let json = [("content-type", "application/json")];
        let answer = self
            .ask(SOCKET, "POST /api/v1/api-tokens", &json, body)
            .await;
        assert_eq!(answer.status(), StatusCode::CREATED);
        let made: NewApiToken = read(answer).await;
        format!("Bearer {}", made.token)
    }

    /// Uploads a file of `size` bytes in one request.
    async fn upload(&self, token: &str, size: usize) -> Response {
        let length = size.to_string();
        let headers = [
            ("authorization", token),
            ("tus-resumable", "1.0.0"),
            ("upload-length", length.as_str()),
            ("content-type", "application/offset+octet-stream"),
        ];
        self.ask(FAR, "POST /api/v1/uploads/", &headers, &"x".repeat(size))
            .await
    }
}

const FAR: &str = "10.1.2.3";

/// Caller that stands for the CLI on the local machine.
const SOCKET: &str = "socket";

async fn read<T: DeserializeOwned>(answer: Response) -> T {
    let body = answer.into_body().collect().await.unwrap().to_bytes();
    serde_json::from_slice(&body).unwrap_or_else(|error| panic!("{error}: {body:?}"))
}

async fn code(answer: Response) -> (u16, String) {
    let status = answer.status().as_u16();
    let problem: Problem = read(answer).await;
    (status, problem.code)
}

#[test]
fn a_token_is_sent_in_a_header_or_a_cookie() {
    let secret = Secret::from_bytes([3; 32]);
    let check = |name: header::HeaderName, value: String, expected| {
        let headers = HeaderMap::from_iter([(name, HeaderValue::try_from(value).unwrap())]);
        assert_eq!(bearer_token(&headers), expected);
    };
    let correct = Ok(Some(secret));
    check(header::AUTHORIZATION, format!("Bearer {secret}"), correct);
    check(header::AUTHORIZATION, format!("bearer {secret}"), correct);
    check(
        header::AUTHORIZATION,
        "Bearer x".to_owned(),
        Err(ParseSecretError),
    );
    check(header::AUTHORIZATION, "Basic abc".to_owned(), Ok(None));
    check(header::COOKIE, format!("a=b; {COOKIE}={secret}"), correct);
    check(
        header::COOKIE,
        format!("{COOKIE}=old"),
        Err(ParseSecretError),
    );
    check(header::COOKIE, "a=b".to_owned(), Ok(None));
}

#[tokio::test]
async fn requests_without_a_required_token_are_rejected() {
    let node = Node::new(true);
    let videos = "GET /api/v1/videos";
    let answer = node.ask(FAR, videos, &[], "").await;
    assert_eq!(answer.headers()["www-authenticate"], "Bearer");
    assert_eq!(code(answer).await, (401, "token_missing".to_owned()));
    // A token is required over loopback too, since a proxy on this machine forwards remote requests
    // from there.
    let answer = node.ask("127.0.0.1", videos, &[], "").await;
    assert_eq!(answer.status(), StatusCode::UNAUTHORIZED);
    let token = node.token("alice", "null").await;
    let with = [("authorization", token.as_str())];
    assert_eq!(
        node.ask(FAR, videos, &with, "").await.status(),
        StatusCode::OK
    );
    let wrong = format!("Bearer {}", Secret::from_bytes([9; 32]));
    let answer = node
        .ask(FAR, videos, &[("authorization", &wrong)], "")
        .await;
    assert_eq!(code(answer).await, (401, "token_unknown".to_owned()));
    let answer = node.ask(FAR, "HEAD /api/v1/uploads/x", &[], "").await;
    assert_eq!(answer.status(), StatusCode::UNAUTHORIZED);
    for open in [
        "GET /healthz",
        "GET /api/v1/openapi.json",
        "OPTIONS /api/v1/uploads/",
    ] {
        assert!(
            node.ask(FAR, open, &[], "").await.status().is_success(),
            "{open}"
        );
    }
    // API tokens are managed from the local machine only, whatever token a request has.
    let answer = node.ask(FAR, "GET /api/v1/api-tokens", &with, "").await;
    assert_eq!(answer.status(), StatusCode::FORBIDDEN);
    let revoke = "DELETE /api/v1/api-tokens/alice";
    let answer = node.ask(SOCKET, revoke, &[], "").await;
    assert_eq!(answer.status(), StatusCode::NO_CONTENT);
    let answer = node.ask(FAR, videos, &with, "").await;
    assert_eq!(answer.status(), StatusCode::UNAUTHORIZED);
}

#[tokio::test]
async fn a_token_has_only_its_role_in_a_cluster_without_users() {
    let node = Node::new(true);
    for (role, expected) in [
        ("viewer", [200, 403, 403]),
        ("editor", [200, 201, 403]),
        ("manager", [200, 201, 200]),
    ] {
        let token = node.token_with_role(role).await;
        let with = [("authorization", token.as_str())];

        let answers = [
            node.ask(FAR, "GET /api/v1/videos", &with, "").await,
            node.upload(&token, role.len()).await,
            node.ask(FAR, "GET /api/v1/deletions", &with, "").await,
        ];
        assert_eq!(answers.map(|it| it.status().as_u16()), expected, "{role}");
    }
}

#[tokio::test]
async fn a_browser_signs_in_once() {
    let node = Node::new(true);
    let page = [("accept", "text/html,*/*")];
    let answer = node.ask(FAR, "GET /", &page, "").await;
    assert_eq!(answer.status(), StatusCode::SEE_OTHER);
    assert_eq!(answer.headers()["location"], "/api/v1/sign-in");
    let answer = node.ask(FAR, "GET /api/v1/sign-in", &page, "").await;
    assert_eq!(answer.status(), StatusCode::OK);
    let token = node.token("bob", "null").await;
    let form = [("content-type", "application/x-www-form-urlencoded")];
    let sign_in = "POST /api/v1/sign-in";
    let answer = node.ask(FAR, sign_in, &form, "token=wrong").await;
    assert_eq!(code(answer).await, (401, "token_unknown".to_owned()));
    // A browser gets the sign-in form again, with an error message.
    let browser = [form[0], page[0]];
    let answer = node.ask(FAR, sign_in, &browser, "token=wrong").await;
    assert_eq!(answer.status(), StatusCode::UNAUTHORIZED);
    let shown = answer.into_body().collect().await.unwrap().to_bytes();
    assert!(String::from_utf8_lossy(&shown).contains("role=\"alert\""));
    let body = format!("token={}", token.trim_start_matches("Bearer "));
    let answer = node.ask(FAR, sign_in, &form, &body).await;
    assert_eq!(answer.status(), StatusCode::SEE_OTHER);
    let cookie = answer.headers()["set-cookie"].to_str().unwrap();
    assert!(cookie.contains("HttpOnly") && cookie.contains("SameSite=Lax"));
    let cookie = cookie.split(';').next().unwrap();
    let answer = node
        .ask(FAR, "GET /api/v1/videos", &[("cookie", cookie)], "")
        .await;
    assert_eq!(answer.status(), StatusCode::OK);
}

#[tokio::test]
async fn uploads_count_against_the_token_and_belong_to_it() {
    let node = Node::new(false);
    let (alice, bob) = (
        node.token("alice", "1000").await,
        node.token("bob", "5").await,
    );
    let answer = node.upload(&alice, 600).await;
    assert_eq!(answer.status(), StatusCode::CREATED);
    let answer = node.upload(&alice, 401).await;
    assert_eq!(code(answer).await, (403, "quota_exceeded".to_owned()));
    let answer = node.upload(&bob, 6).await;
    assert_eq!(code(answer).await, (403, "quota_exceeded".to_owned()));
    // An upload of unknown length is checked against the quota once its length is known.
    let headers = [
        ("authorization", bob.as_str()),
        ("tus-resumable", "1.0.0"),
        ("upload-defer-length", "1"),
    ];
    let answer = node.ask(FAR, "POST /api/v1/uploads/", &headers, "").await;
    let path = answer.headers()["location"].to_str().unwrap().to_owned();
    let headers = [
        ("authorization", bob.as_str()),
        ("tus-resumable", "1.0.0"),
        ("upload-offset", "0"),
        ("upload-length", "6"),
        ("content-type", "application/offset+octet-stream"),
    ];
    let answer = node
        .ask(FAR, &format!("PATCH {path}"), &headers, "123456")
        .await;
    assert_eq!(code(answer).await, (403, "quota_exceeded".to_owned()));
    for other in [Some(alice.as_str()), None] {
        let mut headers = vec![("tus-resumable", "1.0.0")];
        headers.extend(other.map(|token| ("authorization", token)));
        for method in ["HEAD", "DELETE"] {
            let answer = node
                .ask(FAR, &format!("{method} {path}"), &headers, "")
                .await;
            assert_eq!(answer.status(), StatusCode::NOT_FOUND, "{method}");
        }
        let answer = node.ask(FAR, "GET /api/v1/uploads/", &headers, "").await;
        let page: Page<Upload> = read(answer).await;
        assert!(page.items.is_empty());
    }
    let answer = node.ask(SOCKET, "GET /api/v1/api-tokens", &[], "").await;
    let page: Page<ApiToken> = read(answer).await;
    let used: Vec<_> = page.items.iter().map(|token| token.used_bytes).collect();
    assert_eq!(used, [600, 0]);
}

#[tokio::test]
async fn revoking_a_token_cancels_its_unfinished_uploads() {
    let node = Node::new(false);
    let (alice, bob) = (
        node.token("alice", "null").await,
        node.token("bob", "null").await,
    );
    assert_eq!(node.upload(&alice, 5).await.status(), StatusCode::CREATED);
    for token in [&alice, &bob] {
        let headers = [
            ("authorization", token.as_str()),
            ("tus-resumable", "1.0.0"),
            ("upload-length", "10"),
        ];
        let answer = node.ask(FAR, "POST /api/v1/uploads/", &headers, "").await;
        assert_eq!(answer.status(), StatusCode::CREATED);
    }
    let revoke = "DELETE /api/v1/api-tokens/alice";
    let answer = node.ask(SOCKET, revoke, &[], "").await;
    assert_eq!(answer.status(), StatusCode::NO_CONTENT);
    let answer = node.ask(SOCKET, "GET /api/v1/videos", &[], "").await;
    let page: Page<Video> = read(answer).await;
    // Finished uploads and those of other tokens are kept.
    let mut sizes: Vec<_> = page.items.iter().map(|video| video.size_bytes).collect();
    sizes.sort_unstable();
    assert_eq!(sizes, [5, 10]);
}
