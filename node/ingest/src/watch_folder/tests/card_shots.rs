//! Tests of watched cards that have image sequences.

use node_cluster::node_status::Table;
use node_storage::blob::fixture;
use protocol::upload::Detect;
use tokio_util::sync::CancellationToken;

use super::*;
use crate::render_folder::sample_png;
use crate::sequence;
use crate::watch_folder::sequences::Sequences;

const SHOT: &str = "sh010/sh010.####.png";

/// A node that watches the card `A001`, which has a video, a shot and its WAV file.
struct Watcher {
    world: World,
    node: Node,
    sequences: Sequences,
    second: i64,
}

impl Watcher {
    async fn new(put_away: bool) -> Self {
        let world = World::new();
        fixture::propose(&world.catalogue, fixture::announce(NodeId(1), "")).await;
        world.write("A001/a.mov", "video");
        world.write("A001/sh010/sh010.wav", "audio");

        let watcher = Self::start(world, put_away);
        watcher.write_frame(1001, &sample_png(9));
        watcher.write_frame(1002, &sample_png(9));
        watcher
    }

    fn start(world: World, put_away: bool) -> Self {
        let node = world.start(|options| {
            options.cards = true;
            options.put_away = put_away;
            options.stable = Span::from_secs(30);
            options.filter = Filter::configured(&[], None, None, None).unwrap();
        });
        let sequences = node.service.sequences().unwrap();
        Self {
            world,
            node,
            sequences,
            second: 0,
        }
    }

    fn restart(self) -> Self {
        let put_away = self.node.service.options.put_away;
        drop((self.node, self.sequences));
        Self {
            second: self.second,
            ..Self::start(self.world, put_away)
        }
    }

    fn write_frame(&self, number: u32, bytes: &[u8]) {
        let path = self.world.path(&format!("A001/sh010/sh010.{number}.png"));
        std::fs::write(path, bytes).unwrap();
    }

    /// Polls `count` times, ten seconds apart.
    async fn poll(&mut self, count: usize) {
        for _ in 0..count {
            self.second += 10;
            Box::pin(self.node.poll(self.second)).await;
            Box::pin(
                self.sequences
                    .step(Timestamp::from_millis(self.second * 1000)),
            )
            .await;
        }
    }

    /// Polls until all frames are stored, compared and moved away.
    async fn settle(&mut self) {
        self.poll(12).await;
        self.index_packs().await;
        self.poll(12).await;
    }

    /// The number of confirmed shots and the unmet paths of the card whose video has this content.
    fn shots_of(&self, video: &str) -> (usize, String) {
        let hash = Some(BlobHash::of(video.as_bytes()));
        self.world.catalogue.read(|all| {
            let card = all
                .cards()
                .find(|card| {
                    all.files_of_card(card.id)
                        .any(|(_, file)| file.blob == hash)
                })
                .unwrap()
                .id;
            (
                all.shots_of_card(card).count(),
                all.unmet_paths(card, &[]).join(" "),
            )
        })
    }

    async fn index_packs(&self) {
        let statuses = watch::channel(Table::default()).1;
        let service = sequence::Service::new(self.node.service.handle.originals(), statuses);
        let catalogue = &self.world.catalogue;
        let mut changes = catalogue.changes();
        let indexed = async {
            while catalogue.read(|all| {
                all.videos()
                    .any(|video| all.pending_packs_of(video.id).next().is_some())
            }) {
                changes.changed().await.unwrap();
            }
        };

        tokio::select! {
            () = Box::pin(service.run(CancellationToken::new())) => {}
            () = indexed => {}
        }
    }

    #[track_caller]
    fn check_unmet(&self, expected: &[&str]) {
        let (counts, unmet) = self.world.catalogue.read(|all| {
            let card = all.cards().next().unwrap();
            let counts = (
                card.files,
                all.count_paths(card.id),
                all.manifest(card.id).count(),
            );
            (counts, all.unmet_paths(card.id, &[]).join(" "))
        });
        assert_eq!((counts, unmet), ((Some(2), 2, 3), expected.join(" ")));
    }
}

#[tokio::test]
async fn a_card_is_complete_once_its_frames_are_indexed() {
    for put_away in [false, true] {
        let mut watcher = Watcher::new(put_away).await;
        watcher.poll(12).await;
        watcher.check_unmet(&[SHOT]);

        watcher.index_packs().await;
        watcher.poll(6).await;
        watcher.check_unmet(&[]);
        let frame = watcher.world.path("A001/sh010/sh010.1001.png");
        assert_eq!(frame.exists(), !put_away);
    }
}

#[tokio::test]
async fn a_card_stays_complete_after_a_restart_until_a_frame_is_added() {
    let mut watcher = Watcher::new(false).await;
    watcher.poll(12).await;
    watcher.index_packs().await;
    watcher.poll(2).await;

    let mut watcher = watcher.restart();
    watcher.poll(3).await;
    watcher.check_unmet(&[]);

    // An empty frame is never uploaded.
    watcher.write_frame(1003, b"");
    watcher.poll(12).await;
    watcher.check_unmet(&[SHOT]);
}

#[tokio::test]
async fn the_frames_of_the_next_card_do_not_complete_the_previous_one() {
    for (put_away, was_complete) in [(false, true), (true, true), (true, false)] {
        let mut watcher = Watcher::new(put_away).await;
        if !was_complete {
            watcher.write_frame(1002, b"");
        }
        watcher.poll(12).await;
        watcher.index_packs().await;
        watcher.poll(6).await;

        watcher.write_frame(1001, &sample_png(10));
        watcher.write_frame(1002, &sample_png(10));
        watcher.poll(12).await;
        watcher.index_packs().await;
        watcher.poll(12).await;
        watcher.check_unmet(&[SHOT]);
    }
}

#[tokio::test]
async fn a_card_lists_frames_that_were_moved_before_a_restart() {
    let mut watcher = Watcher::new(true).await;
    for length in 1..20 {
        std::fs::write(watcher.world.path("A001/a.mov"), "v".repeat(length)).unwrap();
        watcher.poll(1).await;
        watcher.index_packs().await;
    }
    assert!(!watcher.world.path("A001/sh010/sh010.1001.png").exists());

    let mut watcher = watcher.restart();
    watcher.poll(18).await;
    watcher.check_unmet(&[]);
}

#[tokio::test]
async fn a_restart_between_moving_and_confirming_leaves_a_card_complete() {
    let mut watcher = Watcher::new(true).await;
    watcher.poll(12).await;
    watcher.index_packs().await;
    for _ in 0..6 {
        watcher.second += 10;
        let now = Timestamp::from_millis(watcher.second * 1000);
        Box::pin(watcher.sequences.step(now)).await;
    }
    assert!(!watcher.world.path("A001/sh010/sh010.1001.png").exists());
    watcher.check_unmet(&[SHOT]);

    let mut watcher = watcher.restart();
    watcher.poll(2).await;
    watcher.check_unmet(&[]);
}

#[tokio::test]
async fn overwriting_an_unconfirmed_shot_leaves_its_card_incomplete_until_it_is_restored() {
    // The card's other files are imported in the fourth poll.
    for (polls, restarts) in [(3, true), (5, true), (5, false)] {
        let mut watcher = Watcher::new(true).await;
        watcher.poll(polls).await;
        if restarts {
            watcher = watcher.restart();
        }

        watcher.write_frame(1001, &sample_png(10));
        watcher.settle().await;
        watcher.check_unmet(&[SHOT]);

        watcher.write_frame(1001, &sample_png(9));
        watcher.settle().await;
        watcher.check_unmet(&[]);
    }
}

#[tokio::test]
async fn a_checksum_file_is_moved_only_after_the_frame_that_it_refused() {
    let mut watcher = Watcher::new(true).await;
    watcher.write_frame(1002, &sample_png(10));
    watcher.world.write(
        "A001/a.mhl",
        "<hashlist><hash><file>sh010/sh010.1002.png</file><md5>c86565ddc970c445bbb11af230c48f23</md5></hash></hashlist>",
    );
    watcher.settle().await;
    assert!(watcher.world.path("A001/sh010/sh010.1002.png").exists());

    watcher.write_frame(1002, &sample_png(9));
    watcher.settle().await;
    assert!(watcher.world.path("A001/taken/a.mhl").exists());
}

#[tokio::test]
async fn a_frame_can_grow_across_a_pause_and_a_restart() {
    for (length, polls) in [(0, 12), (40, 5), (40, 12)] {
        let mut watcher = Watcher::new(false).await;
        watcher.write_frame(1002, &sample_png(9)[..length]);
        watcher.poll(polls).await;

        let mut watcher = watcher.restart();
        watcher.poll(2).await;
        watcher.write_frame(1002, &sample_png(9));
        watcher.settle().await;
        watcher.check_unmet(&[]);
    }
}

#[tokio::test]
async fn a_shot_that_was_moved_between_two_cards_counts_towards_both() {
    let mut watcher = Watcher::new(true).await;
    watcher.settle().await;

    let frames = [1001, 1002].map(|number| {
        watcher
            .world
            .path(&format!("A001/sh010/sh020.{number}.png"))
    });
    for path in &frames {
        std::fs::write(path, sample_png(10)).unwrap();
    }
    watcher.settle().await;
    assert!(!frames[0].exists());

    let mut watcher = watcher.restart();
    for video in ["second video", "the third video"] {
        watcher.world.write("A001/a.mov", video);
        watcher.settle().await;
    }
    assert_eq!(watcher.shots_of("video"), (2, String::new()));
    assert_eq!(watcher.shots_of("second video"), (1, String::new()));
    assert_eq!(watcher.shots_of("the third video"), (0, String::new()));
}

#[tokio::test]
async fn the_frames_of_a_confirmed_shot_are_kept_only_on_disk() {
    let mut watcher = Watcher::new(false).await;
    watcher.settle().await;

    let journal = &watcher.node.service.shots;
    let mut shots = std::mem::take(&mut journal.lock().await.unwrap().shots);
    let (key, mut shot) = shots.pop_first().unwrap();
    let card = shot.history.card;
    assert!(shot.history.required[&card].frames.is_empty());

    journal.load(&key, &mut shot).await.unwrap();
    assert_eq!(shot.history.required[&card].frames.len(), 2);
}

#[tokio::test]
async fn a_shot_in_a_second_watch_folder_is_a_duplicate_until_it_changes() {
    let mut watcher = Watcher::new(false).await;
    watcher.settle().await;

    let data = watcher.world.dir.path().to_owned();
    std::fs::rename(data.join("in"), data.join("other")).unwrap();
    let mut options = watcher.node.service.options.clone();
    options.path = data.join("other");
    options.journal = data.join("other-journal");
    options.filter = Filter::configured(&[], Some(Detect::ALL), None, None).unwrap();
    watcher.node.journal = Journal::open(&options.journal).unwrap();
    watcher.node.service = Service::new(options, watcher.node.service.handle.clone()).0;
    watcher.sequences = watcher.node.service.sequences().unwrap();

    for (length, expected) in [(9, 1), (10, 2)] {
        let frame = data.join("other/A001/sh010/sh010.1001.png");
        std::fs::write(frame, sample_png(length)).unwrap();
        watcher.settle().await;

        let names = watcher.world.videos();
        let shots = names.iter().filter(|name| *name == "sh010.####.png");
        assert_eq!(shots.count(), expected);
    }
}

#[tokio::test]
async fn two_folders_that_get_the_same_shot_share_its_item() {
    for (is_at_once, length, expected) in [(true, 9, 1), (false, 9, 1), (true, 10, 2)] {
        let mut watcher = Watcher::new(false).await;
        let mut folders = ["a", "b"].map(|name| {
            let mut options = watcher.node.service.options.clone();
            options.path = watcher.world.dir.path().join(name);
            options.journal = options.path.with_extension("journal");
            options.cards = false;
            options.filter = Filter::configured(&[], Some(Detect::ALL), None, None).unwrap();
            let frames = options.filter.frames.as_ref().unwrap();
            frames.set_ordinary(std::iter::empty());

            let shot = options.path.join("Coast/sh010");
            std::fs::create_dir_all(&shot).unwrap();
            let last = sample_png(if name == "a" { 9 } else { length });
            std::fs::write(shot.join("sh010.1001.png"), sample_png(9)).unwrap();
            std::fs::write(shot.join("sh010.1002.png"), last).unwrap();

            let service = &watcher.node.service;
            Sequences::new(&options, &service.handle, &service.status).unwrap()
        });

        // Nothing is indexed during a round, which is longer than a shot takes to become quiet.
        for count in [if is_at_once { 2 } else { 1 }, 2, 2] {
            for _ in 0..12 {
                watcher.second += 10;
                for folder in &mut folders[..count] {
                    Box::pin(folder.step(Timestamp::from_millis(watcher.second * 1000))).await;
                }
            }
            watcher.index_packs().await;
        }

        let sequences = watcher
            .world
            .catalogue
            .read(|all| all.videos().filter(|it| it.sequence().is_some()).count());
        assert_eq!(sequences, expected, "{is_at_once} {length}");
        assert!(watcher.node.status.borrow().problems.is_empty());
    }
}
