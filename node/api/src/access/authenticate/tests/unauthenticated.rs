//! Requests every route as a remote client behind a proxy on the same machine.

use axum::http::StatusCode;
use serde_json::Value;

use super::{FAR, Node, SOCKET, code, read};
use crate::routes::PERMISSIONS;

/// The headers that nginx sends with `proxy_pass http://127.0.0.1:8130;` alone.
const PROXIED: [(&str, &str); 2] = [("host", "127.0.0.1:8130"), ("connection", "close")];

const METHODS: [&str; 6] = ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE"];

/// Routes that only serve the local machine, whatever token a request has.
const LOCAL: [&str; 14] = [
    "GET /api/v1/api-tokens",
    "POST /api/v1/api-tokens",
    "PATCH /api/v1/api-tokens/alice",
    "DELETE /api/v1/api-tokens/alice",
    "POST /api/v1/tokens",
    "POST /api/v1/cluster/apply",
    "POST /api/v1/cluster/apply/preview",
    "GET /api/v1/cluster/backup",
    "GET /api/v1/delivery/keys",
    "POST /api/v1/delivery/keys",
    "POST /api/v1/nodes/a/drain",
    "DELETE /api/v1/nodes/a",
    "GET /api/v1/origin/sweep",
    "POST /api/v1/origin/sweep",
];

/// Replaces the parameters of a route with sample values.
fn filled(path: &str) -> String {
    let parts = path.split('/').map(|part| {
        if part.starts_with('{') {
            "00000000-0000-0000-0000-000000000000"
        } else {
            part
        }
    });
    parts.collect::<Vec<_>>().join("/")
}

#[tokio::test]
async fn remote_clients_behind_a_local_proxy_are_rejected() {
    let node = Node::new(true);
    let (_, paths) = PERMISSIONS.public_and_closed();
    for known in ["/terminal", "/api/v1/uploads/{upload}", "/api/v1/quic"] {
        assert!(paths.contains(&known), "{known} is not in {paths:?}");
    }
    for path in paths {
        for method in METHODS {
            let line = format!("{method} {}", filled(path));
            for headers in [
                &PROXIED[..],
                &[PROXIED[0], ("accept", "text/html")],
                &[
                    PROXIED[0],
                    ("x-http-method-override", "DELETE"),
                    ("tus-resumable", "1.0.0"),
                ],
            ] {
                let status = node.ask("127.0.0.1", &line, headers, "").await.status();
                // Browsers that request an HTML page are redirected to the sign-in page.
                let is_led = status == StatusCode::SEE_OTHER && line == "GET /terminal";
                assert!(
                    is_led || status == StatusCode::UNAUTHORIZED,
                    "{line} with {headers:?}: {status}"
                );
            }
        }
    }
}

#[tokio::test]
async fn an_api_token_does_not_open_local_routes() {
    let node = Node::new(true);
    let token = node.token_with_role("manager").await;
    let headers = [PROXIED[0], ("authorization", token.as_str())];
    for line in LOCAL {
        let answer = node.ask("127.0.0.1", line, &headers, "").await;
        assert_eq!(code(answer).await, (403, "not_local".to_owned()), "{line}");
    }
}

#[tokio::test]
async fn only_authenticated_clients_learn_why_a_node_is_not_ready() {
    let node = Node::new(true);
    let token = node.token("alice", "null").await;
    let headers = [("authorization", token.as_str())];
    node.catalog.simulate_outage(true);

    for (headers, has_details) in [(&[][..], false), (&headers[..], true)] {
        let answer = node.ask(FAR, "GET /readyz", headers, "").await;
        let body: Value = read(answer).await;
        let reason = body["reasons"][0].as_str().unwrap();
        assert_eq!(!reason.contains("sign in"), has_details, "{reason}");
    }
}

#[tokio::test]
async fn a_tokens_changes_are_audited_without_users() {
    let node = Node::new(true);
    let token = node.token("alice", "null").await;
    assert_eq!(node.upload(&token, 3).await.status(), StatusCode::CREATED);
    let video = node.catalog.read(|all| all.videos().next().unwrap().id);

    let headers = [("authorization", token.as_str())];
    let delete = format!("DELETE /api/v1/videos/{video}");
    node.ask(FAR, &delete, &headers, "").await;

    let log: Value = read(node.ask(SOCKET, "GET /api/v1/trail", &[], "").await).await;
    let newest = &log["items"][0];
    assert_eq!(newest["who"], "alice", "{log}");
    assert_eq!(newest["action"], "video.delete");
}

#[tokio::test]
async fn the_local_machine_needs_no_token() {
    let node = Node::new(true);
    for line in [
        "GET /api/v1/videos",
        "GET /api/v1/api-tokens",
        "GET /api/v1/delivery/keys",
    ] {
        let answer = node.ask(SOCKET, line, &[], "").await;
        assert_eq!(answer.status(), StatusCode::OK, "{line}");
    }
}
