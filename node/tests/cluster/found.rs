//! Tests the recovery of originals that a rolled-back catalogue doesn't know.

use std::fs;
use std::path::Path;
use std::process::Command;

use super::download_all::single_node;
use super::eventually;
use super::sequences::{run, write_frame};

/// Replaces the catalogue in the folder `to`.
fn copy_catalogue(from: &Path, to: &Path) {
    for name in ["raft", "snap"] {
        fs::create_dir_all(to.join(name)).expect("created");
        fs::remove_dir_all(to.join(name)).expect("removed");

        let status = Command::new("cp")
            .arg("-a")
            .arg(from.join(name))
            .arg(to)
            .status();
        assert!(status.expect("starts").success());
    }
}

/// The number of label files of card files and packs.
fn count_labels(blobs: &Path) -> usize {
    let entries = |folder: &Path| fs::read_dir(folder).into_iter().flatten().flatten();

    entries(blobs)
        .flat_map(|folder| entries(&folder.path()))
        .map(|file| file.path())
        .filter(|path| {
            path.extension()
                .is_some_and(|extension| extension == "json")
        })
        .filter_map(|path| fs::read_to_string(path).ok())
        .filter(|label| label.contains("A001") || label.contains(".tar"))
        .count()
}

#[test]
fn a_card_and_a_shot_are_imported_after_a_rollback() {
    let mut cluster = single_node();
    let url = cluster.machines[0].url.clone();
    let [data, saved, card, shot] = ["a", "saved", "A001", "render"].map(|name| cluster.path(name));
    fs::create_dir(&card).unwrap();
    fs::write(card.join("INDEX.XML"), "<index/>").unwrap();
    write_frame(&shot, 1001, 10);
    write_frame(&shot, 1002, 20);

    cluster.machines[0].kill();
    copy_catalogue(&data, &saved);
    cluster.start(0, None);
    eventually("the node is ready", || cluster.fetch(0, "/readyz"));
    run(&url, 0, "upload", Some(&card));
    run(&url, 0, "upload --sequences", Some(&shot));
    eventually("the labels and the revision are written", || {
        let blobs = data.join("blobs");
        (count_labels(&blobs) == 2 && blobs.join("revision.json").exists()).then_some(())
    });

    cluster.machines[0].kill();
    copy_catalogue(&saved, &data);
    cluster.start(0, None);
    let found = || run(&url, 0, "found --data-dir", Some(&data)).len();
    eventually("both originals are set aside", || {
        (found() == 2).then_some(())
    });

    run(&url, 2, "found purge --data-dir", Some(&data));
    run(&url, 0, "found import --data-dir", Some(&data));
    assert_eq!(found(), 0);
    assert_eq!(run(&url, 0, "cards ls", None)[0]["name"], "A001");
    eventually("the shot has its frames", || {
        let videos = run(&url, 0, "ls", None);
        videos
            .iter()
            .any(|video| video["sequence"]["files"] == 2)
            .then_some(())
    });

    let is_held = || run(&url, 0, "deletions", None)[0]["holds"][0].is_object();
    run(&url, 2, "deletions resume", None);
    assert!(is_held());
    run(&url, 0, "deletions resume --yes", None);
    assert!(!is_held());
}
