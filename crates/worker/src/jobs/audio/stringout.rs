//! Mixes the audio of a string-out's pieces to PCM, and encodes the joined PCM.
//!
//! AAC is encoded only once, because its frames don't end at cuts.

use std::fs::File;
use std::io::Read as _;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use parking_lot::Mutex;
use protocol::failure::Failure;
use protocol::media::FrameRange;
use protocol::media::manifest::{Manifest, Object};
use protocol::worker::{AudioTask, StringoutAudioTask, StringoutPieceTask, Urgency};

use super::file_tracks::sample_at;
use super::mix_graph::{MixGraph, push};
use super::track::AacTrack;
use super::{FRAME, PRIMING_FRAMES, SAMPLE_RATE, decode_into, encoded_samples, pipeline};
use crate::base::pipeline::{Pipeline, Running, internal, sample_bytes};
use crate::source::Input;
use crate::source::sample_reader::unreadable;
use crate::write::output::Output;

/// Writes the PCM of a piece; `None` if it is silent. `progress` gets a number that increases while
/// audio is decoded.
pub(crate) fn piece(
    task: &StringoutPieceTask,
    input: &str,
    output: &Output,
    progress: &mut dyn FnMut(u64),
) -> Result<Option<Object>, Failure> {
    let Some((item, probe)) = task.piece.item.zip(task.probe.as_ref()) else {
        return Ok(None);
    };
    let (input, start_ns) = match &task.recording {
        Some(recording) => (
            Input::new(&recording.input, &recording.probe),
            recording.start_ns,
        ),
        None => (Input::new(input, probe), 0),
    };
    let delay = pipeline::samples(start_ns.unsigned_abs()).cast_signed() * start_ns.signum();
    let position = |frame| sample_at(frame, item.source_rate, SAMPLE_RATE).cast_signed() - delay;
    let samples = task.piece.samples();
    let in_point = position(item.source.start);
    let start = in_point.saturating_add_unsigned(samples.start);
    // Conforming can make an item longer than its source range. The rest is silent.
    let end = in_point
        .saturating_add_unsigned(samples.end)
        .min(position(item.source.end));
    let audible = start.max(0).unsigned_abs()..end.max(0).unsigned_abs();
    let mixed = default_mix(
        input,
        &audible,
        &pipeline::quantise(),
        bytes,
        output,
        progress,
    )?;
    if mixed.iter().all(|byte| *byte == 0) {
        return Ok(None);
    }
    // A recording can start during the piece.
    let mut pcm = vec![0; bytes(start.min(0).unsigned_abs())];
    pcm.extend(mixed);
    pcm.resize(bytes(samples.end - samples.start), 0);
    output.write("audio", "pcm", &pcm).map(Some)
}

/// The range `samples` of the default audio rendition of `input`, before it is encoded. The result is
/// empty if there is no audio that can be decoded.
///
/// `quantise` converts the mix, and `bytes` is the size of its output for a number of samples.
pub(super) fn default_mix(
    input: Input<'_>,
    samples: &Range<u64>,
    quantise: &Pipeline,
    bytes: fn(u64) -> usize,
    output: &Output,
    progress: &mut dyn FnMut(u64),
) -> Result<Vec<u8>, Failure> {
    let mut outputs = pipeline::outputs(input.probe).unwrap_or_default();
    outputs.truncate(1);
    if outputs.is_empty() || samples.is_empty() {
        return Ok(Vec::new());
    }
    // Decode as for a segment on demand, whose pre-roll lets the limiter settle. The extra frame
    // covers its look-ahead.
    let end = samples.end.div_ceil(FRAME) + 1;
    let task = AudioTask {
        probe: input.probe.clone(),
        outputs,
        kbps: 0,
        segment_ns: 0,
        cuts_ns: Vec::new(),
        frames: samples.start / FRAME..end,
        frames_in_all: end,
        is_independent: true,
        urgency: Urgency::Requested,
    };
    let decoded = encoded_samples(&task);
    let quantiser = Running::build(quantise)?;
    quantiser.play()?;
    let mix_graph = MixGraph::new(&task, std::iter::once(&quantiser), &decoded)?;
    let mix_graph = Arc::new(Mutex::new(mix_graph));
    decode_into(&mix_graph, &task, input, &mut || {
        progress(mix_graph.lock().decoded);
    })?;
    mix_graph.lock().finish(&task, output)?;
    quantiser.run(|| true)?;

    let (sink, mut pcm) = (quantiser.sink(0)?, Vec::new());
    while let Some(sample) = sink.try_pull_sample(gst::ClockTime::ZERO) {
        pcm.extend_from_slice(&sample_bytes(&sample)?);
    }
    let range = bytes(samples.start - decoded.start)..bytes(samples.end - decoded.start);
    let selected = pcm.get(range).map(<[u8]>::to_vec);
    selected.ok_or_else(|| internal("the audio mix is too short"))
}

/// Encodes the PCM file `input`, and reports the number of encoded AAC frames.
pub(crate) fn encode(
    task: &StringoutAudioTask,
    input: &str,
    output: &Output,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<Manifest, Failure> {
    let mut file = File::open(input).map_err(|error| unreadable(&error))?;
    let encoder = Running::build(&pipeline::encode(task.kbps))?;
    let track = Arc::new(AacTrack::of_stringout(task, output));
    track.attach(&encoder)?;
    let source = encoder.app_source()?;
    let mut left = task.samples();
    encoder.feed(vec![source.clone()], move || {
        while left > 0 {
            let count = left.min(SAMPLE_RATE.into());
            let mut pcm = vec![0; bytes(count)];
            file.read_exact(&mut pcm)
                .map_err(|error| unreadable(&error))?;
            let samples = pcm.as_chunks().0.iter().copied().map(i16::from_le_bytes);
            let samples: Vec<f32> = samples.map(|it| f32::from(it) / 32_768.0).collect();
            push(&source, &samples)?;
            left -= count;
        }
        // Completes the last frame, and flushes the encoder.
        let silence = usize::try_from((PRIMING_FRAMES + 3) * FRAME * 2).unwrap_or(0);
        push(&source, &vec![0.0; silence])
    })?;
    encoder.run(|| {
        progress(track.done.load(Ordering::Relaxed), task.aac_frames());
        true
    })?;
    drop(encoder);

    Ok(Manifest {
        frames: Some(FrameRange {
            start: 0,
            end: task.frames,
        }),
        tracks: vec![track.finish()?],
        ..Manifest::default()
    })
}

fn bytes(samples: u64) -> usize {
    usize::try_from(samples * StringoutAudioTask::SAMPLE_BYTES).unwrap_or(usize::MAX)
}
