//! Tests that every route matches its declared permission, idempotency and errors.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering};

use catalog::access::users::Permission;
use serde_json::{Value, json};

use super::access::users::{secret, test_project};
use super::*;
use crate::route::{Declaration, Idempotency, RouteAccess};
use crate::routes;

const NOTHING: &str = "01a20fe8-28c5-7254-b34b-0c5202948d8f";

/// The routes of the test node, which has no uploads and no QUIC.
fn declared() -> impl Iterator<Item = Declaration> {
    let routes = routes::all().into_iter();
    routes.filter(|route| !route.path.contains("/uploads") && !route.path.ends_with("/quic"))
}

/// Replaces every parameter of `path` with `value`.
pub(super) fn filled(path: &str, value: &str) -> String {
    let parts = path
        .split('/')
        .map(|part| if part.starts_with('{') { value } else { part });
    parts.collect::<Vec<_>>().join("/")
}

impl Node {
    /// Sends JSON as the administrator, with an idempotency key.
    async fn keyed(&self, method: Method, path: &str, key: &str, body: &str) -> Answer {
        let token = format!("Bearer {}", secret("admin"));
        let headers = [
            ("authorization", token.as_str()),
            ("content-type", "application/json"),
            ("idempotency-key", key),
        ];
        self.call(method, path, &headers, body).await
    }
}

#[test]
fn declarations_match_their_method_and_path() {
    for route in routes::all() {
        let name = format!("{} {}", route.method, route.path);
        if matches!(route.permission, RouteAccess::On(..)) {
            assert!(route.path.contains("{id}"), "{name}");
        }
        if route.idempotency == Idempotency::Safe {
            assert!(
                route.method.is_safe() || route.method == Method::POST,
                "{name}"
            );
        }
        let is_for_guests = route.path.starts_with("/r/");
        assert_eq!(
            is_for_guests,
            route.permission == RouteAccess::ReviewLink,
            "{name}"
        );
        assert!(
            !route.method.is_safe() || route.idempotency != Idempotency::Keyed,
            "{name}"
        );
    }
}

#[tokio::test]
async fn an_undeclared_route_is_refused() {
    let mut node = Node::new().await;
    let extra = Router::new().route("/extra", axum::routing::get(async || "served"));
    node.router = server::router(node.api.clone(), extra, Router::new(), true);
    node.get("/extra").await.check_problem(403, "forbidden");
}

#[tokio::test]
async fn a_percent_encoded_id_needs_the_same_permission() {
    let (node, video) = Node::studio().await;
    let id = video.to_string().replace('-', "%2D");
    let path = format!("/api/v1/videos/{id}/original.mhl");
    node.by("outsider", "GET", &path, "")
        .await
        .check_problem(404, "video_not_found");
    node.by("viewer", "GET", &path, "")
        .await
        .check_problem(403, "forbidden");
    assert_eq!(
        node.by("editor", "GET", &path, "").await.status,
        StatusCode::OK
    );
}

#[tokio::test]
async fn exactly_the_keyed_routes_read_the_key() {
    let (node, _) = Node::studio().await;
    let too_long = "k".repeat(256);
    // Signing out would end the administrator's session.
    let changes =
        declared().filter(|route| !route.method.is_safe() && !route.path.ends_with("/session"));
    for route in changes.filter(|route| route.permission != RouteAccess::Machine) {
        let path = filled(&route.path, NOTHING);
        let answer = node
            .keyed(route.method.clone(), &path, &too_long, "{}")
            .await;
        let is_read = String::from_utf8_lossy(&answer.body).contains("bad_idempotency_key");
        assert_eq!(
            is_read,
            route.idempotency == Idempotency::Keyed,
            "{} {path}",
            route.method
        );
    }
}

#[tokio::test]
async fn every_retried_creation_returns_the_first_result() {
    let (node, video) = Node::studio().await;
    storage::policies::mount(&node).await;
    let stroke = json!({"shape": "arrow", "points": [[0, 0], [1, 1]]});
    let cube = format!("LUT_3D_SIZE 2\n{}", "0.5 0.5 0.5\n".repeat(8));
    // Ordered so that each request can refer to an object that an earlier one created.
    let samples = [
        ("/api/v1/projects", json!({"name": "Coast"})),
        ("/api/v1/groups", json!({"name": "Post", "members": []})),
        (
            "/api/v1/webhooks",
            json!({"url": "https://hooks.example/a"}),
        ),
        (
            "/api/v1/bins",
            json!({"name": "Monday", "project": test_project()}),
        ),
        (
            "/api/v1/searches",
            json!({"name": "Night", "query": "q=night"}),
        ),
        (
            "/api/v1/rules",
            json!({"name": "Dailies", "project": test_project()}),
        ),
        (
            "/api/v1/sequences",
            json!({"pattern": "sh010.####.exr", "folder": "/renders", "project": test_project()}),
        ),
        (
            "/api/v1/upload-links",
            json!({"title": "Drone", "expires_at": "2999-01-01T00:00:00Z", "limit_bytes": 9, "project": test_project()}),
        ),
        (
            "/api/v1/storage/policies",
            json!({"name": "Backup", "archive": "nas", "keep_local": true}),
        ),
        ("/api/v1/stringouts", json!({"name": "Selects"})),
        ("/api/v1/luts", Value::String(cube)),
        (
            "/api/v1/videos/{id}/clips",
            json!({"in_frame": 0, "out_frame": 5}),
        ),
        ("/api/v1/videos/{id}/proxies", json!({})),
        (
            "/api/v1/videos/{id}/markers",
            json!({"in_frame": 1, "text": "dark"}),
        ),
        ("/api/v1/markers/{id}/comments", json!({"text": "agreed"})),
        ("/api/v1/markers/{id}/strokes", stroke),
        ("/api/v1/shares", json!({"items": [{"video": video}]})),
    ];
    let creations: BTreeSet<String> = declared()
        .filter(|route| route.idempotency == Idempotency::Keyed && !route.permission.is_public())
        .filter(|route| json!(route.operation)["responses"].get("201").is_some())
        // It needs a spool, so `retries` tests it.
        .filter(|route| !route.path.ends_with("/transcripts/import"))
        .map(|route| route.path)
        .collect();
    let sampled: BTreeSet<String> = samples.iter().map(|(path, _)| (*path).to_owned()).collect();
    assert_eq!(
        creations, sampled,
        "each keyed route that creates an object needs a sample"
    );

    let mut marker = String::new();
    for (route, body) in samples {
        let id = if route.starts_with("/api/v1/markers") {
            marker.clone()
        } else {
            video.to_string()
        };
        let (path, body) = match body {
            Value::String(text) => (format!("{route}?name=grey"), text),
            body => (filled(route, &id), body.to_string()),
        };
        let first = node.keyed(Method::POST, &path, route, &body).await;
        assert_eq!(
            first.status,
            StatusCode::CREATED,
            "{route}: {:?}",
            first.body
        );
        let again = node.keyed(Method::POST, &path, route, &body).await;
        // An edit proxy that already exists is returned with 200.
        assert!(again.status.is_success(), "{route}: {:?}", again.body);
        assert_eq!(again.body, first.body, "{route}");
        if route.ends_with("/markers") {
            first.json::<Value>()["id"]
                .as_str()
                .unwrap()
                .clone_into(&mut marker);
        }
    }
}

#[tokio::test]
async fn a_retry_returns_its_own_webhook_secret_and_no_later_one() {
    let (node, _) = Node::studio().await;
    let body = r#"{"url": "https://hooks.example/a"}"#;
    let create = async || {
        node.keyed(Method::POST, "/api/v1/webhooks", "create", body)
            .await
    };
    let created: Value = create().await.json();
    let path = format!(
        "/api/v1/webhooks/{}/secret",
        created["webhook"]["id"].as_str().unwrap()
    );
    let replace = async |key| node.keyed(Method::POST, &path, key, "").await;
    let replaced: Value = replace("first").await.json();
    assert_ne!(replaced["secret"], created["secret"]);
    assert_eq!(replace("first").await.json::<Value>(), replaced);
    create().await.check_problem(409, "secret_replaced");
    assert_eq!(replace("second").await.status, StatusCode::OK);
    replace("first").await.check_problem(409, "secret_replaced");
}

/// A request that is retried during a rolling upgrade must have the same fingerprint at both nodes.
#[tokio::test]
async fn fingerprints_are_as_released() {
    let node = Node::new().await;
    let headers = [
        ("content-type", "application/json"),
        ("idempotency-key", "k"),
    ];
    let body = r#"{"name":"Monday"}"#;
    node.call(Method::POST, "/api/v1/bins?a=b", &headers, body)
        .await;
    let mut key = blake3::Hasher::new_derive_key("reelmesh 2026 idempotency key v1");
    let key = key.update(b"k").finalize().into();
    let mut expected = blake3::Hasher::new();
    for part in ["POST", "/bins?a=b", body] {
        expected
            .update(&(part.len() as u64).to_be_bytes())
            .update(part.as_bytes());
    }
    let stored = node
        .catalog
        .read(|catalog| catalog.stored_replies(&key).map(|stored| stored.request));
    assert_eq!(stored, Some(expected.finalize().into()));
}

#[tokio::test]
async fn every_error_of_the_api_is_a_described_problem() {
    let (node, _) = Node::studio().await;
    let description: Value = node.get("/api/v1/openapi.json").await.json();
    let mut undescribed = Vec::new();
    let too_large = " ".repeat(513 << 10);
    // Event streams never end, and signing out would end the administrator's session.
    let routes = declared()
        .filter(|route| !route.path.ends_with("/events") && !route.path.ends_with("/session"));
    for route in routes.filter(|route| route.operation.is_some()) {
        let method = route.method.as_str();
        let described = &description["paths"][&route.path][method.to_lowercase()]["responses"];
        for (id, body) in [
            ("x", "{"),
            ("%FF", "{}"),
            (NOTHING, "{"),
            (NOTHING, "{}"),
            (NOTHING, too_large.as_str()),
        ] {
            let answer = node
                .by("admin", method, &filled(&route.path, id), body)
                .await;
            if answer.status.as_u16() < 400 {
                continue;
            }
            let name = format!("{method} {} with {id}: {}", route.path, answer.status);
            assert_eq!(
                answer.header("content-type"),
                "application/problem+json",
                "{name}"
            );
            assert!(!answer.json::<Problem>().code.is_empty(), "{name}");
            if described.get(answer.status.as_str()).is_none() {
                undescribed.push(name);
            }
        }
    }
    assert!(undescribed.is_empty(), "{undescribed:#?}");
}

#[tokio::test]
async fn a_refusal_for_size_names_the_limit() {
    let node = Node::new().await;
    let body = " ".repeat((32 << 20) + 1);
    for (path, limit) in [
        ("/api/v1/fields/import", "32 MiB"),
        ("/api/v1/bins", "512 KiB"),
    ] {
        for key in ["x-none", "idempotency-key"] {
            let headers = [(key, "k"), ("content-type", "application/json")];
            let answer = node.call(Method::POST, path, &headers, &body).await;
            answer.check_problem(413, "body_too_large");
            assert!(answer.json::<Problem>().detail.contains(limit), "{path}");
        }
    }
}

/// Whether the node starts to read a body of unknown length.
async fn reads_body(node: &Node, role: &str, method: &Method, path: &str) -> bool {
    let is_read = Arc::new(AtomicBool::new(false));
    let flag = Arc::clone(&is_read);
    let body = futures::stream::once(async move {
        flag.store(true, Ordering::Relaxed);
        Ok::<_, std::io::Error>("{")
    });

    let request = Request::builder()
        .method(method)
        .uri(path)
        .header(header::HOST, "localhost:8080")
        .header(header::AUTHORIZATION, format!("Bearer {}", secret(role)))
        .header(header::CONTENT_TYPE, "application/json")
        .body(Body::from_stream(body));
    node.send(request.unwrap()).await;
    is_read.load(Ordering::Relaxed)
}

#[tokio::test]
async fn no_route_reads_a_large_body_without_permission() {
    let (node, video) = Node::studio().await;
    assert!(reads_body(&node, "editor", &Method::POST, "/api/v1/fields/import").await);

    // A guest must send the password of a review link to get any permission.
    let routes =
        declared().filter(|route| !route.method.is_safe() && !route.path.ends_with("/passphrase"));
    for route in routes {
        let role = match route.permission {
            RouteAccess::Public(_) | RouteAccess::Account => continue,
            RouteAccess::On(_, Permission::Watch)
            | RouteAccess::OnNamed(Permission::Watch)
            | RouteAccess::InSomeProject(Permission::Watch) => "outsider",
            _ => "viewer",
        };
        for id in [video.to_string(), NOTHING.to_owned()] {
            let path = filled(&route.path, &id);
            let is_read = reads_body(&node, role, &route.method, &path).await;
            assert!(!is_read, "{role}: {} {path}", route.method);
        }
    }
}
