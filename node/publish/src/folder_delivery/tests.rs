//! Delivery tests with real folders, a local origin and an in-memory catalogue.
//!
//! The time is passed in, so no test has to wait.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use catalog::Command;
use catalog::access::users::{ChangeProject, MoveVideos, UserCommand};
use catalog::editing::colour_transform::{ColourTransform, SetColourTransform, TransformScope};
use catalog::editing::proxy::ProxyCommand;
use catalog::library::trash::TrashCommand;
use node_base::config::{FileKind, NameConflicts};
use node_base::delivery_journal::dir::Dir;
use node_base::delivery_journal::record::{Entry, File, OnCard, Source, Subject};
use node_base::delivery_journal::{self, Claim, Journals};
use node_storage::blob::Fetcher;
use protocol::id::{BlobHash, CardId, ClusterId, GenerationId, ProjectId, ProxyId, VideoId};
use protocol::job::Unit;
use protocol::time::Timestamp;
use tokio::sync::watch;

use super::fixture::Cluster;
use super::folder::Location;
use super::write::PartialFile;
use super::{Options, Service};

const CARD: Option<(u128, &str)> = Some((1, "A001"));

struct World {
    dir: tempfile::TempDir,
    cluster: Cluster,
}

struct Node {
    service: Service,
    warnings: watch::Receiver<Vec<String>>,
}

impl World {
    async fn new() -> Self {
        let dir = tempfile::tempdir().unwrap();
        fs::create_dir(dir.path().join("san")).unwrap();
        let cluster = Cluster::new(dir.path()).await;
        Self { dir, cluster }
    }

    fn path(&self, path: &str) -> PathBuf {
        self.dir.path().join("san").join(path)
    }

    fn start(&self, change: impl FnOnce(&mut Options)) -> Node {
        self.start_node("a", &["a"], change)
    }

    fn start_node(&self, name: &str, nodes: &[&str], change: impl FnOnce(&mut Options)) -> Node {
        let mut options = Options {
            location: Location {
                path: self.path(""),
                node: name.to_owned(),
                cluster: ClusterId::LEAST,
                seen: self.dir.path().join(name).join("seen"),
            },
            nodes: nodes.iter().map(|name| (*name).to_owned()).collect(),
            statuses: None,
            others: [].into(),
            project: None,
            preset: None,
            files: [FileKind::Proxies].into(),
            name_conflicts: NameConflicts::default(),
        };
        change(&mut options);
        let Cluster {
            catalog,
            origin,
            blobs,
            ..
        } = &self.cluster;
        let originals = Fetcher::alone(blobs.clone(), catalog.clone());
        let (service, warnings) = Service::new(
            options,
            catalog,
            node_storage::edge::Edge::in_memory(origin.clone(), 1 << 20),
            originals,
        );
        Node { service, warnings }
    }

    /// All visible files with their content, and folders that are empty.
    fn tree(&self) -> BTreeMap<String, String> {
        let root = self.path("");
        let (mut found, mut folders) = (BTreeMap::new(), vec![root.clone()]);
        while let Some(folder) = folders.pop() {
            let mut entries = fs::read_dir(&folder).unwrap().flatten().peekable();
            let name = |path: &Path| path.strip_prefix(&root).unwrap().display().to_string();
            if entries.peek().is_none() {
                found.insert(name(&folder) + "/", String::new());
            }
            for entry in entries {
                let path = entry.path();
                if entry.file_name() == delivery_journal::FOLDER {
                    continue;
                }
                if path.is_dir() {
                    folders.push(path);
                } else {
                    found.insert(name(&path), fs::read_to_string(&path).unwrap());
                }
            }
        }
        found
    }

    fn check(&self, expected: &[(&str, &str)]) {
        let expected = expected.iter();
        let expected = expected.map(|(path, content)| ((*path).to_owned(), (*content).to_owned()));
        assert_eq!(self.tree(), expected.collect());
    }
}

impl Node {
    /// Does everything that is due at `second`; returns the number of steps.
    async fn run(&mut self, second: i64) -> u32 {
        let (now, mut steps) = (Timestamp::from_millis(second * 1000), 0);
        while self.service.step(now).await {
            steps += 1;
            assert!(steps < 1000, "it never ends");
        }
        steps
    }

    fn warnings(&self) -> Vec<String> {
        self.warnings.borrow().clone()
    }
}

#[tokio::test]
async fn a_checksum_file_does_not_list_its_own_name() {
    let world = World::new().await;
    let mut node = world.start(|options| options.files = [FileKind::ChecksumFiles].into());
    for path in ["A001.MHL", "C0001.MXF", "CLIP/A001.mhl"] {
        world.cluster.video(CARD, path).await;
    }
    node.run(0).await;
    node.run(100).await;

    let list = fs::read_to_string(world.path("A001/A001.mhl")).unwrap();
    let listed = media::checksum::mhl::parse(&list).unwrap();
    let paths: Vec<&str> = listed.iter().map(|file| file.path.as_str()).collect();
    assert_eq!(paths, ["C0001.MXF", "CLIP/A001.mhl"]);
}

#[tokio::test]
async fn files_appear_beside_their_originals_and_go_with_them() {
    let world = World::new().await;
    let cluster = &world.cluster;
    let all = |options: &mut Options| {
        options.files = [
            FileKind::Proxies,
            FileKind::Subclips,
            FileKind::ChecksumFiles,
        ]
        .into();
    };
    let mut node = world.start(all);
    let video = cluster.video(CARD, "PRIVATE/C0001.MXF").await;
    let loose = cluster.video(None, "harbour.mp4").await;
    node.run(0).await;
    cluster.proxy(video, "prores-proxy", "proxy").await;
    cluster.subclip(video, "take: 3", "clip").await;
    cluster.proxy(loose, "prores-proxy", "loose").await;
    node.run(1).await;
    let files = [
        ("A001/PRIVATE/Proxy/C0001.mov", "proxy"),
        ("A001/PRIVATE/Subclips/take_ 3.mp4", "clip"),
        ("Proxy/harbour.mov", "loose"),
    ];
    world.check(&files);

    // The card has been complete for a while.
    node.run(100).await;
    let list = fs::read_to_string(world.path("A001/A001.mhl")).unwrap();
    let listed = media::checksum::mhl::parse(&list).unwrap();
    assert_eq!(listed.len(), 1);
    assert_eq!(listed[0].path, "PRIVATE/C0001.MXF");
    assert!(node.warnings().is_empty(), "{:?}", node.warnings());

    // After a restart, no file is written again.
    let mut node = world.start(all);
    assert_eq!(node.run(1000).await, 0);

    cluster.trash(TrashCommand::Put { video }).await;
    node.run(2000).await;
    assert_eq!(world.tree().len(), 4, "it can still be restored");
    cluster.trash(TrashCommand::Restore { video }).await;
    node.run(2001).await;
    assert_eq!(world.tree().len(), 4);
    cluster.trash(TrashCommand::Put { video }).await;
    cluster.trash(TrashCommand::Delete { video }).await;
    node.run(3000).await;
    world.check(&files[2..]);
}

#[tokio::test]
async fn the_newest_proxy_replaces_the_one_before() {
    let world = World::new().await;
    let cluster = &world.cluster;
    let mut node = world.start(|_| {});
    let video = cluster.video(CARD, "C0001.MXF").await;
    let first = cluster.proxy(video, "prores-proxy", "first").await;
    node.run(0).await;
    world.check(&[("A001/Proxy/C0001.mov", "first")]);
    let second = cluster.proxy(video, "prores-lt", "second").await;
    node.run(10).await;
    world.check(&[("A001/Proxy/C0001.mov", "second")]);
    let delete = |proxy| Command::Proxy(ProxyCommand::Delete { proxy });
    cluster.propose(delete(second)).await;
    node.run(20).await;
    world.check(&[("A001/Proxy/C0001.mov", "first")]);

    // Changing the settings removes nothing, but a deleted proxy is still removed.
    let mut node = world.start(|options| options.preset = Some("dnxhr-lb".to_owned()));
    node.run(30).await;
    world.check(&[("A001/Proxy/C0001.mov", "first")]);
    cluster.propose(delete(first)).await;
    node.run(40).await;
    assert!(!world.path("A001").exists(), "{:?}", world.tree());
}

#[tokio::test]
async fn files_of_others_are_never_touched() {
    let world = World::new().await;
    let cluster = &world.cluster;
    let mut node = world.start(|_| {});
    let mut videos = Vec::new();
    for (name, content) in [
        ("taken", "1"),
        ("same", "2"),
        ("changed", "3"),
        ("plain", "4"),
    ] {
        let video = cluster.video(CARD, &format!("{name}.mov")).await;
        cluster.proxy(video, "prores-proxy", content).await;
        videos.push(video);
    }
    fs::create_dir_all(world.path("A001/Proxy")).unwrap();
    fs::write(world.path("A001/Proxy/taken.mov"), "mine").unwrap();
    fs::write(world.path("A001/Proxy/same.mov"), "2").unwrap();
    node.run(0).await;
    let warnings = node.warnings();
    assert_eq!(warnings.len(), 1, "{warnings:?}");
    assert!(
        warnings[0].contains("A001/Proxy/taken can't be delivered"),
        "{warnings:?}"
    );
    assert!(
        warnings[0].contains("already has the same name"),
        "{warnings:?}"
    );
    fs::write(world.path("A001/Proxy/changed.mov"), "graded").unwrap();
    // Simulate a restore from a backup: a different modification time, but the same content.
    let plain = fs::File::options()
        .write(true)
        .open(world.path("A001/Proxy/plain.mov"));
    let before = SystemTime::UNIX_EPOCH + Duration::from_secs(1_000_000);
    plain.unwrap().set_modified(before).unwrap();
    for video in videos {
        cluster.propose(Command::DeleteVideo { video }).await;
    }
    node.run(10).await;
    world.check(&[
        ("A001/Proxy/changed.mov", "graded"),
        ("A001/Proxy/same.mov", "2"),
        ("A001/Proxy/taken.mov", "mine"),
    ]);
    assert!(node.warnings().is_empty());
}

#[tokio::test]
async fn a_file_that_was_in_the_way_is_checked_again() {
    let world = World::new().await;
    let mut node = world.start(|_| {});
    let video = world.cluster.video(None, "a.mov").await;
    world.cluster.proxy(video, "prores-proxy", "proxy").await;
    fs::create_dir(world.path("Proxy")).unwrap();
    fs::write(world.path("Proxy/a.mov"), "mine").unwrap();
    assert_eq!(node.run(0).await, 1);
    fs::rename(world.path("Proxy/a.mov"), world.path("Proxy/b.mov")).unwrap();
    assert_eq!(node.run(14).await, 0);
    assert_eq!(node.run(15).await, 1);
    world.check(&[("Proxy/a.mov", "proxy"), ("Proxy/b.mov", "mine")]);
    assert!(node.warnings().is_empty());
}

#[tokio::test]
async fn a_folder_that_is_not_mounted_is_waited_for() {
    let world = World::new().await;
    let cluster = &world.cluster;
    let video = cluster.video(CARD, "a.mov").await;
    cluster.proxy(video, "prores-proxy", "proxy").await;
    let (root, aside) = (world.path(""), world.dir.path().join("aside"));
    let unmount = || fs::rename(&root, &aside).unwrap();
    let mount = || fs::rename(&aside, &root).unwrap();

    unmount();
    let mut node = world.start(|_| {});
    assert_eq!(node.run(0).await, 0);
    assert!(!root.exists());
    assert!(
        node.warnings()[0].contains("does not exist"),
        "{:?}",
        node.warnings()
    );
    mount();
    node.run(60).await;
    world.check(&[("A001/Proxy/a.mov", "proxy")]);
    assert!(node.warnings().is_empty());

    // This time, unmounting leaves an empty mount point.
    unmount();
    fs::create_dir(&root).unwrap();
    cluster.propose(Command::DeleteVideo { video }).await;
    let other = cluster.video(None, "b.mov").await;
    cluster.proxy(other, "prores-proxy", "other").await;
    for mut node in [node, world.start(|_| {})] {
        node.run(200).await;
        assert_eq!(fs::read_dir(&root).unwrap().count(), 0);
        assert!(
            node.warnings()[0].contains("may not be mounted"),
            "{:?}",
            node.warnings()
        );
    }
    fs::remove_dir(&root).unwrap();
    mount();
    let mut node = world.start(|_| {});
    node.run(300).await;
    world.check(&[("Proxy/b.mov", "other")]);

    let mut foreign = world.start(|options| {
        options.location.cluster = ClusterId::from_uuid(uuid::Uuid::from_u128(9));
    });
    foreign.run(400).await;
    assert!(foreign.warnings()[0].contains("another cluster"));
}

#[tokio::test]
async fn a_full_disk_and_a_lost_origin_stop_only_what_they_concern() {
    let world = World::new().await;
    let cluster = &world.cluster;
    let mut node = world.start(|_| {});
    let large = cluster.video(None, "large.mov").await;
    let small = cluster.video(None, "small.mov").await;
    let lost = cluster.video(None, "lost.mov").await;
    let huge = cluster.huge_proxy(large).await;
    cluster.proxy(small, "prores-proxy", "small").await;
    cluster.proxy(lost, "prores-proxy", "lost").await;
    let hls = world.dir.path().join("origin/hls");
    let (folder, aside) = (hls.join(lost.to_string()), world.dir.path().join("aside"));
    fs::rename(&folder, &aside).unwrap();
    node.run(0).await;
    world.check(&[("Proxy/small.mov", "small")]);
    let warnings = node.warnings();
    assert!(
        warnings[0].contains("large") && warnings[0].contains("is full"),
        "{warnings:?}"
    );
    assert!(
        warnings[1].contains("lost") && warnings[1].contains("origin"),
        "{warnings:?}"
    );
    fs::rename(&aside, &folder).unwrap();
    let delete = ProxyCommand::Delete { proxy: huge };
    cluster.propose(Command::Proxy(delete)).await;
    node.run(60).await;
    world.check(&[("Proxy/lost.mov", "lost"), ("Proxy/small.mov", "small")]);
    assert!(node.warnings().is_empty(), "{:?}", node.warnings());
}

#[tokio::test]
async fn a_damaged_file_is_not_delivered() {
    let world = World::new().await;
    let mut node = world.start(|_| {});
    let video = world.cluster.video(CARD, "a.mov").await;
    world.cluster.proxy(video, "prores-proxy", "proxy").await;
    let hls = world.dir.path().join("origin/hls").join(video.to_string());
    for generation in fs::read_dir(hls).unwrap().flatten() {
        for file in fs::read_dir(generation.path()).unwrap().flatten() {
            if file
                .path()
                .extension()
                .is_some_and(|ending| ending == "mov")
            {
                fs::remove_file(file.path()).unwrap();
                fs::write(file.path(), "pr0xy").unwrap();
            }
        }
    }
    node.run(0).await;
    assert!(!world.path("A001").exists(), "{:?}", world.tree());
    assert!(
        node.warnings()[0].contains("damaged"),
        "{:?}",
        node.warnings()
    );
}

#[tokio::test]
async fn two_nodes_share_a_folder() {
    let world = World::new().await;
    let cluster = &world.cluster;
    let nodes = ["a", "b"];
    let mut expected = Vec::new();
    let mut videos = Vec::new();
    for number in 0..20 {
        let video = cluster.video(CARD, &format!("{number:02}.mov")).await;
        cluster.proxy(video, "prores-proxy", "proxy").await;
        expected.push(format!("A001/Proxy/{number:02}.mov"));
        videos.push(video);
    }
    let mut a = world.start_node("a", &nodes, |_| {});
    let mut b = world.start_node("b", &nodes, |_| {});
    let (first, second) = (a.run(0).await, b.run(0).await);
    assert_eq!(first + second, 20);
    assert!(first > 3 && second > 3, "{first} and {second}");
    let paths: Vec<String> = world.tree().into_keys().collect();
    assert_eq!(paths, expected);

    // One node stops. The other delivers new files, and removes files that either of them wrote.
    drop(b);
    let last = cluster.video(None, "last.mov").await;
    cluster.proxy(last, "prores-proxy", "last").await;
    for video in videos {
        cluster.propose(Command::DeleteVideo { video }).await;
    }
    a.run(60).await;
    a.run(200).await;
    world.check(&[("Proxy/last.mov", "last")]);
    let mut b = world.start_node("b", &nodes, |_| {});
    assert_eq!(b.run(300).await, 0);
}

#[tokio::test]
async fn nodes_that_write_the_same_file_at_once_do_no_harm() {
    let world = World::new().await;
    let video = world.cluster.video(CARD, "a.mov").await;
    world.cluster.proxy(video, "prores-proxy", "proxy").await;
    // Neither node knows about the other, so both start at once.
    let mut a = world.start_node("a", &["a"], |_| {});
    let mut b = world.start_node("b", &["b"], |_| {});
    tokio::join!(a.run(0), b.run(0));
    tokio::join!(a.run(60), b.run(60));
    world.check(&[("A001/Proxy/a.mov", "proxy")]);
    assert_eq!([a.warnings(), b.warnings()].concat(), [""; 0]);
    world.cluster.propose(Command::DeleteVideo { video }).await;
    tokio::join!(a.run(120), b.run(120));
    assert!(!world.path("A001").exists(), "{:?}", world.tree());
}

#[tokio::test]
async fn a_file_delivered_since_the_journals_were_read_is_not_taken_for_a_users_file() {
    let world = World::new().await;
    let video = world.cluster.video(CARD, "a.mov").await;
    world.cluster.proxy(video, "prores-proxy", "proxy").await;
    world.start(|_| {}).run(0).await;
    let location = Location {
        path: world.path(""),
        node: "b".to_owned(),
        cluster: ClusterId::LEAST,
        seen: world.dir.path().join("seen-by-b"),
    };
    let (own, path) = (location.open().unwrap().own, "A001/Proxy/a.mov");
    let recorded = || {
        let mut journals = Journals::default();
        journals.refresh(&own).unwrap();
        journals.delivered().file(path).unwrap().clone()
    };
    let mut outdated = Journals::default();
    let begun = PartialFile::begin(location.open().unwrap(), &mut outdated, path, recorded());
    assert!(begun.unwrap().is_none() && !recorded().was_there);
    assert!(outdated.refresh(&own).unwrap(), "the next plan must see it");
}

#[tokio::test]
async fn what_a_crash_left_is_removed_or_recognised() {
    let world = World::new().await;
    let video = world.cluster.video(CARD, "a.mov").await;
    let proxy = world.cluster.proxy(video, "prores-proxy", "proxy").await;
    let mut node = world.start(|_| {});
    node.run(0).await;
    let path = "A001/Proxy/a.mov".to_owned();
    let generation = world
        .cluster
        .catalog
        .read(|all| all.proxy(proxy).unwrap().rendered);
    let on = OnCard {
        card: CardId::from_uuid(uuid::Uuid::from_u128(1)),
        path: "a.mov".to_owned(),
    };
    let claim = |temporary: &str| Claim {
        path: path.clone(),
        temporary: temporary.to_owned(),
        folders: vec!["A001".to_owned(), "A001/Proxy".to_owned()],
        file: File {
            subject: Subject::Proxy {
                video,
                on: Some(on.clone()),
            },
            source: Source::Proxy {
                proxy,
                generation: generation.unwrap(),
            },
            size_bytes: 5,
            blake3: BlobHash::of(b"proxy"),
            modified_ns: 0,
            was_there: false,
        },
    };
    let own = Dir::open(&world.path(delivery_journal::FOLDER)).unwrap();
    // The node crashed after renaming the file, but before recording it in the journal.
    fs::remove_file(world.path(".reelmesh/a.jsonl")).unwrap();
    delivery_journal::claim(&own, "a", &claim(".x.part")).unwrap();
    // Another node stopped permanently while it was writing.
    fs::write(world.path("A001/Proxy/.y.part"), "pro").unwrap();
    delivery_journal::claim(&own, "b", &claim(".y.part")).unwrap();
    let mut node = world.start(|_| {});
    node.run(100).await;
    assert!(world.path("A001/Proxy/.y.part").exists(), "it may go on");
    node.run(500).await;
    world.check(&[("A001/Proxy/a.mov", "proxy")]);
    world.cluster.propose(Command::DeleteVideo { video }).await;
    node.run(600).await;
    assert!(!world.path("A001").exists(), "{:?}", world.tree());
}

impl World {
    const SECRET: ProjectId = ProjectId::from_uuid(uuid::Uuid::from_u128(7));

    /// A world with the project Secret, which isn't restricted yet.
    async fn with_project() -> Self {
        let world = Self::new().await;
        let user = protocol::id::UserId::from_uuid(uuid::Uuid::from_u128(8));
        for command in [
            testkit::commands::create_user(user, "admin", true),
            testkit::commands::create_project(Self::SECRET, "Secret"),
        ] {
            world.cluster.propose(Command::Users(command)).await;
        }
        world
    }

    async fn move_to_project(&self, video: VideoId) {
        let command = UserCommand::MoveVideos(MoveVideos {
            videos: vec![video],
            to: Self::SECRET,
            into: None,
        });
        self.cluster.propose(Command::Users(command)).await;
    }

    async fn restrict(&self) {
        let command = UserCommand::ChangeProject(ChangeProject {
            project: Self::SECRET,
            is_restricted: Some(true),
            ..ChangeProject::default()
        });
        self.cluster.propose(Command::Users(command)).await;
    }
}

#[tokio::test]
async fn a_restricted_project_has_files_only_in_a_folder_that_names_it() {
    let world = World::with_project().await;
    let a = world.cluster.video(CARD, "a.mov").await;
    let b = world.cluster.video(None, "b.mov").await;
    world.cluster.proxy(a, "prores-proxy", "a").await;
    world.cluster.proxy(b, "prores-proxy", "b").await;
    world.move_to_project(a).await;
    let mut node = world.start(|options| {
        options.files = [FileKind::Proxies, FileKind::ChecksumFiles].into();
    });
    node.run(0).await;
    node.run(100).await;
    assert!(world.path("A001/A001.mhl").exists(), "{:?}", world.tree());

    world.restrict().await;
    node.run(150).await;
    world.check(&[("Proxy/b.mov", "b")]);

    world.move_to_project(b).await;
    node.run(200).await;
    world.check(&[]);
    assert_eq!(node.warnings(), [""; 0]);

    let mut node = world.start(|options| options.project = Some("Secret".to_owned()));
    node.run(300).await;
    assert_eq!(fs::read(world.path("A001/Proxy/a.mov")).unwrap(), b"a");
}

#[tokio::test]
async fn an_upgrade_lists_the_files_of_a_restricted_project_and_removes_none() {
    let world = World::with_project().await;
    let a = world.cluster.video(None, "a.mov").await;
    let b = world.cluster.video(None, "b.mov").await;
    world.cluster.proxy(a, "prores-proxy", "a").await;
    world.cluster.proxy(b, "prores-proxy", "b").await;
    world.start(|_| {}).run(0).await;
    // An earlier release has no list, and leaves the files in place.
    let list = world.path(".reelmesh/a.kept");
    fs::remove_file(&list).unwrap();
    world.move_to_project(a).await;
    world.restrict().await;

    let mut node = world.start(|_| {});
    node.run(100).await;
    world.move_to_project(b).await;
    node.run(200).await;
    world.check(&[("Proxy/a.mov", "a")]);
    assert_eq!(fs::read_to_string(&list).unwrap(), "Proxy/a.mov\n");
    assert!(node.warnings()[0].contains("a.kept lists them"));

    fs::write(&list, "").unwrap();
    node.run(300).await;
    world.check(&[]);
    assert_eq!(node.warnings(), [""; 0]);
}

#[tokio::test]
async fn a_missing_project_removes_nothing() {
    let world = World::new().await;
    let video = world.cluster.video(None, "a.mov").await;
    world.cluster.proxy(video, "prores-proxy", "proxy").await;
    let mut node = world.start(|options| options.project = Some("Library".to_owned()));
    node.run(0).await;
    let mut node = world.start(|options| options.project = Some("Feature".to_owned()));
    node.run(100).await;
    world.check(&[("Proxy/a.mov", "proxy")]);
    assert!(node.warnings()[0].contains("project \"Feature\" doesn't exist"));
}

#[tokio::test]
async fn a_journal_that_others_changed_does_not_lead_out_of_the_folder() {
    let world = World::new().await;
    let mut node = world.start(|_| {});
    node.run(0).await;
    let victim = world.dir.path().join("victim.mov");
    fs::write(&victim, "victim").unwrap();
    let file = File {
        subject: Subject::Proxy {
            video: VideoId::LEAST,
            on: None,
        },
        source: Source::Proxy {
            proxy: ProxyId::LEAST,
            generation: GenerationId::LEAST,
        },
        size_bytes: 6,
        blake3: BlobHash::of(b"victim"),
        modified_ns: 0,
        was_there: false,
    };
    let own = Dir::open(&world.path(delivery_journal::FOLDER)).unwrap();
    let change = vec![("../victim.mov".to_owned(), Some(Entry::File(file)))];
    Journals::default().record(&own, "b", change).unwrap();
    assert_eq!(node.run(100).await, 1);
    assert!(victim.exists());
}

/// Delivers the proxy of `Day 1/a.mov`, then moves the original to `Day 2` in the catalogue.
async fn with_moved_original(world: &World, node: &mut Node) -> VideoId {
    let video = world.cluster.video_in_place("Day 1/a.mov").await;
    world.cluster.proxy(video, "prores-proxy", "first").await;
    node.run(0).await;
    world.check(&[("Day 1/Proxy/a.mov", "first")]);
    world.cluster.found_at(video, "Day 2/a.mov").await;
    video
}

#[tokio::test]
async fn a_proxy_in_a_renamed_folder_is_still_updated() {
    for is_seen_before_the_update in [true, false] {
        let world = World::new().await;
        let mut node = world.start(|_| {});
        let video = with_moved_original(&world, &mut node).await;
        fs::rename(world.path("Day 1"), world.path("Day 2")).unwrap();
        if is_seen_before_the_update {
            node.run(10).await;
        }
        world.cluster.proxy(video, "prores-lt", "second").await;
        node.run(20).await;
        world.check(&[("Day 2/Proxy/a.mov", "second")]);
        assert!(node.warnings().is_empty(), "{:?}", node.warnings());
    }
}

#[tokio::test]
async fn a_proxy_follows_an_original_that_moves_alone() {
    let world = World::new().await;
    let mut node = world.start(|_| {});
    with_moved_original(&world, &mut node).await;
    node.run(10).await;
    world.check(&[("Day 2/Proxy/a.mov", "first")]);
}

#[tokio::test]
async fn a_users_copy_or_edit_of_a_moved_proxy_is_not_replaced() {
    for (content, is_copy) in [("first", true), ("FIRST", false)] {
        let world = World::new().await;
        let mut node = world.start(|_| {});
        let video = with_moved_original(&world, &mut node).await;
        fs::create_dir_all(world.path("Day 2/Proxy")).unwrap();
        fs::write(world.path("Day 2/Proxy/a.mov"), content).unwrap();
        if !is_copy {
            fs::remove_file(world.path("Day 1/Proxy/a.mov")).unwrap();
        }
        world.cluster.proxy(video, "prores-lt", "second").await;
        node.run(10).await;
        assert_eq!(world.tree()["Day 2/Proxy/a.mov"], content);
        assert!(node.warnings()[0].contains("already has the same name"));
    }
}

#[tokio::test]
async fn a_disconnected_node_leaves_the_files_of_the_other_side_alone() {
    let world = World::new().await;
    let (cluster, mut node) = (&world.cluster, world.start(|_| {}));
    let deleted = cluster.video(None, "deleted.mp4").await;
    let replaced = cluster.video(None, "replaced.mp4").await;
    let proxy = cluster.proxy(deleted, "prores-proxy", "old").await;
    cluster.proxy(replaced, "prores-proxy", "old").await;
    node.run(0).await;

    let delete = Command::Proxy(ProxyCommand::Delete { proxy });
    cluster.propose(delete).await;
    cluster.proxy(replaced, "prores-lt", "new").await;
    cluster.catalog.simulate_outage(true);
    node.run(10).await;
    world.check(&[("Proxy/deleted.mov", "old"), ("Proxy/replaced.mov", "old")]);

    cluster.catalog.simulate_outage(false);
    node.run(20).await;
    world.check(&[("Proxy/replaced.mov", "new")]);
}

#[tokio::test]
async fn a_proxy_takes_the_name_of_one_whose_video_no_longer_exists() {
    let world = World::new().await;
    let (cluster, mut node) = (&world.cluster, world.start(|_| {}));
    let video = cluster.video(CARD, "C0001.MXF").await;
    cluster.proxy(video, "prores-proxy", "first").await;
    node.run(0).await;

    cluster.trash(TrashCommand::Put { video }).await;
    cluster.trash(TrashCommand::Delete { video }).await;
    let successor = cluster.video(CARD, "C0001.MXF").await;
    cluster.proxy(successor, "prores-proxy", "second").await;
    node.run(10).await;
    world.check(&[("A001/Proxy/C0001.mov", "second")]);
}

fn set_lut(curve: Option<&str>) -> Command {
    Command::SetColourTransform(SetColourTransform {
        of: TransformScope::Project(ProjectId::LIBRARY),
        colour_transform: curve.map(|name| ColourTransform::Curve(name.to_owned())),
    })
}

#[tokio::test]
async fn an_outdated_file_is_delivered_once_the_change_is_undone() {
    let world = World::new().await;
    let video = world.cluster.video(None, "a.mov").await;
    world.cluster.proxy(video, "h264", "without a LUT").await;
    world.cluster.propose(set_lut(Some("logc3"))).await;

    let mut node = world.start(|options| options.preset = Some("h264".to_owned()));
    node.run(0).await;
    node.run(1).await;
    world.check(&[]);

    world.cluster.propose(set_lut(None)).await;
    node.run(120).await;
    world.check(&[("Proxy/a.mov", "without a LUT")]);
}

#[tokio::test]
async fn an_outdated_file_is_rendered_again_only_if_the_folder_gets_it() {
    let world = World::new().await;
    let video = world.cluster.video(None, "a.mov").await;
    let other = world.cluster.proxy(video, "review", "not delivered").await;
    world.cluster.proxy(video, "h264", "without a LUT").await;
    let mut node = world.start(|options| options.preset = Some("h264".to_owned()));
    node.run(0).await;

    world.cluster.propose(set_lut(Some("logc3"))).await;
    node.run(10).await;
    world.check(&[("Proxy/a.mov", "without a LUT")]);
    let catalog = &world.cluster.catalog;
    assert_eq!(
        catalog.read(|all| all.proxy(other).unwrap().rendering),
        None
    );

    world.cluster.render(video, Unit::Proxy, "with a LUT").await;
    node.run(20).await;
    world.check(&[("Proxy/a.mov", "with a LUT")]);
}
