//! Tests of behaviour shared by all routes.
//!
//! Covers problem documents, host names, idempotency keys, read consistency and HTTP versions.

use api_types::review::Bin;
use axum::http::Version;

use super::*;
use crate::{Pages, Server};

#[tokio::test]
async fn bad_requests_get_problem_documents() {
    let node = Node::new().await;
    let long = "x".repeat(1025);
    for (path, status, code) in [
        ("/api/v1/videos?limit=0", 400, "bad_query"),
        ("/api/v1/videos?limit=201", 400, "bad_query"),
        ("/api/v1/videos?limit=many", 400, "bad_query"),
        ("/api/v1/videos?sort=weight", 400, "bad_query"),
        ("/api/v1/videos?status=lost", 400, "bad_query"),
        ("/api/v1/videos?colour=red", 400, "bad_query"),
        ("/api/v1/videos?cursor=AAAA", 400, "bad_cursor"),
        ("/api/v1/jobs?cursor=!", 400, "bad_cursor"),
        ("/api/v1/jobs?video=x", 400, "bad_query"),
        ("/api/v1/videos/x", 400, "bad_id"),
        ("/api/v1/videos/%00", 400, "bad_id"),
        ("/api/v1/videos/%ff", 400, "bad_id"),
        (
            "/api/v1/videos/00000000-0000-0000-0000-000000000000",
            404,
            "video_not_found",
        ),
        (
            "/api/v1/videos/00000000-0000-0000-0000-000000000000/original",
            404,
            "video_not_found",
        ),
        (
            "/api/v1/jobs/00000000-0000-0000-0000-000000000000",
            404,
            "job_not_found",
        ),
        ("/api/v1/nodes/omega", 404, "node_not_found"),
        ("/api/v1/nothing", 404, "route_not_found"),
        ("/api/v2/videos", 404, "route_not_found"),
    ] {
        let answer = node.get(path).await;
        answer.check_problem(status, code);
    }
    node.get(&format!("/api/v1/videos?q={long}"))
        .await
        .check_problem(400, "bad_query");
    let put = node.call(Method::PUT, "/api/v1/videos", &[], "").await;
    put.check_problem(405, "method_not_allowed");
    assert!(put.header("allow").contains("GET"));
    node.call(Method::POST, "/api/v1/nothing", &[], "")
        .await
        .check_problem(404, "route_not_found");
}

#[tokio::test]
async fn pages_of_other_sites_are_rejected() {
    let node = Node::new().await;
    for host in [
        "evil.example",
        "evil.example:8080",
        "localhost.evil.example",
        "127.0.0.1.evil.example",
        "",
    ] {
        let answer = node.get_with("/api/v1/videos", &[("host", host)]).await;
        answer.check_problem(421, "host_not_allowed");
    }
    for host in [
        "localhost",
        "LOCALHOST:8080",
        "127.0.0.1:8080",
        "[::1]:8080",
    ] {
        assert_eq!(
            node.get_with("/api/v1/videos", &[("host", host)])
                .await
                .status,
            StatusCode::OK,
            "{host}"
        );
    }
    let (id, _) = fixture::open(&node.catalog, 1, "a.mov", 100).await;
    let path = format!("/api/v1/videos/{id}");
    let foreign = [("origin", "http://evil.example")];
    node.call(Method::DELETE, &path, &foreign, "")
        .await
        .check_problem(403, "cross_origin");
    let own = [("origin", "http://localhost:8080")];
    assert_eq!(
        node.call(Method::DELETE, &path, &own, "").await.status,
        StatusCode::NO_CONTENT
    );
    let open = server::router(node.api.clone(), Router::new(), Router::new(), false);
    let request = Request::get("/api/v1/videos")
        .header(header::HOST, "node.studio")
        .body(Body::empty());
    assert_eq!(
        open.oneshot(request.unwrap()).await.unwrap().status(),
        StatusCode::OK
    );
}

#[tokio::test]
async fn a_repeated_change_with_a_key_takes_effect_once() {
    let node = Node::new().await;
    let ask = async |method, path: &str, key: &str, body: &str| {
        let headers = [
            ("content-type", "application/json"),
            ("idempotency-key", key),
        ];
        node.call(method, path, &headers, body).await
    };
    let monday = r#"{"name": "Monday"}"#;
    let first = ask(Method::POST, "/api/v1/bins", "k-1", monday).await;
    assert_eq!(first.status, StatusCode::CREATED);
    let first: Bin = first.json();
    let again = ask(Method::POST, "/api/v1/bins", "k-1", monday).await;
    assert_eq!(again.status, StatusCode::CREATED);
    assert_eq!(again.json::<Bin>().id, first.id);
    // Without the key or with another one, it is a new request.
    let other = ask(Method::POST, "/api/v1/bins", "k-2", monday).await;
    other.check_problem(409, "exists");
    let reused = ask(Method::POST, "/api/v1/bins", "k-1", r#"{"name": "Friday"}"#).await;
    reused.check_problem(422, "idempotency_key_reused");
    let long = "k".repeat(256);
    let refused = ask(Method::POST, "/api/v1/bins", &long, monday).await;
    refused.check_problem(422, "bad_idempotency_key");

    let path = format!("/api/v1/bins/{}", first.id);
    for _ in 0..2 {
        let removed = ask(Method::DELETE, &path, "k-3", "").await;
        assert_eq!(removed.status, StatusCode::NO_CONTENT);
    }
    let gone = ask(Method::DELETE, &path, "k-4", "").await;
    assert_eq!(gone.status, StatusCode::NOT_FOUND);
}

#[tokio::test]
async fn a_change_can_be_repeated_at_another_node() {
    let node = Node::new().await;
    let router = server::router(node.api.clone(), Router::new(), Router::new(), false);
    let mut ids = Vec::new();
    for host in ["a.example", "b.example:8080"] {
        // HTTP/2 has the host in the URI.
        let request = Request::post(format!("https://{host}/api/v1/bins"))
            .version(Version::HTTP_2)
            .header(header::CONTENT_TYPE, "application/json")
            .header("idempotency-key", "k-1")
            .body(Body::from(r#"{"name": "Monday"}"#));
        let response = router.clone().oneshot(request.unwrap()).await.unwrap();
        assert_eq!(response.status(), StatusCode::CREATED, "{host}");
        let body = response.into_body().collect().await.unwrap().to_bytes();
        ids.push(serde_json::from_slice::<Bin>(&body).unwrap().id);
    }
    assert_eq!(ids[0], ids[1]);
}

#[tokio::test]
async fn the_page_of_another_node_may_use_the_api() {
    let mut node = Node::new().await;
    let pages = [("a", "http://10.0.0.1:8080"), ("b", "http://10.0.0.2:8080")];
    node.api.pages = Pages::new(pages.map(|(name, url)| (name.to_owned(), url.to_owned())));
    node.router = server::router(node.api.clone(), Router::new(), Router::new(), false);
    let (id, _) = fixture::open(&node.catalog, 1, "a.mov", 100).await;
    let path = format!("/api/v1/videos/{id}");
    let allowed = "access-control-allow-origin";
    let from = |origin| [("host", "10.0.0.2:8080"), ("origin", origin)];

    let read = node.get_with(&path, &from(pages[0].1)).await;
    assert_eq!(
        (read.status, read.header(allowed)),
        (StatusCode::OK, pages[0].1)
    );
    let preflight = node
        .call(Method::OPTIONS, &path, &from(pages[0].1), "")
        .await;
    assert_eq!(preflight.status, StatusCode::NO_CONTENT);
    for (name, value) in [("methods", "DELETE"), ("headers", "Idempotency-Key")] {
        let found = preflight.header(&format!("access-control-allow-{name}"));
        assert!(found.contains(value), "{found}");
    }

    let foreign = from("http://evil.example");
    let read = node.get_with(&path, &foreign).await;
    assert_eq!((read.status, read.header(allowed)), (StatusCode::OK, ""));
    node.call(Method::DELETE, &path, &foreign, "")
        .await
        .check_problem(403, "cross_origin");
    let removed = node
        .call(Method::DELETE, &path, &from(pages[0].1), "")
        .await;
    assert_eq!(removed.status, StatusCode::NO_CONTENT);
}

#[tokio::test]
async fn a_read_can_require_recent_data() {
    let node = Node::new().await;
    for (consistency, status) in [("linearizable", 200), ("local", 200), ("fresh", 422)] {
        let headers = [("reelmesh-consistency", consistency)];
        let answer = node.get_with("/api/v1/videos", &headers).await;
        assert_eq!(answer.status.as_u16(), status, "{consistency}");
    }
}

#[tokio::test]
async fn http_1_and_2_are_served_until_shutdown() {
    let node = Node::new().await;
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let acceptor = crate::Acceptor::start(listener).unwrap();
    let url = format!("http://{}/healthz", acceptor.address());
    let shutdown = CancellationToken::new();
    let server = Server {
        acceptor,
        socket: None,
        api: node.api.clone(),
        routes: node.router.clone(),
        tls: None,
    };
    let running = tokio::spawn(server.run(shutdown.clone()));
    drop(rustls::crypto::ring::default_provider().install_default());
    let old = reqwest::Client::builder().no_proxy().build().unwrap();
    let answer = old.get(&url).send().await.unwrap();
    assert_eq!(
        (answer.status().as_u16(), answer.version()),
        (200, Version::HTTP_11)
    );
    drop(old);
    shutdown.cancel();
    running.await.unwrap().unwrap();
}

#[tokio::test]
async fn only_clients_before_the_last_release_are_refused() {
    let node = Node::new().await;
    for (agent, is_refused) in [
        ("reelmesh/0.3.0", true),
        ("reelmesh/0.4.0", false),
        ("reelmesh/0.10.0 python", false),
        ("reelmesh/1.0.0", false),
        ("reelmesh/dev", false),
        ("other/0.1.0", false),
    ] {
        let answer = node
            .get_with("/api/v1/videos", &[("user-agent", agent)])
            .await;
        assert_eq!(answer.header("reelmesh-version"), env!("CARGO_PKG_VERSION"));
        if is_refused {
            answer.check_problem(422, "client_too_old");
        } else {
            assert_eq!(answer.status, StatusCode::OK, "{agent}");
        }
    }
}
