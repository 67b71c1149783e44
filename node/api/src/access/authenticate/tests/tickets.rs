//! Upload tickets at a node where the browser is not signed in.

use axum::http::StatusCode;

use super::{FAR, Node};

const TUS: (&str, &str) = ("tus-resumable", "1.0.0");

/// Creates an upload of ten bytes; returns its path and ticket.
async fn begin(node: &Node, token: &str) -> (String, String) {
    let headers = [TUS, ("authorization", token), ("upload-length", "10")];
    let answer = node.ask(FAR, "POST /api/v1/uploads", &headers, "").await;
    assert_eq!(answer.status(), StatusCode::CREATED);
    let header = |name: &str| answer.headers()[name].to_str().unwrap().to_owned();
    (header("location"), header("reelmesh-upload-ticket"))
}

#[tokio::test]
async fn a_ticket_resumes_an_upload_without_a_sign_in() {
    let node = Node::new(true);
    let token = node.token("ana", "null").await;
    let (path, ticket) = begin(&node, &token).await;
    let (other, _) = begin(&node, &token).await;
    let chunk = ("content-type", "application/offset+octet-stream");
    let ask = async |line: &str, ticket: &str, body: &str| {
        let headers = [
            TUS,
            chunk,
            ("upload-offset", "0"),
            ("reelmesh-upload-ticket", ticket),
        ];
        let answer = node.ask(FAR, line, &headers, body).await;
        (
            answer.status().as_u16(),
            answer.headers().contains_key("reelmesh-upload-ticket"),
        )
    };
    assert_eq!(ask(&format!("HEAD {path}"), "1.a", "").await.0, 401);
    assert_eq!(ask(&format!("HEAD {path}"), &ticket, "").await, (200, true));
    let sent = ask(&format!("PATCH {path}"), &ticket, "01234").await;
    assert_eq!(sent, (204, true), "each response has a new ticket");
    let ahead = ask(&format!("PUT {path}/chunks/0"), &ticket, "").await;
    assert_ne!(ahead.0, 401);
    for closed in [
        format!("PUT {other}/chunks/0"),
        format!("HEAD {other}"),
        format!("GET {path}"),
        "GET /api/v1/uploads".to_owned(),
        "POST /api/v1/uploads".to_owned(),
        "GET /api/v1/videos".to_owned(),
    ] {
        assert_eq!(ask(&closed, &ticket, "").await.0, 401, "{closed}");
    }
    let revoke = "DELETE /api/v1/api-tokens/ana";
    let revoked = node.ask(super::SOCKET, revoke, &[], "").await;
    assert_eq!(revoked.status(), StatusCode::NO_CONTENT);
    assert_eq!(ask(&format!("HEAD {path}"), &ticket, "").await.0, 401);
}
