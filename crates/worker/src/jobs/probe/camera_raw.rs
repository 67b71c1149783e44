//! Probes camera raw files by querying the GStreamer element that reads them.

use std::time::Duration;

use gst::prelude::*;
use protocol::failure::Failure;
use protocol::media::Resolution;
use protocol::media::audio_roles::AudioChoice;
use protocol::media::field_order::FieldOrderSource;
use protocol::media::probe::{
    AudioTrack, Found, Keyframes, Probe, Recording, SourceTimecode, VideoTrack, display_size,
};
use protocol::media::timecode::Timecode;

use super::first_frame;
use super::video_format;
use crate::base::pipeline::{Pipeline, Running, app_sink, chain, element, internal};
use crate::decode::colour::Signals;
use crate::source::all_keyframes;
use crate::source::camera_raw::{self, VIDEO_TRACK};
use crate::source::check::{Refusal, check_dimensions, check_time};
use crate::source::plain_probe;

/// Time limit for the first buffer of a track.
const TIMEOUT: Duration = Duration::from_secs(20);

/// Probes the file at `path`, which has this raw format.
pub(super) fn run(path: &str, format: &str) -> Result<Probe, Failure> {
    let source = camera_raw::element(format, path, VIDEO_TRACK)?;
    let first = first_sample(&source)?;
    let undecodable = |why: &str| {
        let codec = format.to_uppercase();
        Refusal::Undecodable { codec }.with_detail(why)
    };
    let frame = first_frame::describe(&first);
    let frame = frame.ok_or_else(|| undecodable("the first frame has no format"))?;
    check_dimensions(frame.width, frame.height)?;
    let rate = first.caps_owned();
    let rate = rate.and_then(|caps| video_format::field_fraction(&caps, "framerate"));
    let rate = rate.ok_or_else(|| undecodable("its caps have no frame rate"))?;
    let frames = source.property::<u64>("frames");
    if frames == 0 {
        return Err(Refusal::NoFrames.into());
    }
    let duration_ns = rate.frame_to_ns(frames);
    check_time(rate, duration_ns)?;
    let coded = Resolution {
        width: frame.width,
        height: frame.height,
    };
    let text = |name: &str| source.property::<Option<String>>(name);
    let timecode = text("timecode").filter(|text| Timecode::parse(text, rate).is_ok());
    let reel = text("reel");
    let tracks = source.property::<u32>("audio-tracks");
    let audio =
        (1..=tracks).map(|track| probe_audio_track(path, format, VIDEO_TRACK + track, duration_ns));
    let video = VideoTrack {
        codec: "raw".to_owned(),
        coded,
        display: display_size(coded, frame.pixel_aspect, 0),
        pixel_aspect: frame.pixel_aspect,
        frames,
        duration_ns,
        bit_depth: frame.bit_depth,
        chroma: frame.chroma.to_owned(),
        colorimetry: String::new(),
        colour: frame.colour,
        field_order_source: Some(FieldOrderSource::Bitstream),
        ..VideoTrack::plain(rate, duration_ns)
    };

    let mut probe = Probe {
        audio: audio.collect::<Result<_, _>>()?,
        timecode: timecode.map(|text| SourceTimecode {
            drop_frame: text.contains(';'),
            text,
            source: "tag".to_owned(),
        }),
        found: Found {
            audio_choice: Some(AudioChoice::default()),
            reel_source: reel.as_ref().map(|_| format.to_owned()),
            keyframes: Keyframes::of(all_keyframes(frames), frames),
            recording: Recording {
                camera: text("camera"),
                ..Recording::default()
            },
            ..Default::default()
        },
        reel,
        ..plain_probe(format, video)
    };

    let signals = Signals {
        bitstream: video_format::decoder_tags(&frame),
        ..Signals::default()
    };
    video_format::set_colour(&mut probe.video, signals);
    Ok(probe)
}

fn probe_audio_track(
    path: &str,
    format: &str,
    track: u32,
    duration_ns: u64,
) -> Result<AudioTrack, Failure> {
    let source = camera_raw::element(format, path, track)?;
    let first = first_sample(&source)?;
    let info = first
        .caps()
        .and_then(|caps| gst_audio::AudioInfo::from_caps(caps).ok());
    let info = info.ok_or_else(|| internal("an audio track is not raw audio"))?;
    let channels = u16::try_from(info.channels()).unwrap_or(u16::MAX);
    let layout = match channels {
        1 => "mono",
        2 => "stereo",
        _ => "",
    };
    Ok(AudioTrack {
        codec: "pcm".to_owned(),
        channels,
        sample_rate: info.rate(),
        duration_ns,
        layout: layout.to_owned(),
        sample_bits: u16::try_from(info.depth()).unwrap_or(0),
        ..AudioTrack::default()
    })
}

/// The first buffer of a track, with its caps.
fn first_sample(source: &gst::Element) -> Result<gst::Sample, Failure> {
    let description = chain![
        element("queue").named(Pipeline::ENTRY),
        app_sink(0, 1).set("wait-on-eos", false),
    ];
    let running = Running::with_source(&description, source)?;
    running.play()?;

    let sample = running.next_sample(0, TIMEOUT)?;
    sample.ok_or_else(|| Refusal::NoFrames.with_detail("the camera raw decoder produced no frames"))
}
