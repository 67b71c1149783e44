//! Replaying a log, or a snapshot and the rest of the log, gives the same catalogue.

use catalog::invariant;
use catalog::library::trash::TrashCommand;
use catalog::rejection::{Kind, Reason};
use catalog::snapshot::Record;
use catalog::{Catalog, Command, Request, Stamp};
use proptest::prelude::*;
use protocol::codec;
use protocol::format_level::FormatLevel;
use protocol::time::Span;
use testkit::commands;
use testkit::world::{World, add, at_ms, bytes_of, complete, node, some_command, video_id};

type Step = (u8, u16, u8, i16);

fn steps() -> impl Strategy<Value = Vec<Step>> {
    let step = (any::<u8>(), any::<u16>(), any::<u8>(), -200_i16..5000);
    proptest::collection::vec(step, 0..250)
}

fn play(steps: &[Step], after_each: impl Fn(&World)) -> World {
    let mut world = World::default();
    let mut ms = 0_i64;
    for &(verb, pick, twist, pause_ms) in steps {
        // Time sometimes goes backwards, because the clock of a new leader may be behind.
        ms += i64::from(pause_ms);
        let at = at_ms(ms);
        let command = some_command(&world.catalog, at, verb, pick, twist);
        world.apply(at, command);
        after_each(&world);
    }
    world
}

fn replay(mut catalog: Catalog, log: &[(Stamp, Command)]) -> Catalog {
    for (stamp, command) in log {
        catalog.apply(*stamp, command.clone());
    }
    catalog
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 16, failure_persistence: None, ..ProptestConfig::default() })]

    /// One of the invariants is that a rebuilt index equals the incrementally updated one.
    #[test]
    fn no_command_panics_or_breaks_an_invariant_or_an_index(steps in steps()) {
        play(&steps, World::assert_invariants);
    }

    #[test]
    fn a_refused_or_repeated_command_changes_nothing_but_the_time(steps in steps()) {
        let mut world = World::default();
        let mut ms = 0_i64;
        for (verb, pick, twist, pause_ms) in steps {
            ms += i64::from(pause_ms).max(0);
            let at = at_ms(ms);
            let command = some_command(&world.catalog, at, verb, pick, twist);
            let before: Vec<Record> = world.catalog.records().skip(1).collect();
            let first = world.apply(at, command.clone());
            if first.reply.is_err() {
                let after: Vec<Record> = world.catalog.records().skip(1).collect();
                prop_assert_eq!(&before, &after);
                prop_assert!(first.effects.is_empty());
            }
            let before: Vec<Record> = world.catalog.records().skip(1).collect();
            world.apply(at, command);
            let after: Vec<Record> = world.catalog.records().skip(1).collect();
            prop_assert_eq!(before, after);
        }
    }

    #[test]
    fn a_video_comes_back_from_the_trash_as_it_was(steps in steps()) {
        let world = play(&steps, |_| ());
        let stored = world.catalog.videos().filter(|video| video.blob.is_some());
        for video in stored.map(|video| video.id) {
            let mut world = world.clone();
            let before: Vec<Record> = world.catalog.records().collect();
            let at = world.catalog.at();
            for command in [TrashCommand::Put { video }, TrashCommand::Restore { video }] {
                prop_assert!(world.apply(at, Command::Trash(command)).reply.is_ok());
                world.assert_invariants();
                let is_back = command == TrashCommand::Restore { video };
                prop_assert_eq!(world.catalog.video(video).is_some(), is_back);
            }
            let after: Vec<Record> = world.catalog.records().collect();
            prop_assert_eq!(before, after);
        }
    }

    #[test]
    fn the_same_log_gives_the_same_bytes(steps in steps()) {
        let world = play(&steps, |_| ());
        let again = replay(Catalog::default(), &world.log);
        prop_assert_eq!(bytes_of(&world.catalog), bytes_of(&again));
        prop_assert_eq!(world.catalog, again);
    }

    #[test]
    fn a_restored_catalogue_satisfies_the_invariants(
        steps in steps(),
        after in steps(),
    ) {
        let mut world = play(&steps, |_| ());
        let before: Vec<_> = world.catalog.videos_after(None)
            .filter(|video| video.blob.is_some())
            .map(|video| (video.id, video.published, video.labels.clone()))
            .collect();
        world.catalog = world.catalog.for_new_cluster();
        world.assert_invariants();
        prop_assert_eq!(world.catalog.members().count(), 0);
        prop_assert_eq!(world.catalog.running_jobs().count(), 0);
        let kept: Vec<_> = world.catalog.videos_after(None)
            .map(|video| (video.id, video.published, video.labels.clone()))
            .collect();
        prop_assert_eq!(before, kept);
        let mut at = world.catalog.at();
        for (verb, pick, twist, pause_ms) in after {
            at = at + Span::from_millis(u64::from(pause_ms.unsigned_abs()));
            let command = some_command(&world.catalog, at, verb, pick, twist);
            world.apply(at, command);
            world.assert_invariants();
        }
    }

    #[test]
    fn the_records_sent_to_a_worker_are_self_contained(steps in steps()) {
        let world = play(&steps, |_| ());
        for node in world.catalog.nodes() {
            let told = world.catalog.own_work(node.id);
            let known = Catalog::from_records(told.records());
            prop_assert_eq!(known.own_work(node.id), told);
        }
    }

    #[test]
    fn a_snapshot_and_the_tail_give_what_the_whole_log_gives(
        steps in steps(),
        cut in any::<proptest::sample::Index>(),
    ) {
        let world = play(&steps, |_| ());
        let (head, tail) = world.log.split_at(cut.index(world.log.len() + 1));
        let half = replay(Catalog::default(), head);
        let records: Vec<Record> = half
            .records()
            .map(|record| codec::decode(&codec::encode_at(FormatLevel::NEWEST, &record).unwrap()).unwrap())
            .collect();
        let loaded = Catalog::from_records(records);
        prop_assert_eq!(&loaded, &half);
        prop_assert_eq!(replay(loaded, tail), world.catalog);
    }
}

/// Shows that the invariant check can fail.
#[test]
fn a_broken_catalogue_is_noticed() {
    let mut world = World::default();
    let open = commands::open(1, "a.mp4", 1, protocol::id::NodeId(1));
    world.apply(at_ms(0), open);
    world.assert_invariants();
    let without_upload = world
        .catalog
        .records()
        .filter(|r| !matches!(r, Record::Upload(_)));
    let broken = Catalog::from_records(without_upload);
    assert!(!invariant::check(&broken).is_empty());
}

fn next_byte(next: &mut impl FnMut() -> u16) -> u8 {
    next().to_be_bytes()[1]
}

/// Checks the coverage of the random logs: they would test little if they never published a
/// generation.
#[test]
fn random_logs_reach_every_stage() {
    use catalog::editing::file::Status as SubclipStatus;
    use catalog::library::video::Status;
    use catalog::render::generation::Stage;
    use catalog::render::job::Phase;
    use std::collections::BTreeSet;

    let mut seen = BTreeSet::new();
    // A linear congruential generator with a fixed seed keeps the result deterministic.
    let mut state = 1_u64;
    let mut next = || {
        state = state
            .wrapping_mul(6_364_136_223_846_793_005)
            .wrapping_add(1_442_695_040_888_963_407);
        u16::try_from(state >> 48).expect("16 bits")
    };
    let mut world = World::default();
    for step in 0..20_000_i64 {
        let at = at_ms(step * 500);
        let command = some_command(
            &world.catalog,
            at,
            next_byte(&mut next),
            next(),
            next_byte(&mut next),
        );
        world.apply(at, command);
        for status in Status::ALL {
            if world.catalog.count_of_videos(status) > 0 {
                seen.insert(status.as_str());
            }
        }
        for phase in [Phase::Done, Phase::Failed, Phase::Cancelled, Phase::Running] {
            if world.catalog.count_of_jobs(phase) > 0 {
                seen.insert(phase.as_str());
            }
        }
        for subclip in world.catalog.subclips() {
            seen.insert(match world.catalog.status_of_subclip(subclip) {
                SubclipStatus::Ready => "clip ready",
                SubclipStatus::Failed => "clip failed",
                status => status.as_str(),
            });
        }
        for stage in [Stage::Published, Stage::Retired] {
            if world.catalog.generations_in(stage).next().is_some() {
                seen.insert(stage.as_str());
            }
        }
    }
    world.assert_invariants();
    let all = [
        "cancelled",
        "clip failed",
        "clip ready",
        "done",
        "failed",
        "probing",
        "published",
        "queued",
        "ready",
        "rendering",
        "retired",
        "running",
        "uploading",
        "virtual",
    ];
    assert_eq!(seen.into_iter().collect::<Vec<_>>(), all);
}

#[test]
fn level_6_stores_the_released_words_of_a_failure_and_level_7_rewords_them() {
    let mut world = World::at_level(FormatLevel::SIXTH);
    let must = |world: &mut World, command| world.apply(at_ms(1), command).reply.expect("accepted");
    must(&mut world, commands::announce(node(1)));
    add(&mut world, 1, "a.mov", 0);
    complete(&mut world, 1);
    let job = world.catalog.jobs().next().expect("a probe").id;
    let message = |catalog: &Catalog| {
        let failure = &catalog.video(video_id(1)).unwrap().failure;
        failure.as_ref().unwrap().message.clone()
    };

    must(&mut world, Command::CancelJob { job });
    assert_eq!(
        message(&world.catalog),
        "The work was cancelled; retry it to go on."
    );

    must(&mut world, commands::raise_level(FormatLevel::SIXTH.next()));
    assert_eq!(
        message(&world.catalog),
        "The job was cancelled. Retry it to continue."
    );
    world.assert_invariants();
}

#[test]
fn a_reply_at_level_6_has_the_sentence_of_a_newer_reason() {
    let refusal = |level| {
        let request = Request {
            id: None,
            once: None,
            by: None,
            command: commands::open(1, "", 1, node(1).id),
        };
        let outcome = Catalog::at_level(level).apply_once(Stamp::new(1, at_ms(0)), request);
        outcome.reply.unwrap_err()
    };

    assert_eq!(
        refusal(FormatLevel::NEWEST),
        Reason::Empty("the file name".to_owned()).into()
    );

    let older = refusal(FormatLevel::SIXTH);
    assert!(codec::encode_at(FormatLevel::SIXTH, &older).is_ok());
    assert_eq!(older.kind(), Kind::WrongState);
    assert_eq!(
        older.to_string(),
        "the request is refused: the file name can't be empty"
    );
}
