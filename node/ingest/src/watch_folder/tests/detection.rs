//! Tests of `detect`, of source folders, and of frames that change or fail their checksum.

use std::fs;

use catalog::library::video::{FileKind, Video};
use node_base::listing::stamp;
use node_storage::blob::fixture::propose;
use protocol::upload::Detect;
use testkit::world::upload_id;

use super::*;
use crate::render_folder::sample_png;
use crate::watch_folder::imported_files::Change;
use crate::watch_folder::sequences::Sequences;

fn detect_all(options: &mut Options) {
    options.filter = Filter::configured(&[], Some(Detect::ALL), None, None).unwrap();
}

impl World {
    fn file(&self, name: &str) -> Video {
        self.catalogue.read(|all| {
            let found = all.videos().find(|video| video.filename == name);
            Video::clone(found.unwrap())
        })
    }

    fn write_frame(&self, number: u32, bytes: &[u8]) -> PathBuf {
        fs::create_dir_all(self.path("sh010")).unwrap();
        let path = self.path(&format!("sh010/a.{number}.png"));
        fs::write(&path, bytes).unwrap();
        path
    }

    /// Starts a node that imports sequences, and returns its status after a few polls.
    async fn import_frames(&self) -> Status {
        let mut node = self
            .start(|options| options.filter = Filter::configured(&[], None, None, None).unwrap());
        let service = &node.service;
        let mut sequences =
            Sequences::new(&service.options, &service.handle, &service.status).unwrap();

        for second in [10, 20, 30, 40, 50] {
            node.poll(second).await;
            sequences.step(Timestamp::from_millis(second * 1000)).await;
        }
        node.status.borrow().clone()
    }
}

#[tokio::test]
async fn a_video_on_no_card_has_its_source_folder_and_its_library_folder() {
    let world = World::new();
    let mut node = world.start(|_| {});
    world.write("ep02/sh010.mov", "shot");
    node.settle(0).await;

    let video = world.file("sh010.mov");
    assert_eq!(
        *video.source_folders,
        [world.path("ep02").to_str().unwrap()]
    );
    let folder = world
        .catalogue
        .read(|all| all.folder_path(video.folder.unwrap()));
    assert_eq!(folder, "in/ep02");
}

#[tokio::test]
async fn a_video_from_before_format_level_5_is_put_into_its_folder() {
    let world = World::new();
    let mut node = world.start(|_| {});
    world.write("ep02/a.mov", "shot");
    node.settle(0).await;

    // Point the journal to a video that came without an intake.
    propose(&world.catalogue, commands::open(1, "old.mov", 4, NodeId(1))).await;
    let complete = commands::complete_upload(upload_id(1), BlobHash::of(b"shot"), NodeId(1));
    propose(&world.catalogue, complete).await;
    let path = PathBuf::from("ep02/a.mov");
    let mut entry = node.journal.known().get(&path).unwrap().clone();
    entry.video = Some(world.file("old.mov").id);
    let file = Some(entry);
    node.journal.record(vec![Change { path, file }]).unwrap();
    drop(node);
    assert_eq!(world.file("old.mov").folder, None);

    world.start(detect_all).poll(100).await;
    let old = world.file("old.mov");
    let folder = world
        .catalogue
        .read(|all| all.folder_path(old.folder.unwrap()));
    assert_eq!(folder, "in/ep02");
    assert!(!old.detects(Detect::SPANS));
}

#[tokio::test]
async fn the_small_files_of_a_card_are_batched_and_imported_once() {
    let world = World::new();
    let mut node = world.start(|options| options.cards = true);
    for (name, content) in [("a.mov", "video"), ("b.bin", "same"), ("c.bin", "same")] {
        world.write(&format!("A001/{name}"), content);
    }
    node.settle(0).await;

    // A batch needs no upload session.
    let has_session = ["a.mov", "b.bin", "c.bin"].map(|name| {
        let upload = world.file(name).upload.unwrap();
        node.service.handle.find(upload).is_ok()
    });
    assert_eq!(has_session, [true, false, false]);

    node.settle(100).await;
    assert_eq!(node.status.borrow().taken, 3);
    assert_eq!(world.cards(), ["a.mov=5 b.bin=4 c.bin=4"]);
    world.catalogue.read(|all| {
        let card = all.cards().next().unwrap().id;
        assert_eq!(all.manifest(card).count(), 3);
        assert!(all.unmet_paths(card, &[]).is_empty());
    });
}

#[tokio::test]
async fn every_subfolder_with_media_is_a_card() {
    let world = World::new();
    for path in [
        "S001/12A.WAV",
        "R001/A1.RDC/A1_001.R3D",
        "sh010/scan.log",
        "docs/a.txt",
    ] {
        world.write(path, "data");
    }
    world.write_frame(1001, &sample_png(9));

    let mut node = world.start(|_| {});
    node.poll(0).await;
    assert!(node.status.borrow().problems[0].contains("camera raw files"));

    let mut node = world.start(|options| {
        detect_all(options);
        options.cards = true;
    });
    node.settle(0).await;
    assert_eq!(
        world.cards(),
        ["12A.WAV=4", "A1.RDC/A1_001.R3D=4", "scan.log=4"]
    );
}

#[tokio::test]
async fn an_upgrade_lists_the_backlog_and_imports_only_new_files() {
    let world = World::new();
    for path in ["a.mov", "b.wav", "R001/A1.RDC/A1_001.R3D"] {
        world.write(path, path);
    }
    let frame = world.write_frame(1001, &sample_png(9));

    let arrived_ms = |path: &Path| stamp(&path.metadata().unwrap()).arrived_ns() / 1_000_000;
    let upgraded_ms = arrived_ms(&frame) + 1;
    world.write("c.wav", "new");
    // The file system's clock is coarse.
    while arrived_ms(&world.path("c.wav")) < upgraded_ms {
        world.write("c.wav", "new");
    }

    // The second start keeps the time of the first.
    for now_ms in [i64::try_from(upgraded_ms).unwrap(), 0] {
        let mut filter = Filter::configured(&[], None, None, None).unwrap();
        filter.backlog.record = Some(world.dir.path().join("upgraded"));
        filter
            .backlog
            .open(true, Timestamp::from_millis(now_ms))
            .unwrap();
        let mut node = world.start(|options| (options.filter, options.cards) = (filter, true));
        let mut sequences = node.service.sequences().unwrap();
        for second in [10, 20, 30] {
            node.poll(second).await;
            sequences.step(Timestamp::from_millis(second * 1000)).await;
        }

        assert_eq!(world.videos(), ["a.mov", "c.wav"]);
        let problems = node.status.borrow().problems.concat();
        let listed = "sh010/a.####.png, R001/A1.RDC/A1_001.R3D, b.wav (3 in total)";
        assert!(problems.contains(listed), "{problems}");
    }
}

#[tokio::test]
async fn an_empty_mount_point_is_reported_until_it_has_files() {
    let world = World::new();
    let mut node = world.start(|_| {});
    fs::write(world.dir.path().join("journal.mounted"), "").unwrap();
    node.poll(0).await;
    assert!(node.status.borrow().problems[0].contains("it is an empty mount point"));

    world.write("a.mov", "video");
    node.poll(10).await;
    assert!(node.status.borrow().problems.is_empty());
}

#[tokio::test]
async fn a_camera_proxy_is_no_video() {
    let world = World::new();
    let mut node = world.start(|_| {});
    world.write("A001/PRIVATE/M4ROOT/CLIP/C0001.MOV", "original");
    world.write("A001/PRIVATE/M4ROOT/SUB/C0001S03.MOV", "proxy");
    node.settle(0).await;

    assert_eq!(world.videos(), ["C0001.MOV"]);
}

#[tokio::test]
async fn documents_and_sidecars_are_imported_and_a_custom_pattern_limits_the_media() {
    let world = World::new();
    for name in ["a.mov", "b.wav", "a.cdl", "call sheet.pdf"] {
        world.write(name, name);
    }

    let custom = |options: &mut Options| {
        detect_all(options);
        options.has_custom_pattern = true;
    };
    world.start(custom).settle(100).await;
    assert_eq!(world.videos(), ["a.mov"]);
    assert_eq!(world.file("a.cdl").kind(), FileKind::Sidecar);
    assert!(world.file("call sheet.pdf").is_document());

    world.start(detect_all).settle(200).await;
    assert_eq!(world.videos(), ["a.mov", "b.wav"]);
}

#[tokio::test]
async fn equal_files_in_two_folders_are_two_videos() {
    let world = World::new();
    for path in ["edit/cut.mov", "to_client/cut.mov"] {
        world.write(path, "cut");
        world.renew(path, Some(7));
    }
    world.start(detect_all).settle(0).await;

    assert_eq!(world.videos(), ["cut.mov", "cut.mov"]);
}

#[tokio::test]
async fn a_frame_that_is_overwritten_with_the_same_size_and_time_is_imported_again() {
    let world = World::new();
    let first = sample_png(9);
    let mut second = first.clone();
    second[45] ^= 1;
    world.write_frame(1002, &first);
    let path = world.write_frame(1001, &first);
    assert_eq!(world.import_frames().await.taken, 2);

    for (content, expected) in [(&first, 0), (&second, 1), (&first, 1)] {
        let before = path.metadata().unwrap();
        // The file system's clock is coarse.
        while stamp(&path.metadata().unwrap()) == stamp(&before) {
            fs::write(&path, content).unwrap();
            let file = fs::File::open(&path).unwrap();
            file.set_modified(before.modified().unwrap()).unwrap();
        }

        let status = world.import_frames().await;
        assert_eq!((status.taken, status.problems), (expected, Vec::new()));
    }
}

#[tokio::test]
async fn a_frame_that_fails_its_checksum_is_refused_until_it_is_copied_again() {
    let world = World::new();
    let good = sample_png(9);
    let mut damaged = good.clone();
    damaged[45] ^= 1;
    world.write_frame(1001, &good);
    world.write_frame(1002, &damaged);
    let entries = [1001, 1002].map(|number| {
        format!("<hash><file>sh010/a.{number}.png</file><md5>c86565ddc970c445bbb11af230c48f23</md5></hash>")
    });
    world.write(
        "day.mhl",
        &format!("<hashlist>{}</hashlist>", entries.concat()),
    );
    world.write("a.mov", "makes the folder report missing files");

    let status = world.import_frames().await;
    assert_eq!((status.taken, status.problems.len()), (3, 1), "{status:?}");
    assert!(status.problems[0].starts_with("sh010/a.1002.png was not imported: its md5"));

    world.write_frame(1002, &good);
    let status = world.import_frames().await;
    assert_eq!((status.taken, status.problems), (1, Vec::new()));
}
