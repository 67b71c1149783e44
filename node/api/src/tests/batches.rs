//! Tests of batches of small files over HTTP, and of intakes.

use api_types::upload::ingest::IngestBatchResult;
use serde_json::json;

use super::*;

#[tokio::test]
async fn a_batch_stores_its_files_once_and_only_if_they_are_intact() {
    let node = Node::new().await.with_spool();
    let files = [("A.BIN", "a\n"), ("B.BIN", "bb"), ("../C.BIN", "c")].map(|(path, text)| {
        json!({
            "path": path,
            "size_bytes": text.len(),
            "blake3": blake3::hash(text.as_bytes()).to_string(),
            "intake": {"source_folder": "/cards/A001", "detect": "all"},
        })
    });
    let list = json!({
        "project": protocol::id::ProjectId::LIBRARY,
        "card": {"id": uuid::Uuid::max().to_string(), "key": "A001/1", "name": "A001", "files": 3},
        "files": files,
    });
    let send = async |contents: &str| {
        let body = format!("{list}\n{contents}");
        node.call(Method::POST, "/api/v1/ingest/batch", &[], &body)
            .await
    };

    send("a\nbb").await.check_problem(422, "bad_body");
    assert_eq!(send("a\nbXc").await.status, StatusCode::CONFLICT);
    assert_eq!(node.catalog.read(|all| all.videos().count()), 0);

    let result: IngestBatchResult = send("a\nbbc").await.json();
    let stored: Vec<bool> = result.videos.iter().map(Option::is_some).collect();
    assert_eq!(stored, [true, true, false]);
    node.catalog.read(|all| {
        let file = all.video(result.videos[0].unwrap()).unwrap();
        assert_eq!(*file.source_folders, ["/cards/A001"]);
    });
    assert_eq!(send("a\nbbc").await.json::<IngestBatchResult>(), result);
}
