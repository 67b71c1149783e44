//! Tests against simulated stores that are slow, incomplete or different from AWS.

use std::time::{Duration, Instant};

use bytes::Bytes;
use node_base::config;
use node_base::config::{ByteSize, Span};

use super::check::Outcome;
use super::fake_store::{Behaviour, FakeStore};
use super::{Headers, Origin, UnfinishedList, check, fake_store};

#[tokio::test]
async fn a_slow_upload_may_take_longer_than_the_timeout() {
    let store = FakeStore::start(Behaviour {
        bytes_a_second: Some(100_000),
        ..Behaviour::default()
    });
    let section = config::Origin {
        request_timeout: Span::from_millis(1000),
        ..store.section()
    };
    let began = Instant::now();
    let origin = FakeStore::origin(&section);
    let put = origin.put("a.m4s", Bytes::from(vec![7; 500_000]));
    put.await.expect("it moves, if slowly");
    assert!(began.elapsed() > Duration::from_secs(4), "the line is slow");
    assert_eq!(store.keys(), ["a.m4s"]);
}

#[tokio::test]
async fn a_store_with_a_private_authority_is_trusted_by_its_ca_file() {
    let (store, authority) = FakeStore::start_with_tls();
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("authority.pem");
    std::fs::write(&file, authority).unwrap();
    let unknown = config::Origin {
        endpoint: format!("https://{}", store.address),
        ..store.section()
    };
    let put = |section: &config::Origin| {
        let origin = FakeStore::origin(section);
        async move { origin.put("a.m4s", Bytes::from_static(b"1")).await }
    };
    let error = put(&unknown).await.unwrap_err().to_string();
    assert!(error.contains("origin.ca_file"), "{error}");
    let trusted = config::Origin {
        ca_file: file.to_str().unwrap().to_owned(),
        ..unknown
    };
    put(&trusted).await.expect("its authority is known");
    assert_eq!(store.keys(), ["a.m4s"]);
}

#[tokio::test]
async fn a_store_that_never_answers_times_out() {
    let store = FakeStore::start(Behaviour {
        silent: true,
        ..Behaviour::default()
    });
    let section = config::Origin {
        request_timeout: Span::from_millis(400),
        ..store.section()
    };
    let origin = FakeStore::origin(&section);
    for bytes in [10, 3_000_000] {
        let began = Instant::now();
        let put = origin.put("a.m4s", Bytes::from(vec![7; bytes])).await;
        let error = put.expect_err("nobody answers");
        assert!(error.is_outage(), "{error}");
        assert!(error.to_string().contains("request_timeout"), "{error}");
        assert!(began.elapsed() < Duration::from_secs(5));
    }
}

#[tokio::test]
async fn a_store_without_bulk_deletion_gets_single_requests() {
    let store = FakeStore::start(Behaviour {
        deletes_singly: true,
        ..Behaviour::default()
    });
    let origin = FakeStore::origin(&store.section());
    for _ in 0..2 {
        for key in ["a", "b", "c"] {
            origin.put(key, Bytes::from_static(b"1")).await.unwrap();
        }
        let keys = ["b", "c"].map(str::to_owned);
        origin.delete_all(keys).await.unwrap();
        origin.delete("a").await.unwrap();
        assert!(store.keys().is_empty(), "{:?}", store.keys());
    }
    let requests = store.requests();
    let at_once = requests.iter().filter(|line| line.contains("?delete"));
    assert_eq!(
        at_once.count(),
        1,
        "bulk deletion is tried once: {requests:?}"
    );
}

#[tokio::test]
async fn unfinished_uploads_on_later_pages_are_found() {
    let others = (0..2500).map(|number| format!("backups/{number:05}"));
    let store = FakeStore::start(Behaviour {
        unfinished: others.chain(["hls/a/b/c.mp4".to_owned()]).collect(),
        ..Behaviour::default()
    });
    let found = FakeStore::origin(&store.section())
        .unfinished()
        .await
        .unwrap();
    let UnfinishedList::Found(found) = found else {
        panic!("the store lists them");
    };
    assert_eq!(found.len(), 2501);
    assert_eq!(found[2500].key, "hls/a/b/c.mp4");
}

#[tokio::test]
async fn only_large_files_are_uploaded_in_parts() {
    let store = FakeStore::start(Behaviour::default());
    let section = config::Origin {
        part_size: ByteSize::from_bytes(64 << 20),
        ..store.section()
    };
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(file.path(), vec![7; 20 << 20]).unwrap();
    let origin = FakeStore::origin(&section);
    let headers = Headers {
        content_type: "video/mp4",
        cache_control: "public",
    };
    origin.put_file("film", file.path(), headers).await.unwrap();
    assert_eq!(store.requests(), ["PUT /films/film"]);
}

#[tokio::test]
async fn the_check_reports_a_bucket_with_versions() {
    for keeps_versions in [false, true] {
        let store = FakeStore::start(Behaviour {
            keeps_versions,
            ..Behaviour::default()
        });
        let section = store.section();
        let data = std::path::Path::new("/nowhere");
        let report = check::run(&section, data, &fake_store::keys, "https://page.example").await;
        let step = report.steps.iter().find(|step| step.name == "versions");
        let step = step.expect("it is tried");
        let expect = if keeps_versions {
            Outcome::Warning
        } else {
            Outcome::Ok
        };
        assert_eq!(step.outcome, expect, "{report:#?}");
    }
}

/// The metadata service has a custom address, and the environment contains no credentials.
#[tokio::test]
async fn the_environment_sets_the_address_of_the_metadata_service() {
    let store = FakeStore::start(Behaviour::default());
    let endpoint = format!("http://{}", store.address);
    let home = tempfile::tempdir().unwrap();
    std::fs::create_dir(home.path().join(".aws")).unwrap();
    let config = "[profile edit]\nrole_arn = arn:aws:iam::1:role/x\n";
    std::fs::write(home.path().join(".aws/config"), config).unwrap();
    let environment = |name: &str| match name {
        "AWS_METADATA_ENDPOINT" => Some(endpoint.clone()),
        "AWS_PROFILE" => Some("edit".to_owned()),
        "HOME" => Some(home.path().to_string_lossy().into_owned()),
        _ => None,
    };
    let origin = Origin::from_section(&store.section(), home.path(), &environment).unwrap();
    let error = origin.size("a").await.unwrap_err().to_string();
    assert_eq!(store.requests()[0], "PUT /latest/api/token");
    assert!(error.contains("role_arn"), "the profile was meant: {error}");
}
