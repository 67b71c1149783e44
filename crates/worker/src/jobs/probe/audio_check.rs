//! Checks that each audio track can be decoded, and where it starts and ends.
//!
//! Tracks are opened as for rendering, so the result can't differ from what a render finds.

use std::ops::Range;
use std::sync::Arc;

use container::audio_clock::AudioClock;
use gst::prelude::*;
use parking_lot::Mutex;
use protocol::failure::{Failure, FailureClass};
use protocol::media::probe::{AudioTrack, Probe};

use super::audio::decoded_bits;
use crate::base::installed;
use crate::base::pipeline::{
    Pipeline, Running, factory_name, internal, on_buffer, segment_at, stream_time, undecodable,
    wake,
};
use crate::decode::audio::decoder;
use crate::decode::elements::is_audio_decodable;
use crate::jobs::audio::pipeline;
use crate::source::Input;
use crate::source::audio::audio_reader::{AudioReader, indexed_extents};
use crate::source::check::check_time;
use crate::source::original::is_uploading;

/// A track is decodable if this much of it is. Random data occasionally decodes to a frame.
const ENOUGH_NS: u64 = 250_000_000;
/// A track with at most this many packets can decode to nothing although it is intact.
const SILENT_PACKETS_MAX: u64 = 2;
/// Number of evenly spaced excerpts that are checked for damage. The last is the end of the track.
const EXCERPTS: i64 = 4;

/// The result of decoding a part of a track.
#[derive(Debug, Default, Clone)]
struct Trial {
    /// Time of the first packet, relative to the first video frame.
    start_ns: Option<i64>,
    packets: u64,
    /// Total duration of the packets, where it is known.
    coded_ns: u64,
    decoded_ns: u64,
    /// The format of the first decoded samples.
    caps: Option<gst::Caps>,
    /// Their bit depth before the conversion to floating point.
    sample_bits: u16,
}

/// Skips the audio tracks of `probe` that can't be decoded, and fits the video to the others.
pub(super) fn run(path: &str, mut probe: Probe) -> Result<Probe, Failure> {
    if probe.audio.is_empty() {
        return Ok(probe);
    }
    let indexed = indexed_extents(Input::new(path, &probe))?;
    let mut extents: Vec<Range<i64>> = Vec::new();
    for (position, mut track) in (0..).zip(probe.audio.clone()) {
        if !is_audio_decodable(&track.codec) {
            continue;
        }
        // The result must not depend on which node probes the file.
        installed::require(&decoder(&track.codec, track.channels)?)?;
        let indexed = indexed.get(usize::from(position)).cloned().flatten();
        let is_pcm = track.codec.starts_with("pcm") || track.codec == AudioTrack::ISO_PCM;
        // PCM needs no decoder, and all tracks of an MXF file start together.
        let is_known = is_pcm && (indexed.is_some() || probe.container == "mxf");
        let trial = (!is_known || track.duration_ns == 0)
            .then(|| decode_start(Input::new(path, &probe), position, &track))
            .flatten();
        if let Some(trial) = trial.as_ref().filter(|trial| !trial.has_passed(&track)) {
            let (reason, why) = match trial.packets {
                0 => ("empty", "it contains no audio"),
                _ => ("undecodable", "its data can't be decoded"),
            };
            let number = position + 1;
            probe.warn(format!("Audio track {number} was skipped because {why}."));
            track.skip(reason);
            probe.audio[usize::from(position)] = track;
            continue;
        }
        if let Some(caps) = trial.as_ref().and_then(|trial| trial.caps.as_ref()) {
            super::audio::correct_channels(&mut probe.audio[usize::from(position)], caps);
        }
        if let Some(trial) = trial.as_ref().filter(|_| track.sample_bits == 0) {
            probe.audio[usize::from(position)].sample_bits = trial.sample_bits;
        }
        let start = trial.and_then(|trial| trial.start_ns).unwrap_or(0);
        let end = start.saturating_add_unsigned(track.duration_ns);
        let extent = indexed.unwrap_or(start..end);
        if !is_pcm && has_damage(Input::new(path, &probe), position, &track, &extent) {
            probe.warn(format!(
                "Audio track {} is damaged. The parts that can't be decoded are silent.",
                position + 1
            ));
        }
        extents.push(extent);
    }
    if probe.is_audio() {
        return if extents.is_empty() {
            Err(undecodable("no audio track can be decoded"))
        } else {
            Ok(probe)
        };
    }
    let start = extents.iter().map(|extent| extent.start).min();
    let end = extents.iter().map(|extent| extent.end).max();
    let Some((start, end)) = start.zip(end) else {
        // The catalogue plans audio jobs for every video that lists a track.
        probe.audio.clear();
        return Ok(probe);
    };
    if check_time(probe.video.frame_rate, end.max(0).unsigned_abs()).is_ok() {
        probe.fit_to_audio(start, end);
    } else {
        let text = "The duration of the audio is invalid. Audio after the last frame is left out.";
        probe.warn(text.to_owned());
    }
    Ok(probe)
}

/// Decodes a track until it passes or ends; `None` if the node is unable to.
fn decode_start(input: Input<'_>, position: u16, track: &AudioTrack) -> Option<Trial> {
    let positions = [position];
    let description = pipeline::decode(input.probe, &positions).ok()?;
    // A demuxer would read ahead into parts of the file that are not here yet.
    if is_uploading()
        && let Ok(Some(reader)) = AudioReader::of(input, &positions)
        && let Ok(opened) = reader.open(&description, &(0..2 * ENOUGH_NS.cast_signed()))
        && let Ok(trial) = Trial::run(opened, track)
        && trial.has_passed(track)
    {
        return Some(trial);
    }
    Trial::run(input.open_audio(&description, &positions).ok()?, track).ok()
}

/// Whether an excerpt of a track that plays during `extent` can't be decoded. Only tracks with
/// random access are checked, because the others would have to be decoded from their start.
fn has_damage(input: Input<'_>, position: u16, track: &AudioTrack, extent: &Range<i64>) -> bool {
    // The excerpts could be in parts of the file that are not here yet.
    if is_uploading() {
        return false;
    }
    let positions = [position];
    let reader = AudioReader::of(input, &positions).ok().flatten();
    let Some((reader, description)) = reader.zip(pipeline::decode(input.probe, &positions).ok())
    else {
        return false;
    };
    let step = extent.end.saturating_sub(extent.start) / EXCERPTS;
    (1..=EXCERPTS).any(|number| {
        // The reader adds the second before this time.
        let at = extent.start.saturating_add(step * number);
        let opened = reader.open(&description, &(at..at));
        let trial = opened.and_then(|opened| Trial::run(opened, track));
        trial.is_ok_and(|trial| trial.coded_ns > 3 * ENOUGH_NS && !trial.has_enough(track))
    })
}

/// The caps that enter the last `audioconvert` before `sink`.
fn decoder_caps(sink: &gst_app::AppSink) -> Option<gst::Caps> {
    let upstream = |element: &gst::Element| element.static_pad("sink")?.peer()?.parent_element();
    let mut elements = std::iter::successors(upstream(sink.upcast_ref()), upstream);
    let converter = elements.find(|element| factory_name(element) == "audioconvert")?;
    converter.static_pad("sink")?.current_caps()
}

impl Trial {
    fn has_passed(&self, track: &AudioTrack) -> bool {
        self.has_enough(track) || (1..=SILENT_PACKETS_MAX).contains(&self.packets)
    }

    fn has_enough(&self, track: &AudioTrack) -> bool {
        self.decoded_ns > ENOUGH_NS.min(track.duration_ns / 4)
    }

    fn run(
        (running, clocks): (Running, Vec<AudioClock>),
        track: &AudioTrack,
    ) -> Result<Self, Failure> {
        let trial = Arc::new(Mutex::new(Self::default()));
        let clock = clocks.into_iter().next();
        let clock = clock.ok_or_else(|| internal("an audio track has no clock"))?;
        let at_entry = Arc::clone(&trial);
        on_buffer(
            &running.pad(&Pipeline::entry(0), "sink")?,
            move |pad, buffer| {
                // Headers have no timestamp.
                if let Some(pts) = buffer.pts() {
                    let mut trial = at_entry.lock();
                    trial.packets += 1;
                    let duration_ns = buffer.duration().map_or(0, gst::ClockTime::nseconds);
                    trial.coded_ns = trial.coded_ns.saturating_add(duration_ns);
                    trial.start_ns = trial.start_ns.or_else(|| {
                        let ns = stream_time(&segment_at(pad)?, Some(pts))?;
                        Some(clock.extent(ns..ns + 1)?.start)
                    });
                }
            },
        );

        let (at_sink, facts) = (Arc::clone(&trial), track.clone());
        let callbacks = gst_app::AppSinkCallbacks::builder().new_sample(move |sink| {
            let sample = sink.pull_sample().map_err(|_| gst::FlowError::Eos)?;
            let duration = sample.buffer().and_then(gst::BufferRef::duration);
            let mut trial = at_sink.lock();
            if trial.caps.is_none() {
                trial.caps = sample.caps_owned();
                trial.sample_bits = decoder_caps(sink).as_ref().map_or(0, decoded_bits);
            }
            trial.decoded_ns += duration.map_or(0, gst::ClockTime::nseconds);
            if trial.has_enough(&facts) {
                wake(sink);
                return Err(gst::FlowError::Eos);
            }
            Ok(gst::FlowSuccess::Ok)
        });
        running.sink(0)?.set_callbacks(callbacks.build());
        let result = running.run(|| !trial.lock().has_enough(track));
        drop(running);
        match result {
            Err(failure) if failure.class != FailureClass::Input => Err(failure),
            _ => Ok(trial.lock().clone()),
        }
    }
}
