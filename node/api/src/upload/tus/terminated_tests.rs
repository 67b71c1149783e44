//! Tests of terminating a finished upload, on two nodes of one cluster.

use axum::Router;
use axum::body::Body;
use axum::http::{Request, StatusCode};
use node_ingest::upload::spool::Spool;
use node_ingest::upload::{Handle, Options};
use node_storage::blob::Store;
use tower::ServiceExt;

use super::tests::{CHUNK, Fixture};

/// Creates another node with the same catalogue.
fn second(first: &Fixture, folder: &std::path::Path) -> Router {
    let blobs = Store::open(folder.join("blobs")).unwrap();
    let spool = Spool::open(folder.join("spool")).unwrap();
    let options = Options {
        reserve_bytes: 0,
        ..Options::default()
    };
    let catalogue = first.handle.catalogue().clone();
    super::tests::as_node(super::router(
        Handle::open(options, spool, blobs, catalogue).unwrap(),
    ))
}

async fn ask(node: &Router, method: &str, path: &str) -> u16 {
    let request = Request::builder()
        .method(method)
        .uri(path)
        .header("tus-resumable", "1.0.0")
        .header("content-type", CHUNK)
        .header("upload-offset", "4");
    let request = request.body(Body::empty()).unwrap();
    let answer = node.clone().oneshot(request).await.unwrap();
    answer.status().as_u16()
}

#[tokio::test]
async fn terminating_a_finished_upload_removes_its_url_and_keeps_the_video() {
    for deleted_at_second in [false, true] {
        let first = Fixture::new();
        let dir = tempfile::tempdir().unwrap();
        let second = second(&first, dir.path());
        let path = first.create(4).await;
        let (status, headers) = first.patch(&path, 0, "film").await;
        assert_eq!(status, StatusCode::NO_CONTENT);
        let video = headers["reelmesh-video-id"].to_str().unwrap();
        assert_eq!(ask(&second, "HEAD", &path).await, 200);

        let deleted = if deleted_at_second {
            ask(&second, "DELETE", &path).await
        } else {
            first
                .ask(&format!("DELETE {path}"), &[], "")
                .await
                .0
                .as_u16()
        };
        assert_eq!(deleted, 204);
        for method in ["HEAD", "PATCH", "GET", "DELETE"] {
            let (status, _) = first.ask(&format!("{method} {path}"), &[], "").await;
            assert_eq!(status, StatusCode::NOT_FOUND, "{method}");
            assert_eq!(ask(&second, method, &path).await, 404, "{method}");
        }
        let id = video.parse().unwrap();
        let is_there =
            |state: &catalog::Catalog| state.video(id).is_some_and(|video| video.blob.is_some());
        assert!(first.handle.catalogue().read(is_there));
    }
}

#[tokio::test]
async fn the_upload_of_a_deleted_video_is_not_found_on_any_node() {
    let first = Fixture::new();
    let dir = tempfile::tempdir().unwrap();
    let second = second(&first, dir.path());
    let path = first.create(4).await;
    let (_, headers) = first.patch(&path, 0, "data").await;
    let id = headers["reelmesh-video-id"].to_str().unwrap();

    let delete = catalog::Command::DeleteVideo {
        video: id.parse().unwrap(),
    };
    let caller = catalog::access::caller::Caller::Node;
    first
        .handle
        .catalogue()
        .propose(caller, delete)
        .await
        .unwrap();

    for method in ["HEAD", "PATCH", "GET"] {
        let (status, _) = first.ask(&format!("{method} {path}"), &[], "").await;
        assert_eq!(status, StatusCode::NOT_FOUND, "{method}");
        assert_eq!(ask(&second, method, &path).await, 404, "{method}");
    }
    let (status, _) = first.ask(&format!("DELETE {path}"), &[], "").await;
    assert_eq!(status, StatusCode::NO_CONTENT);
}

#[tokio::test]
async fn a_duplicate_reports_the_existing_video_and_has_a_url_of_its_own() {
    let first = Fixture::new();
    let dir = tempfile::tempdir().unwrap();
    let second = second(&first, dir.path());
    // The intake is `{"detect":"all"}`.
    let creation = [
        ("upload-length", "4"),
        ("upload-metadata", "intake eyJkZXRlY3QiOiJhbGwifQ=="),
    ];

    let mut uploads = Vec::new();
    for is_duplicate in [false, true] {
        let (_, created) = first.ask("POST ", &creation, "").await;
        let path = created["location"].to_str().unwrap().to_owned();
        let (_, headers) = first.patch(&path, 0, "same").await;
        assert_eq!(headers.contains_key("reelmesh-duplicate"), is_duplicate);
        assert_eq!(ask(&second, "HEAD", &path).await, 200);
        uploads.push((path, headers["reelmesh-video-id"].clone()));
    }
    assert_eq!(uploads[0].1, uploads[1].1);

    assert_eq!(ask(&second, "DELETE", &uploads[1].0).await, 204);
    assert_eq!(ask(&second, "HEAD", &uploads[1].0).await, 404);
    assert_eq!(ask(&second, "HEAD", &uploads[0].0).await, 200);
}
