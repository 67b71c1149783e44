//! Tests which files are shared, which are outdated, and which the leader replaces.

use catalog::command::CreateSubclip;
use catalog::editing::audio_sync::{AudioSyncCommand, Choice, DecideAudioMatch};
use catalog::editing::colour_transform::{ColourTransform, SetColourTransform, TransformScope};
use catalog::editing::file::{Impact, Reference, Replacer, Status};
use catalog::editing::grade::SetGrade;
use catalog::editing::proxy::{Proxy, ProxyCommand};
use catalog::editing::proxy_rule::RuleCommand;
use catalog::editing::pull::{PullCommand, RequestPull};
use catalog::library::trash::TrashCommand;
use catalog::render::generation::Stage;
use catalog::render::job::{Job, Kind, State};
use catalog::{Catalog, Command, Reply};
use proptest::prelude::*;
use protocol::file::{Change, LutSource, Spec};
use protocol::format_level::FormatLevel;
use protocol::grade::Cdl;
use protocol::id::{GenerationId, ProjectId};
use protocol::media::FrameRange;
use protocol::media::probe::VideoTrack;
use protocol::preset::{EditCodec, Preset};
use protocol::subclip::Mode;
use protocol::time::{Span, Timestamp};
use testkit::commands;
use testkit::world::{
    World, add, at_ms, complete, finish_probe, node, preset, probe, proxy_id, rendered, subclip_id,
    video_id,
};

use super::rules::rule;
use crate::library::fields;

const FRAMES: FrameRange = FrameRange { start: 10, end: 40 };

/// Video 1, and audio recording 2.
struct Studio {
    world: World,
    replacer: Replacer,
    now: Timestamp,
}

impl Studio {
    fn at_level(level: FormatLevel) -> Self {
        Self::with_transfer(level, 1)
    }

    fn with_transfer(level: FormatLevel, transfer: u16) -> Self {
        let mut studio = Self {
            world: World::at_level(level),
            replacer: Replacer::default(),
            now: at_ms(1000),
        };
        studio.apply(commands::announce(node(1)));

        let (mut video, mut audio) = (probe(1920, 1080, 100, true), probe(2, 2, 100, true));
        video.video.colour.transfer = transfer;
        audio.video = VideoTrack::plain(audio.video.frame_rate, 4_000_000_000);
        for (number, name, found) in [(1, "a.mov", video), (2, "b.wav", audio)] {
            add(&mut studio.world, number, name, 0);
            complete(&mut studio.world, number);
            finish_probe(&mut studio.world, number, found);
        }
        studio.render();
        studio
    }

    fn new() -> Self {
        Self::at_level(FormatLevel::NEWEST)
    }

    const fn catalog(&self) -> &Catalog {
        &self.world.catalog
    }

    fn apply(&mut self, command: Command) -> Reply {
        let reply = self.world.apply(self.now, command).reply;
        self.world.assert_invariants();
        reply.expect("accepted")
    }

    /// Does what the leader does about rules and outdated files.
    fn lead(&mut self) {
        for due in self.catalog().due_rule_applications() {
            self.apply(Command::Rule(RuleCommand::Apply(due)));
        }
        for command in self.replacer.step(self.world.catalog.clone()) {
            self.apply(command);
        }
    }

    fn queued(&self) -> Vec<Job> {
        let jobs = self.catalog().jobs().map(|job| (**job).clone());
        jobs.filter(|job| job.state == State::Waiting).collect()
    }

    fn render(&mut self) {
        for job in self.queued() {
            let Kind::Unit { generation, .. } = job.kind else {
                continue;
            };
            for command in rendered(self.catalog(), &job, self.now + Span::from_secs(15)) {
                self.apply(command);
            }
            let unit = self.catalog().generation(generation);
            if unit.is_some_and(|it| it.is_whole()) {
                self.apply(Command::PublishGeneration { generation });
            }
        }
    }

    fn add_rule(&mut self, preset: &str) {
        let put = RuleCommand::Put(Box::new(rule(1, &[], preset, true)));
        self.apply(Command::Rule(put));
        self.lead();
    }

    fn add_proxy(&mut self, number: u64, preset: &str) {
        let create = commands::create_proxy(proxy_id(number), video_id(1), preset);
        self.apply(create);
    }

    fn add_subclip(&mut self, number: u64, mode: Mode) {
        let subclip = subclip_id(number);
        self.apply(Command::CreateSubclip(CreateSubclip {
            subclip,
            video: video_id(1),
            name: format!("Take {number}"),
            frames: FRAMES,
            mode,
        }));
        self.apply(Command::RenderSubclip { subclip });
    }

    fn proxy(&self, preset: &str) -> Proxy {
        let mut proxies = self.catalog().proxies();
        let proxy = proxies.find(|proxy| proxy.preset.name == preset);
        (**proxy.expect("created")).clone()
    }

    fn file(&self, preset: &str) -> GenerationId {
        self.proxy(preset).rendered.expect("finished")
    }

    fn file_of_subclip(&self, number: u64) -> GenerationId {
        let subclip = self.catalog().subclip(subclip_id(number));
        subclip.and_then(|it| it.rendered).expect("finished")
    }

    fn spec(&self, file: GenerationId) -> Spec {
        self.catalog().spec_of(file).expect("a file").into_owned()
    }

    fn stage(&self, file: GenerationId) -> Stage {
        self.catalog().generation(file).expect("known").stage
    }
}

fn set_lut(of: TransformScope, curve: Option<&str>) -> Command {
    Command::SetColourTransform(SetColourTransform {
        of,
        colour_transform: curve.map(|name| ColourTransform::Curve(name.to_owned())),
    })
}

fn set_project_lut(curve: &str) -> Command {
    set_lut(TransformScope::Project(ProjectId::LIBRARY), Some(curve))
}

fn set_saturation(value: &str) -> Command {
    let (video, grade) = (video_id(1), Cdl::parse(None, Some(value)).ok());
    SetGrade { video, grade }.into()
}

fn sync(start_ns: i64, choice: Choice) -> Command {
    Command::SyncedAudio(AudioSyncCommand::Settle(DecideAudioMatch {
        video: video_id(1),
        recording: video_id(2),
        start_ns: Some(start_ns),
        choice,
    }))
}

fn pull(preset: Option<&str>) -> Command {
    Command::Pull(PullCommand::Request(RequestPull {
        video: video_id(1),
        frames: FRAMES,
        preset: preset.map(str::to_owned),
    }))
}

fn save(preset: Preset) -> Command {
    Command::Proxy(ProxyCommand::SavePreset { preset })
}

#[test]
fn a_changed_lut_reaches_a_proxy_on_request_and_that_of_a_rule_by_itself() {
    let mut studio = Studio::new();
    studio.add_rule("review");
    studio.add_proxy(1, "h264");
    studio.add_proxy(2, "prores-lt");
    studio.render();
    let (before, old) = (studio.catalog().clone(), studio.file("h264"));

    studio.apply(set_project_lut("logc3"));
    let impact = Impact {
        outdated: 2,
        replaced: 1,
    };
    assert_eq!(before.impact_of(studio.catalog()), impact);
    studio.lead();
    studio.render();
    let lut = Some(LutSource::Curve("logc3".to_owned()));
    assert_eq!(studio.spec(studio.file("review")).lut, lut);
    assert_eq!(studio.catalog().changes_of(old), [Change::Lut]);
    assert_eq!(studio.file("h264"), old);

    let render = |number| {
        Command::Proxy(ProxyCommand::Render {
            proxy: proxy_id(number),
        })
    };
    assert_eq!(studio.apply(render(2)), Reply::Already);
    assert_eq!(studio.apply(render(1)), Reply::Done);
    assert_eq!(studio.file("h264"), old, "until the new one is ready");
    studio.render();
    assert_eq!(studio.spec(studio.file("h264")).lut, lut);
    assert_eq!(studio.stage(old), Stage::Retired);
}

#[test]
fn a_file_that_has_to_start_again_counts_as_replaced() {
    let mut studio = Studio::new();
    studio.add_proxy(1, "h264");
    let [job] = studio.queued().try_into().expect("one job");
    let [assign, ..] = rendered(studio.catalog(), &job, studio.now + Span::from_secs(15));
    studio.apply(assign);
    // A queued file loses no work.
    studio.add_proxy(2, "review");
    let before = studio.catalog().clone();

    studio.apply(set_project_lut("logc3"));

    let impact = before.impact_of(studio.catalog());
    assert_eq!((impact.outdated, impact.replaced), (1, 1));
}

#[test]
fn synced_audio_replaces_a_proxy_and_marks_a_subclip() {
    let mut studio = Studio::new();
    studio.add_proxy(1, "h264");
    studio.add_subclip(1, Mode::Encode);
    studio.render();

    studio.apply(sync(0, Choice::Use));
    studio.lead();
    studio.render();

    let recording = studio.spec(studio.file("h264")).audio.recording;
    assert_eq!(recording, [video_id(2)]);
    let changes = studio.catalog().changes_of(studio.file_of_subclip(1));
    assert_eq!(changes, [Change::Audio]);
}

#[test]
fn an_undone_change_renders_nothing() {
    let mut studio = Studio::new();
    studio.add_proxy(1, "h264");
    studio.render();
    let ready = studio.proxy("h264");

    for (saturation, jobs) in [("0", 1), ("1", 0)] {
        studio.apply(set_saturation(saturation));
        studio.lead();
        assert_eq!(studio.queued().len(), jobs);
    }
    assert_eq!(studio.proxy("h264"), ready);
}

#[test]
fn a_rename_outdates_only_the_files_that_show_the_name() {
    let mut studio = Studio::new();
    let mut named = preset("named", 540);
    named.burn_in.name = true;
    studio.apply(save(named));
    studio.add_proxy(1, "h264");
    studio.add_proxy(2, "named");
    // Its source has no reel, so the name becomes one.
    studio.add_subclip(2, Mode::Instant);
    studio.render();

    studio.apply(commands::rename(video_id(1), "c.mov"));

    let copied = studio.file_of_subclip(2);
    let files = [studio.file("h264"), copied, studio.file("named")];
    let changes = files.map(|file| studio.catalog().changes_of(file));
    assert_eq!(changes, [vec![], vec![], vec![Change::Name]]);
}

#[test]
fn equal_requests_share_a_file_until_the_last_one_is_deleted() {
    let mut studio = Studio::new();
    studio.add_subclip(1, Mode::Encode);
    studio.add_subclip(2, Mode::Encode);
    let [job] = studio.queued().try_into().expect("one job");
    let statuses = |studio: &Studio| -> Vec<Status> {
        let all = studio.catalog();
        all.subclips().map(|it| all.status_of_subclip(it)).collect()
    };

    studio.apply(Command::CancelJob { job: job.id });
    assert_eq!(statuses(&studio), [Status::Failed; 2]);
    studio.add_subclip(3, Mode::Encode);
    assert_eq!(statuses(&studio), [Status::Queued; 3]);
    studio.render();
    studio.add_subclip(4, Mode::Encode);
    assert_eq!(statuses(&studio), [Status::Ready; 4]);

    let file = studio.file_of_subclip(1);
    for number in 1..=4 {
        assert_eq!(studio.stage(file), Stage::Published);
        let subclip = subclip_id(number);
        studio.apply(Command::DeleteSubclip { subclip });
    }
    assert_eq!(studio.stage(file), Stage::Retired);
}

#[test]
fn the_name_of_a_preset_makes_no_other_file() {
    let mut studio = Studio::new();
    studio.apply(save(preset("edit", 540)));
    studio.add_proxy(1, "prores-lt");
    studio.render();

    studio.add_proxy(2, "edit");
    assert_eq!(studio.file("edit"), studio.file("prores-lt"));
}

#[test]
fn a_subclip_keeps_the_file_that_it_shares_with_a_pull() {
    let mut studio = Studio::new();
    studio.apply(save(Preset {
        codec: EditCodec::ProresHq,
        synced_audio: true,
        ..preset("master", 1080)
    }));
    studio.add_subclip(1, Mode::Encode);
    let (subclip, preset) = (subclip_id(1), Some("master".to_owned()));
    let quality = catalog::command::SetSubclipQuality { subclip, preset };
    studio.apply(Command::SetSubclipQuality(quality));
    studio.apply(Command::RenderSubclip { subclip });
    studio.render();
    let (video, file) = (video_id(1), studio.file_of_subclip(1));

    studio.apply(pull(Some("master")));
    assert_eq!(studio.queued(), []);
    studio.apply(Command::Trash(TrashCommand::Put { video }));
    studio.apply(Command::Trash(TrashCommand::Restore { video }));
    assert_eq!(studio.stage(file), Stage::Published);

    studio.apply(pull(Some("master")));
    studio.apply(Command::DeleteSubclip { subclip });
    assert_eq!(studio.stage(file), Stage::Published);
    studio.now = studio.now + Span::from_secs(4 * 24 * 3600);
    studio.apply(Command::Pull(PullCommand::Expire(vec![file])));
    assert_eq!(studio.stage(file), Stage::Retired);
}

#[test]
fn the_upgrade_renders_nothing_and_marks_the_files_that_may_be_wrong() {
    for is_in_trash in [false, true] {
        let mut studio = Studio::at_level(FormatLevel::new(6));
        studio.apply(set_project_lut("logc3"));
        studio.add_rule("h264");
        studio.add_proxy(1, "prores-lt");
        studio.add_subclip(1, Mode::Smart);
        studio.add_subclip(2, Mode::Encode);
        studio.render();
        let files = |it: &Studio| {
            let subclips = [1, 2].map(|number| it.file_of_subclip(number));
            [[it.file("h264"), it.file("prores-lt")], subclips].concat()
        };
        let (video, old) = (video_id(1), files(&studio));

        if is_in_trash {
            studio.apply(Command::Trash(TrashCommand::Put { video }));
        }
        studio.apply(commands::raise_level(FormatLevel::new(7)));
        if is_in_trash {
            studio.apply(Command::Trash(TrashCommand::Restore { video }));
        }
        studio.lead();

        assert_eq!((files(&studio), studio.queued()), (old.clone(), vec![]));
        let changes: Vec<_> = old
            .iter()
            .map(|it| studio.catalog().changes_of(*it))
            .collect();
        let marked = vec![Change::EarlierRelease];
        assert_eq!(changes, [marked.clone(), vec![], marked, vec![]]);

        // A request replaces a marked file, and so does a real change.
        let subclip = subclip_id(1);
        studio.apply(Command::RenderSubclip { subclip });
        studio.apply(set_project_lut("s-log3"));
        studio.lead();
        studio.render();
        let new = files(&studio);
        assert!(new.iter().all(|file| !studio.catalog().is_outdated(*file)));
        let is_kept: Vec<bool> = new.iter().zip(&old).map(|(new, old)| new == old).collect();
        assert_eq!(is_kept, [false, true, false, true]);
    }
}

#[test]
fn the_upgrade_marks_a_file_that_may_have_a_removed_lut() {
    let mut studio = Studio::at_level(FormatLevel::new(6));
    studio.add_proxy(1, "h264");
    studio.render();

    studio.apply(commands::raise_level(FormatLevel::new(7)));
    let changes = studio.catalog().changes_of(studio.file("h264"));
    assert_eq!(changes, [Change::EarlierRelease]);
}

#[test]
fn the_upgrade_marks_a_proxy_whose_transfer_function_was_guessed() {
    for (transfer, is_marked) in [(0, true), (1, false), (13, false), (17, true), (18, false)] {
        let mut studio = Studio::with_transfer(FormatLevel::new(6), transfer);
        studio.add_proxy(1, "prores-lt");
        studio.render();

        studio.apply(commands::raise_level(FormatLevel::new(7)));
        let is_outdated = studio.catalog().is_outdated(studio.file("prores-lt"));
        assert_eq!(is_outdated, is_marked, "transfer function {transfer}");
    }
}

/// What a user has set. The property test derives each file's inputs from this, and not from the
/// catalogue.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
struct Inputs {
    video_lut: Option<&'static str>,
    project_lut: Option<&'static str>,
    is_graded: bool,
    offset_ns: Option<i64>,
    is_renamed: bool,
    shot: Option<&'static str>,
}

impl Inputs {
    /// Changes one input, and returns the command that does the same.
    fn change(&mut self, verb: u8, pick: usize) -> Command {
        let curve = [None, Some("logc3"), Some("s-log3")][pick];
        match verb {
            0 => {
                self.video_lut = curve;
                set_lut(TransformScope::Video(video_id(1)), curve)
            }
            1 => {
                self.project_lut = curve;
                set_lut(TransformScope::Project(ProjectId::LIBRARY), curve)
            }
            2 => {
                self.is_graded = pick > 0;
                set_saturation(if self.is_graded { "0" } else { "1" })
            }
            3 => {
                self.offset_ns = [None, Some(0), Some(1000)][pick];
                let choice = self.offset_ns.map_or(Choice::Keep, |_| Choice::Use);
                sync(self.offset_ns.unwrap_or_default(), choice)
            }
            4 => {
                self.is_renamed = pick > 0;
                commands::rename(video_id(1), if pick > 0 { "c.mov" } else { "a.mov" })
            }
            _ => {
                self.shot = [None, Some("sh010"), Some("sh020")][pick];
                fields::change(1, &[("shot", self.shot)])
            }
        }
    }

    /// The inputs that a file of this kind depends on.
    fn of(&self, kind: &str) -> Self {
        let graded = Self {
            video_lut: self.video_lut.or(self.project_lut),
            project_lut: None,
            ..self.clone()
        };
        let offset_ns = self.offset_ns;
        match kind {
            "review" => graded,
            "h264" => Self {
                is_renamed: false,
                shot: None,
                ..graded
            },
            "subclip" => Self {
                offset_ns,
                ..Self::default()
            },
            _ => Self::default(),
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(32))]

    #[test]
    fn a_file_is_current_exactly_if_its_inputs_are_those_that_it_was_queued_with(
        steps in proptest::collection::vec((0..10_u8, 0..3_usize), 40),
    ) {
        let mut studio = Studio::new();
        studio.add_rule("review");
        studio.add_proxy(1, "h264");
        studio.add_proxy(2, "prores-lt");
        studio.add_subclip(1, Mode::Encode);
        let mut inputs = Inputs::default();
        let mut queued_with = std::collections::BTreeMap::new();

        for (verb, pick) in [(6, 0)].into_iter().chain(steps) {
            match verb {
                0..=5 => drop(studio.apply(inputs.change(verb, pick))),
                6 | 7 => studio.lead(),
                8 => studio.render(),
                _ => drop(studio.apply(match pick {
                    0 => Command::RenderSubclip { subclip: subclip_id(1) },
                    _ => Command::Proxy(ProxyCommand::Render { proxy: proxy_id(pick as u64) }),
                })),
            }

            let all = studio.catalog();
            let proxies = all.proxies().map(|it| (&*it.preset.name, [it.rendering, it.rendered]));
            let subclips = all.subclips().map(|it| ("subclip", [it.rendering, it.rendered]));
            for (kind, files) in proxies.chain(subclips) {
                for file in files.into_iter().flatten() {
                    let old = queued_with.entry(file).or_insert_with(|| inputs.of(kind));
                    prop_assert_eq!(all.is_outdated(file), *old != inputs.of(kind), "{}", kind);
                }
            }
            if matches!(verb, 6 | 7) {
                prop_assert!(!all.needs_render(Reference::Proxy(studio.proxy("review").id)));
                prop_assert_eq!(Replacer::default().step(all.clone()), Vec::<Command>::new());
            }
        }
    }
}
