//! Tests which jobs pool workers get, their removal, the demand for them, and the explanations.

use std::collections::{BTreeMap, BTreeSet};

use catalog::cluster::node::{Node, Role};
use catalog::cluster::pool::{ChangePool, PoolCommand};
use catalog::command::{FinishJob, PublishUnit};
use catalog::render::job::Class;
use catalog::render::priority::{PriorityCommand, SetPriority};
use catalog::render::scheduler::view::{NodeView, WaitingJob};
use catalog::render::scheduler::{
    Blocked, Decision, Forecast, History, View, demand, plan, playlist_writer,
    video_waiting_because,
};
use catalog::snapshot::Record;
use catalog::transcript::recognition::RecognitionCommand;
use catalog::{Catalog, Command, Reply};
use protocol::cluster::node_status::{Hold, PauseReason, SpeechEngine, StatusReport};
use protocol::failure::FailureClass;
use protocol::format_level::FormatLevel;
use protocol::id::{BlobHash, NodeId};
use protocol::job::Priority;
use testkit::commands;
use testkit::world::{self, World, at_ms, failure, fresh_reports, video_id};

use super::publishing::PROBLEM;
use super::{node_mut, pool_job, pool_view};
use crate::scheduler::{assigned, node_view, view, waiting, waiting_because};
use crate::throughput::started;

type Reports = BTreeMap<NodeId, StatusReport>;

/// The last sentence about the first queued job.
fn last_sentence(view: &View) -> String {
    let job = *view.waiting.keys().next().expect("a job is queued");
    waiting_because(view, job, at_ms(0))
        .pop()
        .expect("it has a reason")
}

#[test]
fn a_job_that_waits_for_a_pool_to_scale_up_is_not_blocked() {
    let mut view = pool_view(0, vec![pool_job(1)]);
    node_mut(&mut view, 1).slots = 0;
    assert_eq!(Blocked::of(&view, at_ms(0)).jobs, 0);

    view.pools_without_token.insert(0);
    assert_eq!(Blocked::of(&view, at_ms(0)).jobs, 1);
}

#[test]
fn a_pool_needs_permission_a_source_and_a_receiver() {
    let able = || pool_view(2, vec![pool_job(1)]);
    assert_eq!(assigned(&able(), at_ms(0)), [(1, 10)]);
    let refuses = |view: &View, why: &str| {
        assert_eq!(assigned(view, at_ms(0)), []);
        let expected = format!("This job can't run in pool night, because {why}.");
        assert_eq!(last_sentence(view), expected);
    };
    let forbidden = WaitingJob {
        pools: Vec::new(),
        ..pool_job(1)
    };
    refuses(
        &pool_view(2, vec![forbidden]),
        "the pool is not allowed to render this video. To allow it, add the video's project with `reelmesh pools set`; a restricted project also needs `reelmesh projects set PROJECT --allow-pool POOL`",
    );
    let in_place = WaitingJob {
        is_unread: true,
        ..pool_job(1)
    };
    refuses(
        &pool_view(2, vec![in_place]),
        "the original on external storage has not been hashed yet",
    );
    let mut view = able();
    node_mut(&mut view, 1).serves_pools = false;
    refuses(
        &view,
        "no online node can send the original to pool workers",
    );
    let mut view = able();
    node_mut(&mut view, 1).publish_problem = Some(PROBLEM.to_owned());
    refuses(&view, "no online node can write results to the origin");
    let mut view = able();
    view.waiting
        .values_mut()
        .for_each(|job| job.result_bytes = 1);
    let voter = node_mut(&mut view, 1);
    voter.disk_free_bytes = Some(voter.disk_reserve_bytes);
    refuses(&view, "no online node has enough disk space for the result");
}

#[test]
fn a_job_that_is_no_longer_allowed_is_released() {
    let mut view = started(pool_view(1, vec![pool_job(1)]));
    view.running.values_mut().next().unwrap().is_forbidden = true;
    assert!(matches!(
        plan(&view, at_ms(0))[..],
        [Decision::Release { .. }]
    ));
}

#[test]
fn a_silent_worker_is_removed_after_six_seconds() {
    let mut view = pool_view(3, Vec::new());
    node_mut(&mut view, 11).seen_at = Some(at_ms(2000));
    let late = node_mut(&mut view, 12);
    (late.seen_at, late.joined_at) = (None, Some(at_ms(3000)));
    let mut history = History::default();
    let removed = [0, 5999, 6000, 8000, 9000].map(|ms| history.plan(view.clone(), at_ms(ms)).len());
    assert_eq!(removed, [0, 0, 1, 2, 3]);
    history.record_interruption();
    let removed = [60_000, 65_999, 66_000].map(|ms| history.plan(view.clone(), at_ms(ms)).len());
    assert_eq!(removed, [0, 0, 3]);
}

#[test]
fn a_failed_job_does_not_wait_for_a_silent_pool_worker() {
    let job = WaitingJob {
        failed: Some((Some(NodeId(10)), failure(FailureClass::Crashed))),
        ..pool_job(1)
    };
    let mut view = pool_view(2, vec![job]);
    node_mut(&mut view, 11).seen_at = Some(at_ms(-5000));
    assert_eq!(assigned(&view, at_ms(0)), [(1, 10)]);
}

#[test]
fn a_thousand_workers_get_one_of_a_thousand_jobs_each() {
    let mut view = pool_view(1000, (0..1000).map(pool_job).collect());
    for node in view.nodes.values_mut().skip(1) {
        node.slots = 4;
    }
    let view = started(view);
    let nodes: BTreeSet<NodeId> = view.running.values().map(|job| job.node).collect();
    assert_eq!(nodes.len(), 1000);
}

#[test]
fn a_pool_and_offline_workers_are_one_sentence_each() {
    assert_eq!(
        last_sentence(&pool_view(0, vec![pool_job(1)])),
        "Waiting for a worker to join pool night."
    );
    let mut view = pool_view(300, vec![pool_job(1)]);
    for node in view.nodes.values_mut() {
        node.load.bulk = 1;
    }
    node_mut(&mut view, 10).hold = Some(Hold::Paused);
    let offline = |id| NodeView {
        role: Role::Worker,
        seen_at: None,
        ..node_view(id, 1)
    };
    view.nodes
        .extend((400..535).map(|id| (NodeId(id), offline(id))));
    assert_eq!(
        waiting_because(&view, pool_job(1).id, at_ms(0)),
        [
            "135 workers are offline.",
            "Waiting for a free worker in pool night (299 busy, 1 paused).",
        ]
    );
}

#[test]
fn holds_and_overfull_nodes_are_explained() {
    let mut view = view(vec![node_view(1, 2)], vec![waiting(1, 1, Class::Bulk)]);
    node_mut(&mut view, 1).load.bulk = 4;
    assert_eq!(
        last_sentence(&view),
        "Waiting for a free slot on node n1 (2 of 2 in use)."
    );
    node_mut(&mut view, 1).hold = Some(Hold::ShuttingDown);
    assert_eq!(last_sentence(&view), "Node n1 is shutting down.");
}

fn apply(world: &mut World, command: Command) -> Reply {
    world
        .apply(at_ms(0), command)
        .reply
        .expect("the command is valid")
}

fn announce(world: &mut World, node: Node) {
    apply(world, commands::announce(node));
}

fn voter(id: u64, slots: u16) -> Node {
    Node {
        slots,
        address: format!("node-{id}"),
        ..world::node(id)
    }
}

fn limit(workers_max: u32) -> ChangePool {
    ChangePool {
        name: "night".to_owned(),
        site: Some("here".to_owned()),
        projects: None,
        workers_max: Some(workers_max),
        speech_demand: None,
    }
}

/// The voter `a` with `slots`, an empty pool, and a probed video of `frames`.
fn cluster(slots: u16, frames: u64) -> World {
    let mut world = World::default();
    announce(&mut world, voter(1, slots));
    for to in [FormatLevel::SECOND, FormatLevel::THIRD] {
        apply(&mut world, commands::raise_level(to));
    }
    let create = PoolCommand::CreateToken {
        pool: limit(0),
        token: BlobHash::of(b"token"),
        expires_at: None,
    };
    apply(&mut world, Command::Pool(create));
    add_video(&mut world, 1, frames);
    world
}

fn add_video(world: &mut World, number: u64, frames: u64) {
    world::add(world, number, "a.mov", 0);
    world::complete(world, number);
    world::finish_probe(world, number, world::probe(1920, 1080, frames, false));
}

fn add_worker(world: &mut World, slots: u16) {
    let admit = commands::admit_worker(BlobHash::of(b"token"), BlobHash::of(b"key"), "blade");
    let Reply::NodeAdmitted { node: id, .. } = apply(world, Command::Pool(admit)) else {
        panic!("the worker was not admitted");
    };
    announce(
        world,
        Node {
            id,
            slots,
            ..world::node(9)
        },
    );
}

fn reports(world: &World) -> Reports {
    fresh_reports(&world.catalog, at_ms(0))
}

fn with_problem(mut reports: Reports, id: u64) -> Reports {
    let report = reports.get_mut(&NodeId(id)).expect("the node reports");
    report.publish_problem = Some(PROBLEM.to_owned());
    reports
}

fn schedule(world: &mut World) {
    for decision in plan(
        &View::of(&world.catalog, &reports(world), at_ms(0)),
        at_ms(0),
    ) {
        apply(world, decision.into());
    }
}

#[test]
fn demand_follows_the_queue_the_slots_and_the_limit() {
    let mut world = cluster(2, 20_001);
    let of = |world: &World, reports: &Reports| {
        demand::of_pools(&world.catalog, reports, at_ms(0))["night"]
    };
    let workers = |world: &World| of(world, &reports(world)).workers_wanted;
    let pieces = world.catalog.waiting_jobs(Class::Bulk, usize::MAX).count();
    let pieces = u32::try_from(pieces).unwrap();
    assert!(pieces > 50);
    assert_eq!(of(&world, &reports(&world)).jobs_queued, pieces + 1);
    // The voter is about to take the thumbnails and two pieces.
    assert_eq!(workers(&world), (pieces - 2).div_ceil(5));
    assert_eq!(
        of(&world, &with_problem(reports(&world), 1)).workers_wanted,
        0
    );
    add_worker(&mut world, 10);
    assert_eq!(workers(&world), (pieces - 2).div_ceil(10));
    schedule(&mut world);
    assert_eq!(
        workers(&world),
        (pieces - 2).div_ceil(10),
        "busy workers count"
    );
    apply(&mut world, Command::Pool(PoolCommand::ChangePool(limit(3))));
    assert_eq!(workers(&world), 3);

    let small = cluster(2, 50);
    assert_eq!(workers(&small), 0);
}

#[test]
fn speech_jobs_start_an_empty_pool_only_if_it_opts_in() {
    let mut world = World::at_level(FormatLevel::NEWEST);
    announce(&mut world, voter(1, 8));
    let create = commands::create_pool_token("night", Some("here"), BlobHash::of(b"token"));
    apply(&mut world, Command::Pool(create));
    for (number, name) in [(1, "a.mov"), (2, "tiny.ggml")] {
        world::add(&mut world, number, name, 0);
        world::complete(&mut world, number);
    }
    world::finish_probe(&mut world, 1, world::probe(640, 360, 50, true));
    for command in [
        RecognitionCommand::SetModel { file: video_id(2) },
        RecognitionCommand::Transcribe {
            video: video_id(1),
            language: None,
        },
    ] {
        apply(&mut world, Command::Recognition(command));
    }
    let workers = |world: &World, reports: &Reports| {
        demand::of_pools(&world.catalog, reports, at_ms(0))["night"].workers_wanted
    };
    let only_voter = reports(&world);
    assert_eq!(workers(&world, &only_voter), 0);

    let opt_in = ChangePool {
        speech_demand: Some(true),
        ..limit(0)
    };
    apply(&mut world, Command::Pool(PoolCommand::ChangePool(opt_in)));
    assert_eq!(workers(&world, &only_voter), 1, "the voter has no engine");

    let mut with_engine = only_voter.clone();
    for report in with_engine.values_mut() {
        report.speech_engine = Some(SpeechEngine { uses_gpu: false });
    }
    assert_eq!(workers(&world, &with_engine), 0);

    add_worker(&mut world, 4);
    assert_eq!(workers(&world, &only_voter), 1, "the worker is starting");
    assert_eq!(workers(&world, &reports(&world)), 0, "it has no engine");
}

#[test]
fn a_worker_with_a_full_disk_is_replaced_and_its_jobs_wait_for_space() {
    let mut world = cluster(0, 20_001);
    add_worker(&mut world, 1000);
    let state = |reports: &Reports| {
        let demand = demand::of_pools(&world.catalog, reports, at_ms(0))["night"];
        let view = View::of(&world.catalog, reports, at_ms(0));
        (
            demand.workers_wanted,
            Blocked::of(&view, at_ms(0)).waiting_for_space_bytes > 0,
        )
    };
    let mut reports = reports(&world);
    assert_eq!(state(&reports), (1, false));
    for report in reports.values_mut().filter(|it| it.node.is_pool_worker()) {
        report.disk_free_bytes = 0;
    }
    assert_eq!(state(&reports), (2, true));
}

#[test]
fn nodes_without_slots_are_one_sentence_if_nothing_else_can_render() {
    let nodes = (1..=3).map(|id| node_view(id, 0)).collect();
    let job = waiting(1, 1, Class::Bulk);
    assert_eq!(
        waiting_because(&view(nodes, vec![job.clone()]), job.id, at_ms(0)),
        ["No node has render slots (the `slots` setting in cluster.toml)."]
    );
}

#[test]
fn a_job_that_pools_cannot_run_names_the_obstacle_of_a_node_without_slots() {
    let join = WaitingJob {
        needs_permanent_node: true,
        pools: Vec::new(),
        ..pool_job(1)
    };
    let mut view = pool_view(2, vec![join.clone()]);
    view.nodes
        .retain(|id, node| id.0 == 1 || node.pool.is_some());
    let voter = node_mut(&mut view, 1);
    (voter.slots, voter.draining) = (0, true);
    let draining = format!(
        "Node {0} is draining; run `reelmesh nodes drain {0} --undo` to let it accept jobs.",
        voter.name
    );

    assert_eq!(
        waiting_because(&view, join.id, at_ms(0)),
        [&draining, "Pool workers can't run this job."]
    );
}

#[test]
fn a_pool_without_a_token_says_so_and_wants_no_workers() {
    let mut world = cluster(0, 20_001);
    let workers = |world: &World| {
        demand::of_pools(&world.catalog, &reports(world), at_ms(0))["night"].workers_wanted
    };
    assert!(workers(&world) > 0);
    let revoke = PoolCommand::RevokeToken {
        pool: "night".to_owned(),
        token: BlobHash::of(b"token"),
    };
    apply(&mut world, Command::Pool(revoke));
    assert_eq!(workers(&world), 0);
    assert_eq!(
        last_sentence(&View::of(&world.catalog, &reports(&world), at_ms(0))),
        "Pool night has no workers and no valid token; create one with `reelmesh tokens create --pool night`."
    );
}

#[test]
fn jobs_that_a_pool_cannot_run_do_not_hide_others() {
    let mut world = cluster(0, 1_000_001);
    add_video(&mut world, 2, 1_000_001);
    add_video(&mut world, 3, 50);
    let last = world
        .catalog
        .jobs_of_video(video_id(3))
        .find(|job| job.kind.class() == Class::Bulk);
    let demote = SetPriority {
        job: last.unwrap().id,
        priority: Priority::Low,
    };
    apply(&mut world, Command::Priority(PriorityCommand::Set(demote)));
    add_worker(&mut world, 1);
    // Move the originals of the long videos to a node that is gone.
    let records = world.catalog.records().map(|record| match record {
        Record::Video(mut video) if video.id != video_id(3) => {
            video.copies = vec![NodeId(2)];
            Record::Video(video)
        }
        other => other,
    });
    let catalog = Catalog::from_records(records.collect::<Vec<_>>());
    let mut first = catalog.waiting_jobs(Class::Bulk, 1000);
    assert!(first.all(|job| job.video != video_id(3)));
    let view = started(View::of(&catalog, &reports(&world), at_ms(0)));
    let mut running = view.running.values();
    assert!(running.any(|job| job.class == Class::Bulk && job.video == video_id(3)));
}

#[test]
fn a_video_that_sits_still_says_why() {
    let mut world = cluster(2, 50);
    let say = |world: &World, reports: &Reports| {
        let (catalog, now) = (&world.catalog, at_ms(0));
        let view = View::of(catalog, reports, now);
        video_waiting_because(catalog, &view, &Forecast::of(&view, now), video_id(1), now).join(" ")
    };
    assert_eq!(say(&world, &reports(&world)), "About to start on node a.");
    schedule(&mut world);
    assert_eq!(say(&world, &reports(&world)), "");
    let mut paused = reports(&world);
    paused.get_mut(&NodeId(1)).unwrap().rest = Some(PauseReason::InUse);
    assert!(say(&world, &paused).starts_with("Rendering is paused on node a,"));

    let jobs: Vec<_> = world.catalog.running_jobs().cloned().collect();
    let mut publish = Vec::new();
    for job in jobs {
        let finish = FinishJob {
            job: job.id,
            epoch: job.epoch,
            node: NodeId(1),
            result: world::result_of(&world.catalog, &job),
        };
        apply(&mut world, Command::FinishJob(finish));
    }
    for (of, unit, epoch) in world.catalog.rendered_units_on(NodeId(1)) {
        let generation = of.id;
        publish.push(PublishUnit {
            generation,
            unit,
            epoch,
        });
    }
    let broken = with_problem(reports(&world), 1);
    let problem = format!("Node a can't publish, because {PROBLEM}.");
    assert_eq!(say(&world, &reports(&world)), "");
    assert_eq!(say(&world, &broken), problem);
    for unit in publish {
        apply(&mut world, Command::PublishUnit(unit));
    }
    assert_eq!(
        say(&world, &broken),
        format!("Waiting for the playlists to be written to the origin. {problem}")
    );
}

#[test]
fn playlists_are_written_by_the_leader_unless_only_another_node_can() {
    let mut world = World::default();
    for id in 1..=2 {
        announce(&mut world, voter(id, 1));
    }
    let broken = with_problem(reports(&world), 2);
    let writer =
        |reports: &Reports| playlist_writer(&world.catalog, reports, Some(NodeId(2)), at_ms(0));
    assert_eq!(writer(&reports(&world)), Some(NodeId(2)));
    assert_eq!(writer(&broken), Some(NodeId(1)));
    assert_eq!(writer(&with_problem(broken, 1)), Some(NodeId(2)));
}

#[test]
fn a_small_reported_disk_reserve_is_used() {
    let with_reserve = |reserve_bytes: u64| {
        let mut view = pool_view(1, vec![pool_job(1)]);
        let worker = node_mut(&mut view, 10);
        worker.disk_free_bytes = Some(500 << 20);
        worker.disk_reserve_bytes = reserve_bytes;
        for job in view.waiting.values_mut() {
            (job.source_bytes, job.result_bytes) = (1, 1);
        }
        assigned(&view, at_ms(0))
    };
    assert_eq!(with_reserve(4 << 20), [(1, 10)]);
    assert_eq!(with_reserve(0), []);
}
