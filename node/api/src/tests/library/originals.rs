//! Tests of originals: downloads, checksum files and analysis.

use media::checksum::{Algorithm, Hasher, mhl};

use crate::tests::*;

#[tokio::test]
async fn the_original_is_served_whole_or_in_ranges() {
    let node = Node::new().await;
    let (id, _) = node.ready().await;
    let path = format!("/api/v1/videos/{id}/original");
    let whole = node.get(&path).await;
    assert_eq!((whole.status, &whole.body[..]), (StatusCode::OK, ORIGINAL));
    assert_eq!(whole.header("content-type"), "application/octet-stream");
    assert_eq!(whole.header("x-content-type-options"), "nosniff");
    assert_eq!(
        whole.header("content-disposition"),
        "attachment; filename=\"Reel _.mov\"; filename*=UTF-8''Reel%20%C3%A9.mov"
    );
    let etag = whole.header("etag").to_owned();
    assert_eq!(
        etag,
        format!("\"{}\"", protocol::id::BlobHash::of(ORIGINAL))
    );

    let part = node.get_with(&path, &[("range", "bytes=2-4")]).await;
    let unchanged = node.get_with(&path, &[("if-none-match", &etag)]).await;
    for response in [&whole, &part, &unchanged] {
        let policy = response.header("content-security-policy");
        assert_eq!(policy, "default-src 'none'; sandbox allow-downloads");
    }
    assert_eq!(
        (part.status, &part.body[..]),
        (StatusCode::PARTIAL_CONTENT, &b"234"[..])
    );
    assert_eq!(
        (part.header("content-range"), part.header("content-length")),
        ("bytes 2-4/10", "3")
    );
    let suffix = node
        .get_with(&path, &[("range", "bytes=-3"), ("if-range", &etag)])
        .await;
    assert_eq!(
        (suffix.status, &suffix.body[..]),
        (StatusCode::PARTIAL_CONTENT, &b"789"[..])
    );
    let changed = node
        .get_with(&path, &[("range", "bytes=-3"), ("if-range", "\"other\"")])
        .await;
    assert_eq!((changed.status, changed.body.len()), (StatusCode::OK, 10));
    let beyond = node.get_with(&path, &[("range", "bytes=10-")]).await;
    beyond.check_problem(416, "range_not_satisfiable");
    assert_eq!(beyond.header("content-range"), "bytes */10");
    let same = node.get_with(&path, &[("if-none-match", &etag)]).await;
    assert_eq!(
        (same.status, same.body.len()),
        (StatusCode::NOT_MODIFIED, 0)
    );
    let head = node.call(Method::HEAD, &path, &[], "").await;
    assert_eq!(
        (head.status, head.header("content-length"), head.body.len()),
        (StatusCode::OK, "10", 0)
    );
}

#[tokio::test]
async fn a_checksum_file_describes_the_original() {
    let node = Node::new().await;
    let (video, _) = node.ready().await;
    let path = format!("/api/v1/videos/{video}/original.mhl");
    for (query, algorithm) in [
        ("", Algorithm::Xxh128),
        ("?hash=md5", Algorithm::Md5),
        ("?hash=c4", Algorithm::C4),
    ] {
        let answer = node.get(&format!("{path}{query}")).await;
        assert_eq!(answer.header("content-type"), "application/xml");
        assert!(answer.header("content-disposition").contains(".mov.mhl"));
        let text = std::str::from_utf8(&answer.body).unwrap();
        let files = mhl::parse(text).unwrap();
        let mut hasher = Hasher::new(algorithm);
        hasher.update(ORIGINAL);
        assert_eq!(files[0].path, "Reel é.mov");
        assert_eq!(files[0].size_bytes, Some(ORIGINAL.len() as u64));
        assert_eq!(files[0].hashes, [(algorithm, hasher.text())]);
    }
    for bad in ["?hash=blake3", "?hash=xxhash64be", "?hash=x"] {
        let answer = node.get(&format!("{path}{bad}")).await;
        answer.check_problem(400, "bad_query");
    }
}

#[tokio::test]
async fn the_analysis_of_a_file_is_returned_interpreted_and_raw() {
    let node = Node::new().await;
    let (id, generation) = node.ready().await;
    let path = format!("/api/v1/videos/{id}/probe");
    let facts: protocol::media::probe::Probe = node.get(&path).await.json();
    assert_eq!(facts, fixture::probe());
    let raw = node.get(&format!("{path}/raw")).await;
    assert_eq!(raw.status, StatusCode::OK);
    assert_eq!(raw.header("content-type"), "application/json");
    assert!(raw.header("content-disposition").contains(".probe.json"));
    assert_eq!(&raw.body[..], b"these are the bytes of probe");
    // Unlike segments, the raw probe result cannot be fetched under `/hls/` by its name.
    let keys = node.api.edge.origin().list("hls").await.unwrap();
    let name = keys.keys().find_map(|key| key.split("/probe-").nth(1));
    let name = name.expect("it was published");
    let path = format!("/hls/{id}/{generation}/probe-{name}");
    assert_eq!(node.get(&path).await.status, StatusCode::NOT_FOUND);
    let unknown = VideoId::from_uuid(uuid::Uuid::from_u128(7));
    node.get(&format!("/api/v1/videos/{unknown}/probe"))
        .await
        .check_problem(404, "video_not_found");
}
