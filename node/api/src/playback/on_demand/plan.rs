//! Derives the plan of a generation's full playlists from the catalogue.

use std::sync::Arc;

use catalog::render::generation::Generation;
use catalog::render::on_demand::{self, Stream};
use media::hls::full::{Plan, Timeline};
use node_render::task::aac_frame;
use node_storage::playlists::{self, Building};
use protocol::media::manifest::TrackKind;
use protocol::media::probe::Probe;
use protocol::worker::{AudioOutput, AudioTask};
use worker::jobs::audio::pipeline as audio;

use crate::error::Error;
use crate::state::Api;

/// The plan of `generation`, which never changes. Fails if it has no full playlists.
pub(super) fn of(api: &Api, generation: &Generation) -> Result<Arc<Plan>, Error> {
    if !api
        .catalog
        .read(|it| super::has_full_playlists(it, generation))
    {
        return Err(Error::object_not_found());
    }
    let plans = &api.transient.on_demand.plans;
    plans.get_or_insert_with(&generation.id, || {
        let probe = api.catalog.read(|it| it.probe_of(generation).cloned());
        let probe = probe.ok_or_else(Error::object_not_found)?;
        Ok(Arc::new(build(generation, &probe)))
    })
}

/// The stream that contains the rendition `name`.
pub(super) fn stream(plan: &Plan, name: &str) -> Option<Stream> {
    match plan.videos.iter().position(|video| video.name == name) {
        Some(index) => u16::try_from(index).ok().map(Stream::Video),
        None => plan.has_rendition(name).then_some(Stream::Audio),
    }
}

pub(super) const fn timeline(plan: &Plan, stream: Stream) -> &Timeline {
    match stream {
        Stream::Video(_) => &plan.video_timeline,
        Stream::Audio => &plan.audio_timeline,
    }
}

fn build(generation: &Generation, probe: &Probe) -> Plan {
    let rate = probe.video.frame_rate;
    let building = Building {
        source_kbps: probe.web.kbps,
    };
    let mut bit_rates = building.planned(generation, generation.renditions.iter(), rate);
    let describe = |output: AudioOutput| {
        let kind = TrackKind::Audio {
            channels: audio::CHANNELS,
            sample_rate: audio::SAMPLE_RATE,
            language: output.language,
            label: output.label,
        };
        (output.name, kind)
    };
    let outputs = audio::outputs(probe).unwrap_or_default();
    let segments = |stream| on_demand::segments(generation, probe, stream);
    // The worker's video tracks count `den` ticks per frame at a timescale of `num`.
    let video_tick = |frame: u64| frame.saturating_mul(rate.den().into());
    let audio_tick = |frame| aac_frame(generation, probe, frame) * AudioTask::FRAME_SAMPLES;
    Plan {
        videos: std::mem::take(&mut bit_rates.awaited),
        audio: outputs.into_iter().map(describe).collect(),
        bit_rates,
        video_timeline: Timeline::new(rate.num(), &segments(Stream::Video(0)), video_tick),
        audio_timeline: Timeline::new(audio::SAMPLE_RATE, &segments(Stream::Audio), audio_tick),
        target_s: playlists::target_duration(generation, rate),
    }
}
