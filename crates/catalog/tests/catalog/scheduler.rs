//! Tests the scheduler.
//!
//! No node is overloaded, no job is forgotten, and equal views give equal plans.

use catalog::command::FinishJob;
use std::collections::{BTreeMap, BTreeSet};
use testkit::commands;

use catalog::Catalog;
use catalog::cluster::node::{Node, Role};
use catalog::command::{Command, JobResult};
use catalog::library::video::Status;
use catalog::render::job::{Class, State, Work};
use catalog::render::priority::{PriorityCommand, SetPriority};
use catalog::render::scheduler::avoidance::Bar;
use catalog::render::scheduler::view::{
    EncoderFamily, Gpus, Load, NodeView, Project, RenderedUnit, RunningJob, UploadView, WaitingJob,
};
use catalog::render::scheduler::{Blocked, Decision, Forecast, View, plan};
use catalog::snapshot::Record;
use proptest::prelude::*;
use protocol::cluster::node_status::PauseReason;
use protocol::cluster::throughput::Processor;
use protocol::failure::FailureClass;
use protocol::format_level::FormatLevel;
use protocol::id::{BinId, GenerationId, JobId, NodeId, ProjectId, UploadId, VideoId};
use protocol::job::{Priority, Unit};
use protocol::time::{Span, Timestamp};
use testkit::world::{World, at_ms, failure, fresh_reports, node, result_of};

const CLASSES: [Class; 3] = [Class::Interactive, Class::Audio, Class::Bulk];

pub(crate) fn waiting_because(view: &View, job: JobId, now: Timestamp) -> Vec<String> {
    catalog::render::scheduler::waiting_because(view, &Forecast::of(view, now), job, now)
}

pub(crate) fn node_view(id: u64, slots: u16) -> NodeView {
    NodeView {
        id: NodeId(id),
        name: format!("n{id}"),
        site: String::new(),
        role: Role::Voter,
        pool: None,
        joined_at: None,
        serves_pools: true,
        has_replica: true,
        slots,
        draining: false,
        is_starting: false,
        can_encode: true,
        encoders: vec!["x264enc".to_owned()],
        seen_at: Some(at_ms(0)),
        disk_free_bytes: None,
        disk_reserve_bytes: 1 << 30,
        link_bytes_per_s: 100 << 20,
        links: BTreeMap::new(),
        software_megapixels_per_s: 100,
        megapixels_per_s: 100,
        gpus: Gpus::default(),
        speech_engine: None,
        memory_for_jobs_bytes: u64::MAX,
        unmet: Vec::new(),
        throughputs: Vec::new(),
        rest: None,
        hold: None,
        publish_problem: None,
        barred: BTreeMap::new(),
        load: Load::default(),
    }
}

pub(crate) fn waiting(number: u64, video: u64, class: Class) -> WaitingJob {
    WaitingJob {
        id: JobId::derived(at_ms(0), number, 0),
        video: testkit::world::video_id(video),
        video_created_at: at_ms(i64::try_from(video).expect("small")),
        created_at: at_ms(i64::try_from(number).expect("small")),
        class,
        work: match class {
            Class::Interactive => Work::Stills,
            Class::Audio => Work::Audio,
            Class::Speech => Work::Speech,
            Class::Bulk | Class::Requested | Class::Prefetch => Work::Piece,
        },
        result_bytes: 0,
        memory_bytes: 0,
        source_bytes: 0,
        original_bytes: 0,
        megapixels: 1000,
        workload: None,
        due: at_ms(0),
        failed: None,
        suspect: false,
        copies: Vec::new(),
        home_site: None,
        is_pull: false,
        folder: None,
        parked_because: None,
        is_unread: false,
        extra_encoder: None,
        needs: protocol::media::elements::Needs::default(),
        needs_permanent_node: false,
        needs_replica: false,
        pools: Vec::new(),
        excluded_sites: BTreeSet::new(),
        is_awaited: false,
        is_one_of_several: false,
        project: Project::Common,
        priority: Priority::Normal,
    }
}

pub(crate) fn view(nodes: Vec<NodeView>, jobs: Vec<WaitingJob>) -> View {
    View {
        waiting: jobs.into_iter().map(|job| (job.id, job)).collect(),
        nodes: nodes.into_iter().map(|node| (node.id, node)).collect(),
        leader_since: at_ms(0),
        lease: Span::from_secs(15),
        upload_expiry: Span::from_secs(3600),
        ..View::default()
    }
}

/// All assignments as `(job number, node)`.
pub(crate) fn assigned(view: &View, now: Timestamp) -> Vec<(u64, u64)> {
    let numbers: BTreeMap<JobId, u64> = (0..100)
        .map(|number| (JobId::derived(at_ms(0), number, 0), number))
        .collect();
    plan(view, now)
        .into_iter()
        .filter_map(|decision| match decision {
            Decision::Assign { job, node, .. } => Some((numbers[&job], node.0)),
            _ => None,
        })
        .collect()
}

/// The view after `decisions` are applied.
pub(crate) fn carried_out(mut view: View, decisions: &[Decision], now: Timestamp) -> View {
    for decision in decisions {
        match decision {
            Decision::Assign {
                job,
                node,
                lease_until,
                placement,
            } => {
                let job = view.waiting.remove(job).expect("it waited");
                let target = view.nodes.get_mut(node).expect("it is known");
                match placement.map(|placement| placement.processor) {
                    Some(Processor::Gpu) => target.load.gpu += 1,
                    _ => count(&mut target.load, job.class, 1),
                }
                if let (Work::Piece, Some(placement)) = (job.work, placement) {
                    let family = match placement.processor {
                        Processor::Cpu => EncoderFamily::Software,
                        Processor::Gpu => target.gpus.family,
                    };
                    view.families.entry(job.video).or_default().insert(family);
                }
                let running = RunningJob {
                    id: job.id,
                    video: job.video,
                    project: job.project,
                    class: job.class,
                    result_bytes: job.result_bytes,
                    memory_bytes: job.memory_bytes,
                    node: *node,
                    epoch: 1,
                    lease_until: *lease_until,
                    started_at: now,
                    priority: job.priority,
                    placement: *placement,
                    progress_permille: 0,
                    is_forbidden: false,
                };
                view.running.insert(job.id, running);
            }
            Decision::LoseUnit { unit, .. } => view.rendered.retain(|other| other.unit != *unit),
            Decision::Release { job, .. } => {
                let job = view.running.remove(job).expect("it ran");
                if let Some(node) = view.nodes.get_mut(&job.node) {
                    count(&mut node.load, job.class, -1);
                }
                let mut again = waiting(0, 0, job.class);
                again.id = job.id;
                again.video = job.video;
                again.due = now;
                view.waiting.insert(job.id, again);
            }
            Decision::AssignPair { .. }
            | Decision::Duplicate { .. }
            | Decision::RemoveWorker { .. } => {
                panic!("these views have no proxies, pools or eligible attempts: {decision:?}")
            }
            Decision::ExpireUpload { upload } => view.uploads.retain(|open| open.id != *upload),
            Decision::Split(plan) => view.splits.retain(|other| other != plan),
        }
    }
    view
}

fn count(load: &mut Load, class: Class, by: i32) {
    let count = match class {
        Class::Requested => &mut load.requested,
        Class::Prefetch => &mut load.prefetch,
        Class::Interactive => &mut load.interactive,
        Class::Audio => &mut load.audio,
        Class::Bulk | Class::Speech => &mut load.bulk,
    };
    *count = count.saturating_add_signed(by);
}

fn views() -> impl Strategy<Value = View> {
    let node = (0_u16..4, any::<bool>(), any::<bool>(), 0_u8..4);
    let job = (0_u64..4, 0_usize..3, -1_i64..2, 0_u64..6);
    let nodes = proptest::collection::vec(node, 0..5);
    let jobs = proptest::collection::vec(job.clone(), 0..30);
    let running = proptest::collection::vec((job, -9_i64..20), 0..8);
    (nodes, jobs, running).prop_map(|(nodes, jobs, running)| {
        let nodes = (1..)
            .zip(nodes)
            .map(|(id, (slots, draining, can_encode, away))| {
                let mut node = node_view(id, slots);
                node.draining = draining;
                node.can_encode = can_encode || away == 0;
                node.seen_at = (away < 3).then(|| at_ms(-20_000 * i64::from(away)));
                node
            });
        let jobs = (0..)
            .zip(jobs)
            .map(|(number, (video, class, due, failed_on))| {
                let mut job = waiting(number, video, CLASSES[class]);
                job.due = at_ms(due * 1000);
                let failed = failure(FailureClass::Crashed);
                job.failed = (failed_on > 0).then_some((Some(NodeId(failed_on)), failed));
                job
            });
        let mut view = view(nodes.collect(), jobs.collect());
        for (number, ((video, class, _, node), lease)) in (50..).zip(running) {
            let (class, node) = (CLASSES[class], NodeId(node));
            let running = RunningJob {
                id: JobId::derived(at_ms(0), number, 0),
                video: testkit::world::video_id(video),
                project: Project::Common,
                class,
                result_bytes: 0,
                memory_bytes: 0,
                node,
                epoch: 1,
                lease_until: at_ms(lease * 1000),
                started_at: at_ms(0),
                priority: Priority::Normal,
                placement: None,
                progress_permille: 0,
                is_forbidden: false,
            };
            // Add a running job only if it fits into the node's slots, because the scheduler would
            // not have assigned it otherwise.
            if let Some(node) = view.nodes.get_mut(&node) {
                let mut load = node.load;
                count(&mut load, class, 1);
                if !fits(load, node.slots) {
                    continue;
                }
                node.load = load;
            }
            view.running.insert(running.id, running);
        }
        view
    })
}

fn fits(load: Load, slots: u16) -> bool {
    let slots = u32::from(slots);
    load.total() == 0
        || slots > 0
            && load.bulk <= slots
            && load.audio <= slots.div_ceil(2)
            && load.bulk + load.audio <= slots + 1
            && load.total() <= slots + 2
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 400, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn no_node_is_over_capacity_and_none_that_must_not_work_gets_work(view in views()) {
        let now = at_ms(0);
        let decisions = plan(&view, now);
        let mut given = BTreeSet::new();
        for decision in &decisions {
            if let Decision::Assign { job, node, lease_until, .. } = decision {
                prop_assert!(given.insert(*job), "twice");
                let waiting = &view.waiting[job];
                prop_assert!(waiting.due <= now);
                let node = &view.nodes[node];
                prop_assert!(!node.draining && node.can_encode && node.is_fresh(now));
                prop_assert_eq!(*lease_until, now + view.lease);
            }
        }
        for node in carried_out(view, &decisions, now).nodes.values() {
            prop_assert!(fits(node.load, node.slots), "{:?}", node);
        }
    }

    #[test]
    fn the_same_view_gives_the_same_plan_and_two_rounds_settle_it(view in views()) {
        let now = at_ms(0);
        let first = plan(&view, now);
        prop_assert_eq!(&first, &plan(&view, now));
        let view = carried_out(view, &first, now);
        let second = plan(&view, now);
        // Jobs released in the first round are assigned in the second.
        let released = first.iter().filter(|d| matches!(d, Decision::Release { .. })).count();
        prop_assert!(second.len() <= released);
        let view = carried_out(view, &second, now);
        prop_assert_eq!(plan(&view, now), []);
    }

    #[test]
    fn no_slot_stays_empty_while_jobs_are_queued(view in views()) {
        let now = at_ms(0);
        let decisions = plan(&view, now);
        let view = carried_out(view, &decisions, now);
        for job in view.waiting.values().filter(|job| job.due <= now) {
            // Skip a job that was just released because its lease expired.
            if decisions.iter().any(|d| matches!(d, Decision::Release { job: id, .. } if *id == job.id)) {
                continue;
            }
            for node in view.nodes.values() {
                // The job failed on this node, so it is waiting for another one.
                if matches!(&job.failed, Some((Some(failed), _)) if *failed == node.id) {
                    continue;
                }
                let mut load = node.load;
                count(&mut load, job.class, 1);
                let able = !node.draining && node.can_encode && node.is_fresh(now);
                prop_assert!(!able || !fits(load, node.slots), "{:?} on {:?}", job, node);
            }
        }
    }

    #[test]
    fn every_waiting_job_has_a_reason_in_whole_sentences(view in views()) {
        for id in view.waiting.keys() {
            let reasons = waiting_because(&view, *id, at_ms(0));
            prop_assert!(!reasons.is_empty());
            for reason in reasons {
                prop_assert!(reason.ends_with('.') && !reason.ends_with(".."));
                prop_assert!(reason.starts_with(char::is_uppercase) || reason.starts_with(char::is_numeric));
            }
        }
    }
}

#[test]
fn light_work_runs_beside_a_render_and_renders_do_not_pile_up() {
    let jobs = vec![
        waiting(1, 1, Class::Bulk),
        waiting(2, 1, Class::Audio),
        waiting(3, 1, Class::Interactive),
        waiting(4, 2, Class::Bulk),
        waiting(5, 2, Class::Interactive),
        waiting(6, 2, Class::Audio),
    ];
    let view = view(vec![node_view(1, 1)], jobs);
    let got = assigned(&view, at_ms(0));
    // One poster per node, then one audio job; renders follow when the posters are done.
    assert_eq!(got, [(3, 1), (5, 1), (2, 1)]);
}

#[test]
fn a_busy_node_still_takes_a_probe() {
    let mut busy = node_view(1, 1);
    busy.load.bulk = 1;
    let view = view(
        vec![busy],
        vec![
            waiting(1, 1, Class::Bulk),
            waiting(2, 2, Class::Interactive),
        ],
    );
    assert_eq!(assigned(&view, at_ms(0)), [(2, 1)]);
    let because = waiting_because(&view, JobId::derived(at_ms(0), 1, 0), at_ms(0));
    assert_eq!(
        because,
        ["Waiting for a free slot on node n1 (1 of 1 in use)."]
    );
}

#[test]
fn the_idle_node_comes_first_and_the_oldest_video() {
    let mut busy = node_view(1, 4);
    busy.load.bulk = 2;
    let jobs = vec![waiting(1, 9, Class::Bulk), waiting(2, 3, Class::Bulk)];
    let view = view(vec![busy, node_view(2, 1)], jobs);
    assert_eq!(assigned(&view, at_ms(0)), [(2, 2), (1, 1)]);
}

#[test]
fn a_long_video_in_many_pieces_does_not_hold_up_a_short_one() {
    let mut jobs: Vec<_> = (1..20).map(|n| waiting(n, 1, Class::Bulk)).collect();
    jobs.push(waiting(20, 2, Class::Bulk));
    let view = view(vec![node_view(1, 2)], jobs);
    assert_eq!(assigned(&view, at_ms(0)), [(1, 1), (20, 1)]);
}

#[test]
fn a_video_that_has_failed_does_not_hold_up_others() {
    let mut broken = waiting(1, 1, Class::Bulk);
    broken.suspect = true;
    let others = [waiting(2, 2, Class::Bulk), waiting(3, 3, Class::Bulk)];
    let jobs = std::iter::once(broken.clone()).chain(others).collect();
    let full = view(vec![node_view(1, 2)], jobs);
    assert_eq!(assigned(&full, at_ms(0)), [(2, 1), (3, 1)]);
    // The suspect job still runs when no other job is queued.
    let idle = view(vec![node_view(1, 2)], vec![broken.clone()]);
    assert_eq!(assigned(&idle, at_ms(0)), [(1, 1)]);
    broken.priority = Priority::High;
    let jobs = vec![broken, waiting(2, 2, Class::Bulk)];
    let requested = view(vec![node_view(1, 1)], jobs);
    assert_eq!(assigned(&requested, at_ms(0)), [(1, 1)]);
}

#[test]
fn projects_get_renders_in_proportion_to_their_shares() {
    let project_id = |number| ProjectId::derived(at_ms(0), number, 21);
    let jobs = (1..=40).map(|number| WaitingJob {
        project: Project::Named(project_id(number % 2)),
        ..waiting(number, number, Class::Bulk)
    });
    let mut view = view(vec![node_view(1, 12)], jobs.collect());
    let of_odd = |view: &View| {
        let assigned = assigned(view, at_ms(0));
        let odd = assigned.iter().filter(|(job, _)| job % 2 == 1).count();
        (odd, assigned.len())
    };
    assert_eq!(of_odd(&view), (6, 12));
    view.shares.insert(project_id(1), 30);
    assert_eq!(of_odd(&view), (9, 12));
}

#[test]
fn user_priorities_order_the_jobs() {
    let class = Class::Bulk;
    let mut jobs: Vec<WaitingJob> = (1..=4).map(|n| waiting(n, n, class)).collect();
    jobs[0].priority = Priority::Low;
    jobs[2].priority = Priority::High;
    let one = view(vec![node_view(1, 3)], jobs);
    assert_eq!(assigned(&one, at_ms(10_000)), [(3, 1), (2, 1), (4, 1)]);
}

#[test]
fn pieces_requested_by_viewers_go_first() {
    let mut jobs: Vec<_> = (1..6)
        .map(|number| waiting(number, 1, Class::Bulk))
        .collect();
    jobs.push(waiting(6, 2, Class::Bulk));
    jobs[3].is_awaited = true;
    let one = view(vec![node_view(1, 1)], jobs.clone());
    assert_eq!(assigned(&one, at_ms(1)), [(4, 1)]);
    // The remaining jobs are assigned fairly.
    let three = view(vec![node_view(1, 3)], jobs);
    assert_eq!(assigned(&three, at_ms(1)), [(4, 1), (6, 1), (1, 1)]);
}

#[test]
fn a_failed_job_goes_to_another_node_if_there_is_one() {
    let mut job = waiting(1, 1, Class::Bulk);
    job.failed = Some((Some(NodeId(1)), failure(FailureClass::Crashed)));
    let mut other = node_view(2, 4);
    other.load.bulk = 3;
    let both = view(vec![node_view(1, 1), other], vec![job.clone()]);
    assert_eq!(assigned(&both, at_ms(0)), [(1, 2)]);
    let alone = view(vec![node_view(1, 1)], vec![job.clone()]);
    assert_eq!(assigned(&alone, at_ms(0)), [(1, 1)]);
    // The job stays queued for the other node, even though that node is busy and the one it failed
    // on is idle.
    let mut busy = node_view(2, 1);
    busy.load.bulk = 1;
    let waits = view(vec![node_view(1, 1), busy], vec![job.clone()]);
    assert_eq!(assigned(&waits, at_ms(0)), []);
    assert_eq!(
        waiting_because(&waits, job.id, at_ms(0)),
        [
            "The job failed on node n1 and is waiting for another node.",
            "Waiting for a free slot on node n2 (1 of 1 in use)."
        ]
    );
}

#[test]
fn an_expired_lease_is_released_one_heartbeat_late_and_frees_its_slot() {
    let mut node = node_view(1, 1);
    node.load.bulk = 1;
    let mut view = view(vec![node], vec![waiting(1, 1, Class::Bulk)]);
    let running = RunningJob {
        id: JobId::derived(at_ms(0), 2, 0),
        video: testkit::world::video_id(2),
        project: Project::Common,
        class: Class::Bulk,
        result_bytes: 0,
        memory_bytes: 0,
        node: NodeId(1),
        epoch: 7,
        lease_until: at_ms(1000),
        started_at: at_ms(0),
        priority: Priority::Normal,
        placement: None,
        progress_permille: 0,
        is_forbidden: false,
    };
    view.running.insert(running.id, running.clone());
    assert_eq!(plan(&view, at_ms(3999)), []);
    let decisions = plan(&view, at_ms(4000));
    assert!(matches!(&decisions[0], Decision::Release { job, epoch: 7, .. } if *job == running.id));
    assert_eq!(assigned(&view, at_ms(4000)), [(1, 1)]);
}

#[test]
fn results_lost_with_their_node_are_rendered_again() {
    let mut view = view(vec![node_view(1, 1), node_view(2, 1)], Vec::new());
    let on = |node| RenderedUnit {
        generation: GenerationId::derived(at_ms(0), 1, 0),
        unit: Unit::Piece(u32::try_from(node).expect("small")),
        epoch: 1,
        node: NodeId(node),
    };
    view.rendered = vec![on(1), on(2), on(3)];
    let lost = |view: &View, ms| -> Vec<u64> {
        let decisions = plan(view, at_ms(ms));
        let units = decisions.into_iter().filter_map(|decision| match decision {
            Decision::LoseUnit {
                unit: Unit::Piece(number),
                ..
            } => Some(u64::from(number)),
            _ => None,
        });
        units.collect()
    };
    view.nodes.get_mut(&NodeId(1)).expect("there").seen_at = Some(at_ms(20_000));
    assert_eq!(lost(&view, 19_999), [3], "it was removed");
    assert_eq!(lost(&view, 20_000), [2, 3]);
    // A new leader does not know yet which nodes are online.
    view.leader_since = at_ms(15_000);
    view.nodes.get_mut(&NodeId(2)).expect("there").seen_at = None;
    assert_eq!(lost(&view, 34_999), [3]);
    assert_eq!(lost(&view, 35_000), [2, 3]);
}

#[test]
fn a_job_waits_for_a_node_that_has_the_original() {
    let mut job = waiting(1, 1, Class::Bulk);
    job.copies = vec![NodeId(2)];
    let mut view = view(vec![node_view(1, 1), node_view(2, 1)], vec![job.clone()]);
    view.nodes.get_mut(&NodeId(1)).expect("there").seen_at = Some(at_ms(60_000));
    assert_eq!(assigned(&view, at_ms(60_000)), []);
    let reasons = waiting_because(&view, job.id, at_ms(60_000));
    assert_eq!(
        reasons,
        ["Waiting for a node that has the original to come back online: n2."]
    );
    assert_eq!(assigned(&view, at_ms(10)).len(), 1);
}

#[test]
fn an_upload_of_a_lost_node_expires() {
    let mut view = view(vec![node_view(1, 1)], Vec::new());
    let upload = |number, node| UploadView {
        id: UploadId::derived(at_ms(0), number, 0),
        node: NodeId(node),
        opened_at: at_ms(-3_600_000),
    };
    view.uploads = vec![upload(1, 1), upload(2, 2)];
    let upload = upload(2, 2).id;
    assert_eq!(plan(&view, at_ms(0)), [Decision::ExpireUpload { upload }]);
}

#[test]
fn a_node_that_has_not_reported_its_encoders_is_starting() {
    let starting = "is starting and is testing its encoders.";
    for (sandbox, expected) in [
        ("", starting),
        ("not known yet", starting),
        ("full", "says what to install."),
    ] {
        let mut world = World::at_level(FormatLevel::NEWEST);
        let now = at_ms(0);
        let announce = commands::announce(Node {
            encoders: Vec::new(),
            sandbox: sandbox.to_owned(),
            ..node(1)
        });
        world.apply(now, announce).reply.unwrap();

        let mut view = View::of(&world.catalog, &fresh_reports(&world.catalog, now), now);
        let job = waiting(1, 1, Class::Bulk);
        let id = job.id;
        view.waiting.insert(id, job);

        let reason = waiting_because(&view, id, now).join(" ");
        assert!(reason.ends_with(expected), "{reason}");
    }
}

#[test]
fn a_waiting_job_says_what_it_waits_for() {
    let mut job = waiting(1, 1, Class::Bulk);
    let id = job.id;
    let say = |nodes: Vec<NodeView>, job: &WaitingJob| {
        waiting_because(&view(nodes, vec![job.clone()]), id, at_ms(0)).join(" ")
    };
    assert_eq!(
        say(vec![], &job),
        "No node has registered with the cluster yet."
    );
    let mut blind = node_view(1, 1);
    blind.can_encode = false;
    assert_eq!(
        say(vec![blind], &job),
        "No node has a working encoder; `reelmesh doctor` on the node's machine says what to install."
    );
    let mut silent = node_view(1, 1);
    silent.seen_at = Some(at_ms(-60_000));
    let mut full = node_view(2, 1);
    full.disk_free_bytes = Some(100 << 20);
    let mut draining = node_view(3, 1);
    draining.draining = true;
    assert_eq!(
        say(vec![silent, full, draining], &job),
        "Node n1 is offline; it was last seen at 19:59:00 UTC. \
         Node n2 has only 100 MiB of free disk space and needs 1024 MiB, including `limits.disk_reserve`. \
         Node n3 is draining; run `reelmesh nodes drain n3 --undo` to let it accept jobs."
    );
    assert_eq!(
        say(vec![node_view(1, 1)], &job),
        "About to start on node n1."
    );
    job.due = at_ms(845_000);
    job.failed = Some((Some(NodeId(1)), failure(FailureClass::Crashed)));
    assert_eq!(
        say(vec![node_view(1, 1)], &job),
        "Will retry at 20:14:05 UTC. Last error: It did not work."
    );
}

#[test]
fn only_jobs_that_need_an_administrator_are_blocked() {
    let check = |change: fn(&mut NodeView, &mut WaitingJob), expected: Option<&str>| {
        let (mut node, mut job) = (node_view(1, 1), waiting(1, 1, Class::Bulk));
        change(&mut node, &mut job);

        let blocked = Blocked::of(&view(vec![node], vec![job]), at_ms(0));
        assert_eq!(blocked.jobs, u64::from(expected.is_some()), "{blocked:?}");
        let reason = blocked.reason.unwrap_or_default();
        assert!(reason.contains(expected.unwrap_or_default()), "{reason}");
    };

    check(|node, _| node.load.bulk = 1, None);
    check(|node, _| node.is_starting = true, None);
    check(|node, _| node.rest = Some(PauseReason::OffHours), None);
    check(|_, job| job.parked_because = Some(String::new()), None);
    // A full disk has an alert of its own.
    check(|node, _| node.disk_free_bytes = Some(0), None);

    check(|node, _| node.draining = true, Some("--undo"));
    check(|node, _| node.can_encode = false, Some("reelmesh doctor"));
    check(|node, _| node.slots = 0, Some("render slots"));
    check(|_, job| job.work = Work::Speech, Some("speech engine"));
    check(
        |_, job| job.copies = vec![NodeId(2)],
        Some("has the original"),
    );
}

/// Runs the catalogue and the scheduler with nodes that fail and disappear. Every video must become
/// ready.
#[test]
fn whatever_nodes_do_all_videos_become_ready() {
    let mut world = World::default();
    for id in 1..=3 {
        world.apply(at_ms(0), commands::announce(node(id)));
    }
    for number in 0..12 {
        let (upload, video) = (
            testkit::world::upload_id(number),
            testkit::world::video_id(number),
        );
        let open = commands::open_upload(upload, video, format!("{number}.mp4"), 1000, NodeId(1));
        world.apply(at_ms(0), open).reply.unwrap();
        let complete = commands::complete_upload(upload, testkit::world::blob(number), NodeId(1));
        world.apply(at_ms(0), complete).reply.unwrap();
    }

    let mut attempts = 0_u32;
    let mut now = at_ms(0);
    let ready = |world: &World| world.catalog.count_of_videos(Status::Ready);
    for _ in 0..400 {
        now = now + Span::from_secs(2);
        let view = View::of(&world.catalog, &fresh_reports(&world.catalog, now), now);
        for decision in plan(&view, now) {
            world
                .apply(now, decision.into())
                .reply
                .expect("still makes sense");
        }
        let running: Vec<_> = world.catalog.running_jobs().cloned().collect();
        for job in running {
            let State::Running { node, .. } = job.state else {
                continue;
            };
            attempts += 1;
            let command = match attempts % 7 {
                // The node disappeared; the lease will expire.
                0 => continue,
                // Fail each job at most once, so that it doesn't run out of attempts.
                1 if job.failed_attempts == 0 => {
                    commands::fail_job(job.id, job.epoch, node, failure(FailureClass::Crashed))
                }
                _ => commands::finish_job(job.id, job.epoch, node, result_of(&world.catalog, &job)),
            };
            let unit = matches!(
                &command,
                Command::FinishJob(FinishJob {
                    result: JobResult::Unit(_),
                    ..
                })
            );
            world.apply(now, command).reply.expect("the lease holds");
            if let (true, catalog::render::job::Kind::Unit { generation, unit }) = (unit, job.kind)
            {
                let epoch = job.epoch;
                let publish = commands::publish_unit(generation, unit, epoch);
                world.apply(now, publish).reply.expect("rendered");
                // Try to publish after every unit. The command is refused until the last unit is
                // published.
                world.apply(now, Command::PublishGeneration { generation });
            }
        }
        world.assert_invariants();
        if ready(&world) == 12 {
            return;
        }
    }
    panic!("only {} of 12 videos are ready", ready(&world));
}

#[test]
fn a_flood_of_renders_does_not_hide_a_probe() {
    let mut world = World::default();
    world.apply(at_ms(0), commands::announce(node(1)));
    for number in 0..1200_u64 {
        let (upload, video) = (
            testkit::world::upload_id(number),
            VideoId::derived(at_ms(0), number, 9),
        );
        let open = commands::open_upload(upload, video, "a.mp4", 1, NodeId(1));
        world.apply(at_ms(0), open).reply.unwrap();
        let complete = commands::complete_upload(upload, testkit::world::blob(number), NodeId(1));
        world.apply(at_ms(0), complete).reply.unwrap();
    }
    let view = View::of(
        &world.catalog,
        &fresh_reports(&world.catalog, at_ms(0)),
        at_ms(0),
    );
    assert_eq!(view.waiting.len(), 1000, "a view is bounded");
    let last = world
        .catalog
        .waiting_jobs(Class::Interactive, usize::MAX)
        .last()
        .unwrap();
    assert!(waiting_because(&view, last.id, at_ms(0)).is_empty());
    let view = view.with_job(&world.catalog, last);
    assert_eq!(
        waiting_because(&view, last.id, at_ms(0)),
        ["Waiting for one of the 3 jobs on node a to finish."]
    );
}

#[test]
fn hardware_comes_first_for_what_gains_from_it() {
    let mut fast = node_view(2, 1);
    fast.megapixels_per_s = 400;
    let jobs = vec![waiting(1, 1, Class::Bulk), waiting(2, 1, Class::Audio)];
    let view = view(vec![node_view(1, 1), fast], jobs);
    // The piece goes to the hardware encoder. Audio doesn't benefit from it and goes to the less
    // busy node.
    assert_eq!(assigned(&view, at_ms(0)), [(2, 1), (1, 2)]);
}

#[test]
fn a_job_goes_to_a_copy_of_the_original_unless_a_transfer_pays() {
    let mut job = waiting(1, 1, Class::Bulk);
    job.copies = vec![NodeId(2)];
    job.source_bytes = 1 << 30;
    let near = |job: &WaitingJob, link: u64, fast: u64, busy: u32| {
        let mut far = node_view(1, 2);
        (far.link_bytes_per_s, far.megapixels_per_s) = (link, fast);
        let mut holder = node_view(2, 2);
        holder.load.bulk = busy;
        assigned(&view(vec![far, holder], vec![job.clone()]), at_ms(0))
    };
    // Encoding takes 10 s, or 15 s on a half-busy node. Transferring the original over the default
    // link takes another 10 s.
    assert_eq!(near(&job, 100 << 20, 100, 0), [(1, 2)]);
    assert_eq!(near(&job, 100 << 20, 100, 1), [(1, 2)]);
    assert_eq!(near(&job, 1 << 30, 100, 1), [(1, 1)], "a fast link");
    assert_eq!(near(&job, 100 << 20, 1000, 1), [(1, 1)], "a fast encoder");
    assert_eq!(near(&job, 1 << 20, 1000, 1), [(1, 2)], "a slow link");
}

#[test]
fn a_huge_original_is_fetched_by_a_few_nodes_only() {
    let fetchers = |source_bytes: u64| {
        let jobs = (0..20).map(|number| {
            let mut job = waiting(number, 1, Class::Bulk);
            job.copies = vec![NodeId(1)];
            job.source_bytes = source_bytes;
            job
        });
        let nodes = (1..=10).map(|id| node_view(id, 2));
        let assigned = assigned(&view(nodes.collect(), jobs.collect()), at_ms(0));
        let nodes: BTreeSet<u64> = assigned.into_iter().map(|(_, node)| node).collect();
        nodes.len() - 1
    };
    assert_eq!(fetchers(1 << 30), 9);
    assert_eq!(fetchers(2 << 40), 2);
}

#[test]
fn an_av1_piece_waits_for_a_node_that_has_the_encoder() {
    let mut job = waiting(1, 1, Class::Bulk);
    job.extra_encoder = Some(protocol::worker::Encoder::SvtAv1);
    let without = view(vec![node_view(1, 4)], vec![job.clone()]);
    assert_eq!(
        waiting_because(&without, job.id, at_ms(0)),
        ["Node n1 has no AV1 encoder; install GStreamer's svtav1enc on it."]
    );
    let mut able = node_view(2, 1);
    able.encoders.push("svtav1enc".to_owned());
    let assigned = assigned(&view(vec![node_view(1, 4), able], vec![job]), at_ms(0));
    assert!(matches!(assigned[..], [(_, 2)]), "{assigned:?}");
}

#[test]
fn audio_waits_for_a_node_that_has_a_huge_original() {
    let nodes_of = |source_bytes: u64, holder_renders: bool, holder_audio_jobs: u32| {
        let mut job = waiting(1, 1, Class::Audio);
        job.copies = vec![NodeId(1)];
        job.source_bytes = source_bytes;
        let mut holder = node_view(1, 2);
        holder.can_encode = holder_renders;
        holder.load.audio = holder_audio_jobs;
        let nodes = vec![holder, node_view(2, 2)];
        let assigned = assigned(&view(nodes, vec![job]), at_ms(0));
        assigned
            .into_iter()
            .map(|(_, node)| node)
            .collect::<Vec<_>>()
    };
    assert_eq!(nodes_of(1 << 27, true, 2), [2]);
    assert_eq!(nodes_of(2 << 40, true, 2), [0; 0]);
    assert_eq!(nodes_of(2 << 40, true, 0), [1]);
    assert_eq!(nodes_of(2 << 40, false, 0), [2]);
}

#[test]
fn a_piece_needs_its_share_of_the_original() {
    let mut world = World::default();
    let announced = commands::announce(node(1));
    world.apply(at_ms(0), announced).reply.unwrap();
    testkit::world::add(&mut world, 1, "a.mov", 0);
    testkit::world::complete(&mut world, 1);
    let mut probe = testkit::world::probe(1920, 1080, 100_000, true);
    probe.video.random_access = true;
    testkit::world::finish_probe(&mut world, 1, probe);
    let mut video = (**world.catalog.video(testkit::world::video_id(1)).unwrap()).clone();
    video.size_bytes = 100 << 30;
    let largest = |catalog: &Catalog, class: Class| {
        let view = View::of(catalog, &fresh_reports(catalog, at_ms(0)), at_ms(0));
        let jobs = view.waiting.values().filter(|job| job.class == class);
        jobs.map(|job| job.source_bytes >> 30).max()
    };
    let records = world.catalog.records().map(|record| match record {
        Record::Video(_) => Record::Video(video.clone()),
        other => other,
    });
    world.catalog = Catalog::from_records(records.collect::<Vec<_>>());
    let largest_piece = largest(&world.catalog, Class::Bulk).unwrap();
    assert!(largest_piece < 10, "{largest_piece}");
    assert_eq!(largest(&world.catalog, Class::Audio), Some(100));
}

#[test]
fn an_urgent_video_is_not_hidden_by_many_others() {
    let mut world = World::default();
    let announced = world.apply(at_ms(0), commands::announce(node(1)));
    announced.reply.expect("a new node");
    for number in 1..=1100 {
        testkit::world::add(&mut world, number, "a.mov", 1000);
        testkit::world::complete(&mut world, number);
    }
    let last = testkit::world::video_id(1100);
    let job = world
        .catalog
        .jobs_of_video(last)
        .next()
        .expect("its first job")
        .id;
    let urgent = Command::Priority(PriorityCommand::Set(SetPriority {
        job,
        priority: Priority::High,
    }));
    world.apply(at_ms(2000), urgent).reply.expect("there");
    let vitals = fresh_reports(&world.catalog, at_ms(3000));
    let view = View::of(&world.catalog, &vitals, at_ms(3000));
    let first = plan(&view, at_ms(3000))
        .into_iter()
        .find_map(|decision| match decision {
            Decision::Assign { job, .. } => Some(view.waiting[&job].video),
            _ => None,
        });
    assert_eq!(first, Some(last));
}

#[test]
fn a_node_runs_only_the_jobs_that_fit_into_its_memory() {
    let check = |running_gib: u64, queued_gib: &[u64], expected: &[u64]| {
        let mut node = node_view(1, 16);
        node.memory_for_jobs_bytes = 10 << 30;
        node.load.memory_bytes = running_gib << 30;
        let jobs = (1..).zip(queued_gib).map(|(number, gib)| WaitingJob {
            memory_bytes: gib << 30,
            ..waiting(number, number, Class::Bulk)
        });

        let assigned = assigned(&view(vec![node], jobs.collect()), at_ms(0));
        let jobs: Vec<u64> = assigned.iter().map(|(job, _)| *job).collect();
        assert_eq!(jobs, expected);
    };

    check(0, &[3, 3, 3, 3], &[1, 2, 3]);
    // A job that is too large runs alone.
    check(0, &[12, 1], &[1]);
    // Smaller jobs don't overtake one that waits, unless they hold no frames.
    check(4, &[8, 1, 0], &[3]);
}

/// Regression: the scheduler assigned jobs to any node with 512 MiB free. A node with a larger disk
/// reserve refused each job until it had failed three times.
#[test]
fn no_job_goes_to_a_node_that_would_refuse_it_for_its_disk() {
    let mut job = waiting(1, 1, Class::Bulk);
    job.result_bytes = 100 << 20;
    job.source_bytes = 500 << 20;
    let with = |job: &WaitingJob, free_mib: u64| {
        let mut node = node_view(1, 4);
        node.disk_free_bytes = Some(free_mib << 20);
        assigned(&view(vec![node], vec![job.clone()]), at_ms(0)).len()
    };
    assert_eq!([with(&job, 1123), with(&job, 1124)], [0, 1]);
    job.copies = vec![NodeId(7)];
    let elsewhere = |free_mib: u64| {
        let mut node = node_view(1, 4);
        node.disk_free_bytes = Some(free_mib << 20);
        let mut holder = node_view(7, 1);
        holder.draining = true;
        assigned(&view(vec![node, holder], vec![job.clone()]), at_ms(0)).len()
    };
    assert_eq!(
        [elsewhere(1623), elsewhere(1624)],
        [0, 1],
        "the original too"
    );
    // Two jobs need twice the space.
    let mut second = waiting(2, 2, Class::Bulk);
    second.result_bytes = 100 << 20;
    let mut first = job.clone();
    first.copies.clear();
    let mut node = node_view(1, 4);
    node.disk_free_bytes = Some(1200 << 20);
    let both = view(vec![node], vec![first, second]);
    assert_eq!(assigned(&both, at_ms(0)), [(1, 1)]);
}

#[test]
fn resting_and_barred_nodes_are_explained() {
    let job = waiting(1, 1, Class::Bulk);
    let mut off = node_view(1, 1);
    off.rest = Some(PauseReason::OffHours);
    let mut used = node_view(2, 1);
    used.rest = Some(PauseReason::InUse);
    let mut barred = node_view(3, 1);
    let bar = Bar {
        until: at_ms(600_000),
        why: "The worker crashed.".to_owned(),
        try_at: at_ms(60_000),
    };
    barred.barred.insert(Work::Piece, bar);
    let mut busy = node_view(4, 1);
    busy.load.bulk = 1;
    let mut view = view(
        vec![off, used, barred, busy],
        vec![job.clone(), waiting(2, 2, Class::Audio)],
    );
    assert_eq!(assigned(&view, at_ms(0)), [(2, 3)], "other work it gets");
    let reasons = waiting_because(&view, job.id, at_ms(0));
    assert_eq!(
        reasons,
        [
            "Node n1 is outside its working hours (the `work` setting in cluster.toml).",
            "Node n2 is being used for other work; it will accept jobs again when it is idle.",
            "Node n3 failed several jobs of this type in a row, so other nodes are preferred until 20:10:00 UTC. Last error: The worker crashed.",
            "Waiting for a free slot on node n4 (1 of 1 in use).",
        ]
    );
    view.nodes.remove(&NodeId(4));
    let alone = assigned(&view, at_ms(0));
    assert_eq!(alone, [(2, 3), (1, 3)], "no other node can do it");
}

/// A hundred videos of one project are queued ahead of two videos of another.
#[test]
fn a_project_with_many_videos_does_not_hold_up_another() {
    let bin = |number| Project::Bin(BinId::derived(at_ms(0), number, 0));
    let of = |number: u64, project| {
        let mut job = waiting(number, number, Class::Bulk);
        job.project = project;
        job
    };
    let mut jobs: Vec<WaitingJob> = (0..100).map(|number| of(number, bin(1))).collect();
    jobs.extend((100..102).map(|number| of(number, bin(2))));
    let mut view = view(vec![node_view(1, 2), node_view(2, 2)], jobs);
    let mut started = BTreeMap::new();
    let decisions = plan(&view, at_ms(1000));
    for decision in &decisions {
        if let Decision::Assign { job, .. } = decision {
            *started.entry(view.waiting[job].project).or_insert(0) += 1;
        }
    }
    assert_eq!(started, BTreeMap::from([(bin(1), 2), (bin(2), 2)]));
    view = carried_out(view, &decisions, at_ms(1000));
    assert_eq!(plan(&view, at_ms(1000)), []);
}

#[test]
fn a_node_without_slots_encodes_stringout_audio_only_if_no_other_can() {
    let audio = |number| WaitingJob {
        needs_permanent_node: true,
        ..waiting(number, 1, Class::Interactive)
    };
    let jobs = vec![waiting(1, 1, Class::Interactive), audio(2), audio(3)];
    let alone = view(vec![node_view(1, 0)], jobs);
    assert_eq!(assigned(&alone, at_ms(0)), [(2, 1)]);
    let both = view(vec![node_view(1, 0), node_view(2, 1)], vec![audio(2)]);
    assert_eq!(assigned(&both, at_ms(0)), [(2, 2)]);
}
