//! Tests of the verification with a checksum file during an upload.

use std::path::Path;

use node_base::checksum_files::ChecksumFiles;

use super::*;

/// Bytes that this process has read from files. Each test has a process of its own.
fn read_bytes() -> u64 {
    let counters = std::fs::read_to_string("/proc/self/io").unwrap();
    counters.split_whitespace().nth(1).unwrap().parse().unwrap()
}

#[tokio::test]
async fn a_listed_file_is_read_once_on_each_side_and_completes_only_if_it_matches() {
    let world = World::new();
    let node = world.start();
    let size_bytes = 20 * CHUNK + 5;
    let (path, hash) = world.file("a.mov", size_bytes);
    let (connection, begin) = (node.connect().await, upload_client::Begin::default());
    let listed_as = |hash: BlobHash| {
        let entry = format!("<hash><file>a.mov</file><blake3>{hash}</blake3></hash>");
        let (list, mut lists) = (
            format!("<hashlist>{entry}</hashlist>"),
            ChecksumFiles::default(),
        );
        lists.insert(Path::new("a.mhl"), list.as_bytes()).unwrap();
        let entry = lists.checksum(Path::new("a.mov")).unwrap();
        let mut source = Source::open(&path).unwrap().unwrap();
        source.expect(entry.clone());
        (Arc::new(source), entry.hash.unwrap().0)
    };

    let ((source, algorithm), before) = (listed_as(hash), read_bytes());
    let finished = upload_client::upload(&connection, &source, begin, |_| {}).await;
    assert_eq!(finished.unwrap().hash, hash);
    assert_eq!(node.blobs.digest(&hash, algorithm), Some(hash.to_string()));
    assert!(read_bytes() - before < 2 * size_bytes + CHUNK);

    world.file("a.mov", size_bytes + 1);
    let (source, _) = listed_as(hash);
    let refused = upload_client::upload(&connection, &source, begin, |_| {}).await;
    assert!(matches!(refused, Err(upload_client::Error::Checksum(..))));
    // A restart would finish an upload that has all its chunks.
    assert!(source.sent_bytes() < source.size_bytes());
    node.stop().await;
}
