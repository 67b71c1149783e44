//! Tests of the origin with a folder, in memory, and with an unreachable store.

use std::sync::Arc;

use bytes::Bytes;
use futures::TryStreamExt as _;
use node_base::config;

use super::folder::FolderStore;
use super::{Error, Found, Headers, Origin, fake_store};
use crate::mount::Mount;

const HEADERS: Headers = Headers {
    content_type: "video/mp4",
    cache_control: "public",
};

#[tokio::test]
async fn a_folder_stores_objects() {
    let data = tempfile::tempdir().unwrap();
    let origin = Origin::open("file://./origin", data.path()).unwrap();
    let key = "hls/v/g/1080p/000000-0011223344556677.m4s";
    let bytes = Bytes::from_static(b"0123456789");
    let written = origin.put_with(key, bytes, HEADERS).await.unwrap();
    let origin = Origin::open("file://./origin", data.path()).unwrap();
    assert!(origin.head(key).await.unwrap().unwrap().is(&written));
    assert_eq!(origin.size(key).await.unwrap(), Some(10));
    assert_eq!(&origin.get(key, 10).await.unwrap()[..], b"0123456789");
    assert!(matches!(
        origin.get(key, 9).await,
        Err(Error::TooLarge { size_bytes: 10, .. })
    ));
    let part = origin.open_object(key, Some(2..5)).await.unwrap();
    assert_eq!((part.size_bytes, part.range), (10, 2..5));
    let bytes: Vec<Bytes> = part.stream.try_collect().await.unwrap();
    assert_eq!(bytes.concat(), b"234");
    let list = origin.list("hls/v").await.unwrap();
    assert_eq!(list.into_iter().collect::<Vec<_>>(), [(key.to_owned(), 10)]);
    let walked: Vec<Found> = origin.walk("hls").unwrap().try_collect().await.unwrap();
    assert_eq!((walked[0].key.as_str(), walked[0].size_bytes), (key, 10));
    origin.delete(key).await.unwrap();
    origin.delete(key).await.unwrap();
    origin.delete_all([key.to_owned()]).await.unwrap();
    assert!(origin.get(key, 10).await.unwrap_err().is_not_found());
    assert!(origin.list("hls/v").await.unwrap().is_empty());
}

#[tokio::test]
async fn keys_outside_the_origin_are_rejected() {
    let data = tempfile::tempdir().unwrap();
    std::fs::write(data.path().join("secret"), "s").unwrap();
    let origin = Origin::open("file://./origin", data.path()).unwrap();
    for key in ["../secret", "a/../../secret", "a//b", "./secret", "a\0b"] {
        assert!(origin.get(key, 10).await.is_err(), "{key:?}");
    }
}

#[test]
fn other_urls_are_refused() {
    let data = tempfile::tempdir().unwrap();
    for url in ["", "s3://", "file://", "file://../x", "http://h/", "/x"] {
        assert!(Origin::open(url, data.path()).is_err(), "{url:?}");
    }
}

#[tokio::test]
async fn a_changed_object_is_not_replaced() {
    let origin = Origin::in_memory();
    let put = |text: &'static str, standing| {
        origin.replace("k", Bytes::from_static(text.as_bytes()), HEADERS, standing)
    };
    assert!(put("one", None).await.unwrap());
    assert!(!put("other", None).await.unwrap());
    let standing = origin.head("k").await.unwrap();
    assert!(put("two", standing.clone()).await.unwrap());
    assert!(!put("three", standing).await.unwrap());
    assert_eq!(&origin.get("k", 9).await.unwrap()[..], b"two");
}

#[tokio::test]
async fn a_large_file_is_uploaded_in_parts() {
    let data = tempfile::tempdir().unwrap();
    let file = data.path().join("film");
    std::fs::write(&file, vec![7; (17 << 20) + 3]).unwrap();
    for origin in [
        Origin::in_memory(),
        Origin::open("file://./origin", data.path()).unwrap(),
    ] {
        let written = origin.put_file("a/film", &file, HEADERS).await.unwrap();
        let stored = origin.head("a/film").await.unwrap().unwrap();
        assert_eq!(stored.size_bytes, (17 << 20) + 3);
        assert!(stored.is(&written));
    }
}

#[tokio::test]
async fn an_unreachable_store_is_reported_until_it_answers() {
    let data = tempfile::tempdir().unwrap();
    let section = config::Origin {
        url: "s3://films".to_owned(),
        endpoint: "http://127.0.0.1:9".to_owned(),
        retries: 0,
        ..config::Origin::default()
    };
    let origin = Origin::from_section(&section, data.path(), &fake_store::keys).unwrap();
    let error = origin.put("a", Bytes::new()).await.unwrap_err();
    assert!(error.is_outage());
    let text = error.to_string();
    assert!(text.starts_with("cannot write a in the origin: "), "{text}");
    assert!(text.ends_with("origin.endpoint is correct"), "{text}");
    assert_eq!(origin.trouble().borrow().as_deref(), Some(text.as_str()));
}

#[test]
fn an_invalid_endpoint_is_refused_without_a_panic() {
    let data = tempfile::tempdir().unwrap();
    for (endpoint, addressing) in [
        ("http://127.0.0.1:9000", config::Addressing::Host),
        ("https://[::1", config::Addressing::Path),
        ("https://a:b:c", config::Addressing::Path),
    ] {
        for url in ["s3://films", "az://films", "gs://films"] {
            let section = config::Origin {
                url: url.to_owned(),
                endpoint: endpoint.to_owned(),
                addressing,
                ..config::Origin::default()
            };
            match Origin::from_section(&section, data.path(), &|_| None) {
                Err(error) => assert!(error.to_string().contains("origin.endpoint"), "{error}"),
                Ok(_) => assert!(!url.starts_with("s3") && addressing == config::Addressing::Host),
            }
        }
    }
}

#[tokio::test]
async fn a_folder_is_read_and_listed_in_several_calls() {
    let data = tempfile::tempdir().unwrap();
    let origin = Origin::open("file://./origin", data.path()).unwrap();
    let bytes: Vec<u8> = (0..=250).cycle().take(3 << 20).collect();
    origin.put("a/large", bytes.clone().into()).await.unwrap();
    assert_eq!(origin.get("a/large", u64::MAX).await.unwrap(), bytes);
    let part = origin.open_object("a/large", Some(5..2_500_000)).await;
    let part: Vec<Bytes> = part.unwrap().stream.try_collect().await.unwrap();
    assert_eq!(part.concat(), bytes[5..2_500_000]);

    // A reader never gets a mixture of two versions.
    let reading = origin.open_object("a/large", None).await.unwrap();
    origin
        .put("a/large", vec![1; 4 << 20].into())
        .await
        .unwrap();
    assert!(reading.stream.try_collect::<Vec<_>>().await.is_err());

    for number in 0..511 {
        std::fs::write(data.path().join(format!("origin/a/{number}")), "").unwrap();
    }
    assert_eq!(origin.list("a").await.unwrap().len(), 512);
}

#[tokio::test]
async fn creating_an_object_never_replaces_one() {
    let data = tempfile::tempdir().unwrap();
    let folder = Origin::open("file://./origin", data.path()).unwrap();
    for origin in [folder, Origin::in_memory()] {
        assert!(origin.create("a/k", "one".into(), HEADERS).await.unwrap());
        assert!(!origin.create("a/k", "two".into(), HEADERS).await.unwrap());
        assert_eq!(&origin.get("a/k", 9).await.unwrap()[..], b"one");
    }
}

#[tokio::test]
async fn a_hung_folder_fails_at_once_and_recovers() {
    let data = tempfile::tempdir().unwrap();
    let mount = Mount::unmonitored(data.path().to_owned());
    let mut origin = Origin::over(Arc::new(FolderStore::open(mount.clone()).unwrap()), false);
    Arc::get_mut(&mut origin.inner).unwrap().folder = Some(mount.clone());
    origin.put("a/k", "one".into()).await.unwrap();

    mount.set_hung(true);
    let problem = format!("the origin at {} is not responding", data.path().display());
    assert_eq!(origin.publish_problem(), Some(problem));
    for error in [
        origin.get("a/k", 9).await.unwrap_err(),
        origin.put("a/k", "two".into()).await.unwrap_err(),
        origin.list("a").await.unwrap_err(),
        origin.delete("a/k").await.unwrap_err(),
        origin.unfinished().await.unwrap_err(),
    ] {
        assert!(error.is_outage(), "{error}");
        assert!(error.to_string().contains("is not responding"), "{error}");
    }

    mount.set_hung(false);
    assert_eq!(origin.publish_problem(), None);
    assert_eq!(&origin.get("a/k", 9).await.unwrap()[..], b"one");
}

#[tokio::test]
async fn an_unmounted_folder_is_unavailable_to_viewers() {
    use crate::edge::{self, Edge};

    let data = tempfile::tempdir().unwrap();
    let origin = Origin::open("file://./origin", data.path()).unwrap();
    let cluster = protocol::id::ClusterId::from_uuid(uuid::Uuid::now_v7());
    origin.write_mark(cluster).await.unwrap();
    let cache = Edge::in_memory(origin, 1 << 20);
    let missing = cache.get("hls/a/master.m3u8").await;
    assert!(matches!(missing, Err(edge::Error::NotFound)), "{missing:?}");

    std::fs::remove_dir_all(data.path().join("origin/nodes")).unwrap();
    let unmounted = cache.get("hls/b/master.m3u8").await;
    assert!(
        matches!(unmounted, Err(edge::Error::Unavailable(_))),
        "{unmounted:?}"
    );
}
