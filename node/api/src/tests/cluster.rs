//! Tests of nodes, health checks and membership.

use protocol::cluster::node_status::StatusReport;
use protocol::http::Page;

use super::*;
use crate::server::local_client::Peer;

#[tokio::test]
async fn nodes_and_health_answer() {
    let node = Node::new().await;
    let page: Page<protocol::http::cluster::node::Node> = node.get("/api/v1/nodes").await.json();
    assert_eq!(
        (
            page.items[0].name.as_str(),
            page.items[0].leader,
            page.items[0].state.as_str()
        ),
        ("alpha", true, "up")
    );
    assert_eq!(node.get("/api/v1/nodes/alpha").await.status, StatusCode::OK);
    assert_eq!(node.get("/healthz").await.status, StatusCode::OK);
    assert_eq!(node.get("/readyz").await.status, StatusCode::OK);
    node.api.transient.events.stop();
    let stopping = node.get("/readyz").await;
    assert_eq!(stopping.status, StatusCode::SERVICE_UNAVAILABLE);
    let body: serde_json::Value = stopping.json();
    assert_eq!(body["reasons"][0], "This node is shutting down.");
}

#[tokio::test]
async fn membership_is_managed_from_local_machines_only() {
    let node = Node::new().await;
    let from = |caller: Option<&str>, method: Method, path: &str, body: &str| {
        let mut request = Request::builder()
            .method(method)
            .uri(path)
            .header(header::HOST, "localhost")
            .header(header::CONTENT_TYPE, "application/json")
            .body(Body::from(body.to_owned()))
            .unwrap();
        if let Some(caller) = caller {
            let caller = Peer::Network(caller.parse().unwrap());
            request.extensions_mut().insert(caller);
        }
        request
    };
    let here = Some("127.0.0.1:5000");
    let token = r#"{"role":"voter","valid_for_s":60}"#;
    let drain = r#"{"draining":true}"#;
    for (method, path, body) in [
        (Method::POST, "/api/v1/tokens", token),
        (Method::POST, "/api/v1/cluster/apply", r#"{"nodes":[]}"#),
        (Method::POST, "/api/v1/nodes/alpha/drain", drain),
        (Method::DELETE, "/api/v1/nodes/alpha", ""),
    ] {
        for caller in [None, Some("10.0.0.9:5000")] {
            let answer = node.send(from(caller, method.clone(), path, body)).await;
            answer.check_problem(403, "not_local");
        }
    }
    let make = |body: &str| from(here, Method::POST, "/api/v1/tokens", body);
    node.send(make(r#"{"role":"king","valid_for_s":60}"#))
        .await
        .check_problem(422, "bad_role");
    node.send(make(r#"{"role":"voter","valid_for_s":0}"#))
        .await
        .check_problem(422, "bad_span");
    // No node has announced an address that a new machine could join at.
    node.send(make(token))
        .await
        .check_problem(409, "no_address");

    let machine = r#"{"nodes":[{"name":"alpha","site":"here","role":"voter","address":"10.0.0.1:7443"},
        {"name":"beta","site":"here","role":"voter","address":"10.0.0.2:7443"}]}"#;
    let apply = || from(here, Method::POST, "/api/v1/cluster/apply", machine);
    let applied: protocol::http::cluster::Applied = node.send(apply()).await.json();
    assert_eq!(applied.sentences.len(), 2, "{applied:?}");
    assert!(applied.sentences[0].contains("address is 10.0.0.1:7443"));
    assert!(applied.sentences[1].contains("beta has not joined"));
    let made: protocol::http::cluster::JoinToken = node.send(make(token)).await.json();
    let made: protocol::cluster::join::Token = made.token.parse().unwrap();
    assert_eq!(made.addresses, ["10.0.0.1:7443"]);

    let request = from(here, Method::POST, "/api/v1/nodes/alpha/drain", drain);
    let drained: protocol::http::cluster::node::Node = node.send(request).await.json();
    assert!(drained.draining && drained.sole_originals == Some(0));
    let request = from(here, Method::DELETE, "/api/v1/nodes/omega", "");
    node.send(request)
        .await
        .check_problem(404, "node_not_found");
}

#[tokio::test]
async fn apply_deletes_a_removed_rule_on_a_node_without_a_file() {
    let node = Node::new().await;
    let whole = node_base::config::Config::default().shared();
    let partial = node_base::config::shared::Shared::new();

    // Each step has the other settings, a rule, whether it is set or deleted, and the rules left.
    for (others, name, is_set, expected) in [
        (&partial, "manual", true, "manual"),
        (&whole, "a", true, "a manual"),
        (&partial, "manual", true, "a manual"),
        (&whole, "b", true, "b manual"),
        // A new rule with the same name doesn't belong to the file.
        (&partial, "b", false, "manual"),
        (&partial, "b", true, "b manual"),
        (&whole, "c", true, "b c manual"),
    ] {
        let mut settings = others.clone();
        let rule = is_set.then(|| serde_json::json!({ "name": name }));
        settings.insert(format!("rule.{name}"), rule.unwrap_or_default());
        let body = serde_json::json!({ "nodes": [], "settings": settings });

        let request = Request::post("/api/v1/cluster/apply")
            .header(header::HOST, "localhost")
            .header(header::CONTENT_TYPE, "application/json")
            .extension(Peer::Network("127.0.0.1:5000".parse().unwrap()))
            .body(Body::from(body.to_string()))
            .unwrap();
        let answer = node.send(request).await;
        assert_eq!(answer.status, StatusCode::OK, "{:?}", answer.body);

        let mut names: Vec<String> = node
            .catalog
            .read(|all| all.rules().map(|rule| rule.name.clone()).collect());
        names.sort();
        assert_eq!(names.join(" "), expected);
    }
}

#[tokio::test]
async fn a_node_lists_its_missing_elements_except_unused_raw_decoders() {
    let mut node = Node::new().await;
    let status = StatusReport {
        node: node.catalog.node(),
        missing_elements: vec!["ac3parse".to_owned(), "camera_raw_braw".to_owned()],
        ..Default::default()
    };
    node.api.live.vitals = watch::channel(Arc::new([(status.node, status)].into())).1;
    node.router = server::router(node.api.clone(), Router::new(), Router::new(), true);

    let shown: protocol::http::cluster::node::Node = node.get("/api/v1/nodes/alpha").await.json();
    let missing = shown.missing_elements;
    assert_eq!((missing.len(), missing[0].name.as_str()), (1, "ac3parse"));
    assert_eq!(missing[0].needed_for, ["AC3 audio", "EAC3 audio"]);
}
