//! A long proxy or subclip is rendered in pieces, and keeps the finished ones after a failure.

use std::collections::BTreeMap;

use std::sync::Arc;

use catalog::cluster::format_level::RaiseLevel;
use catalog::cluster::membership::ClusterCommand;
use catalog::cluster::origin::{OriginCommand, Plan, Step};
use catalog::command::{AssignJob, CreateSubclip, LoseUnit};
use catalog::editing::file::{FileCommand, Status};
use catalog::editing::proxy::ProxyCommand;
use catalog::library::trash::TrashCommand;
use catalog::playback::DeliveryCommand;
use catalog::render::budget::{Footprint, Machine, Share};
use catalog::render::file_pieces::{LosePieces, SplitFile};
use catalog::render::generation::Stage;
use catalog::render::job::{Class, Job, Kind, State};
use catalog::render::priority::{PriorityCommand, SetPriority};
use catalog::render::scheduler::{Decision, View, plan};
use catalog::{Command, Reply};
use proptest::prelude::*;
use protocol::cluster::origin::Location;
use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::format_level::FormatLevel;
use protocol::id::{GenerationId, NodeId};
use protocol::job::{Priority, Unit};
use protocol::media::FrameRange;
use protocol::subclip::Mode;
use testkit::commands;
use testkit::world::{
    World, add, at_ms, complete, finish_probe, fresh_reports, node, probe, proxy_id, rendered,
    subclip_id, video_id,
};

const NODE: NodeId = NodeId(1);

fn create_proxy(preset: &str) -> Command {
    commands::create_proxy(proxy_id(1), video_id(1), preset)
}

struct Farm(World);

impl Farm {
    /// A cluster with one video, and a proxy of it.
    fn of(level: FormatLevel, nodes: u64, frames: u64) -> Self {
        let mut farm = Self::without_proxy(level, nodes, frames);
        farm.apply(create_proxy("prores-proxy"));
        farm
    }

    fn without_proxy(level: FormatLevel, nodes: u64, frames: u64) -> Self {
        let mut farm = Self(World::at_level(level));
        for id in 1..=nodes {
            farm.apply(commands::announce(node(id)));
        }
        add(&mut farm.0, 1, "a.mp4", 0);
        complete(&mut farm.0, 1);
        finish_probe(&mut farm.0, 1, probe(640, 360, frames, true));
        farm
    }

    fn new() -> Self {
        Self::of(FormatLevel::NEWEST, 2, 3001)
    }

    fn apply(&mut self, command: Command) -> Reply {
        let reply = self.0.apply(at_ms(0), command).reply.expect("in order");
        self.0.lead_files(at_ms(0));
        self.0.assert_invariants();
        reply
    }

    fn status(&self) -> Status {
        let proxy = self.0.catalog.proxy(proxy_id(1)).expect("created");
        self.0.catalog.status_of_proxy(proxy)
    }

    fn file(&self) -> GenerationId {
        let proxy = self.0.catalog.proxy(proxy_id(1)).expect("created");
        proxy.rendering.expect("unfinished")
    }

    fn join(&self) -> Job {
        let mut jobs = self.0.catalog.jobs_of_file(self.file());
        (**jobs.next().expect("it has a job")).clone()
    }

    fn pieces(&self) -> Vec<Job> {
        let jobs = self.0.catalog.jobs_of_pieces(self.file());
        jobs.map(|job| (**job).clone()).collect()
    }

    fn unfinished_pieces(&self) -> Vec<Job> {
        let pieces = self.pieces().into_iter();
        pieces.filter(|job| job.state != State::Done).collect()
    }

    fn render(&mut self, jobs: &[Job]) {
        for job in jobs {
            for command in rendered(&self.0.catalog, job, at_ms(15_000)) {
                self.apply(command);
            }
        }
    }

    fn start(&mut self, job: &Job) {
        self.apply(Command::AssignJob(AssignJob::new(
            job.id,
            NODE,
            at_ms(15_000),
        )));
    }

    fn fail(&mut self, job: &Job, code: FailureCode) {
        self.start(job);
        let failure = Failure::new(FailureClass::Input, code, "It failed.", "");
        self.apply(commands::fail_job(job.id, job.epoch + 1, NODE, failure));
    }

    fn is_join_schedulable(&self) -> bool {
        let mut queued = self.0.catalog.waiting_jobs(Class::Interactive, 100);
        queued.any(|job| job.id == self.join().id)
    }

    fn has_pieces_in_use(&self) -> bool {
        let mut all = self.0.catalog.generations();
        all.any(|it| it.is_of_pieces() && it.stage != Stage::Retired)
    }
}

#[test]
fn a_join_needs_disk_space_for_its_real_pieces_and_not_for_the_largest_possible_file() {
    let mut farm = Farm::new();
    let pieces = farm.pieces();
    farm.render(&pieces);

    let needed_bytes = Footprint::of_job(&farm.0.catalog, &farm.join()).disk_bytes;
    let index_bytes = 3001 * 32 + (1 << 20);
    assert_eq!(needed_bytes, 2 * 1000 * pieces.len() as u64 + index_bytes);
}

#[test]
fn a_job_shares_the_cores_with_the_queue_and_gets_fewer_after_a_crash() {
    let machine = Machine {
        cores: 16,
        ..Machine::default()
    };
    let threads = |farm: &Farm| {
        let (catalog, job) = (&farm.0.catalog, farm.join());
        let share = Share::of_job(catalog, &job, NODE, machine);
        let footprint = Footprint::of_job(catalog, &job);
        footprint.budget(machine, share, u64::MAX).threads
    };
    let mut farm = Farm::of(FormatLevel::NEWEST, 1, 100);
    let mut large = node(1);
    large.slots = 9;
    farm.apply(commands::announce(large));
    let jobs = farm
        .0
        .catalog
        .jobs()
        .filter(|job| job.state == State::Waiting);
    let jobs = jobs.filter(|job| job.id != farm.join().id);
    let ladder: Vec<Job> = jobs.map(|job| (**job).clone()).collect();
    assert!((2..16).contains(&threads(&farm)));

    farm.render(&ladder);
    assert_eq!(threads(&farm), 16);

    let job = farm.join();
    farm.start(&job);
    let failure = Failure::new(FailureClass::Crashed, FailureCode::OutOfMemory, "No.", "");
    farm.apply(commands::fail_job(job.id, job.epoch + 1, NODE, failure));
    assert_eq!(threads(&farm), 4);
}

#[test]
fn a_proxy_is_one_job_if_its_sites_only_node_reaches_the_origin_through_another_site() {
    let mut farm = Farm::without_proxy(FormatLevel::NEWEST, 1, 3001);
    let mut far = node(2);
    far.site = "far".to_owned();
    farm.apply(commands::announce(far));
    let created = farm.0.apply(at_ms(0), create_proxy("prores-proxy"));
    created.reply.expect("in order");

    for (through, splits) in [(vec![], 1), (vec![node(2).name], 0)] {
        let mut report = testkit::cluster::status_report(NODE, at_ms(0));
        report.origin.through = through;
        let view = View::of(&farm.0.catalog, &[(NODE, report)].into(), at_ms(0));
        assert_eq!(view.splits.len(), splits);
    }
}

#[test]
fn a_join_follows_the_origin_to_its_new_site() {
    let mut farm = Farm::new();
    let mut far = node(3);
    far.site = "far".to_owned();
    let on = |name: &str| Location {
        url: "file://./origin".to_owned(),
        nodes: vec![name.to_owned()],
        ..Location::default()
    };
    let plan = Plan {
        from: on(&node(1).name),
        to: on(&far.name),
        mover: NodeId(3),
        is_lost: false,
    };
    farm.apply(commands::announce(far));
    farm.render(&farm.pieces());

    let change = |command| Command::Cluster(ClusterCommand::Origin(command));
    farm.apply(change(OriginCommand::Move(Box::new(plan))));
    for from in [Step::Copying, Step::Closing] {
        farm.apply(change(OriginCommand::Advance { number: 1, from }));
    }
    let view = View::of(&farm.0.catalog, &BTreeMap::new(), at_ms(0));
    assert_eq!(view.waiting[&farm.join().id].copies, [NodeId(3)]);
}

#[test]
fn the_job_of_a_proxy_joins_its_pieces_once_all_are_in_the_origin() {
    let mut farm = Farm::new();
    let (join, pieces) = (farm.join(), farm.pieces());
    assert!(pieces.len() > 8);
    assert_eq!(farm.status(), Status::Queued);

    farm.render(&pieces[1..]);
    assert_eq!(farm.status(), Status::Rendering);
    assert!(!farm.is_join_schedulable());
    let early = Command::AssignJob(AssignJob::new(join.id, NODE, at_ms(15_000)));
    assert!(farm.0.apply(at_ms(0), early).reply.is_err());

    farm.render(&pieces[..1]);
    assert!(farm.is_join_schedulable());
    let generation = farm.file();
    farm.render(&[join]);
    assert!(!farm.has_pieces_in_use());
    farm.apply(Command::PublishGeneration { generation });
    assert_eq!(farm.status(), Status::Ready);
}

#[test]
fn a_long_video_is_split_even_on_one_node() {
    let (newest, sixth) = (FormatLevel::NEWEST, FormatLevel::new(6));
    for (level, nodes, frames, is_split) in [
        (newest, 2, 1001, false),
        (newest, 1, 3001, true),
        (sixth, 1, 3001, false),
        (sixth, 2, 3001, true),
        (FormatLevel::FIFTH, 2, 3001, false),
    ] {
        let farm = Farm::of(level, nodes, frames);
        let split = (farm.pieces().len() > 1, farm.join().join.is_some());
        assert_eq!(split, (is_split, is_split), "{level:?}, {nodes} nodes");
    }
}

#[test]
fn a_long_file_never_starts_before_its_plan_and_a_short_one_needs_none() {
    for (frames, is_long) in [(3001, true), (1001, false)] {
        let mut farm = Farm::without_proxy(FormatLevel::NEWEST, 2, frames);
        farm.0.apply(at_ms(0), create_proxy("prores-proxy"));

        let reports = fresh_reports(&farm.0.catalog, at_ms(0));
        let view = View::of(&farm.0.catalog, &reports, at_ms(0));
        let is_split = |it: &Decision| matches!(it, Decision::Split(_));
        assert_eq!(plan(&view, at_ms(0)).iter().any(is_split), is_long);
        assert_eq!(view.waiting.contains_key(&farm.join().id), !is_long);
    }
}

#[test]
fn the_upgrade_joins_no_pieces_of_the_previous_release() {
    let mut farm = Farm::of(FormatLevel::new(6), 2, 3001);
    farm.render(&farm.pieces()[..3]);

    let (to, nodes) = (FormatLevel::new(7), [NodeId(1), NodeId(2)].into());
    farm.apply(Command::RaiseLevel(RaiseLevel { to, nodes }));

    assert!(farm.pieces().len() > 3 && farm.unfinished_pieces() == farm.pieces());
    assert!(!farm.0.catalog.is_outdated(farm.file()));
}

#[test]
fn a_gpu_that_is_offline_does_not_keep_a_file_whole() {
    let mut farm = Farm::without_proxy(FormatLevel::NEWEST, 2, 3001);
    let mut workstation = node(3);
    workstation.encoders.push("nvh264enc".to_owned());
    farm.apply(commands::announce(workstation));
    farm.apply(create_proxy("h264-intra"));
    assert_eq!(farm.pieces(), []);

    let mut reports = fresh_reports(&farm.0.catalog, at_ms(0));
    reports.remove(&NodeId(3));
    let view = View::of(&farm.0.catalog, &reports, at_ms(0));
    assert_eq!(view.splits.len(), 1);
}

#[test]
fn a_plan_must_have_exactly_the_frames_of_its_file() {
    let mut farm = Farm::of(FormatLevel::NEWEST, 2, 1001);
    for (ranges, is_accepted) in [
        ([(0, 500), (501, 1001)], false),
        ([(0, 500), (500, 1000)], false),
        ([(0, 0), (0, 1001)], false),
        ([(0, 500), (500, 1001)], true),
        ([(0, 400), (400, 1001)], false),
    ] {
        let pieces = ranges.map(|(start, end)| FrameRange { start, end }).into();
        let file = farm.file();
        let split = Command::File(FileCommand::Split(SplitFile { file, pieces }));
        assert_eq!(farm.0.apply(at_ms(0), split).reply.is_ok(), is_accepted);
    }
}

#[test]
fn a_failed_piece_fails_the_proxy_and_a_retry_keeps_the_finished_ones() {
    let mut farm = Farm::new();
    let pieces = farm.pieces();
    farm.render(&pieces[..3]);

    farm.fail(&pieces[3], FailureCode::Encrypted);
    assert_eq!(
        (farm.status(), farm.join().state),
        (Status::Failed, State::Failed)
    );
    assert_eq!(farm.pieces()[4].state, State::Cancelled);

    farm.apply(Command::RetryJob {
        job: farm.join().id,
    });
    assert_eq!(farm.status(), Status::Rendering);
    assert_eq!(farm.unfinished_pieces().len(), pieces.len() - 3);
}

#[test]
fn a_failed_join_renders_no_piece_again() {
    let mut farm = Farm::new();
    farm.render(&farm.pieces());

    farm.fail(&farm.join(), FailureCode::Encrypted);
    farm.apply(Command::RetryJob {
        job: farm.join().id,
    });

    assert!(farm.unfinished_pieces().is_empty() && farm.is_join_schedulable());
}

#[test]
fn only_the_lost_pieces_are_rendered_again() {
    let mut farm = Farm::new();
    farm.render(&farm.pieces());
    farm.start(&farm.join());

    farm.apply(Command::Delivery(DeliveryCommand::LosePieces(LosePieces {
        job: farm.join().id,
        epoch: 1,
        node: NODE,
        units: vec![Unit::FilePiece(2)],
    })));

    let lost = farm.unfinished_pieces();
    let is_lost = |kind| {
        matches!(
            kind,
            Kind::Unit {
                unit: Unit::FilePiece(2),
                ..
            }
        )
    };
    assert!(lost.len() == 1 && is_lost(lost[0].kind) && !farm.is_join_schedulable());
    farm.render(&lost);
    assert!(farm.is_join_schedulable());
}

#[test]
fn a_failure_that_one_pass_can_avoid_makes_the_file_one_job() {
    let mut farm = Farm::new();

    farm.fail(&farm.pieces()[2], FailureCode::IndexMismatch);

    let job = farm.join();
    assert_eq!((job.state, job.join), (State::Waiting, None));
    assert!(!farm.has_pieces_in_use());
}

#[test]
fn cancelling_or_deleting_leaves_no_pieces() {
    let mut farm = Farm::new();
    let pieces = farm.pieces();
    farm.render(&pieces[..3]);

    farm.apply(Command::CancelJob { job: pieces[5].id });
    assert_eq!(farm.join().state, State::Cancelled);
    assert!(!farm.has_pieces_in_use());

    farm.apply(Command::RetryJob {
        job: farm.join().id,
    });
    assert_eq!(farm.unfinished_pieces().len(), pieces.len());

    farm.apply(Command::Proxy(ProxyCommand::Delete { proxy: proxy_id(1) }));
    assert!(!farm.has_pieces_in_use());
}

#[test]
fn the_priority_of_a_file_applies_to_its_pieces() {
    let mut farm = Farm::new();
    let (job, priority) = (farm.join().id, Priority::High);

    farm.apply(Command::Priority(PriorityCommand::Set(SetPriority {
        job,
        priority,
    })));

    let raised = farm.0.catalog.jobs().filter(|job| job.priority == priority);
    assert_eq!(raised.count(), farm.pieces().len() + 1);
}

#[test]
fn only_a_subclip_that_encodes_all_frames_has_pieces() {
    let mut farm = Farm::new();
    for (number, mode) in (1..).zip([Mode::Instant, Mode::Smart, Mode::Encode]) {
        let subclip = subclip_id(number);
        farm.apply(Command::CreateSubclip(CreateSubclip {
            subclip,
            video: video_id(1),
            name: mode.as_str().to_owned(),
            frames: FrameRange {
                start: 7,
                end: 2900,
            },
            mode,
        }));
        farm.apply(Command::RenderSubclip { subclip });

        let file = farm.0.catalog.subclip(subclip).and_then(|it| it.rendering);
        let pieces = farm.0.catalog.pieces_of(file.expect("queued"));
        assert_eq!(pieces.is_some(), mode == Mode::Encode);
    }
}

/// One step of work on the video's jobs, or a change that affects its proxies.
fn some_step(farm: &Farm, verb: u8, pick: u16) -> Vec<Command> {
    let (catalog, video) = (&farm.0.catalog, video_id(1));
    let is_of_file = |job: &&Arc<Job>| catalog.file_of_job(job).is_some();
    let jobs: Vec<_> = catalog.jobs().filter(is_of_file).collect();
    let Some(job) = jobs.get(usize::from(pick) % jobs.len().max(1)) else {
        let create = commands::create_proxy(proxy_id(pick.into()), video, "dnxhr-lb");
        return vec![Command::Trash(TrashCommand::Restore { video }), create];
    };
    let Kind::Unit { generation, unit } = job.kind else {
        return Vec::new();
    };
    let (id, epoch) = (job.id, job.epoch + 1);
    let [assign, finish, publish] = rendered(catalog, job, at_ms(15_000));
    let fail = |code| {
        commands::fail_job(
            id,
            epoch,
            NODE,
            Failure::new(FailureClass::Input, code, "", ""),
        )
    };

    match verb % 16 {
        0 => vec![assign, fail(FailureCode::Encrypted)],
        1 => vec![assign, fail(FailureCode::IndexMismatch)],
        2 => vec![Command::CancelJob { job: id }],
        3..=5 => vec![Command::RetryJob { job: id }],
        6 => vec![assign, finish],
        7 => vec![Command::LoseUnit(LoseUnit {
            generation,
            unit,
            epoch: job.epoch,
        })],
        8 => {
            let units = vec![Unit::FilePiece(0), Unit::FileAudio];
            let lose = LosePieces {
                job: id,
                epoch,
                node: NODE,
                units,
            };
            vec![assign, Command::Delivery(DeliveryCommand::LosePieces(lose))]
        }
        9 => vec![
            Command::PublishGeneration { generation },
            Command::Delivery(DeliveryCommand::LoseGeneration { generation }),
        ],
        10 if pick.is_multiple_of(4) => vec![Command::Trash(TrashCommand::Put { video })],
        11 | 12 => {
            let pieces = jobs.iter().filter(|it| {
                catalog
                    .job_of_file(catalog.file_of_job(it).expect("a file"))
                    .is_none_or(|own| own.id != it.id)
            });
            pieces
                .flat_map(|job| rendered(catalog, job, at_ms(15_000)))
                .collect()
        }
        _ => vec![assign, finish, publish],
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(16))]

    #[test]
    fn no_order_of_events_leaves_pieces_or_a_join_behind(
        steps in proptest::collection::vec(any::<(u8, u16)>(), 40),
    ) {
        let mut farm = Farm::of(FormatLevel::NEWEST, 2, 1601);
        for (verb, pick) in steps {
            for command in some_step(&farm, verb, pick) {
                farm.0.apply(at_ms(0), command);
            }
            farm.0.lead_files(at_ms(0));
            farm.0.assert_invariants();
        }
    }
}
