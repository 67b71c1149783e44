//! Tests importing an archive after a rollback, and taking it over without a backup or indexes.

use std::fs::{self, File};
use std::time::{Duration, SystemTime};

use api_types::Page;
use api_types::library::video::Video;
use serde_json::Value;

use super::download_all::single_node;
use super::found::copy_catalogue;
use super::sequences::run;
use super::{Cluster, done, eventually, reelmesh, write_video};

fn add_archive(cluster: &Cluster, name: &str) {
    let folder = cluster.path(name);
    fs::create_dir(&folder).expect("created");

    let config = fs::read_to_string(cluster.file()).expect("read");
    let url = folder.display();
    let config = format!("{config}[[archive]]\nname = '{name}'\nurl = '{url}'\n");
    fs::write(cluster.file(), config).expect("written");
}

fn start(cluster: &mut Cluster, archives: &[&str]) {
    cluster.start(0, None);
    eventually("the format level is the newest", || {
        let level: Value = cluster.json(0, "/api/v1/cluster/level")?;
        level["next"].is_null().then_some(())
    });

    let url = cluster.machines[0].url.as_str();
    for &name in archives {
        eventually("the archive is readable", || {
            let args = ["--server", url, "originals", "import", name, "--dry-run"];
            reelmesh(&args).status.success().then_some(())
        });
    }
}

#[test]
fn a_card_is_recovered_from_an_archive() {
    let mut cluster = single_node();
    let url = cluster.machines[0].url.clone();
    let send = |args: &str| run(&url, 0, args, None).pop().unwrap_or_default();
    let [data, saved, card] = ["a", "saved", "A001"].map(|name| cluster.path(name));

    let clip = card.join("a.mov");
    let camera_time = SystemTime::UNIX_EPOCH + Duration::from_secs(1_000_000_000);
    fs::create_dir_all(card.join("GENERAL")).unwrap();
    write_video(clip.to_str().unwrap(), "320x180", 1);
    File::open(clip).unwrap().set_modified(camera_time).unwrap();
    run(&url, 0, "upload", Some(&card));
    let uploaded: Page<Video> = cluster.json(0, "/api/v1/videos").unwrap();

    cluster.machines[0].kill();
    copy_catalogue(&data, &saved);
    add_archive(&cluster, "nas");
    start(&mut cluster, &["nas"]);
    send("originals archive --card A001 --keep --wait");

    // The older catalogue has the video, but not its copy.
    cluster.machines[0].kill();
    copy_catalogue(&saved, &data);
    start(&mut cluster, &["nas"]);
    let import = send("originals import nas");
    assert_eq!(import["files"], 0, "{import}");
    assert_eq!(import["relinked"]["files"], 1, "{import}");
    for (project, is_found) in [("Library", true), ("library", false)] {
        let import = ["originals", "import", "nas", "--project", project];
        let output = reelmesh(&[&["--server", &url][..], &import].concat());
        let notices = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.success(), is_found, "{notices}");
    }

    // The machine and the indexes are lost.
    cluster.machines[0].kill();
    fs::rename(&data, cluster.path("lost")).unwrap();
    let indexes = fs::read_dir(cluster.path("nas/.reelmesh/folders/Library/A001")).unwrap();
    for index in indexes.flatten().filter(|file| file.file_name() != "owner") {
        fs::remove_file(index.path()).unwrap();
    }
    add_archive(&cluster, "new");
    done(&[
        "cluster",
        "init",
        "--config",
        &cluster.file(),
        "--node",
        "a",
    ]);
    start(&mut cluster, &["nas", "new"]);

    let owner = || fs::read_to_string(cluster.path("nas/.reelmesh/cluster")).unwrap();
    let previous = owner();
    for option in ["--dry-run", "--yes"] {
        let report = send(&format!("originals take-over nas {option}"));
        assert_eq!(report["takeover"]["other_owner"], previous, "{report}");
        assert_eq!(report["import"]["files"], 1, "{report}");
    }
    assert_ne!(owner(), previous);
    let imported: Page<Video> = cluster.json(0, "/api/v1/videos").unwrap();
    assert!(imported.items[0].created_at >= uploaded.items[0].created_at);

    send("archives drain nas --to new --wait");
    let drained = cluster.path("new/Library/A001");
    let metadata = drained.join("a.mov").metadata().unwrap();
    assert_eq!(metadata.modified().unwrap(), camera_time);
    assert!(drained.join("GENERAL").is_dir());
}
