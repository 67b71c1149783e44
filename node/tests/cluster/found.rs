//! Tests the recovery of originals that a rolled-back catalogue doesn't know.

use std::fs;
use std::path::Path;
use std::process::Command;

use super::download_all::single_node;
use super::sequences::{run, write_frame};
use super::{eventually, reelmesh, write_video};

/// Replaces the catalogue in the folder `to`.
pub(super) fn copy_catalogue(from: &Path, to: &Path) {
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

/// The number of label files of card files, packs and attached subtitle files.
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
        .filter(|label| {
            let is_attached = label.contains("attached_to") && label.contains("\"final.srt\"");
            is_attached || label.contains("A001") || label.contains(".tar")
        })
        .count()
}

#[test]
fn a_card_and_a_shot_are_imported_after_a_rollback() {
    let mut cluster = single_node();
    let url = cluster.machines[0].url.clone();
    let [data, saved, card, shot] = ["a", "saved", "A001", "render"].map(|name| cluster.path(name));
    fs::create_dir(&card).unwrap();
    fs::write(card.join("INDEX.XML"), "<index/>").unwrap();
    write_video(card.join("a.mov").to_str().unwrap(), "320x180", 1);
    let subtitles = cluster.path("final.srt");
    fs::write(&subtitles, "1\n00:00:00,100 --> 00:00:00,900\nHallo\n").unwrap();
    write_frame(&shot, 1001, 10);
    write_frame(&shot, 1002, 20);

    cluster.machines[0].kill();
    copy_catalogue(&data, &saved);
    cluster.start(0, None);
    eventually("the node is ready", || cluster.fetch(0, "/readyz"));
    run(&url, 0, "upload", Some(&card));
    run(&url, 0, "upload --sequences", Some(&shot));
    run(
        &url,
        0,
        "transcripts import --language de a.mov",
        Some(&subtitles),
    );
    eventually("the labels and the revision are written", || {
        let blobs = data.join("blobs");
        let file = fs::read(blobs.join("revision.json")).ok()?;
        let file: serde_json::Value = serde_json::from_slice(&file).ok()?;
        // The node's start writes a revision too, which the saved catalogue also reaches.
        (count_labels(&blobs) == 4 && file["revision"].as_u64()? >= 3).then_some(())
    });

    cluster.machines[0].kill();
    copy_catalogue(&saved, &data);
    cluster.start(0, None);
    let found = || run(&url, 0, "found --data-dir", Some(&data)).len();
    eventually("the originals are set aside", || {
        (found() == 4).then_some(())
    });

    let out = cluster.path("out");
    let output = reelmesh(&[
        "extract",
        data.to_str().unwrap(),
        "-o",
        out.to_str().unwrap(),
    ]);
    let warning = String::from_utf8_lossy(&output.stderr);
    assert!(warning.contains("Not extracted: 4 files"), "{warning}");

    run(&url, 2, "found purge --data-dir", Some(&data));
    run(&url, 0, "found import --data-dir", Some(&data));
    assert_eq!(found(), 0);
    assert_eq!(run(&url, 0, "cards ls", None)[0]["name"], "A001");
    let transcripts = run(&url, 0, "transcripts ls a.mov", None);
    assert_eq!(transcripts[0]["filename"], "final.srt");
    assert_eq!(transcripts[0]["language"], "de");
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
    let output = reelmesh(&["--server", &url, "deletions", "resume", "--yes"]);
    let text = String::from_utf8_lossy(&output.stdout);
    assert!(
        text.ends_with("resumed.\n") && !text.contains("On hold"),
        "{text}"
    );
    assert!(!is_held());
}
