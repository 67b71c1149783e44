//! Samples of pulled files, subclips with a quality, and master codecs.

use catalog::Command;
use catalog::command::{SetSubclipQuality, UnitTotals};
use catalog::editing::pull::{PullCommand, PulledFile, RequestPull};
use catalog::editing::subclip::Subclip;
use catalog::library::video::Video;
use catalog::render::generation::{Generation, UnitState};
use catalog::snapshot::Record;
use protocol::job::Unit;
use protocol::media::FrameRange;
use protocol::preset::{EditCodec, Preset};
use protocol::subclip::{Method, Quality};
use testkit::world::{at_ms, blob, probe, video_id};

pub(super) const fn name_of(command: &PullCommand) -> &'static str {
    match command {
        PullCommand::Request(_) => "pull_request",
        PullCommand::Expire(_) => "pull_expire",
    }
}

pub(super) fn commands() -> [Command; 3] {
    let preset = Some("prores-hq".to_owned());
    [
        Command::Pull(PullCommand::Request(RequestPull {
            video: video_id(1),
            frames: FrameRange { start: 3, end: 300 },
            preset: preset.clone(),
        })),
        Command::Pull(PullCommand::Expire(vec![super::generation_id()])),
        Command::SetSubclipQuality(SetSubclipQuality {
            subclip: super::subclip_id(),
            preset,
        }),
    ]
}

pub(super) fn records() -> Vec<(&'static str, Record)> {
    let preset = Preset::master(EditCodec::DnxhrHqx);
    let subclip = |quality| {
        Record::Subclip(Subclip {
            quality: Some(quality),
            ..super::subclip()
        })
    };
    let totals = UnitTotals {
        method: Some(Method::Encode(preset.codec)),
        ..super::totals()
    };
    let pulled = Generation {
        units: [(Unit::Subclip, UnitState::Published { totals })].into(),
        pull: Some(Box::new(PulledFile {
            key: blob(1),
            preset: Some(preset.clone()),
            expires_at: at_ms(5),
        })),
        counts_as_original: true,
        ..super::generation()
    };
    let mut probe = probe(1920, 1080, 100, true);
    probe.found.profile = Some("DNxHR HQX".to_owned());
    probe.video.field_order_source =
        Some(protocol::media::field_order::FieldOrderSource::Container);
    let with_profile = Video {
        probe: Some(Box::new(probe)),
        ..super::video()
    };

    let with_chosen_mode = Subclip {
        has_chosen_mode: true,
        ..super::subclip()
    };

    vec![
        ("subclip_chosen_mode", Record::Subclip(with_chosen_mode)),
        ("subclip_original_quality", subclip(Quality::Original)),
        ("subclip_preset", subclip(Quality::Preset(Box::new(preset)))),
        ("pulled_file", Record::Generation(pulled)),
        ("video_with_profile", Record::Video(with_profile)),
    ]
}
