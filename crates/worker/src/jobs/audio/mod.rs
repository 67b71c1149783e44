//! Encodes audio to AAC that starts with the first frame of the video and ends with the last.
//! If the audio is much longer, the probe has extended the video by holding its last frame.
//!
//! To encode one piece of a track, the encoder also gets audio before and after the piece, and the
//! output for those parts is discarded. A cumulative piece gets everything before it, so its AAC
//! frames are identical to those of a single pass.
//!
//! An independent piece gets only a pre-roll, on the same grid of AAC frames. Its first frame
//! overlaps the last frame of the previous piece, and their aliasing only cancels if both encoders
//! chose matching windows. The choice depends only on the nearby samples, so both pieces must
//! decode identical samples around the seam. An AAC decoder's output depends on where it started
//! (noise substitution), so a piece switches to a new decoder where the next pre-roll starts.
//!
//! One pipeline decodes all tracks in a single pass over the file; one pipeline for each rendition
//! encodes. In between, [`Timeline`] puts every sample at the position of its timestamp, so that
//! late starts, gaps and overlaps cannot shift audio against video, and the tracks are mixed.

pub(crate) mod decode;
mod downmix;
pub(crate) mod file_tracks;
mod mix;
mod mix_graph;
pub(crate) mod pcm;
pub mod pipeline;
pub mod shift;
pub(crate) mod speech;
pub(crate) mod stereo_file;
pub(crate) mod stringout;
mod timeline;
mod track;
pub mod waveform;

use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use parking_lot::Mutex;
use protocol::failure::Failure;
use protocol::media::manifest::Manifest;
use protocol::worker::AudioTask;

pub(crate) use self::timeline::Timeline;

use self::mix_graph::MixGraph;
use self::pipeline::{CHANNELS, SAMPLE_RATE};
use self::track::AacTrack;
use crate::base::pipeline::Running;
use crate::source::Input;
use crate::source::audio::audio_reader::AudioReader;
use crate::source::original::is_partial;
use crate::write::output::Output;

/// Samples in an AAC frame (ISO/IEC 14496-3, 4.5.2.1.1).
const FRAME: u64 = AudioTask::FRAME_SAMPLES;
/// The encoder's first frame contains only its delay (priming) and is dropped.
const PRIMING_FRAMES: u64 = 1;
/// AAC frames that are encoded after a piece, because the last frames of the piece depend on them.
const TRAILING_FRAMES: u64 = 8;
/// AAC frames that are encoded before an independent piece. In these two seconds, the limiter and
/// the encoder's rate control settle.
const PRE_ROLL_FRAMES: u64 = 96;

/// Renders `task` from `input` into `output`, and reports the number of encoded AAC frames.
pub(crate) fn run(
    task: &AudioTask,
    input: &str,
    output: &Output,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<Manifest, Failure> {
    let video = &task.probe.video;
    let duration_ns = video.frame_rate.frame_to_ns(video.frames);
    let samples = encoded_samples(task);
    let frames = (samples.end - samples.start) / FRAME;

    let mut encoders = Vec::new();
    let encode = pipeline::encode(task.kbps);
    for spec in &task.outputs {
        let encode = Running::build(&encode)?;
        let track = Arc::new(AacTrack::new(
            task,
            spec,
            output,
            duration_ns,
            samples.start / FRAME,
        ));
        track.attach(&encode)?;
        encode.play()?;
        encoders.push((encode, track));
    }
    let done = |encoders: &[(Running, Arc<AacTrack>)]| {
        let done = encoders
            .iter()
            .map(|(_, track)| track.done.load(Ordering::Relaxed));
        done.min().unwrap_or(0)
    };

    let mix_graph = MixGraph::new(task, encoders.iter().map(|(encode, _)| encode), &samples)?;
    let mix_graph = Arc::new(Mutex::new(mix_graph));
    let input = Input::new(input, &task.probe);
    decode_into(&mix_graph, task, input, &mut || {
        progress(done(&encoders), frames);
    })?;
    let peaks = mix_graph.lock().finish(task, output)?;

    let mut manifest = Manifest::default();
    if task.is_last() {
        manifest.peaks = peaks;
    } else {
        manifest.partial_peaks = peaks;
    }
    for (encode, _) in &encoders {
        encode.run(|| {
            progress(done(&encoders), frames);
            true
        })?;
    }
    for (encode, track) in encoders {
        drop(encode);
        manifest.tracks.push(track.finish()?);
    }
    Ok(manifest)
}

/// The samples that the encoders get: the piece with its pre-roll and post-roll.
fn encoded_samples(task: &AudioTask) -> Range<u64> {
    let start = if task.is_independent {
        pre_roll_start(task.frames.start)
    } else {
        0
    };
    // The last bucket of the waveform can end after the piece.
    let waveform_end = task.waveform_samples().map_or(0, |samples| samples.end);
    let end = task.frames.end.max(waveform_end.div_ceil(FRAME));
    start..end.saturating_add(TRAILING_FRAMES).min(task.frames_in_all) * FRAME
}

/// The first sample of the pre-roll of an independent piece that starts with the AAC frame `frame`.
fn pre_roll_start(frame: u64) -> u64 {
    frame.saturating_sub(PRE_ROLL_FRAMES) * FRAME
}

/// Decodes the samples that `task` needs into `mix_graph`.
fn decode_into(
    mix_graph: &Arc<Mutex<MixGraph>>,
    task: &AudioTask,
    input: Input<'_>,
    tick: &mut dyn FnMut(),
) -> Result<(), Failure> {
    let tracks = task.tracks();
    let description = pipeline::decode(&task.probe, &tracks)?;
    let connect = |decode: &Running, clocks: Vec<_>| {
        let mut sinks = tracks.iter().zip(clocks).enumerate();
        sinks.try_for_each(|(index, (track, clock))| {
            mix_graph::connect(decode, index, *track, clock, mix_graph)
        })
    };
    let mut run = |decode: Running| {
        decode.run(|| {
            tick();
            !mix_graph.lock().is_full()
        })
    };
    let reader = task.is_independent.then(|| AudioReader::of(input, &tracks));
    let Some(reader) = reader.transpose()?.flatten() else {
        prefetch(task, input, &tracks)?;
        // Decode from the start. The mix graph discards the samples before the pre-roll.
        let (decode, clocks) = input.open_audio(&description, &tracks)?;
        connect(&decode, clocks)?;
        return run(decode);
    };
    let samples = encoded_samples(task);
    let switch = if task.is_last() {
        samples.end
    } else {
        pre_roll_start(task.frames.end)
    };
    for span in [samples.start..switch, switch..samples.end] {
        if !span.is_empty() {
            mix_graph.lock().restart(span.end);
            run(reader.play(&description, &span, connect)?)?;
        }
    }
    Ok(())
}

/// Requests the packets that a demuxer will read for `task`, if they aren't on this node. It would
/// otherwise fetch the video between them too.
fn prefetch(task: &AudioTask, input: Input<'_>, tracks: &[u16]) -> Result<(), Failure> {
    /// A demuxer reads ahead of its decoder.
    const READ_AHEAD_S: u64 = 30;

    if !is_partial(input.path.as_ref()) || !input.probe.has_sample_index() {
        return Ok(());
    }
    let end_s = encoded_samples(task).end / u64::from(SAMPLE_RATE) + READ_AHEAD_S;
    let end_ns = end_s.saturating_mul(1_000_000_000).cast_signed();
    AudioReader::of(input, tracks)?.map_or(Ok(()), |reader| reader.prefetch(end_ns))
}
