//! Replays the logs of earlier releases; the catalogue must match theirs byte for byte.

use std::fs::{self, File};
use std::path::Path;
use std::process::Command;

use coordinator::raft::Backup;
use protocol::format_level::FormatLevel;
use tempfile::TempDir;

use super::options;

#[tokio::test]
async fn the_log_of_464a10b_gives_the_same_catalogue() {
    replay("464a10b").await;
}

#[tokio::test]
async fn the_log_of_f5b1a520_gives_the_same_catalogue() {
    replay("f5b1a520").await;
}

#[tokio::test]
async fn the_log_of_aa2fe677_gives_the_same_catalogue() {
    replay("aa2fe677").await;
}

#[tokio::test]
async fn the_log_of_edd2b89d_gives_the_same_catalogue() {
    replay("edd2b89d").await;
}

#[tokio::test]
async fn the_log_of_585cf39e_gives_the_same_catalogue() {
    replay("585cf39e").await;
}

#[tokio::test]
async fn the_log_of_e9d34256_gives_the_same_catalogue() {
    replay("e9d34256").await;
}

#[test]
fn a_backup_in_an_envelope_is_read() {
    let releases = Path::new(env!("CARGO_MANIFEST_DIR")).join("../tests/released");
    let backup = Backup::read(&releases.join("e9d34256/envelope.backup")).expect("whole");

    assert_eq!(backup.catalog.level(), FormatLevel::SIXTH);
    assert!(backup.catalog.has_users());
}

async fn replay(commit: &str) {
    let dir = TempDir::new().expect("a folder");
    let releases = Path::new(env!("CARGO_MANIFEST_DIR")).join("../tests/released");
    let archive = releases.join(commit).join("log.tar.xz");
    let unpacked = Command::new("tar")
        .arg("-xJf")
        .arg(archive)
        .arg("-C")
        .arg(dir.path())
        .status();
    assert!(unpacked.expect("tar is there").success());
    let stopped = Backup::of_stopped(options(dir.path())).await;
    let catalog = stopped.expect("opens").backup;
    let file = dir.path().join("now");
    let written = File::create(&file).expect("writable");
    catalog.write(&written).expect("written");
    let (now, then) = (fs::read(&file), fs::read(dir.path().join("backup")));
    // Compare record by record first, for a more useful failure message.
    let then_read = Backup::read(&dir.path().join("backup")).expect("whole");
    let pairs = catalog.catalog.records().zip(then_read.catalog.records());
    for (now, then) in pairs {
        assert_eq!(now, then);
    }
    assert!(now.expect("readable") == then.expect("readable"));
}
