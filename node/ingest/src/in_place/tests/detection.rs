//! Tests of `detect` on external storage.

use catalog::library::video::FileKind;
use testkit::world::upload_id;

use super::*;

fn detect_all() -> Filter {
    Filter::configured(&[], Some(Detect::ALL), None, None).unwrap()
}

fn detect_none() -> Filter {
    Filter::configured(&[], Some(Detect::NONE), None, None).unwrap()
}

#[tokio::test]
async fn an_upgrade_lists_the_documents_that_a_storage_has_ignored() {
    let mut studio = Studio::new().await;
    studio.service.options.filter = detect_none();
    for name in ["a.mov", "call sheet.pdf"] {
        studio.write(name, name);
    }
    studio.sync().await;

    let data = tempfile::tempdir().unwrap();
    let record = data.path().join("upgraded");
    fs::write(&record, i64::MAX.to_string()).unwrap();
    studio.service.options.filter = Filter::default();
    studio.service.options.filter.backlog.record = Some(record);
    studio.write("b.mov", "was always imported");
    studio.sync().await;

    assert_eq!(studio.catalog.read(|all| all.videos().count()), 2);
    assert!(studio.warnings.borrow()[0].contains("such as call sheet.pdf (1 in total)"));
}

#[tokio::test]
async fn documents_and_grades_need_detect_and_stay_without_it() {
    let mut studio = Studio::new().await;
    studio.service.options.filter = detect_none();
    for name in ["a.mov", "a.cdl", "call sheet.pdf"] {
        studio.write(name, name);
    }
    studio.sync().await;
    assert_eq!(studio.catalog.read(|all| all.videos().count()), 1);

    for filter in [detect_all(), detect_none()] {
        studio.service.options.filter = filter;
        studio.sync().await;

        for (name, kind) in [
            ("a.cdl", FileKind::Sidecar),
            ("call sheet.pdf", FileKind::Document),
        ] {
            let file = studio.video(name);
            assert_eq!(file.kind(), kind);
            assert!(file.state_in_place().is_some());
        }
    }
}

#[tokio::test]
async fn an_uploaded_file_gets_no_second_item_if_duplicates_are_detected() {
    for (filter, content, expected) in [
        (detect_all(), "one", 1),
        (detect_all(), "two", 2),
        (detect_none(), "one", 2),
    ] {
        let mut studio = Studio::new().await;
        propose(&studio.catalog, commands::open(1, "a.mov", 3, NodeId(1))).await;
        let complete = commands::complete_upload(upload_id(1), BlobHash::of(b"one"), NodeId(1));
        propose(&studio.catalog, complete).await;

        studio.service.options.filter = filter;
        studio.write("Day 1/a.mov", content);
        studio.sync().await;

        assert_eq!(studio.catalog.read(|all| all.videos().count()), expected);
        assert!(studio.warnings.borrow().is_empty());
    }
}

#[tokio::test]
async fn the_audio_of_a_shot_is_an_item_beside_a_video_with_its_name() {
    let mut studio = Studio::new().await;
    let filter = detect_all();
    let frames = filter.frames.as_ref().unwrap();
    frames.add_sequence("sh", &"a.####.exr".parse().unwrap());
    studio.service.options.filter = filter;
    for path in ["sh/a.mov", "sh/a.wav", "sh/b.mov", "sh/b.wav"] {
        studio.write(path, path);
    }
    studio.sync().await;

    studio.catalog.read(|all| {
        let names: BTreeSet<&str> = all
            .videos()
            .filter(|file| file.is_media())
            .map(|file| file.filename.as_str())
            .collect();
        assert_eq!(names, BTreeSet::from(["a.mov", "a.wav", "b.mov"]));
    });
}
