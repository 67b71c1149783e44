//! Finished jobs are pruned from the catalogue, and recreated if their output is lost.

use catalog::playback::DeliveryCommand;
use catalog::render::finished_jobs::KEPT;
use catalog::render::job::{Job, Kind, Phase};
use catalog::snapshot::Record;
use catalog::{Catalog, Command};
use protocol::format_level::FormatLevel;
use protocol::id::{GenerationId, JobId};
use testkit::commands;
use testkit::world::{World, add, at_ms, complete, finish_probe, node, probe, rendered, video_id};

/// Uploads, renders and publishes a video.
fn rendered_video(world: &mut World, number: u64) -> GenerationId {
    add(world, number, "a.mov", 0);
    complete(world, number);
    finish_probe(world, number, probe(1920, 1080, 1500, true));
    let jobs = world.catalog.jobs_of_video(video_id(number));
    let jobs: Vec<_> = jobs
        .filter(|job| job.kind != Kind::Probe)
        .cloned()
        .collect();
    for job in jobs {
        for command in rendered(&world.catalog, &job, at_ms(15_000)) {
            world.apply(at_ms(0), command).reply.expect("in order");
        }
    }
    let video = world.catalog.video(video_id(number)).expect("there");
    let generation = video.building.expect("planned");
    let publish = Command::PublishGeneration { generation };
    world.apply(at_ms(0), publish).reply.expect("whole");
    generation
}

#[test]
fn the_oldest_finished_jobs_go_and_lost_files_get_new_ones() {
    let mut world = World::default();
    let announced = commands::announce(node(1));
    world.apply(at_ms(0), announced).reply.expect("new");
    let raise = commands::raise_level(FormatLevel::new(2));
    world.apply(at_ms(0), raise).reply.expect("the next one");
    let first = rendered_video(&mut world, 1);
    let count = |world: &World, number| world.catalog.jobs_of_video(video_id(number)).count();
    let all = count(&world, 1);

    // Add many jobs that all finished later.
    let probe = world.catalog.jobs_of_video(video_id(1)).next().cloned();
    let probe = probe.expect("the first job of a video");
    let many = (0..KEPT as u64).map(|number| {
        Record::Job(Job {
            id: JobId::derived(at_ms(1), number, 9),
            created_at: at_ms(1),
            ..(*probe).clone()
        })
    });
    let records: Vec<Record> = world.catalog.records().chain(many).collect();
    world.catalog = Catalog::from_records(records);
    rendered_video(&mut world, 2);
    assert_eq!(world.catalog.count_of_jobs(Phase::Done), KEPT as u64);
    assert_eq!(count(&world, 1), KEPT - count(&world, 2));
    world.assert_invariants();

    let lost = Command::Delivery(DeliveryCommand::LoseGeneration { generation: first });
    world.apply(at_ms(2), lost).reply.expect("it was published");
    let waiting = world.catalog.count_of_jobs(Phase::Waiting);
    assert_eq!(waiting, all as u64 - 1, "all but its probe");
    world.assert_invariants();
}
