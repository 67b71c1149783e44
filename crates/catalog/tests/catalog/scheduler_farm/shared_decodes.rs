//! A rule's proxy is assigned with the pieces of its video's ladder, and shares their decode.

use std::collections::BTreeMap;

use catalog::Command;
use catalog::command::AssignJob;
use catalog::editing::proxy_rule::{PutRule, RuleCommand};
use catalog::render::job::{Job, State, Work};
use catalog::render::scheduler::finish::Outlook;
use catalog::render::scheduler::{Decision, View, plan};
use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::format_level::FormatLevel;
use protocol::id::{JobId, NodeId, RuleId};
use protocol::job::Priority;
use testkit::commands;
use testkit::world::{World, add, at_ms, complete, finish_probe, fresh_reports, node, probe};

const NODE: NodeId = NodeId(1);
/// An odd number gives the video random access.
const FRAMES: u64 = 601;

struct Studio(World);

impl Studio {
    /// One node, and a new video to which the leader has applied a rule.
    fn of(
        level: FormatLevel,
        preset: &str,
        priority: Priority,
        size: [u32; 2],
        frames: u64,
    ) -> Self {
        let mut studio = Self(World::at_level(level));
        studio.apply(commands::announce(node(1)));
        studio.apply(Command::Rule(RuleCommand::Put(Box::new(PutRule {
            rule: RuleId::derived(at_ms(0), 1, 1),
            name: "Dailies".to_owned(),
            project: None,
            filter: BTreeMap::new(),
            preset: preset.to_owned(),
            is_on: true,
            is_for_past: true,
            priority,
        }))));
        add(&mut studio.0, 1, "a.mp4", 0);
        complete(&mut studio.0, 1);
        finish_probe(&mut studio.0, 1, probe(size[0], size[1], frames, true));

        let catalog = &studio.0.catalog;
        let early = catalog.rule_applications_for(&catalog.videos_about_to_decode());
        let due = catalog.due_rule_applications();
        assert!(early.is_empty() || early == due);
        for due in due {
            studio.apply(Command::Rule(RuleCommand::Apply(due)));
        }

        // The ladder must not start before the pieces that share its decode are queued.
        let view = studio.view();
        let has_pieces = view.waiting.values().any(|job| job.work == Work::Piece);
        assert_eq!(has_pieces, view.splits.is_empty());
        studio.0.lead_files(at_ms(0));
        studio
    }

    fn new(frames: u64) -> Self {
        let level = FormatLevel::NEWEST;
        Self::of(level, "dnxhr-lb", Priority::Low, [1920, 1080], frames)
    }

    fn apply(&mut self, command: Command) {
        self.0.apply(at_ms(0), command).reply.expect("in order");
        self.0.assert_invariants();
    }

    fn view(&self) -> View {
        let catalog = &self.0.catalog;
        View::of(catalog, &fresh_reports(catalog, at_ms(0)), at_ms(0))
    }

    fn job(&self, id: JobId) -> Job {
        (**self.0.catalog.job(id).expect("it exists")).clone()
    }

    fn count(&self, work: Work) -> usize {
        let jobs = self.0.catalog.jobs();
        jobs.filter(|job| job.kind.work() == work).count()
    }

    /// Runs a round of the scheduler, and returns the pieces and companions that it has paired.
    fn schedule(&mut self) -> Vec<(JobId, JobId)> {
        let mut pairs = Vec::new();
        for decision in plan(&self.view(), at_ms(0)) {
            if let Decision::AssignPair { job, companion, .. } = decision {
                pairs.push((job, companion));
            }
            self.apply(decision.into());
        }
        pairs
    }
}

#[test]
fn each_piece_takes_its_part_of_the_proxy_along_without_a_slot() {
    let mut studio = Studio::new(FRAMES);
    // The proxy's own job joins the pieces.
    assert_eq!(studio.count(Work::Proxy), studio.count(Work::Piece) + 1);

    let pairs = studio.schedule();
    let view = studio.view();
    assert!(!pairs.is_empty());
    assert_eq!(view.nodes[&NODE].load.bulk as usize, pairs.len());
    assert!(plan(&view, at_ms(0)).is_empty());

    let catalog = &studio.0.catalog;
    let reports = fresh_reports(catalog, at_ms(0));
    let outlook = Outlook::of(catalog, &reports, &BTreeMap::new(), at_ms(0));
    for (piece, companion) in pairs {
        let [piece, companion] = [piece, companion].map(|id| studio.job(id));
        assert!(companion.runs_on(NODE) && companion.decodes_with == Some(piece.id));
        let finish = outlook.of_job(catalog, &companion);
        assert!(finish.is_some() && finish == outlook.of_job(catalog, &piece));
    }
}

#[test]
fn the_proxy_of_a_short_video_stays_one_job() {
    let mut studio = Studio::new(101);
    assert_eq!((studio.count(Work::Proxy), studio.schedule().len()), (1, 1));
}

#[test]
fn a_decode_is_shared_only_if_the_priorities_allow_it() {
    let (newest, hd, small) = (FormatLevel::NEWEST, [1920, 1080], [640, 360]);
    for (level, preset, priority, size, is_shared) in [
        (newest, "prores-proxy", Priority::Low, hd, true),
        (newest, "prores-lt", Priority::Low, small, false),
        (newest, "prores-lt", Priority::Normal, small, true),
        (newest, "prores-proxy", Priority::High, hd, false),
        (newest, "prores-hq", Priority::Normal, hd, false),
        (
            FormatLevel::FIFTH,
            "prores-proxy",
            Priority::Normal,
            hd,
            false,
        ),
    ] {
        let mut studio = Studio::of(level, preset, priority, size, FRAMES);
        let label = format!("{preset} at {priority:?}");
        assert_eq!(studio.count(Work::Proxy) > 1, is_shared, "{label}");
        assert_eq!(!studio.schedule().is_empty(), is_shared, "{label}");
    }
}

#[test]
fn a_companion_outlives_its_piece_and_the_retry_runs_alone() {
    let mut studio = Studio::new(FRAMES);
    let (piece, companion) = studio.schedule()[0];
    let before = studio.view().nodes[&NODE].load.bulk;

    let failure = Failure::new(
        FailureClass::Crashed,
        FailureCode::WorkerCrashed,
        "It crashed.",
        "",
    );
    studio.apply(commands::fail_job(piece, 1, NODE, failure));
    assert!(studio.job(companion).runs_on(NODE));
    assert_eq!(studio.view().nodes[&NODE].load.bulk, before);
    assert!(!studio.view().companions.contains_key(&piece));
}

#[test]
fn cancelling_the_proxy_leaves_the_ladder_running() {
    let mut studio = Studio::new(101);
    let view = studio.view();
    let (&piece, companion) = view.companions.first_key_value().expect("a pair");

    // The decision was made before the cancellation.
    studio.apply(Command::CancelJob { job: companion.id });
    studio.apply(Command::AssignJob(AssignJob {
        companion: Some(companion.id),
        ..AssignJob::new(piece, NODE, at_ms(15_000))
    }));
    assert!(studio.job(piece).runs_on(NODE));
    assert_eq!(studio.job(companion.id).state, State::Cancelled);
}
