//! Which header and which default decide the settings of a sequence.

use catalog::Reply;
use catalog::command::JobResult;
use catalog::render::job::{Job, Kind};
use catalog::sequence::{Origin, SequenceCommand};
use protocol::format_level::FormatLevel;
use protocol::id::ProjectId;
use protocol::media::FrameRate;
use protocol::media::probe::Probe;
use protocol::sequence::colour::ColourSpace::{
    self, Acescg, Cineon, LinearRec709, Logc3, Rec709, Slog3, Srgb,
};
use protocol::sequence::{Difference, Format, Header, OddFrame, Settings, Source};
use testkit::commands;

use super::{Shot, header_probe};

fn probe_with(number: i64, change: impl FnOnce(&mut Header)) -> Probe {
    let mut probe = header_probe(number);
    change(&mut probe.found.sequence.as_mut().expect("a sequence").header);
    probe
}

/// The probe of a file whose header states `space`.
fn file(format: Format, bit_depth: u8, space: Option<ColourSpace>) -> Probe {
    let mut probe = probe_with(1001, |header| {
        (header.format, header.colour_space) = (format, space);
        if format != Format::Exr {
            header.assumed_colour_space = Srgb;
        }
    });
    probe.video.bit_depth = bit_depth;
    probe
}

impl Shot {
    fn at_level_4() -> Self {
        let mut shot = Self::new();
        shot.must(commands::raise_level(FormatLevel::FOURTH));
        shot.open(2, "sh020", Origin::Uploaded, None);
        shot
    }

    fn queued_probe(&self) -> Option<Job> {
        let mut jobs = self.due_jobs().into_iter();
        jobs.find(|job| job.kind == Kind::Probe)
    }

    fn report_probe(&mut self, probe: Probe) {
        let job = self.queued_probe().expect("a probe is queued");
        self.finish(&job, JobResult::Probe(Box::new(probe)));
        self.settle();
    }

    fn set_colour_defaults(&mut self, space: ColourSpace, log: Option<ColourSpace>) -> Reply {
        let settings = Settings {
            colour_space: Some(space),
            log_colour_space: log,
            ..Settings::default()
        };
        let project = ProjectId::LIBRARY;
        self.must(SequenceCommand::SetDefaults { project, settings })
    }

    fn applied_colour_space(&self) -> (ColourSpace, Source) {
        let sequence = self.video().sequence().expect("a sequence");
        let applied = sequence.applied().expect("it was probed");
        (applied.colour_space, applied.colour_space_source)
    }
}

#[test]
fn a_default_applies_only_to_files_that_it_can_describe() {
    use Format::{Dpx, Exr, Jpeg, Png, Tiff};
    let project = |space| (space, Source::Project);
    let assumed = |space| (space, Source::Assumed);
    let (linear, log, display) = ((Acescg, None), (Logc3, None), (Rec709, None));
    let both = (Acescg, Some(Slog3));
    for (probe, (space, log_space), expected) in [
        (file(Exr, 16, None), both, project(Acescg)),
        (file(Exr, 16, None), log, assumed(LinearRec709)),
        (file(Exr, 16, None), display, assumed(LinearRec709)),
        (file(Png, 8, None), linear, assumed(Srgb)),
        (file(Png, 16, None), both, assumed(Srgb)),
        (file(Jpeg, 8, None), log, assumed(Srgb)),
        (file(Png, 8, None), display, project(Rec709)),
        (file(Tiff, 8, None), both, assumed(Srgb)),
        (file(Tiff, 16, None), both, project(Slog3)),
        (file(Dpx, 10, None), linear, assumed(Srgb)),
        (file(Dpx, 10, Some(Cineon)), log, project(Logc3)),
        (file(Dpx, 10, Some(Cineon)), both, project(Slog3)),
        (file(Dpx, 10, Some(Cineon)), display, assumed(Cineon)),
        (file(Dpx, 10, Some(Rec709)), both, (Rec709, Source::Header)),
    ] {
        let mut shot = Shot::at_level_4();
        shot.set_colour_defaults(space, log_space);
        shot.write([1001]);
        shot.report_probe(probe);
        assert_eq!(shot.applied_colour_space(), expected, "{space}");
        assert_eq!(shot.probe().sequence().unwrap().transform.space, expected.0);
    }
}

#[test]
fn an_older_playblast_keeps_its_colours_until_the_defaults_are_saved() {
    let mut shot = Shot::new();
    shot.set_colour_defaults(Acescg, None);
    shot.write(1001..=1048);
    shot.report_probe(file(Format::Png, 8, None));
    shot.must(commands::raise_level(FormatLevel::FOURTH));
    shot.write([1048]);
    assert_eq!(shot.queued_pieces(), [1]);
    shot.settle();
    assert_eq!(shot.applied_colour_space(), (Acescg, Source::Project));

    assert_eq!(shot.set_colour_defaults(Acescg, None), Reply::Done);
    assert_eq!(shot.queued_pieces(), [0, 1]);
    shot.settle();
    assert_eq!(shot.applied_colour_space(), (Srgb, Source::Assumed));
    assert_eq!(shot.set_colour_defaults(Acescg, None), Reply::Already);
    shot.set_colour_defaults(Logc3, None);
    assert!(shot.queued().is_empty());
}

#[test]
fn a_slate_that_arrives_first_decides_nothing() {
    let mut shot = Shot::at_level_4();
    shot.write([1000]);
    shot.settle();
    shot.write(1001..=1048);
    shot.report_probe(probe_with(1001, |header| {
        header.frame_rate = FrameRate::new(25, 1);
        header.timecode = Some("01:00:00:00".to_owned());
        header.odd_frames = Some(vec![OddFrame {
            number: 1000,
            differences: vec![Difference::FrameRate],
        }]);
    }));
    let probe = shot.probe();
    assert_eq!(probe.video.frame_rate.num(), 25);
    assert_eq!(probe.timecode.as_ref().unwrap().text, "00:59:59:24");

    shot.write([1049]);
    assert!(shot.queued_probe().is_none());
    shot.write([1000]);
    let job = shot.queued_probe().expect("the slate may match now");
    shot.write([1030]);
    assert_ne!(shot.queued_probe().unwrap().id, job.id);
}

#[test]
fn another_default_layer_renders_the_whole_shot() {
    let mut shot = Shot::at_level_4();
    shot.write(1001..=1048);
    shot.settle();
    shot.write([1001]);
    let job = shot.queued_probe().unwrap();
    let probe = probe_with(1001, |header| {
        header.layers.reverse();
        header.odd_frames = Some(Vec::new());
    });
    shot.finish(&job, JobResult::Probe(Box::new(probe)));
    shot.step();
    assert_eq!(shot.queued_pieces(), [0, 1]);
}
