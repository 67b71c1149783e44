//! Tests pulled files, the quality of subclips, and the master presets.

use catalog::command::{
    AssignJob, ChangeSubclip, Command, CreateSubclip, JobResult, RenameVideo, SetSubclipQuality,
    UnitTotals,
};
use catalog::editing::file::Status;
use catalog::editing::proxy::ProxyCommand;
use catalog::editing::pull::{KEPT, PullCommand, RequestPull};
use catalog::library::trash::TrashCommand;
use catalog::rejection::Reason;
use catalog::render::generation::{Generation, Stage};
use catalog::{Rejection, Reply};
use protocol::format_level::FormatLevel;
use protocol::id::NodeId;
use protocol::media::FrameRange;
use protocol::preset::EditCodec;
use protocol::subclip::Mode;
use protocol::time::{Span, Timestamp};
use testkit::commands;
use testkit::world::{
    World, add, at_ms, complete, finish_probe, node, preset, probe, subclip_id, video_id,
};

const FRAMES: FrameRange = FrameRange { start: 10, end: 40 };
const DAY: Span = Span::from_secs(24 * 3600);

struct Studio {
    world: World,
    now: Timestamp,
}

impl Studio {
    fn at_level(level: FormatLevel) -> Self {
        let mut studio = Self {
            world: World::at_level(level),
            now: at_ms(1000),
        };
        studio.apply(commands::announce(node(1))).expect("new");
        add(&mut studio.world, 1, "a.mov", 0);
        complete(&mut studio.world, 1);
        finish_probe(&mut studio.world, 1, probe(1920, 1080, 100, true));
        studio
    }

    fn new() -> Self {
        Self::at_level(FormatLevel::NEWEST)
    }

    fn apply(&mut self, command: Command) -> Result<Reply, Rejection> {
        let reply = self.world.apply(self.now, command).reply;
        self.world.assert_invariants();
        reply
    }

    fn request(&mut self, preset: Option<&str>) -> Result<Reply, Rejection> {
        self.apply(Command::Pull(PullCommand::Request(RequestPull {
            video: video_id(1),
            frames: FRAMES,
            preset: preset.map(str::to_owned),
        })))
    }

    fn copy(&self) -> Option<Generation> {
        let catalog = &self.world.catalog;
        let file = catalog.pulled_file(catalog.video(video_id(1))?, FRAMES, None);
        file.map(|file| (**file).clone())
    }

    fn pass_days(&mut self, days: u64) {
        self.now = self.now + DAY.saturating_mul(days);
        let ids = self.world.catalog.expired_pulls(self.now).collect();
        self.apply(Command::Pull(PullCommand::Expire(ids)))
            .expect("allowed");
    }
}

#[test]
fn pulls_of_one_range_share_a_file_unless_their_presets_differ() {
    let mut studio = Studio::new();

    assert_eq!(studio.request(None), Ok(Reply::Done));
    assert_eq!(studio.request(None), Ok(Reply::Already));
    assert_eq!(studio.request(Some("prores-hq")), Ok(Reply::Done));

    let refusal = Reason::PresetNotForRanges("review".to_owned());
    assert_eq!(studio.request(Some("review")), Err(refusal.into()));
}

#[test]
fn a_file_without_metadata_or_with_an_old_reel_is_not_found_again() {
    let mut studio = Studio::at_level(FormatLevel::new(6));
    studio.request(None).unwrap();
    let catalog = &studio.world.catalog;
    let job = catalog.job_of_file(studio.copy().unwrap().id).unwrap();
    for command in testkit::world::rendered(catalog, job, at_ms(15_000)) {
        studio.apply(command).unwrap();
    }
    let fingerprint = |studio: &Studio| {
        let catalog = &studio.world.catalog;
        catalog.pull_fingerprint(catalog.video(video_id(1)).unwrap(), None)
    };
    let of_clients = fingerprint(&studio);

    let raise = commands::raise_level(FormatLevel::new(7));
    studio.apply(raise).unwrap();
    assert_eq!(studio.copy(), None);
    assert_eq!(studio.request(None), Ok(Reply::Done));

    let (video, filename) = (video_id(1), "b.mov".to_owned());
    let rename = Command::RenameVideo(RenameVideo { video, filename });
    studio.apply(rename).unwrap();
    assert_eq!(studio.copy(), None);
    assert_eq!(fingerprint(&studio), of_clients);
}

#[test]
fn only_a_copied_file_can_be_longer_than_its_range() {
    for (preset, frames, is_accepted) in [
        (None, 36, true),
        (None, 29, false),
        (Some("prores-hq"), 36, false),
    ] {
        let mut studio = Studio::new();
        studio.request(preset).unwrap();
        let catalog = &studio.world.catalog;
        let mut jobs = catalog.jobs_of_video(video_id(1));
        let job = jobs.find(|job| catalog.pull_of_job(job).is_some());
        let job = job.unwrap().id;
        drop(jobs);

        let assign = AssignJob::new(job, NodeId(1), at_ms(15_000));
        studio.apply(Command::AssignJob(assign)).unwrap();
        let totals = UnitTotals {
            frames,
            ..UnitTotals::default()
        };
        let reply = studio.apply(commands::finish_job(
            job,
            1,
            NodeId(1),
            JobResult::Unit(totals),
        ));
        assert_eq!(
            reply.is_ok(),
            is_accepted,
            "{preset:?} with {frames} frames"
        );
    }
}

#[test]
fn a_file_expires_three_days_after_its_last_request() {
    let mut studio = Studio::new();
    studio.request(None).unwrap();
    let id = studio.copy().unwrap().id;

    studio.pass_days(2);
    assert_eq!(studio.request(None), Ok(Reply::Done));
    assert_eq!(
        studio.copy().unwrap().pull.unwrap().expires_at,
        studio.now + KEPT
    );
    // The leader decided this before the renewal.
    let late = Command::Pull(PullCommand::Expire(vec![id]));
    assert_eq!(studio.apply(late), Ok(Reply::Already));

    studio.pass_days(2);
    assert_eq!(studio.copy().unwrap().id, id);
    studio.pass_days(1);
    assert_eq!(studio.copy(), None);
    let stage = studio.world.catalog.generation(id).unwrap().stage;
    assert_eq!(stage, Stage::Retired);
}

#[test]
fn a_cancelled_file_is_queued_again_and_does_not_fail_its_video() {
    let mut studio = Studio::new();
    studio.request(None).unwrap();
    let first = studio.copy().unwrap();
    let job = studio.world.catalog.job_of_file(first.id);
    let job = job.unwrap().id;

    studio.apply(Command::CancelJob { job }).unwrap();
    let status = studio.world.catalog.status_of_file(&first);
    assert_eq!(status, Status::Failed);
    assert_eq!(
        studio.world.catalog.video(first.video).unwrap().failure,
        None
    );

    studio.request(None).unwrap();
    let second = studio.copy().unwrap();
    assert_eq!(second.id, first.id);
    let status = studio.world.catalog.status_of_file(&second);
    assert_eq!(status, Status::Queued);
}

#[test]
fn the_trash_keeps_no_pulled_files() {
    let mut studio = Studio::new();
    studio.request(None).unwrap();
    let (video, id) = (video_id(1), studio.copy().unwrap().id);

    studio
        .apply(Command::Trash(TrashCommand::Put { video }))
        .unwrap();
    let stage = studio.world.catalog.generation(id).unwrap().stage;
    assert_eq!(stage, Stage::Retired);
}

#[test]
fn another_format_discards_the_file_of_a_subclip() {
    let mut studio = Studio::new();
    let subclip = subclip_id(1);
    let create = CreateSubclip {
        subclip,
        video: video_id(1),
        name: "take".to_owned(),
        frames: FRAMES,
        mode: Mode::Smart,
    };
    studio.apply(Command::CreateSubclip(create)).unwrap();
    let quality = |preset: Option<&str>| {
        let preset = preset.map(str::to_owned);
        Command::SetSubclipQuality(SetSubclipQuality { subclip, preset })
    };
    let smart = Command::ChangeSubclip(ChangeSubclip {
        subclip,
        name: None,
        frames: None,
        mode: Some(Mode::Smart),
    });

    for (change, counts_as_original) in [
        (quality(None), true),
        (quality(Some("dnxhr-hqx")), true),
        (quality(Some("dnxhr-lb")), false),
        (smart, true),
    ] {
        studio.apply(Command::RenderSubclip { subclip }).unwrap();
        assert_eq!(studio.apply(change), Ok(Reply::Done));
        assert_eq!(
            studio.world.catalog.subclip(subclip).unwrap().rendering,
            None
        );

        studio.apply(Command::RenderSubclip { subclip }).unwrap();
        let catalog = &studio.world.catalog;
        let file = catalog.generation(catalog.subclip(subclip).unwrap().rendering.unwrap());
        assert_eq!(file.unwrap().counts_as_original, counts_as_original);
    }
}

#[test]
fn a_saved_preset_replaces_the_master_preset_of_its_name() {
    assert_eq!(
        Studio::at_level(FormatLevel::FIFTH)
            .world
            .catalog
            .preset("prores-hq"),
        None
    );

    let mut studio = Studio::new();
    let built_in = studio.world.catalog.preset("prores-hq").unwrap();
    assert_eq!(
        (built_in.codec, built_in.lines),
        (EditCodec::ProresHq, 4320)
    );

    let preset = preset("prores-hq", 720);
    let save = Command::Proxy(ProxyCommand::SavePreset { preset });
    studio.apply(save).unwrap();
    let mut presets = studio.world.catalog.presets();
    presets.retain(|preset| preset.name == "prores-hq");
    assert_eq!(presets.iter().map(|it| it.lines).collect::<Vec<_>>(), [720]);
}
