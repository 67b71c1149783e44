//! Tests of the whole check, with a folder and with an unreachable store.

use std::path::{Path, PathBuf};

use node_base::config;

use super::{Report, run};
use crate::origin::{Class, fake_store};

async fn checked(url: &str, endpoint: &str, data: &Path) -> Report {
    let section = config::Origin {
        url: url.to_owned(),
        endpoint: endpoint.to_owned(),
        retries: 0,
        ..config::Origin::default()
    };
    run(&section, data, &fake_store::keys, "https://page.example").await
}

#[tokio::test]
async fn a_folder_passes_and_is_left_empty() {
    let data = tempfile::tempdir().unwrap();
    let report = checked("file://./origin", "auto", data.path()).await;
    assert_eq!(
        (report.failures(), report.warnings()),
        (0, 0),
        "{report:#?}"
    );
    assert!(report.steps.len() > 15);
    let left = walk(&data.path().join("origin"));
    assert!(left.is_empty(), "{left:?}");
}

fn walk(folder: &Path) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(folder)
        .unwrap()
        .map(|entry| entry.unwrap().path());
    let (folders, mut files): (Vec<_>, Vec<_>) = entries.partition(|path| path.is_dir());
    files.extend(folders.iter().flat_map(|folder| walk(folder)));
    files
}

#[tokio::test]
async fn an_unreachable_store_is_reported_once() {
    let data = tempfile::tempdir().unwrap();
    let report = checked("s3://films", "http://127.0.0.1:9", data.path()).await;
    assert_eq!(
        (report.steps.len(), report.failures()),
        (2, 1),
        "{report:#?}"
    );
    assert_eq!(report.class, Some(Class::Away));
    let remedy = report.steps[1].remedy.as_deref().unwrap_or_default();
    assert!(remedy.contains("that it is running"), "{report:#?}");
    let report = checked("s3://", "auto", data.path()).await;
    assert_eq!((report.steps[0].name, report.failures()), ("settings", 1));
}

#[tokio::test]
async fn a_node_of_an_existing_cluster_is_warned_about_a_missing_marker() {
    let data = tempfile::tempdir().unwrap();
    let url = "file://./origin";
    let identity = node_base::authority::Identity::open(&data.path().join("tls")).unwrap();
    assert_eq!(checked(url, "auto", data.path()).await.warnings(), 0);

    std::fs::create_dir(data.path().join("raft")).unwrap();
    assert_eq!(checked(url, "auto", data.path()).await.warnings(), 1);

    let origin = crate::origin::Origin::open(url, data.path()).unwrap();
    let other = protocol::id::ClusterId::LEAST;
    origin.write_mark(other).await.unwrap();
    assert_eq!(checked(url, "auto", data.path()).await.failures(), 1);

    origin.accept(identity.cluster()).await.unwrap();
    std::fs::remove_file(data.path().join("origin.json")).unwrap();
    assert_eq!(checked(url, "auto", data.path()).await.warnings(), 0);
}

#[tokio::test]
async fn nothing_is_written_if_the_endpoint_includes_the_bucket() {
    let data = tempfile::tempdir().unwrap();
    let store = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    store.set_nonblocking(true).unwrap();
    let server = format!("http://{}", store.local_addr().unwrap());
    for (url, path) in [("s3://films", "/films"), ("s3://films/reels", "/films/")] {
        let report = checked(url, &format!("{server}{path}"), data.path()).await;
        assert_eq!(
            (report.steps.len(), report.failures()),
            (1, 1),
            "{report:#?}"
        );
        let fix = report.steps[0].remedy.as_deref().unwrap_or_default();
        assert!(fix.contains(&format!("endpoint = {server:?}")), "{fix}");
    }
    assert!(store.accept().is_err(), "the store was contacted");
}
