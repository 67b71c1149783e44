//! Tests of watched folders with a real folder, spool and catalogue.
//!
//! The time is passed in, so no test has to wait.

mod card_shots;
mod detection;

use std::path::{Path, PathBuf};
use std::time::Duration;

use catalog::Command;
use catalog::access::caller::Caller;
use catalog::access::users::{ChangeProject, CreateProject, UserCommand};
use catalog::library::tags::SetLabels;
use catalog::library::trash::TrashCommand;
use catalog::review::ReviewCommand;
use coordinator::raft;
use globset::GlobBuilder;
use node_base::listing::filter::Filter;
use node_storage::blob::Store;
use protocol::id::{BlobHash, NodeId, ProjectId, UserId};
use protocol::time::{Span, Timestamp};
use testkit::commands;
use tokio::sync::watch;

use super::journal::Journal;
use super::{Options, Service, Status};
use crate::upload::spool::Spool;
use crate::upload::{self, Handle};

struct World {
    dir: tempfile::TempDir,
    catalogue: raft::Handle,
}

struct Node {
    service: Service,
    journal: Journal,
    status: watch::Receiver<Status>,
    blobs: Store,
}

impl World {
    fn new() -> Self {
        let dir = tempfile::tempdir().unwrap();
        std::fs::create_dir(dir.path().join("in")).unwrap();
        Self {
            dir,
            catalogue: raft::Handle::in_memory(NodeId(1)),
        }
    }

    fn start(&self, change: impl FnOnce(&mut Options)) -> Node {
        let data = self.dir.path();
        let blobs = Store::open(data.join("blobs")).unwrap();
        let spool = Spool::open(data.join("spool")).unwrap();
        let options = upload::Options {
            reserve_bytes: 0,
            ..upload::Options::default()
        };
        let handle = Handle::open(options, spool, blobs.clone(), self.catalogue.clone()).unwrap();
        let mut glob = GlobBuilder::new("**/*.mov");
        let glob = glob.case_insensitive(true).build().unwrap();
        let mut options = Options {
            path: self.path(""),
            pattern: glob.compile_matcher(),
            has_custom_pattern: false,
            filter: Filter::default(),
            stable: Span::from_secs(10),
            rescan: Duration::from_secs(5),
            cards: false,
            put_away: false,
            guard: node_storage::folders::Guard::default(),
            project: None,
            tags: Vec::new(),
            journal: data.join("journal"),
        };
        change(&mut options);
        let journal = Journal::open(&options.journal).unwrap();
        let (service, status) = Service::new(options, handle);
        Node {
            service,
            journal,
            status,
            blobs,
        }
    }

    fn path(&self, name: &str) -> PathBuf {
        self.dir.path().join("in").join(name)
    }

    fn write(&self, name: &str, content: &str) {
        let path = self.path(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(&path, content).unwrap();
        // The file system's clock is so coarse that two versions could get the same time.
        let file = std::fs::File::open(path).unwrap();
        file.set_modified(std::time::SystemTime::now()).unwrap();
    }

    /// Simulates a restore or a remount: gives the file a new inode and, optionally, a new
    /// modification time.
    fn renew(&self, name: &str, modified_secs: Option<u64>) {
        let (path, copy) = (self.path(name), self.dir.path().join("copy"));
        let modified = std::fs::metadata(&path).unwrap().modified().unwrap();
        std::fs::copy(&path, &copy).unwrap();
        let modified = modified_secs.map_or(modified, |secs| {
            std::time::UNIX_EPOCH + Duration::from_secs(secs)
        });
        let file = std::fs::File::options().write(true).open(&copy).unwrap();
        file.set_modified(modified).unwrap();
        std::fs::rename(copy, path).unwrap();
    }

    /// Starts a node as if `limits.upload_expiry` had passed, so that finished uploads are
    /// forgotten.
    fn start_later(&self, change: impl FnOnce(&mut Options)) -> Node {
        std::fs::remove_dir_all(self.dir.path().join("spool")).unwrap();
        self.start(change)
    }

    async fn delete(&self, name: &str) {
        let video = self.catalogue.read(|catalogue| {
            let mut videos = catalogue.videos();
            videos.find(|video| video.filename == name).unwrap().id
        });
        let delete = Command::DeleteVideo { video };
        self.catalogue.propose(Caller::Node, delete).await.unwrap();
    }

    /// The files of each card with their sizes, sorted.
    fn cards(&self) -> Vec<String> {
        self.catalogue.read(|all| {
            let cards = all.cards().map(|card| {
                let files = all.files_of_card(card.id);
                let files = files.map(|(path, file)| format!("{path}={}", file.size_bytes));
                files.collect::<Vec<_>>().join(" ")
            });
            let mut cards: Vec<_> = cards.collect();
            cards.sort();
            cards
        })
    }

    fn videos(&self) -> Vec<String> {
        self.catalogue.read(|catalogue| {
            let videos = catalogue.videos().filter(|video| video.is_media());
            let mut names: Vec<_> = videos.map(|video| video.filename.clone()).collect();
            names.sort();
            names
        })
    }
}

impl Node {
    /// Polls until a file that appeared at `second` is stable.
    async fn settle(&mut self, second: i64) {
        self.poll(second).await;
        self.poll(second + 10).await;
    }

    async fn poll(&mut self, second: i64) {
        let now = Timestamp::from_millis(second * 1000);
        self.service.step(&mut self.journal, now).await;
    }
}

#[tokio::test]
async fn an_unchanged_file_is_imported_once() {
    let world = World::new();
    let mut node = world.start(|_| {});
    world.write("A001/Reel.MOV", "reel");
    world.write("A001/Reel.xml", "sidecar");
    node.poll(0).await;
    node.poll(9).await;
    assert!(world.videos().is_empty());
    assert_eq!(node.status.borrow().waiting, 1);
    node.poll(10).await;
    assert_eq!(world.videos(), ["Reel.MOV"]);
    assert!(node.blobs.contains(&BlobHash::of(b"reel")));
    assert_eq!(
        (node.status.borrow().waiting, node.status.borrow().taken),
        (0, 1)
    );
    node.poll(30).await;
    drop(node);
    let mut node = world.start(|_| {});
    node.poll(100).await;
    node.poll(120).await;
    assert_eq!(world.videos().len(), 1, "a restart imports nothing twice");
    // A new file under the same name is a separate video.
    world.write("A001/Reel.MOV", "another");
    node.poll(130).await;
    node.poll(150).await;
    assert_eq!(world.videos().len(), 2);
    assert!(
        world.path("A001/Reel.MOV").exists(),
        "the file stays in its folder"
    );
}

#[tokio::test]
async fn videos_get_the_tags_of_their_folder_once() {
    let world = World::new();
    let tagged = |options: &mut Options| options.tags = vec!["Day 4".to_owned()];
    let mut node = world.start(tagged);
    world.write("a.mov", "half\0\0");
    node.settle(0).await;
    // The video of the unfinished copy has only the folder's tags, so it counts as unused.
    world.write("a.mov", "half a");
    node.settle(100).await;
    let tags = || {
        world.catalogue.read(|all| {
            let videos = all.videos();
            let tags = videos.map(|video| video.labels.tags.iter().cloned().collect::<String>());
            tags.collect::<Vec<_>>()
        })
    };
    assert_eq!(tags(), ["Day 4"]);
    let videos = world
        .catalogue
        .read(|all| all.videos().map(|video| video.id).collect());
    let untag = ReviewCommand::Label(SetLabels {
        videos,
        remove_tags: vec!["Day 4".to_owned()],
        ..Default::default()
    });
    let done = world
        .catalogue
        .propose(Caller::Node, Command::Review(untag))
        .await;
    done.expect("there is a tag");
    drop(node);
    let mut node = world.start(tagged);
    node.settle(200).await;
    assert_eq!(tags(), [""]);
}

#[tokio::test]
async fn a_folder_waits_for_its_project_and_imports_into_it() {
    let world = World::new();
    let mut node = world.start(|options| options.project = Some("coast".to_owned()));
    world.write("a.mov", "reel");
    node.settle(0).await;
    assert!(world.videos().is_empty());
    assert!(node.status.borrow().problems[0].contains("project \"coast\" doesn't exist"));
    let project = ProjectId::from_uuid(uuid::Uuid::from_u128(7));
    for create in [
        commands::create_user(UserId::from_uuid(uuid::Uuid::from_u128(8)), "ana", true),
        commands::create_project(project, "Coast"),
    ] {
        let create = Command::Users(create);
        world.catalogue.propose(Caller::Node, create).await.unwrap();
    }
    node.settle(100).await;
    let projects = world.catalogue.read(|all| {
        let videos = all.videos().map(|video| video.project);
        videos.collect::<Vec<_>>()
    });
    assert_eq!(projects, [project]);
}

#[tokio::test]
async fn a_file_open_for_writing_is_not_imported() {
    let world = World::new();
    let mut node = world.start(|_| {});
    world.write("a.mov", "half");
    let writer = std::fs::OpenOptions::new()
        .append(true)
        .open(world.path("a.mov"))
        .unwrap();
    node.poll(0).await;
    node.poll(20).await;
    assert!(world.videos().is_empty(), "unchanged, but open for writing");
    drop(writer);
    node.poll(25).await;
    assert_eq!(world.videos(), ["a.mov"]);
}

#[tokio::test]
async fn imported_files_can_be_moved_and_a_card_waits_for_its_last_file() {
    let world = World::new();
    let mut node = world.start(|options| {
        options.put_away = true;
        options.cards = true;
    });
    world.write("A001/1.mov", "one");
    node.poll(0).await;
    world.write("A001/2.mov", "two");
    node.poll(11).await;
    assert!(world.videos().is_empty(), "the card is still being copied");
    node.poll(22).await;
    assert_eq!(world.videos(), ["1.mov", "2.mov"]);
    let put_away = world.path("A001/taken/1.mov");
    assert!(put_away.exists() && !world.path("A001/1.mov").exists());
    node.poll(40).await;
    assert_eq!(world.videos().len(), 2);
}

#[tokio::test]
async fn a_card_includes_sidecars_and_keeps_its_id_while_files_are_removed() {
    let world = World::new();
    let mut node = world.start(|options| {
        options.put_away = true;
        options.cards = true;
    });
    world.write("A001/CLIP/C1.MOV", "one");
    world.write("A001/CLIP/C1M01.XML", "<one/>");
    world.write("A001/LAST.TXT", "");
    world.write("notes/readme.txt", "no video, no card");
    node.poll(0).await;
    node.poll(10).await;
    // This file was copied later.
    world.write("A001/CLIP/C2.MOV", "two");
    node.poll(20).await;
    node.poll(30).await;
    world.catalogue.read(|catalogue| {
        let cards: Vec<_> = catalogue.cards().collect();
        assert_eq!(cards.len(), 1);
        assert_eq!(cards[0].name, "A001");
        let files = catalogue.files_of_card(cards[0].id);
        let files: Vec<_> = files.map(|(path, file)| (path, !file.is_media())).collect();
        let expected = [
            ("CLIP/C1.MOV", false),
            ("CLIP/C1M01.XML", true),
            ("CLIP/C2.MOV", false),
        ];
        assert_eq!(files, expected);
    });
}

#[tokio::test]
async fn failed_files_are_reported_and_tried_again_later() {
    let world = World::new();
    let mut node = world.start(|_| {});
    let mut settings = world.catalogue.read(|all| all.settings().clone());
    settings.upload_max_bytes = 10;
    let limit = Command::SetSettings { settings };
    world.catalogue.propose(Caller::Node, limit).await.unwrap();
    world.write("large.mov", "far too large");
    node.poll(0).await;
    node.poll(10).await;
    let problems = node.status.borrow().problems.clone();
    assert_eq!(problems.len(), 1);
    assert!(
        problems[0].contains("large.mov was not imported"),
        "{problems:?}"
    );
    assert!(problems[0].ends_with('.'), "{problems:?}");
    // The retry is scheduled once, not again at every poll.
    let put_off = |node: &Node| node.service.failed[Path::new("large.mov")].1;
    node.poll(15).await;
    assert_eq!(put_off(&node), 1);
    node.poll(71).await;
    assert_eq!(put_off(&node), 2);
    node.poll(72).await;
    assert_eq!(put_off(&node), 2);
    assert_eq!(node.status.borrow().problems.len(), 1, "said once");
    world.write("large.mov", "small now");
    node.poll(80).await;
    node.poll(90).await;
    assert_eq!(world.videos(), ["large.mov"]);
    assert!(node.status.borrow().problems.is_empty());
    std::fs::remove_dir_all(world.path("")).unwrap();
    node.poll(100).await;
    let problems = node.status.borrow().problems.clone();
    assert!(problems[0].contains("cannot be read"), "{problems:?}");
    std::fs::create_dir(world.path("")).unwrap();
}

#[tokio::test]
async fn a_file_that_fails_its_checksum_is_reported() {
    let world = World::new();
    let mut node = world.start(|options| options.cards = true);
    world.write("A001/clips/good.mov", "abc");
    world.write("A001/clips/bad.mov", "abd");
    world.write("A001/clips/short.mov", "ab");
    world.write("A001/clips/unlisted.mov", "xyz");
    let entry = |name: &str| {
        format!(
            r#"<hash><path size="3">clips/{name}.mov</path><xxh64 action="original">44bc2cf5ad770999</xxh64></hash>"#
        )
    };
    let list = ["good", "bad", "short", "gone"].map(entry).join("");
    let list = format!("<hashlist version=\"2.0\"><hashes>{list}</hashes></hashlist>");
    world.write("A001/ascmhl/0001_A001.mhl", &list);
    world.write("A002/one.mov", "one");
    world.write("A002/A002.mhl", "<broken");
    node.poll(0).await;
    node.poll(10).await;
    assert_eq!(world.videos(), ["good.mov", "one.mov", "unlisted.mov"]);
    let problems = node.status.borrow().problems.clone();
    let said = |words: &str| {
        let found = problems.iter().find(|problem| problem.contains(words));
        found
            .unwrap_or_else(|| panic!("{words}: {problems:?}"))
            .clone()
    };
    let bad = said("A001/clips/bad.mov was not imported");
    assert!(bad.contains("0001_A001.mhl says 44bc2cf5ad770999"), "{bad}");
    assert!(said("clips/short.mov was not imported").contains("size"));
    assert!(said("that are missing").contains("clips/gone.mov"));
    assert!(said("cannot be used").contains("A002.mhl"));
    assert_eq!(problems.len(), 4);
    // The file was copied again.
    world.write("A001/clips/bad.mov", "abc");
    node.poll(20).await;
    node.poll(30).await;
    assert!(world.videos().contains(&"bad.mov".to_owned()));
}

#[tokio::test]
async fn a_checksum_file_is_moved_only_after_the_file_that_it_refused() {
    let world = World::new();
    let mut node = world.start(|options| {
        options.cards = true;
        options.put_away = true;
    });
    world.write("A001/good.mov", "xyz");
    world.write("A001/bad.mov", "abd");
    world.write(
        "A001/a.mhl",
        "<hashlist><hash><file>bad.mov</file><md5>900150983cd24fb0d6963f7d28e17f72</md5></hash></hashlist>",
    );
    node.settle(0).await;
    node.settle(200).await;
    assert_eq!(world.videos(), ["good.mov"]);

    world.write("A001/bad.mov", "abc");
    node.settle(300).await;
    assert_eq!(world.videos(), ["bad.mov", "good.mov"]);
    assert_eq!(world.cards().len(), 1);
    assert!(world.path("A001/taken/a.mhl").exists());
}

#[tokio::test]
async fn files_are_known_by_their_content() {
    let world = World::new();
    let mut node = world.start(|_| {});
    for name in ["A/1.mov", "A/2.mov", "B/3.mov"] {
        world.write(name, name);
    }
    node.settle(0).await;
    world.delete("2.mov").await;
    let left = ["1.mov", "3.mov"];
    assert_eq!(world.videos(), left);

    // The share is unmounted for a while, and comes back with different inodes.
    let (root, aside) = (world.path(""), world.dir.path().join("aside"));
    std::fs::rename(&root, &aside).unwrap();
    std::fs::create_dir(&root).unwrap();
    let mut node = world.start_later(|_| {});
    node.settle(1000).await;
    std::fs::remove_dir(&root).unwrap();
    std::fs::rename(&aside, &root).unwrap();
    for name in ["A/1.mov", "A/2.mov", "B/3.mov"] {
        world.renew(name, None);
    }
    node.settle(2000).await;
    assert_eq!(
        (world.videos(), node.status.borrow().waiting),
        (left.map(str::to_owned).to_vec(), 0)
    );

    // Restoring a backup also changes the modification times.
    for name in ["A/1.mov", "A/2.mov"] {
        world.renew(name, Some(1_000_000));
    }
    node.settle(3000).await;
    assert_eq!(world.videos(), left);

    // Rename a folder, then move a file and change its modification time as well.
    std::fs::rename(world.path("A"), world.path("C")).unwrap();
    node.settle(4000).await;
    std::fs::rename(world.path("B/3.mov"), world.path("C/4.mov")).unwrap();
    world.renew("C/4.mov", Some(2_000_000));
    let mut node = world.start_later(|_| {});
    node.settle(5000).await;
    assert_eq!(world.videos(), left);
    assert_eq!(node.status.borrow().taken, 0);
    assert!(node.status.borrow().problems.is_empty());
}

#[tokio::test]
async fn a_recording_that_differs_only_in_the_middle_is_imported() {
    let world = World::new();
    let mut node = world.start(|options| options.cards = true);
    let end = "x".repeat(protocol::upload::CHUNK_SIZE as usize);
    for (second, middle) in [(0, "bad"), (100, "new")] {
        let content = format!("{end}{middle}{end}");
        world.write("A001/1.mov", &content);
        world.renew("A001/1.mov", Some(7));
        node.settle(second).await;
        let on_cards: Vec<_> = world.catalogue.read(|all| {
            let files = all.cards().flat_map(|card| all.files_of_card(card.id));
            files.map(|(_, file)| file.blob).collect()
        });
        assert_eq!(on_cards, [Some(BlobHash::of(content.as_bytes()))]);
    }
}

#[tokio::test]
async fn a_copy_with_another_name_is_another_video() {
    let world = World::new();
    let mut node = world.start(|_| {});
    world.write("a.mov", "film");
    node.settle(0).await;
    world.write("again.mov", "film");
    let mut node = world.start_later(|_| {});
    node.settle(100).await;
    assert_eq!(world.videos(), ["a.mov", "again.mov"]);
    // A file that is copied in again after it and its video were deleted is imported again.
    std::fs::remove_file(world.path("again.mov")).unwrap();
    world.delete("again.mov").await;
    node.poll(200).await;
    world.write("again.mov", "film");
    node.settle(300).await;
    assert_eq!(world.videos(), ["a.mov", "again.mov"]);
}

#[tokio::test]
async fn a_complete_copy_replaces_an_unfinished_one() {
    let world = World::new();
    let mut node = world.start(|_| {});
    world.write("slow.mov", "half of\0\0\0");
    world.write("other.mov", "one version");
    node.settle(0).await;
    world.write("slow.mov", "half of it");
    world.write("other.mov", "two versions");
    node.settle(100).await;
    assert_eq!(world.videos(), ["other.mov", "other.mov", "slow.mov"]);

    // If imported files are moved away, the writer keeps writing to the moved file.
    let world = World::new();
    let mut node = world.start(|options| options.put_away = true);
    world.write("slow.mov", "half");
    node.settle(0).await;
    std::fs::write(world.path("taken/slow.mov"), "half and half").unwrap();
    node.poll(100).await;
    node.settle(110).await;
    assert_eq!(world.videos(), ["slow.mov"]);
    let hash = BlobHash::of(b"half and half");
    let count = world
        .catalogue
        .read(|catalogue| catalogue.references(&hash));
    assert_eq!(count, 1);
}

#[tokio::test]
async fn a_renamed_card_stays_one_card() {
    let world = World::new();
    let mut node = world.start(|options| options.cards = true);
    world.write("A001/1.mov", "one");
    world.write("A001/1.xml", "sidecar");
    node.settle(0).await;
    std::fs::rename(world.path("A001"), world.path("Monday")).unwrap();
    let mut node = world.start_later(|options| options.cards = true);
    node.settle(100).await;
    world.write("Monday/2.mov", "two");
    node.settle(200).await;
    assert_eq!(world.videos(), ["1.mov", "2.mov"]);
    world.catalogue.read(|catalogue| {
        let cards: Vec<_> = catalogue.cards().collect();
        assert_eq!(cards.len(), 1);
        assert_eq!(catalogue.files_of_card(cards[0].id).count(), 3);
    });
}

/// Copies each set of files into the folder `Untitled` in turn, and checks the resulting cards.
async fn check_cards(put_away: bool, copies: &[&[(&str, &str)]], expected: &[&str]) {
    let world = World::new();
    let mut node = world.start(|options| (options.cards, options.put_away) = (true, put_away));
    for (number, files) in (1_u32..).zip(copies) {
        for (path, content) in *files {
            let path = format!("Untitled/{path}");
            world.write(&path, content);
            world.renew(&path, Some(number.into()));
        }
        node.settle(i64::from(number) * 100).await;
    }
    assert_eq!(world.cards(), expected);
}

#[tokio::test]
async fn two_cards_with_the_same_name_stay_separate() {
    let first = [("1.mov", "one"), ("INDEX", "a"), ("SETUP", "s")];
    let same_size = [("1.mov", "two"), ("INDEX", "bb"), ("SETUP", "s")];
    let cards = ["1.mov=3 INDEX=1 SETUP=1", "1.mov=3 INDEX=2 SETUP=1"];
    check_cards(true, &[&first, &same_size], &cards).await;
    check_cards(false, &[&first, &same_size], &cards).await;
    let other_names = [("7.mov", "seven"), ("INDEX", "bb")];
    let cards = ["1.mov=3 INDEX=1 SETUP=1", "7.mov=5 INDEX=2"];
    check_cards(true, &[&first, &other_names], &cards).await;
}

#[tokio::test]
async fn a_card_with_more_recordings_or_a_completed_copy_is_the_same_card() {
    let first = [("1.mov", "one"), ("INDEX", "a")];
    let more = [("1.mov", "one"), ("2.mov", "more"), ("INDEX", "bb")];
    for put_away in [false, true] {
        check_cards(put_away, &[&first, &more], &["1.mov=3 2.mov=4 INDEX=2"]).await;
        let completed = [("1.mov", "one whole")];
        check_cards(put_away, &[&first, &completed], &["1.mov=9 INDEX=1"]).await;
    }
}

#[tokio::test]
async fn a_file_that_is_imported_offline_is_tagged_and_moved_only_after_its_sync() {
    let world = World::new();
    let options = |options: &mut Options| {
        options.put_away = true;
        options.tags = vec!["dailies".to_owned()];
    };
    let at = |secs: i64| Timestamp::from_millis(secs * 1000);
    let mut node = world.start(options);
    world.catalogue.simulate_outage(true);
    world.write("a.mov", "content");
    for secs in [0, 20] {
        node.service.step(&mut node.journal, at(secs)).await;
    }
    assert_eq!(node.status.borrow().problems, Vec::<String>::new());
    assert!(world.path("a.mov").exists());

    let mut node = world.start(options);
    world.catalogue.simulate_outage(false);
    node.service.step(&mut node.journal, at(40)).await;
    assert!(world.path("a.mov").exists(), "it is still waiting to sync");
    let items = world.catalogue.pending().own_items();
    assert_eq!(items.len(), 1);
    let announce = node_storage::blob::fixture::announce(NodeId(1), "");
    world
        .catalogue
        .propose(Caller::Node, announce)
        .await
        .unwrap();
    for command in items[0].commands(NodeId(1), true, false) {
        world
            .catalogue
            .propose(Caller::Node, command)
            .await
            .unwrap();
    }
    world
        .catalogue
        .pending()
        .remove(items[0].id())
        .await
        .unwrap();
    node.service.step(&mut node.journal, at(60)).await;
    assert!(!world.path("a.mov").exists() && world.path("taken/a.mov").exists());
    assert_eq!(node.status.borrow().problems, Vec::<String>::new());
    let tags: Vec<usize> = world
        .catalogue
        .read(|all| all.videos().map(|video| video.labels.tags.len()).collect());
    assert_eq!(tags, [1]);
}

#[tokio::test]
async fn a_held_file_is_moved_once_it_is_restored() {
    let world = World::new();
    let propose = |command: Command| world.catalogue.propose(Caller::Node, command);
    let project = ProjectId::from_uuid(uuid::Uuid::from_u128(7));
    let admin = commands::create_user(UserId::from_uuid(uuid::Uuid::from_u128(8)), "ana", true);
    propose(Command::Users(admin)).await.unwrap();
    let name = "Coast".to_owned();
    let create = UserCommand::CreateProject(CreateProject { project, name });
    propose(Command::Users(create)).await.unwrap();
    let announce = node_storage::blob::fixture::announce(NodeId(1), "");
    propose(announce).await.unwrap();
    let mut node = world.start(|options| {
        options.put_away = true;
        options.project = Some("Coast".to_owned());
    });
    let at = |secs: i64| Timestamp::from_millis(secs * 1000);
    world.catalogue.simulate_outage(true);
    world.write("a.mov", "content");
    for secs in [0, 20] {
        node.service.step(&mut node.journal, at(secs)).await;
    }

    world.catalogue.simulate_outage(false);
    let set_quota = |bytes: u64| {
        let change = ChangeProject {
            project,
            quota_bytes: Some(bytes),
            ..ChangeProject::default()
        };
        Command::Users(UserCommand::ChangeProject(change))
    };
    propose(set_quota(1)).await.unwrap();
    let item = world.catalogue.pending().own_items().remove(0);
    for command in item.commands(NodeId(1), true, false) {
        propose(command).await.unwrap();
    }
    world.catalogue.pending().remove(item.id()).await.unwrap();
    node.service.step(&mut node.journal, at(40)).await;
    assert!(node.status.borrow().problems[0].contains("is held"));
    assert!(world.path("a.mov").exists());

    propose(set_quota(100)).await.unwrap();
    let video = item.as_file().unwrap().video;
    let restore = Command::Trash(TrashCommand::Restore { video });
    propose(restore).await.unwrap();
    node.service.step(&mut node.journal, at(60)).await;
    assert!(world.path("taken/a.mov").exists());
    assert_eq!(node.status.borrow().problems, Vec::<String>::new());
}

#[tokio::test]
async fn a_card_is_renamed_with_its_folder() {
    let world = World::new();
    let mut node = world.start(|options| options.cards = true);
    world.write("_UNPACK_day1/1.mov", "one");
    node.settle(0).await;
    std::fs::rename(world.path("_UNPACK_day1"), world.path("day1")).unwrap();
    node.settle(100).await;
    let names: Vec<String> = world
        .catalogue
        .read(|all| all.cards().map(|card| card.name.clone()).collect());
    assert_eq!(names, ["day1"]);
    assert_eq!(world.videos(), ["1.mov"]);
}

#[tokio::test]
async fn stills_can_be_turned_off_and_excluded_files_are_skipped() {
    for (stills, expected) in [
        (false, &["a.mov"][..]),
        (true, &["a.mov", "d.gif", "e.JPG"][..]),
    ] {
        let world = World::new();
        let filter = Filter::configured(&["renders".to_owned()], None, Some(stills), None).unwrap();
        let mut node = world.start(|options| options.filter = filter);
        for path in ["a.mov", "#recycle/b.mov", "Renders/c.mov", "d.gif", "e.JPG"] {
            world.write(path, path);
        }
        node.settle(0).await;
        assert_eq!(world.videos(), expected);
    }
}

#[tokio::test]
async fn frames_are_uploaded_once_and_their_audio_is_an_ordinary_file() {
    let world = World::new();
    world.write("sh010/sh010.wav", "audio");
    let frame = |number: u32| world.path(&format!("sh010/sh010.{number}.png"));
    let png = crate::render_folder::sample_png(9);
    std::fs::write(frame(1001), &png).unwrap();
    std::fs::write(frame(1002), &png[..30]).unwrap();
    let mut millis = 0;
    // Each round restarts the node. Frame 1002 is finished before the third.
    for (round, expected) in [1, 1, 2, 2].into_iter().enumerate() {
        if round == 2 {
            std::fs::write(frame(1002), &png).unwrap();
        }
        let filter = Filter::configured(&[], None, None, None).unwrap();
        let mut node = world.start(|options| options.filter = filter);
        let Service {
            options,
            handle,
            status,
            ..
        } = &node.service;
        let mut sequences = super::Sequences::new(options, handle, status).unwrap();
        for _ in 0..4 {
            millis += 11_000;
            let now = Timestamp::from_millis(millis);
            node.service.step(&mut node.journal, now).await;
            sequences.step(now).await;
        }
        assert_eq!(node.status.borrow().problems, [] as [String; 0]);
        let (mut names, packs) = world.catalogue.read(|all| {
            let names: Vec<_> = all
                .videos()
                .filter(|it| it.pack().is_none())
                .map(|it| it.filename.clone())
                .collect();
            (names, all.pending_packs().count())
        });
        names.sort();
        assert_eq!(names, ["sh010.####.png", "sh010.wav"]);
        assert_eq!(packs, expected);
    }
}

#[tokio::test]
async fn subtitle_files_attach_to_the_video_beside_them() {
    let world = World::new();
    let mut node = world.start(|_| {});
    world.write("1/INT.mov", "a");
    world.write("2/INT.srt", "bb");
    node.settle(0).await;
    world.write("1/INT.srt", "c");
    world.write("2/INT.mov", "dd");
    node.settle(20).await;
    world.catalogue.read(|all| {
        for video in all.videos().filter(|it| it.is_media()) {
            let sources = all.transcripts(video.id).into_iter().map(|it| it.source);
            let sources: Vec<_> = sources.collect();
            let [Some(catalog::transcript::Source::File { size_bytes, .. })] = sources[..] else {
                panic!("{sources:?}");
            };
            assert_eq!(size_bytes, video.size_bytes);
        }
    });
    assert_eq!(world.videos(), ["INT.mov", "INT.mov"]);
}

#[tokio::test]
async fn a_card_expects_a_changed_file_that_is_refused() {
    let world = World::new();
    let mut node = world.start(|options| options.cards = true);
    let mut settings = world.catalogue.read(|all| all.settings().clone());
    settings.upload_max_bytes = 10;
    let limit = Command::SetSettings { settings };
    world.catalogue.propose(Caller::Node, limit).await.unwrap();
    world.write("A001/1.mov", "one");

    for (second, content, expected) in [
        (0, "a", ""),
        (100, "far too large", "INDEX"),
        (200, "a", ""),
    ] {
        world.write("A001/INDEX", content);
        node.settle(second).await;
        let unmet = world.catalogue.read(|all| {
            let card = all.cards().next().unwrap().id;
            all.unmet_paths(card, &[]).concat()
        });
        assert_eq!(unmet, expected, "{second}");
    }
}

#[tokio::test]
async fn a_faulty_and_a_good_copy_in_one_poll_are_both_stored() {
    let world = World::new();
    let mut node = world.start(|options| options.cards = true);
    let end = "x".repeat(protocol::upload::CHUNK_SIZE as usize);
    for (path, middle) in [("A/1.mov", "g00d"), ("B/1.mov", "good")] {
        world.write(path, &format!("{end}{middle}{end}"));
        world.renew(path, Some(7));
    }

    node.settle(0).await;
    assert_eq!(world.videos(), ["1.mov", "1.mov"]);
}
