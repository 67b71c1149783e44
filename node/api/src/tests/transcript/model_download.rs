//! Tests of downloading a speech model, with stand-ins for Hugging Face.

use super::*;
use crate::transcript::model_download::{Downloads, Failure, Fetch};

const DOWNLOAD: &str = "/api/v1/speech/download";
/// The header of `tiny.en`.
const HEADER: [u32; 12] = [0x6767_6d6c, 51_864, 1500, 384, 6, 4, 448, 384, 6, 4, 80, 1];

async fn fetching(fetch: Fetch) -> (Node, VideoId) {
    let (mut node, video) = Node::studio().await;
    node.api.transient.speech_downloads = Arc::new(Downloads::new(fetch));
    (node.with_spool(), video)
}

async fn start(node: &Node, role: &str, model: &str) -> Answer {
    let body = json!({ "model": model }).to_string();
    node.by(role, "POST", DOWNLOAD, &body).await
}

/// Returns the final status.
async fn download(node: &Node, model: &str) -> Value {
    assert_eq!(
        start(node, "admin", model).await.status,
        StatusCode::ACCEPTED
    );
    loop {
        let mut all: Value = node.by("admin", "GET", DOWNLOAD, "").await.json();
        let latest = all["latest"].take();
        if latest["state"] == "done" || latest["state"] == "failed" {
            let scratch = std::fs::read_dir(node.api.data_dir.join("scratch"));
            assert_eq!(scratch.unwrap().count(), 0);
            return latest;
        }
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
}

#[tokio::test]
async fn a_downloaded_model_is_selected_and_limits_the_languages() {
    let (node, video) = fetching(|_, output| {
        let written = std::fs::write(output, HEADER.map(u32::to_le_bytes).as_flattened());
        Box::pin(std::future::ready(written.map_err(Failure::from)))
    })
    .await;

    assert_eq!(download(&node, "tiny").await["error"], Value::Null);
    let setup: Value = node.by("viewer", "GET", "/api/v1/speech", "").await.json();
    assert_eq!(setup["model"]["name"], "whisper-tiny");
    let audit = node.by("admin", "GET", "/api/v1/trail", "").await;
    assert!(audit.utf8().contains("speech.model"));

    let path = format!("/api/v1/videos/{video}/transcripts");
    let german = node
        .by("editor", "POST", &path, r#"{"language":"de"}"#)
        .await;
    german.check_problem(422, "language_unknown");
    let english = node
        .by("editor", "POST", &path, r#"{"language":"en"}"#)
        .await;
    assert_eq!(english.status, StatusCode::ACCEPTED);
}

#[tokio::test]
async fn a_failed_download_says_why_and_allows_another() {
    let (node, _) = fetching(|_, _| {
        let failure = Failure::Download("the mirror timed out".to_owned());
        Box::pin(std::future::ready(Err(failure)))
    })
    .await;

    for model in ["auto", "tiny"] {
        let status = download(&node, model).await;
        assert!(status["error"].as_str().unwrap().contains("timed out"));
    }
    assert!(node.catalog.read(|all| all.speech_model().is_none()));
}

#[tokio::test]
async fn administrators_download_one_listed_model_at_a_time() {
    let (node, _) = fetching(|_, _| Box::pin(std::future::pending())).await;
    assert_eq!(start(&node, "manager", "tiny").await.status, 403);
    let unlisted = start(&node, "admin", "owner/model").await;
    unlisted.check_problem(422, "speech_model_invalid");

    for (model, status) in [("tiny", 202), ("tiny", 202), ("base", 409)] {
        assert_eq!(start(&node, "admin", model).await.status.as_u16(), status);
    }
    for status in [204, 409] {
        let answer = node.by("admin", "DELETE", DOWNLOAD, "").await;
        assert_eq!(answer.status.as_u16(), status);
    }
    assert_eq!(start(&node, "admin", "base").await.status, 202);
}
