//! Comments and subclips stay with their footage when files are copied, edited or replaced.

use std::path::PathBuf;
use std::time::UNIX_EPOCH;

use catalog::command::AssignJob;
use catalog::library::trash::TrashCommand;
use catalog::render::job::Phase;
use catalog::review::ReviewCommand;
use catalog::review::comment::CreateComment;
use protocol::id::CommentId;
use protocol::marker::Colour;
use protocol::media::FrameRange;
use testkit::commands;
use testkit::world::{at_ms, probe};

use super::super::essence::tests::{atom, mov};
use super::super::hash::hashed_file;
use super::*;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Essence {
    Hashed,
    /// As for a file that was hashed at format level 2.
    Missing,
}

/// An MP4 file. Files with the same `footage` differ only in their metadata.
pub(super) fn mp4(footage: u8, metadata: &str) -> Vec<u8> {
    let moov = atom("moov", &atom("udta", metadata.as_bytes()));
    [moov, atom("mdat", &[footage; 32])].concat()
}

pub(super) fn with_xmp(file: &[u8]) -> Vec<u8> {
    [file, &atom("uuid", b"<x:xmpmeta/>")].concat()
}

impl Studio {
    pub(super) fn path(&self, path: &str) -> PathBuf {
        self.dir.path().join("san").join(path)
    }

    /// Writes a file with a modification time that no other file has.
    pub(super) fn put(&mut self, path: &str, content: &[u8]) {
        let path = self.path(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(&path, content).unwrap();
        self.now += 1;
        let modified = UNIX_EPOCH + Duration::new(self.now.unsigned_abs(), 123_456_789);
        let file = fs::File::options().append(true).open(path).unwrap();
        file.set_modified(modified).unwrap();
    }

    pub(super) fn remove(&self, path: &str) {
        fs::remove_file(self.path(path)).unwrap();
    }

    pub(super) async fn propose(&self, command: Command) {
        self.catalog.propose(Caller::Node, command).await.unwrap();
    }

    pub(super) async fn scan(&mut self) {
        self.now += 11_000;
        self.service.due = None;
        self.service.step(Timestamp::from_millis(self.now)).await;
    }

    /// Scans and hashes until the catalogue is up to date.
    async fn sync_with(&mut self, essence: Essence) {
        for _ in 0..3 {
            self.scan().await;
            self.answer_requests().await;
        }
        let unread: Vec<(VideoId, String, FileState)> = self.catalog.read(|all| {
            let videos = all.videos_in_folder(&self.service.options.name, None);
            let unread = videos
                .filter(|video| video.is_unread())
                .filter_map(|video| {
                    let path = video.in_place.as_deref()?.path.clone();
                    Some((video.id, path, video.state_in_place()?))
                });
            unread.collect()
        });
        for (video, path, state) in unread {
            let content = self.hasher().read(&path, state, None).await.unwrap();
            let mut file = hashed_file(video, state, &content.fingerprint);
            if essence == Essence::Missing {
                file.essence = None;
            }
            let hashed = InPlaceCommand::Hashed { files: vec![file] };
            self.service.propose_change(hashed).await.unwrap();
        }
        self.scan().await;
    }

    pub(super) async fn sync(&mut self) {
        self.sync_with(Essence::Hashed).await;
    }

    /// Probes the video at `path` if necessary, and adds a comment to it.
    pub(super) async fn comment(&self, path: &str) -> VideoId {
        let Video {
            id: video,
            probe: known,
            ..
        } = self.video(path);
        if known.is_none() {
            let job = self
                .catalog
                .read(|all| all.jobs_of_video(video).next().unwrap().id);
            let assign = AssignJob::new(job, NodeId(1), at_ms(15_000));
            self.propose(Command::AssignJob(assign)).await;
            self.propose(commands::finish_probe(
                job,
                1,
                NodeId(1),
                probe(320, 180, 50, false),
            ))
            .await;
        }
        self.propose(Command::Review(ReviewCommand::CreateComment(
            CreateComment {
                comment: CommentId::from_uuid(uuid::Uuid::now_v7()),
                video,
                frames: FrameRange { start: 1, end: 2 },
                colour: Colour::Red,
                text: "Focus".to_owned(),
                author: "Ida".to_owned(),
                ..Default::default()
            },
        )))
        .await;
        video
    }

    /// The path of the file of `video`, unless it is missing.
    pub(super) fn file_of(&self, video: VideoId) -> Option<String> {
        self.catalog.read(|all| {
            assert!(all.comments_of_video(video).next().is_some());
            let location = all.video(video).unwrap().in_place.as_deref().unwrap();
            location.missing.is_none().then(|| location.path.clone())
        })
    }

    fn count(&self) -> usize {
        self.catalog.read(|all| all.videos().count())
    }
}

/// A storage with a commented video at `a.mp4`. Another file keeps the folder from being empty.
async fn commented(essence: Essence) -> (Studio, VideoId) {
    let mut studio = Studio::new().await;
    studio.write("notes.bin", "not a video");
    studio.put("a.mp4", &mp4(1, "take"));
    studio.sync_with(essence).await;
    let video = studio.comment("a.mp4").await;
    (studio, video)
}

#[tokio::test]
async fn a_copy_is_merged_with_its_tags_when_the_source_is_deleted() {
    let (mut studio, video) = commented(Essence::Hashed).await;
    studio.put("Archive/b.mp4", &mp4(1, "take"));
    studio.sync().await;
    let copy = studio.video("Archive/b.mp4").id;
    studio.propose(commands::add_tag(copy, "archived")).await;
    studio.remove("a.mp4");
    studio.sync().await;
    assert_eq!(studio.at("Archive/b.mp4"), Some((video, None)));
    assert_eq!(studio.count(), 1);
    assert_eq!(studio.video("Archive/b.mp4").labels.tags[..], ["archived"]);
    assert!(studio.catalog.read(|all| all.trashed(copy).is_some()));
}

#[tokio::test]
async fn two_commented_copies_share_the_remaining_file() {
    let (mut studio, video) = commented(Essence::Hashed).await;
    studio.put("b.mp4", &mp4(1, "take"));
    studio.sync().await;
    let copy = studio.comment("b.mp4").await;
    studio.remove("a.mp4");
    studio.sync().await;
    studio.rename("b.mp4", "c.mp4");
    studio.sync().await;
    for one in [video, copy] {
        assert_eq!(studio.file_of(one).as_deref(), Some("c.mp4"));
    }
    let trash = |command| Command::Trash(command);
    studio
        .propose(trash(TrashCommand::Put { video: copy }))
        .await;
    assert_eq!(studio.at("c.mp4"), Some((video, None)));
    studio
        .propose(trash(TrashCommand::Restore { video: copy }))
        .await;
    assert_eq!(studio.file_of(copy).as_deref(), Some("c.mp4"));
}

#[tokio::test]
async fn a_video_follows_its_file_to_another_storage() {
    let (mut studio, video) = commented(Essence::Hashed).await;
    studio.remove("a.mp4");
    studio.sync().await;
    studio.service.options.name = "archive".to_owned();
    studio
        .service
        .options
        .configured
        .insert("archive".to_owned());
    studio.put("2026/a.mp4", &mp4(1, "take"));
    studio.sync().await;
    let there = |all: &Catalog| all.video_in_folder("archive", "2026/a.mp4").map(|it| it.id);
    assert_eq!(
        (studio.catalog.read(there), studio.count()),
        (Some(video), 1)
    );
}

#[tokio::test]
async fn metadata_edits_keep_the_video() {
    let (mut studio, video) = commented(Essence::Hashed).await;
    for file in [
        with_xmp(&mp4(1, "take")),
        mp4(1, "circled take"),
        mp4(1, ""),
        mp4(1, ""),
    ] {
        studio.put("a.mp4", &file);
        studio.sync().await;
        assert_eq!(
            (studio.at("a.mp4"), studio.count()),
            (Some((video, None)), 1)
        );
        let path = studio.blobs.readable(&BlobHash::of(&file));
        assert_eq!(path, Some(studio.path("a.mp4")));
    }
    assert_eq!(studio.catalog.read(|all| all.trash().count()), 0);
}

#[tokio::test]
async fn a_video_without_an_essence_hash_survives_appended_metadata_but_not_appended_media() {
    let more = [mp4(1, "take"), atom("mdat", b"more frames")].concat();
    for (file, is_kept) in [(with_xmp(&mp4(1, "take")), true), (more, false)] {
        let (mut studio, video) = commented(Essence::Missing).await;
        studio.put("a.mp4", &file);
        studio.sync().await;
        assert_eq!(studio.file_of(video).is_some(), is_kept);
    }
}

#[tokio::test]
async fn a_commented_video_from_an_older_version_gets_an_essence_hash() {
    let (mut studio, video) = commented(Essence::Missing).await;
    let jobs: Vec<_> = studio.catalog.read(|all| {
        let waiting = all.jobs().filter(|job| job.state.phase() == Phase::Waiting);
        waiting.map(|job| job.id).collect()
    });
    for job in jobs {
        // Cancelling one job of a video can also stop its others.
        drop(
            studio
                .catalog
                .propose(Caller::Node, Command::CancelJob { job })
                .await,
        );
    }
    let hasher = studio.hasher();
    let (id, path, state) = hasher.next(&mut None).unwrap();
    let content = hasher.read(&path, state, None).await.unwrap();
    hasher.propose_change(vec![(id, state, content)]).await;
    assert_eq!(hasher.next(&mut None), None);
    studio.put("a.mp4", &mp4(1, "circled take"));
    studio.sync().await;
    assert_eq!(studio.at("a.mp4"), Some((video, None)));
}

#[tokio::test]
async fn a_replacement_is_a_new_video_until_it_is_undone() {
    let (mut studio, video) = commented(Essence::Hashed).await;
    studio.put("a.mp4", &mp4(2, "take"));
    studio.sync().await;
    let other = studio.comment("a.mp4").await;
    assert!(other != video && studio.file_of(video).is_none());
    studio.put("a.mp4", &mp4(1, "take"));
    studio.sync().await;
    assert_eq!(studio.at("a.mp4"), Some((video, None)));
    assert_eq!((studio.file_of(other), studio.count()), (None, 2));
}

#[tokio::test]
async fn a_file_in_the_recycle_bin_is_missing_until_it_is_restored() {
    let (mut studio, video) = commented(Essence::Hashed).await;
    studio.rename("a.mp4", "#recycle/a.mp4");
    studio.sync().await;
    assert_eq!((studio.file_of(video), studio.count()), (None, 1));
    studio.rename("#recycle/a.mp4", "a.mp4");
    studio.sync().await;
    assert_eq!(studio.at("a.mp4"), Some((video, None)));
}

#[tokio::test]
async fn the_filter_applies_only_to_new_files() {
    let (mut studio, video) = commented(Essence::Hashed).await;
    studio.service.options.filter.detect = Detect::NONE;
    studio.write("poster.png", "an image");
    studio.sync().await;
    assert_eq!(studio.count(), 1);
    studio.service.options.filter =
        Filter::configured(&["*.mp4".to_owned()], None, None, Some(false)).unwrap();
    studio.put("b.mp4", &mp4(2, "take"));
    studio.sync().await;
    assert_eq!(studio.at("a.mp4"), Some((video, None)));
    assert!(studio.at("b.mp4").is_none() && studio.at("poster.png").is_some());
}

#[tokio::test]
async fn a_stalled_copy_leaves_no_partial_video() {
    let whole = mp4(1, "take");
    let mut preallocated = whole.clone();
    preallocated[30..].fill(0);
    for partial in [&whole[..30], &preallocated[..]] {
        for is_hashed in [false, true] {
            let mut studio = Studio::new().await;
            studio.put("a.mp4", partial);
            studio.settle().await;
            if is_hashed {
                studio.sync().await;
            }
            studio.put("a.mp4", &whole);
            studio.sync().await;
            assert_eq!(studio.video("a.mp4").blob, Some(BlobHash::of(&whole)));
            assert_eq!(studio.count(), 1);
        }
    }
}

#[tokio::test]
async fn a_new_mount_point_keeps_the_videos_or_points_to_the_name() {
    for is_touched in [false, true] {
        let (mut studio, video) = commented(Essence::Hashed).await;
        studio.service.options.name = "raid-1".to_owned();
        studio.service.options.configured = ["raid-1".to_owned()].into();
        if is_touched {
            studio.put("a.mp4", &mp4(1, "take"));
        }
        studio.sync().await;
        let there = |all: &Catalog| all.video_in_folder("raid-1", "a.mp4").unwrap().id;
        assert_eq!(studio.catalog.read(there) == video, !is_touched);
        let warnings = studio.warnings.borrow().join(" ");
        assert_eq!(warnings.contains("set name = \"san\""), is_touched);
    }
}

#[tokio::test]
async fn only_files_that_open_in_their_listed_state_are_added() {
    let (mut studio, _) = commented(Essence::Hashed).await;
    let state = studio.video("a.mp4").state_in_place().unwrap();
    // A loop can't be opened even by root, unlike a file without permissions.
    std::os::unix::fs::symlink("loop.mp4", studio.path("loop.mp4")).unwrap();
    studio.put("grown.mp4", &mp4(2, "a longer take"));
    let files = ["a.mp4", "loop.mp4", "gone.mp4", "grown.mp4"].map(|path| (path.to_owned(), state));
    let ready = studio.service.open_files(files.into()).await;
    assert_eq!(ready, [("a.mp4".to_owned(), state)]);
    let warning = studio.service.warnings().join(" ");
    assert!(
        warning.contains("such as \"loop.mp4\" (1 in total)"),
        "{warning}"
    );
}

#[test]
fn small_folders_are_scanned_more_often_than_large_ones() {
    let source = Source::Folder(Folder::new(PathBuf::new(), 1));
    let pause = |took_ms| source.pause_after(Duration::from_millis(took_ms)).as_secs();
    assert_eq!([2, 100, 2_000, 60_000].map(pause), [1, 10, 30, 300]);
}

#[tokio::test]
async fn comments_follow_a_timecode_edit_but_not_other_frames() {
    let mut studio = Studio::new().await;
    studio.put("a.mov", &mov(["one", "two"], 0));
    studio.sync().await;
    let video = studio.comment("a.mov").await;
    studio.put("a.mov", &mov(["one", "two"], 90_000));
    studio.sync().await;
    assert_eq!(studio.file_of(video).as_deref(), Some("a.mov"));
    assert_eq!(studio.count(), 1);
    studio.put("a.mov", &mov(["one", "six"], 90_000));
    studio.sync().await;
    assert_eq!(studio.file_of(video), None);
}

#[tokio::test]
async fn a_deleted_video_stays_deleted_when_its_file_moves() {
    for path in ["Renamed/a.mp4", "b.mp4"] {
        let (mut studio, video) = commented(Essence::Hashed).await;
        let trash = Command::Trash(TrashCommand::Put { video });
        studio.propose(trash).await;
        fs::create_dir(studio.path("Renamed")).unwrap();
        fs::rename(studio.path("a.mp4"), studio.path(path)).unwrap();
        studio.sync().await;
        assert_eq!(studio.count(), 0, "{path}");
        let restore = Command::Trash(TrashCommand::Restore { video });
        studio.propose(restore).await;
        studio.sync().await;
        assert_eq!(studio.file_of(video).as_deref(), Some(path));
    }
}
