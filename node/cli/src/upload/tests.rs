//! Tests of the steps from a command line to the files and shots to send.

use std::fs;
use std::path::Path;

use api_types::upload::ingest::IngestAction;
use clap::Parser;
use protocol::id::{BlobHash, VideoId};
use protocol::upload::Detect;
use tempfile::TempDir;

use super::choices::{Choices, parse_into};
use super::events::ExpectedVideo;
use super::folder::{Folder, Item};
use super::{Args, dry_run, listing, plan, prepare};
use crate::{Error, Kind};

#[derive(Parser)]
struct Line {
    #[command(flatten)]
    args: Args,
}

fn tree(paths: &[&str]) -> TempDir {
    let dir = tempfile::Builder::new().prefix("shoot").tempdir().unwrap();
    for path in paths {
        let path = dir.path().join(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, "some content").unwrap();
    }
    dir
}

fn parse(root: &Path, paths: &[&str], options: &str) -> Args {
    let mut words = vec!["upload".to_owned()];
    words.extend(options.split_whitespace().map(str::to_owned));
    words.extend(
        paths
            .iter()
            .map(|path| root.join(path).display().to_string()),
    );
    Line::try_parse_from(words).unwrap().args
}

const fn choices(args: &Args) -> Choices<'_> {
    Choices {
        args,
        project: None,
    }
}

async fn plan_all(root: &Path, paths: &[&str], options: &str) -> Vec<Folder> {
    let args = parse(root, paths, options);
    let choices = choices(&args);

    let mut folders = Vec::new();
    for listed in listing::list(&choices).await.unwrap().listed {
        let planned = plan::local(&listed, choices.request(&listed)).unwrap();
        folders.push(Folder::new(&choices, &listed, &planned).unwrap());
    }
    folders
}

fn card_paths(folder: &Folder) -> Vec<&str> {
    folder
        .items
        .iter()
        .filter_map(|item| Some(item.location.as_ref()?.path.as_str()))
        .collect()
}

#[tokio::test]
async fn every_file_is_uploaded_or_reported() {
    let uploaded = ["a.mov.tmp", "taken/b.mov", "~day/c.mov"];
    let others = [".DS_Store", ".Trashes/d.mov", ".private/e.mov"];
    let dir = tree(&[uploaded, others].concat());
    let root = dir.path();
    fs::write(root.join("EMPTY.TXT"), "").unwrap();
    std::os::unix::fs::symlink("taken/b.mov", root.join("link.mov")).unwrap();

    let folder = plan_all(root, &["taken/.."], "").await.remove(0);
    assert!(folder.name.starts_with("shoot"));
    assert_eq!(card_paths(&folder), uploaded);
    assert_eq!(folder.empty[0].path, "EMPTY.TXT");
    let skipped = folder.skipped.values();
    let reasons: Vec<_> = skipped.filter_map(|why| why.reason.as_str()).collect();
    assert_eq!(reasons, ["hidden", "symlink"]);

    // The hidden folder counts as a missing file, but the symbolic link holds no data.
    assert_eq!(folder.empty[0].files, Some(5));
}

#[tokio::test]
async fn the_system_files_that_are_left_out_are_named() {
    let dir = tree(&[".DS_Store", "CLIP/Thumbs.db", "CLIP/a.mov"]);
    let root = dir.path().display();

    for (options, expected) in [
        (
            "--detect none",
            format!("1 operating system file: {root}/.DS_Store"),
        ),
        (
            "",
            format!("2 operating system files: {root}/CLIP/Thumbs.db, {root}/.DS_Store"),
        ),
    ] {
        let folder = plan_all(dir.path(), &[""], options).await.remove(0);
        assert_eq!(
            folder.system_files_notice(),
            Some(format!("Left out {expected}"))
        );
        assert!(folder.skipped.is_empty());
    }
}

#[tokio::test]
async fn files_with_the_same_name_and_size_can_become_one_video() {
    let names = ["ep1/a.mov", "ep1/b.mov", "ep2/a.mov"];
    let dir = tree(&names);

    for (options, expected) in [
        ("--detect duplicates", ExpectedVideo::Unknown),
        ("--detect none", ExpectedVideo::New),
    ] {
        let all = plan_all(dir.path(), &names, options).await;
        let mut items: Vec<Item> = all.into_iter().flat_map(|folder| folder.items).collect();
        prepare::mark_possible_duplicates(&mut items);

        let videos: Vec<ExpectedVideo> = items.iter().map(|item| item.expected).collect();
        assert_eq!(videos, [expected, ExpectedVideo::New, expected]);
    }
}

#[tokio::test]
async fn a_duplicate_that_must_be_sent_expects_the_existing_video() {
    let dir = tree(&["a.mov"]);
    let args = parse(dir.path(), &["a.mov"], "--detect all");
    let choices = choices(&args);
    let listed = listing::list(&choices).await.unwrap().listed.remove(0);
    let mut planned = plan::local(&listed, choices.request(&listed)).unwrap();
    let video: VideoId = "01a2c3be-5d9f-71e3-87a3-872e938b9ea1".parse().unwrap();
    planned.plan.files[0].video = Some(video);

    let folder = Folder::new(&choices, &listed, &planned).unwrap();

    assert_eq!(folder.items[0].stored, None);
    assert_eq!(folder.items[0].expected, ExpectedVideo::Existing(video));
}

#[tokio::test]
async fn a_camera_card_hides_only_its_own_frames() {
    let on_card = "A001/PRIVATE/M4ROOT/b.1001.dpx";
    let dir = tree(&[on_card, "v1/a.1001.exr", "v1/a.1002.exr"]);

    for options in ["", "--sequences", "--detect none --fps 24"] {
        let folder = plan_all(dir.path(), &[""], options).await.remove(0);
        assert_eq!(card_paths(&folder), [on_card]);
        assert_eq!(
            folder.shots[0].shot.path(),
            dir.path().join("v1/a.####.exr")
        );
    }

    let folder = plan_all(dir.path(), &[""], "--no-sequences")
        .await
        .remove(0);
    assert_eq!(folder.items.len(), 3);
}

#[tokio::test]
async fn named_files_are_grouped_as_in_a_folder() {
    let names = ["a.1001.exr", "b.1001.png", "b.1002.png", "c.1001.png"];
    let dir = tree(&names);

    for (options, expected) in [
        ("", (2, 1)),
        ("--sequences", (3, 0)),
        ("--frames 1002", (1, 0)),
        ("--no-sequences", (0, 4)),
        ("--detect none", (0, 4)),
    ] {
        let all = plan_all(dir.path(), &names, options).await;
        let shots: usize = all.iter().map(|folder| folder.shots.len()).sum();
        let files: usize = all.iter().map(|folder| folder.items.len()).sum();
        assert_eq!((shots, files), expected, "{options}");
    }
}

#[tokio::test]
async fn a_pattern_sends_its_new_frames_and_its_own_audio() {
    let dir = tree(&["a.1001.exr", "a.1002.exr", "a.1003.exr", "a.wav", "b.wav"]);
    let args = parse(
        dir.path(),
        &["a.####.exr"],
        "--frames 1002-1003 --into Day/",
    );
    let choices = choices(&args);
    let listed = listing::list(&choices).await.unwrap().listed.remove(0);
    let mut planned = plan::local(&listed, choices.request(&listed)).unwrap();
    assert_eq!(planned.request.options.detect, Detect::ALL);

    let video: VideoId = "01a2c3be-5d9f-71e3-87a3-872e938b9ea1".parse().unwrap();
    planned.plan.shots[0].video = Some(video);
    planned.plan.files[0].action = IngestAction::Stored;
    planned.request.listing.files[0].blake3 = Some(BlobHash::of(b"some content"));

    let folder = Folder::new(&choices, &listed, &planned).unwrap();
    assert_eq!(
        folder.items[0].intake.as_ref().unwrap().destination.path,
        "Day"
    );
    let root = dir.path().display();
    assert_eq!(
        dry_run::summary(&listed, &planned, &folder),
        format!(
            "{root}/a.####.exr: 1 shot, 2 files to send, 1 file already here, into Library/Day"
        )
    );
    assert_eq!(
        dry_run::lines(&folder),
        [
            format!("send    {root}/a.####.exr (1 frame to send, 0 to replace, 1 unchanged)"),
            format!("send    {root}/a.wav (audio of a shot)"),
        ]
    );
}

#[tokio::test]
async fn the_cli_plans_only_single_files_without_the_node() {
    let dir = tree(&["a.mov"]);

    for (path, options, kind, expected) in [
        ("a.mov", "", Kind::Unreachable, None),
        ("a.mov", "", Kind::Refused, None),
        ("a.mov", "", Kind::Usage, Some(Kind::Usage)),
        ("a.mov", "--dry-run", Kind::Refused, Some(Kind::Refused)),
        ("a.mov", "--into Day", Kind::Refused, Some(Kind::Refused)),
        ("", "", Kind::Refused, Some(Kind::Refused)),
    ] {
        let args = parse(dir.path(), &[path], options);
        let choices = choices(&args);
        let listed = listing::list(&choices).await.unwrap().listed.remove(0);

        let request = choices.request(&listed);
        let result = plan::fall_back(&listed, request, Error::new(kind, "no plan"), args.dry_run);
        assert_eq!(
            result.as_ref().err().map(Error::kind),
            expected,
            "{options}"
        );
    }
}

#[test]
fn a_destination_stays_inside_its_project() {
    assert_eq!(parse_into("/Day 2/Drone/").unwrap(), "Day 2/Drone");
    assert_eq!(parse_into("/").unwrap(), "");
    assert!(parse_into("../Other").is_err());
}
