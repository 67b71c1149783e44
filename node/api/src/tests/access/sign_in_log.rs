//! Tests of sign-ins in the audit log, and of recovery links.

use api_types::Page;
use api_types::access::audit::AuditVerification;
use api_types::access::users::Invitation;
use api_types::library::trash::AuditEntry;
use catalog::Command;
use catalog::access::caller::Caller;
use catalog::access::users::{Totp, TotpCommand, UserCommand};
use catalog::cluster::node::{Node as NodeRecord, Role};
use node_publish::audit_archive;
use protocol::api_token::Secret;
use protocol::id::NodeId;
use protocol::time::Span;
use testkit::commands;

use super::users::{secret, user};
use crate::server::local_client::Peer;
use crate::tests::*;

/// Submits a form through a proxy.
async fn submit(node: &Node, path: &str, form: &str) -> Answer {
    let request = Request::post(path)
        .header("host", "localhost:8080")
        .header("content-type", "application/x-www-form-urlencoded")
        .header("x-forwarded-for", "forged, 192.0.2.7")
        .extension(Peer::Network("192.0.2.1:5000".parse().unwrap()));
    node.send(request.body(Body::from(form.to_owned())).unwrap())
        .await
}

async fn recover(node: &Node, role: &str) -> Answer {
    let request = Request::post(format!("/api/v1/people/{}/recovery", user(role)))
        .header("host", "localhost:8080")
        .extension(Peer::Socket);
    node.send(request.body(Body::empty()).unwrap()).await
}

async fn set_passwords_disabled(node: &Node, are_disabled: bool) {
    let mut settings = node.catalog.read(|catalog| catalog.settings().clone());
    settings.sign_in.disable_passwords = are_disabled;
    node.catalog
        .propose(Caller::Node, Command::SetSettings { settings })
        .await
        .unwrap();
}

async fn texts(node: &Node, role: &str, query: &str) -> Vec<String> {
    let path = format!("/api/v1/trail?{query}");
    let page: Page<AuditEntry> = node.by(role, "GET", &path, "").await.json();
    page.items.into_iter().map(|entry| entry.text).collect()
}

#[tokio::test]
async fn sign_ins_are_shown_only_to_administrators_and_survive_archiving() {
    let (node, _) = Node::studio().await;
    submit(
        &node,
        "/api/v1/sign-in",
        &format!("token={}", secret("manager")),
    )
    .await;
    let form = format!("key={}", Secret::from_bytes([77; 32]).hash());
    node.by("editor", "POST", "/terminal", &form).await;
    audit_archive::tidy(&node.catalog, &node.api.edge.origin(), None, None, (1, 1))
        .await
        .unwrap();

    assert_eq!(
        texts(&node, "admin", "sign_ins=true").await,
        [
            "editor signed in to the CLI through a browser from the local socket",
            "manager signed in with a token from 192.0.2.1 (forwarded for 192.0.2.7)",
        ]
    );
    assert!(texts(&node, "admin", "sign_ins=false").await.is_empty());
    assert!(texts(&node, "manager", "sign_ins=true").await.is_empty());

    let path = "/api/v1/trail/verification";
    let result: AuditVerification = node.by("admin", "GET", path, "").await.json();
    assert_eq!((result.is_intact, result.entries), (true, 2));
    node.by("manager", "GET", path, "")
        .await
        .check_problem(403, "forbidden");
}

#[tokio::test]
async fn failed_sign_ins_are_counted_and_write_nothing() {
    let (node, _) = Node::studio().await;
    let recorder = metrics_exporter_prometheus::PrometheusBuilder::new().build_recorder();
    let _guard = metrics::set_default_local_recorder(&recorder);
    let written = *node.catalog.changes().borrow();

    for (method, path, form) in [
        ("password", "/api/v1/sign-in", "name=unknown&password=wrong"),
        ("token", "/api/v1/sign-in", "token=wrong"),
        ("recovery_link", "/api/v1/sign-in/recovery", "code=wrong"),
    ] {
        assert!(submit(&node, path, form).await.status.is_client_error());
        let line = format!("reelmesh_sign_in_failures_total{{method=\"{method}\"}} 1");
        assert!(recorder.handle().render().contains(&line), "{line}");
    }
    assert_eq!(*node.catalog.changes().borrow(), written);
}

#[tokio::test]
async fn recovery_removes_the_second_factor_unless_passwords_are_off() {
    let (node, _) = Node::studio().await;
    node.users(UserCommand::Totp(TotpCommand::Enrol {
        user: user("admin"),
        totp: Totp::default(),
    }))
    .await;

    for are_disabled in [true, false] {
        set_passwords_disabled(&node, are_disabled).await;
        let link: Invitation = recover(&node, "admin").await.json();
        assert_eq!(link.user.has_totp, Some(are_disabled));
        let newest = node.catalog.read(|catalog| {
            catalog
                .audit_entries_before(None)
                .next()
                .unwrap()
                .action
                .clone()
        });
        assert_eq!(newest == "person.totp_reset", !are_disabled);
    }
}

#[tokio::test]
async fn a_full_name_does_not_hide_the_username() {
    let (node, _) = Node::studio().await;
    node.by("editor", "PATCH", "/api/v1/me", r#"{"full_name":"admin"}"#)
        .await;

    let page: Page<AuditEntry> = node.by("admin", "GET", "/api/v1/trail", "").await.json();
    let entry = &page.items[0];
    assert_eq!(entry.who, "admin");
    assert_eq!(entry.username.as_deref(), Some("editor"));
    assert_eq!(entry.user_id, Some(user("editor")));
}

#[tokio::test]
async fn the_audit_log_names_changed_sign_in_settings() {
    let (node, _) = Node::studio().await;
    let mut settings = node.catalog.read(|catalog| catalog.settings().clone());
    settings.sign_in.disable_passwords = true;
    let caller = Caller::machine(node.catalog.node());
    node.catalog
        .propose(caller, Command::SetSettings { settings })
        .await
        .unwrap();

    let newest = node
        .catalog
        .read(|catalog| catalog.audit_entries_before(None).next().cloned());
    assert_eq!(newest.unwrap().subject, "auth.disable_passwords = true");
}

#[tokio::test]
async fn a_worker_refuses_recovery() {
    let handle = Handle::in_memory(NodeId(1));
    let announce = commands::announce(NodeRecord {
        role: Role::Worker,
        ..testkit::cluster::render_node(NodeId(1))
    });
    handle.propose(Caller::Node, announce).await.unwrap();
    let node = Node::with(tempfile::tempdir().unwrap(), handle);
    node.users(commands::create_user(user("admin"), "admin", true))
        .await;

    let refused = recover(&node, "admin").await;
    refused.check_problem(403, "forbidden");
    assert!(refused.json::<Problem>().detail.contains("render-only"));
}

#[tokio::test]
async fn a_recovery_link_signs_in_once_while_passwords_are_off() {
    let (node, _) = Node::studio().await;
    let path = format!("/api/v1/people/{}/recovery", user("admin"));
    assert_eq!(
        node.by("admin", "POST", &path, "").await.status,
        StatusCode::FORBIDDEN
    );
    recover(&node, "editor")
        .await
        .check_problem(409, "wrong_state");

    set_passwords_disabled(&node, true).await;
    let locked_out = node.by("admin", "GET", "/api/v1/me", "").await;
    assert_eq!(locked_out.status, StatusCode::UNAUTHORIZED);

    let link: Invitation = recover(&node, "admin").await.json();
    assert_eq!(node.get(&link.path).await.status, StatusCode::OK);
    let (path, form) = link.path.split_once('?').unwrap();
    let code: Secret = form.strip_prefix("code=").unwrap().parse().unwrap();
    let later = node.catalog.now() + Span::from_secs(15 * 60);
    assert!(
        node.catalog
            .read(|catalog| catalog.user_by_recovery_link(code.hash(), later).is_none())
    );

    let signed_in = submit(&node, path, form).await;
    assert_eq!(submit(&node, path, form).await.status, StatusCode::GONE);

    let (cookie, _) = signed_in.header("set-cookie").split_once(';').unwrap();
    let page: Page<AuditEntry> = node
        .get_with("/api/v1/trail", &[("cookie", cookie)])
        .await
        .json();
    let actions: Vec<&str> = page
        .items
        .iter()
        .map(|entry| entry.action.as_str())
        .collect();
    assert_eq!(actions, ["session.create", "person.recover"]);
}
