//! Tests of uploading identical files with one command.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::time::{Duration, SystemTime};

use super::download_all::single_node;
use super::sequences::run;

#[test]
fn copies_with_the_same_time_in_different_folders_are_separate_items() {
    let cluster = single_node();
    let url = cluster.machines[0].url.as_str();
    let modified = SystemTime::UNIX_EPOCH + Duration::from_secs(1_000_000_000);
    let copies = ["ep1", "ep2", "ep3", "ep4"].map(|episode| {
        fs::create_dir(cluster.path(episode)).unwrap();
        let path = cluster.path(episode).join("script.pdf");
        fs::write(&path, "%PDF-1.4 ".repeat(100_000)).unwrap();
        File::open(&path).unwrap().set_modified(modified).unwrap();
        path.display().to_string()
    });

    let events = run(url, 0, &format!("upload {}", copies.join(" ")), None);

    let uploaded = events.iter().filter(|event| event["event"] == "uploaded");
    assert_eq!(uploaded.count(), copies.len());
    let named: BTreeSet<&str> = events
        .iter()
        .filter_map(|event| event["video"].as_str())
        .collect();
    let videos = run(url, 0, "ls", None);
    let ids = videos.iter().map(|video| video["id"].as_str().unwrap());
    assert_eq!(videos.len(), copies.len());
    assert_eq!(named, ids.collect());
}
