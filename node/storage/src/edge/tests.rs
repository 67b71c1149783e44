//! Tests of the edge cache: what is cached, number of reads from the origin, and outages.

use std::path::Path;

use futures::TryStreamExt as _;
use media::hls::names;
use protocol::cluster::rendition::BLOCK_BYTES;
use protocol::id::BlobHash;
use testkit::world::{at_ms, video_id};

use super::*;

const KEY: &str = "hls/v/g/720p/000001-0011223344556677.m4s";

fn options(folder: Option<&Path>, memory_bytes: u64) -> Options {
    Options {
        memory_bytes,
        disk: folder.map(|folder| Disk {
            folder: folder.to_owned(),
            budget_bytes: 1 << 20,
            reserve_bytes: 0,
        }),
        ahead: 0,
    }
}

async fn origin_with(objects: &[(&str, Vec<u8>)]) -> Origin {
    let origin = Origin::in_memory();
    for (key, bytes) in objects {
        origin.put(key, Bytes::from(bytes.clone())).await.unwrap();
    }
    origin
}

/// Waits for a background task, for at least a minute.
async fn until(what: impl Fn() -> bool) {
    for _ in 0..6000 {
        if what() {
            return;
        }
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    panic!("timed out waiting for a background task");
}

#[tokio::test]
async fn objects_are_cached_after_the_first_read() {
    let origin = origin_with(&[("a", b"one".to_vec()), ("large", vec![0; 1000])]).await;
    let edge = Edge::in_memory(origin.clone(), 4000);
    assert_eq!(&edge.get("a").await.unwrap()[..], b"one");
    origin.delete("a").await.unwrap();
    assert_eq!(&edge.get("a").await.unwrap()[..], b"one");
    assert!(matches!(edge.get("b").await, Err(Error::NotFound)));
    for _ in 0..2 {
        let large = edge.get("large").await;
        assert!(matches!(large, Err(Error::TooLarge { size_bytes: 1000 })));
    }
    assert!(edge.inner.reads.lock().is_empty());
}

#[tokio::test]
async fn memory_stays_within_its_budget() {
    let origin = Origin::in_memory();
    let edge = Edge::in_memory(origin.clone(), 100_000);
    for number in 0..100 {
        let key = format!("object-{number}");
        origin.put(&key, Bytes::from(vec![0; 5000])).await.unwrap();
        edge.get(&key).await.unwrap();
        assert!(edge.used_bytes().0 <= 100_000);
    }
    assert!(edge.used_bytes().0 > 80_000);
}

#[tokio::test]
async fn concurrent_requests_read_the_origin_once() {
    let data = tempfile::tempdir().unwrap();
    let origin = Origin::open("file://./origin", data.path()).unwrap();
    origin
        .put(KEY, Bytes::from_static(b"segment"))
        .await
        .unwrap();
    let edge = Edge::in_memory(origin, 1 << 20);
    let crowd = (0..100).map(|_| edge.get(KEY));
    let crowd: Vec<_> = futures::future::join_all(crowd).await;
    assert!(
        crowd
            .iter()
            .all(|got| got.as_deref().unwrap() == b"segment")
    );
    assert_eq!(edge.inner.origin_read_count.load(Ordering::Relaxed), 1);
    assert!(edge.inner.reads.lock().is_empty());
}

#[tokio::test]
async fn a_read_continues_after_its_viewer_disconnects() {
    let origin = origin_with(&[(KEY, b"segment".to_vec())]).await;
    let edge = Edge::in_memory(origin, 1 << 20);
    let mut viewer = Box::pin(edge.get(KEY));
    assert!(futures::poll!(&mut viewer).is_pending());
    drop(viewer);
    until(|| edge.inner.memory.contains_key(KEY)).await;
}

#[tokio::test]
async fn cached_objects_are_served_during_an_outage() {
    let data = tempfile::tempdir().unwrap();
    let cache = data.path().join("cache");
    let origin = Origin::open("file://./origin", data.path()).unwrap();
    let objects: Vec<String> = (0..20).map(|n| format!("hls/v/g/720p/{n}.m4s")).collect();
    for key in &objects {
        origin.put(key, Bytes::from(vec![7; 10_000])).await.unwrap();
    }
    // Only a few of them fit in memory; the others are on disk.
    let edge = Edge::open(origin.clone(), options(Some(&cache), 100_000)).unwrap();
    let entry_bytes = 10_000 + index::OVERHEAD_BYTES;
    for (done, key) in (1..).zip(&objects) {
        edge.get(key).await.unwrap();
        until(|| edge.used_bytes().1 >= done * entry_bytes).await;
    }
    std::fs::remove_dir_all(data.path().join("origin")).unwrap();
    std::fs::write(data.path().join("origin"), "no folder any more").unwrap();
    for key in &objects {
        assert_eq!(edge.get(key).await.unwrap().len(), 10_000);
    }
    let missing = edge.get("hls/v/g/720p/99.m4s").await;
    assert!(matches!(missing, Err(Error::Unavailable(_))), "{missing:?}");
    // A new process finds the files again.
    drop(edge);
    let edge = Edge::open(origin, options(Some(&cache), 100_000)).unwrap();
    until(|| edge.used_bytes().1 >= 20 * entry_bytes).await;
    for key in &objects {
        assert_eq!(edge.get(key).await.unwrap().len(), 10_000);
    }
}

#[tokio::test]
async fn a_damaged_file_is_fetched_again() {
    let data = tempfile::tempdir().unwrap();
    let origin = origin_with(&[(KEY, b"a segment of some length".to_vec())]).await;
    let disk_tier = || options(Some(data.path()), 1 << 20);
    let edge = Edge::open(origin.clone(), disk_tier()).unwrap();
    edge.get(KEY).await.unwrap();
    until(|| edge.used_bytes().1 > 0).await;
    let file = std::fs::read_dir(data.path()).unwrap().next().unwrap();
    let path = file.unwrap().path();
    for change in [0, 40] {
        let mut bytes = std::fs::read(&path).unwrap();
        bytes[change] ^= 1;
        std::fs::write(&path, &bytes).unwrap();
        let edge = Edge::open(origin.clone(), disk_tier()).unwrap();
        until(|| edge.used_bytes().1 > 0).await;
        assert_eq!(
            &edge.get(KEY).await.unwrap()[..],
            b"a segment of some length"
        );
        until(|| path.exists()).await;
    }
}

#[tokio::test]
async fn a_file_found_while_it_is_written_is_kept() {
    let data = tempfile::tempdir().unwrap();
    let edge = Edge::open(Origin::in_memory(), options(Some(data.path()), 1 << 20)).unwrap();
    let disk_tier = edge.inner.disk_tier.as_ref().unwrap();
    disk_tier
        .write(Name::of_object(KEY), "fetched".into())
        .await;
    for _ in 0..3 {
        disk_tier.scan_again();
        assert!(disk_tier.get(Name::of_object(KEY)).await.is_some());
    }
}

#[tokio::test]
async fn the_disk_cache_is_dropped_only_if_the_disk_is_low_on_space() {
    let data = tempfile::tempdir().unwrap();
    let edge = Edge::open(Origin::in_memory(), options(Some(data.path()), 1 << 20)).unwrap();
    let disk_tier = edge.inner.disk_tier.as_ref().unwrap();
    disk_tier.write(Name::of_object(KEY), "cached".into()).await;
    for (reserve_bytes, files) in [(0, 1), (u64::MAX, 0)] {
        let disk = Disk {
            folder: data.path().to_owned(),
            budget_bytes: 1 << 20,
            reserve_bytes,
        };
        let cache = DiskCache::open(disk).unwrap();
        until(|| cache.used_bytes() > 0).await;
        cache.trim().unwrap();
        assert_eq!(std::fs::read_dir(data.path()).unwrap().count(), files);
    }
}

#[tokio::test]
async fn the_disk_stays_within_its_budget_and_incomplete_files_are_removed() {
    let data = tempfile::tempdir().unwrap();
    std::fs::write(data.path().join("7.part"), "half").unwrap();
    std::fs::write(data.path().join("notes.txt"), "").unwrap();
    let origin = Origin::in_memory();
    let mut options = options(Some(data.path()), 1 << 20);
    options.disk.as_mut().unwrap().budget_bytes = 200_000;
    let edge = Edge::open(origin.clone(), options).unwrap();
    until(|| !data.path().join("7.part").exists()).await;
    for number in 0..30 {
        let disk_tier = edge.inner.disk_tier.as_ref().unwrap();
        let name = Name::of_object(&format!("hls/{number}"));
        disk_tier.write(name, vec![number; 20_000].into()).await;
        assert!(disk_tier.used_bytes() <= 200_000);
    }
    let on_disk = || -> u64 {
        let files = std::fs::read_dir(data.path()).unwrap();
        // A file may be removed between the listing and the size check.
        let length = |file: io::Result<std::fs::DirEntry>| Some(file.ok()?.metadata().ok()?.len());
        files.filter_map(length).sum()
    };
    until(|| on_disk() > 100_000 && on_disk() <= 200_000).await;
    assert!(
        data.path().join("notes.txt").exists(),
        "it isn't the cache's"
    );
}

#[tokio::test]
async fn following_segments_are_prefetched() {
    let names = ["a", "b", "c", "d"].map(|name| format!("hls/v/g/720p/{name}.m4s"));
    let objects: Vec<_> = names
        .iter()
        .map(|key| (key.as_str(), b"x".to_vec()))
        .collect();
    let origin = origin_with(&objects).await;
    let mut options = options(None, 1 << 20);
    options.ahead = 2;
    let edge = Edge::open(origin, options).unwrap();
    let list = Bytes::from_static(b"#EXTM3U\na.m4s\nb.m4s\nc.m4s\nd.m4s\n");
    edge.learn("hls/v/g/720p", &list);
    let has = |number: usize| edge.inner.memory.contains_key(&names[number]);
    edge.segment(&names[0]).await.unwrap();
    until(|| has(1) && has(2)).await;
    assert!(!has(3));
    // A hit also triggers prefetching.
    edge.segment(&names[1]).await.unwrap();
    until(|| has(3)).await;
}

#[tokio::test]
async fn segments_made_on_this_node_need_no_origin() {
    let edge = Edge::in_memory(Origin::in_memory(), 1 << 20);
    edge.keep(KEY, &Bytes::from_static(b"made here"));
    assert_eq!(&edge.get(KEY).await.unwrap()[..], b"made here");
}

#[tokio::test]
async fn a_growing_playlist_is_not_cached() {
    let key = "hls/v/g/720p/media.m3u8";
    let growing = "#EXTM3U\n#EXT-X-PLAYLIST-TYPE:EVENT\n";
    let edge = Edge::in_memory(Origin::in_memory(), 1 << 20);
    for text in [growing.to_owned(), format!("{growing}#EXT-X-ENDLIST\n")] {
        edge.origin().put(key, text.clone().into()).await.unwrap();
        assert_eq!(edge.get(key).await.unwrap(), text);
    }
    assert!(edge.inner.memory.contains_key(key));
}

/// A proxy of two and a half blocks, and its key.
fn large_file() -> (String, Vec<u8>) {
    let bytes: Vec<u8> = (0..=250).cycle().take(5 << 19).collect();
    let name = format!("proxy-{}.mov", BlobHash::of(&bytes).short());
    let generation = GenerationId::derived(at_ms(0), 1, 0);
    (names::key(video_id(1), generation, &name), bytes)
}

fn far_edge(origin: &Origin, folder: &Path) -> Edge {
    let mut options = options(Some(folder), 1 << 20);
    options.disk.as_mut().unwrap().budget_bytes = 1 << 30;
    Edge::open(origin::Handle::far(origin.clone()), options).unwrap()
}

async fn download(edge: &Edge, key: &str, range: Range<u64>) -> io::Result<Vec<u8>> {
    let stream = edge.stream(key, range).await.map_err(io::Error::other)?;
    Ok(stream.try_collect::<Vec<_>>().await?.concat())
}

#[tokio::test]
async fn each_block_of_a_large_file_crosses_the_link_once() {
    let (data, (key, bytes)) = (tempfile::tempdir().unwrap(), large_file());
    let origin = origin_with(&[(&key, bytes.clone())]).await;
    let edge = far_edge(&origin, data.path());
    let reads = || edge.inner.origin_read_count.load(Ordering::Relaxed);

    let part = download(&edge, &key, BLOCK_BYTES - 5..BLOCK_BYTES + 5).await;
    assert_eq!(part.unwrap(), bytes[(1 << 20) - 5..][..10]);
    assert_eq!(reads(), 2);

    let whole = || download(&edge, &key, 0..bytes.len() as u64);
    for file in futures::future::join_all([whole(), whole(), whole()]).await {
        assert!(file.unwrap() == bytes);
    }
    origin.delete(&key).await.unwrap();
    assert!(whole().await.unwrap() == bytes);
    assert_eq!(reads(), 3);
}

#[tokio::test]
async fn a_file_that_is_shorter_than_its_manifest_says_is_an_error() {
    let (data, (key, bytes)) = (tempfile::tempdir().unwrap(), large_file());
    let origin = origin_with(&[(&key, bytes[..bytes.len() - 1].to_vec())]).await;
    let edge = far_edge(&origin, data.path());
    assert!(download(&edge, &key, 0..bytes.len() as u64).await.is_err());
}

#[tokio::test]
async fn a_rendered_file_is_served_from_its_link_unless_it_is_damaged() {
    let (data, (key, bytes)) = (tempfile::tempdir().unwrap(), large_file());
    let origin = origin_with(&[(&key, bytes.clone())]).await;
    let edge = far_edge(&origin, &data.path().join("cache"));
    let (rendered, size_bytes) = (data.path().join("proxy.mov"), bytes.len() as u64);
    std::fs::write(&rendered, &bytes).unwrap();
    let disk_tier = edge.inner.disk_tier.as_ref().unwrap();
    disk_tier.link(Name::of_link(&key), &rendered, size_bytes);

    let whole = || download(&edge, &key, 0..size_bytes);
    assert!(whole().await.unwrap() == bytes);
    assert_eq!(edge.inner.origin_read_count.load(Ordering::Relaxed), 0);

    std::fs::write(&rendered, vec![0; bytes.len()]).unwrap();
    assert!(whole().await.is_err());
    assert!(whole().await.unwrap() == bytes);
}
