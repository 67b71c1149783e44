//! An on-demand render is a cache: it comes and goes without affecting its video.

use catalog::command::AssignJob;
use catalog::library::trash::TrashCommand;
use catalog::library::video::Status;
use catalog::playback::DeliveryCommand;
use catalog::render::generation::{Generation, Stage};
use catalog::render::on_demand::{ATTEMPTS_MAX, CACHED_MAX, RequestSegment, Stream};
use catalog::snapshot::Record;
use catalog::{Catalog, Command, Rejection, Reply, invariant};
use proptest::prelude::*;
use protocol::failure::FailureClass;
use protocol::id::{GenerationId, NodeId};
use protocol::media::Lazy;
use testkit::world::{at_ms, probe, some_command, video_id};

use super::{Farm, TOP};

/// A farm with a published render of segment 100, and a queued one of segment 101.
fn watched() -> Farm {
    let mut farm = Farm::new(1);
    farm.load(1, TOP, 100, 1);
    farm.finish(&farm.job(TOP, 100));
    farm
}

#[test]
fn a_render_is_published_with_its_unit_and_retired_with_its_parent() {
    let mut farm = watched();
    assert_eq!(farm.render(TOP, 100).stage, Stage::Published);
    let jobs = farm.catalog().jobs().filter(|job| job.is_on_demand());
    assert_eq!(jobs.count(), 1);
    assert_eq!(farm.catalog().video(video_id(1)).unwrap().published, None);
    farm.world.assert_invariants();
    farm.publish(farm.parent);
    assert_eq!(farm.catalog().generations_in(Stage::Retired).count(), 2);
    assert_eq!(farm.load(1, TOP, 100, 8), Reply::Already);
    farm.world.assert_invariants();
}

#[test]
fn a_failing_render_gives_up_quickly_and_is_replaced_after_a_minute() {
    let mut farm = Farm::new(1);
    let video = farm.catalog().video(video_id(1)).cloned();
    let queued = farm.queued_jobs(farm.parent);
    farm.load(1, TOP, 100, 0);
    let render = farm.render(TOP, 100);
    for _ in 0..ATTEMPTS_MAX {
        assert_eq!(farm.catalog().on_demand_failure(&render), None);
        farm.fail(&farm.job(TOP, 100), FailureClass::Crashed);
    }
    assert!(farm.catalog().on_demand_failure(&render).is_some());
    assert_eq!(farm.catalog().video(video_id(1)).cloned(), video);
    assert_eq!(farm.queued_jobs(farm.parent), queued);
    assert_eq!(farm.catalog().strikes().count(), 0);
    farm.world.assert_invariants();

    assert_eq!(farm.load(1, TOP, 100, 0), Reply::Already);
    farm.now_ms += 60_000;
    assert_eq!(farm.load(1, TOP, 100, 0), Reply::Done);
    assert_ne!(farm.render(TOP, 100).id, render.id);
    farm.world.assert_invariants();
}

#[test]
fn cancelling_or_losing_a_render_only_retires_it() {
    let mut farm = watched();
    let (job, generation) = (farm.job(TOP, 101).id, farm.render(TOP, 100).id);
    farm.must(Command::CancelJob { job });
    farm.must(Command::Delivery(DeliveryCommand::LoseGeneration {
        generation,
    }));
    assert!(farm.renders(TOP).is_empty());
    let video = farm.catalog().video(video_id(1)).unwrap();
    assert_eq!(video.status, Status::Rendering);
    farm.world.assert_invariants();
}

#[test]
fn a_cancelled_or_trashed_video_is_not_rendered_on_demand() {
    let mut farm = watched();
    let job = farm.queued_jobs(farm.parent)[0].id;
    farm.must(Command::CancelJob { job });
    let refused = farm.send(farm.request(1, TOP, 7, 0));
    assert!(matches!(refused, Err(Rejection::WrongState { .. })));
    farm.world.assert_invariants();
    farm.must(Command::RetryJob { job });

    let video = video_id(1);
    farm.must(Command::Trash(TrashCommand::Put { video }));
    assert!(farm.send(farm.request(1, TOP, 7, 0)).is_err());
    assert_eq!(farm.catalog().generations_in(Stage::Retired).count(), 2);
    farm.must(Command::Trash(TrashCommand::Restore { video }));
    farm.load(1, TOP, 7, 0);
    assert_eq!(farm.renders(TOP), [(7, 7)]);
    farm.world.assert_invariants();
}

#[test]
fn a_restored_backup_has_no_renders() {
    let farm = watched();
    let restored = farm.catalog().clone().for_new_cluster();
    assert_eq!(restored.on_demand_renders(farm.parent, TOP).count(), 0);
    assert_eq!(invariant::check(&restored), []);
}

#[test]
fn a_worker_without_a_replica_gets_the_parent() {
    let mut farm = watched();
    let job = farm.job(TOP, 101).id;
    farm.must(Command::AssignJob(AssignJob::new(
        job,
        NodeId(1),
        at_ms(15_000),
    )));
    let own = Catalog::from_records(farm.catalog().own_work(NodeId(1)).records());
    assert_eq!(
        own.generation(farm.parent).unwrap().pieces,
        farm.parent().pieces
    );
    assert!(own.on_demand_render(farm.parent, TOP, 101).is_some());
}

#[test]
fn the_oldest_render_is_evicted_from_a_full_cache() {
    let mut farm = watched();
    let oldest = farm.render(TOP, 100);
    let others = (1000..).take(CACHED_MAX - 1).map(|segment: u32| {
        let mut other = Generation {
            id: GenerationId::derived(at_ms(0), segment.into(), 9),
            created_at: at_ms(farm.now_ms),
            ..(*oldest).clone()
        };
        other.source.as_mut().unwrap().segments = segment..segment + 1;
        Record::Generation(other)
    });
    let records: Vec<Record> = farm.catalog().records().chain(others).collect();
    farm.world.catalog = Catalog::from_records(records);
    farm.finish(&farm.job(TOP, 101));
    let renders = farm.renders(TOP);
    assert_eq!((renders.len(), renders[0]), (CACHED_MAX, (101, 101)));
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(8))]

    #[test]
    fn requests_among_other_commands_keep_the_invariants(
        is_lazy in any::<bool>(),
        steps in proptest::collection::vec(any::<(u8, u16, u8)>(), 1..150),
    ) {
        let lazy = if is_lazy { Lazy::Always } else { Lazy::Never };
        let mut farm = Farm::with(3, lazy, probe(1920, 1080, 1001, true));
        if is_lazy {
            farm.publish(farm.parent);
        }
        for (verb, pick, twist) in steps {
            farm.now_ms += i64::from(twist) * 20;
            let command = match verb % 8 {
                0 | 1 => {
                    let stream = [TOP, Stream::Video(2), Stream::Audio][usize::from(twist % 3)];
                    let request = RequestSegment {
                        abandoned: vec![u32::from(twist % 20)],
                        ..farm.request((pick % 3).into(), stream, (pick % 22).into(), twist % 11)
                    };
                    Command::Delivery(DeliveryCommand::RequestSegment(request))
                }
                2 if twist < 30 => {
                    Command::Delivery(DeliveryCommand::RenderAllRenditions(video_id(1)))
                }
                // Trash, the life cycle of jobs, and publishing.
                _ => some_command(farm.catalog(), at_ms(farm.now_ms), 4 + verb / 16, pick, twist),
            };
            drop(farm.apply(command));
            farm.world.assert_invariants();
        }
    }
}
